// The requests of a migration to its two brokers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tools/ctl/migrate/plan.hpp"
#include "tools/ctl/migrate/survey.hpp"
#include "tools/ctl/node/http_client.hpp"

namespace warren::ctl {

// Reads http[s]://[USER:PASSWORD@]HOST[:PORT][/PREFIX].
Result<NodeUrl, std::string> read_rabbit_url(std::string text);

using QueueName = std::pair<std::string, std::string>;  // with the vhost first

// Begins the name under which Usage has the messages of a delayed exchange.
inline constexpr std::string_view kDelayedPrefix = "delayed in exchange ";

// In place of a number of messages that could not be found out.
inline constexpr std::int64_t kUnknownCount = -1;

// The present use of one broker, within the scope of the migration.
struct Usage {
  std::map<QueueName, std::int64_t> messages;  // ready and unacked; without skipped queues
  std::map<QueueName, bool> is_stream;         // has only queues
  std::vector<std::string> clients;            // names of connections, except those of the brokers themselves
};

// After the first error all requests do nothing, and return empty values.
class Brokers {
 public:
  // Requires: the client and the scope outlive this object.
  Brokers(NodeClient& warren, NodeUrl rabbit, const MigrationScope& scope)
      : warren_(warren), rabbit_(std::move(rabbit)), scope_(scope) {}

  JsonValue ask_warren(std::string operation, JsonMap arguments = {});
  JsonList warren_rows(std::string operation, JsonMap arguments = {});
  JsonMap warren_definitions();
  Usage warren_usage();

  // A body makes it a POST.
  JsonValue ask_rabbit(const std::string& path, std::string body = {});
  Survey survey();
  Usage rabbit_usage(const Survey& survey);
  const NodeUrl& rabbit() const { return rabbit_; }

  bool ok() const { return error_.empty(); }
  void fail(std::string error);
  std::string take_error() { return std::exchange(error_, {}); }

 private:
  void add_queue(std::string_view vhost, const JsonMap& queue, Usage& usage) const;
  void add_clients(const JsonList& connections, Usage& usage) const;
  void add_delayed_messages(const Survey& survey, const JsonMap& exchange, Usage& usage) const;

  NodeClient& warren_;
  const NodeUrl rabbit_;
  const MigrationScope& scope_;
  std::string error_;
};

}  // namespace warren::ctl
