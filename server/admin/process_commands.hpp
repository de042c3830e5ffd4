// Runs operators' commands that concern only this process.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "manage/core/node_command.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {

class AmqpListeners;
class LogWriter;
class ShardThread;

// Lives on the thread of the listeners. Requires: the constructor's references outlive it.
class ProcessCommands {
 public:
  ProcessCommands(const Settings& settings, LogWriter& log, AmqpListeners& listeners,
                  const std::vector<std::unique_ptr<ShardThread>>& threads)
      : settings_(settings),
        log_(log),
        listeners_(listeners),
        threads_(threads),
        consumer_timeout_ms_(settings.session.consumer_timeout_ms) {}

  manage::NodeReply run(const manage::ProcessCommand& command);

 private:
  manage::NodeReply on(const manage::RotateLogs& command);
  manage::NodeReply on(const manage::SetLogLevel& command);
  manage::NodeReply on(const manage::SetConsumerTimeout& command);
  manage::NodeReply on(const manage::ReloadConfiguration& command);
  manage::NodeReply on(const manage::ReadLog& command);
  manage::NodeReply on(const manage::ReleaseMemory& command);
  manage::NodeReply on(const manage::AcceptClients& command);
  manage::NodeReply on(const manage::GetProcessInfo& command);

  const Settings& settings_;
  LogWriter& log_;
  AmqpListeners& listeners_;
  const std::vector<std::unique_ptr<ShardThread>>& threads_;
  std::int64_t consumer_timeout_ms_;  // the value that the shards use
};

// Returns the end of a log file, as ReadLog describes it.
Result<JsonMap, std::string> read_log(const std::string& path, const manage::ReadLog& wanted);

}  // namespace warren::server
