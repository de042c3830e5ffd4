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

// Runs commands that concern only this process, on the listeners' thread. Requires: the constructor's references
// outlive it.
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
  std::int64_t consumer_timeout_ms_;  // the consumer timeout that the shards currently use
};

// Returns the log lines that `wanted` selects, as a map with the lines ("message") and the position after them
// ("offset").
Result<JsonMap, std::string> read_log(const std::string& path, const manage::ReadLog& wanted);

}  // namespace warren::server
