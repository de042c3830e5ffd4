// The requests of a migration to its two brokers.
#pragma once

#include <string>
#include <utility>

#include "tools/ctl/migrate/plan.hpp"
#include "tools/ctl/migrate/survey.hpp"
#include "tools/ctl/migrate/usage.hpp"
#include "tools/ctl/node/http_client.hpp"

namespace warren::ctl {

// Parses the URL of RabbitMQ's HTTP API: http[s]://[USER:PASSWORD@]HOST[:PORT][/PREFIX].
Result<NodeUrl, std::string> read_rabbit_url(std::string text);

// Sends a migration's requests to Warren and RabbitMQ. After the first error, all requests do nothing and return empty
// values.
class Brokers {
 public:
  // Requires: the client and the scope outlive this object.
  Brokers(NodeClient& warren, NodeUrl rabbit, const MigrationScope& scope)
      : warren_(warren), rabbit_(std::move(rabbit)), scope_(scope) {}

  JsonValue ask_warren(std::string operation, JsonMap arguments = {});
  JsonList warren_rows(std::string operation, JsonMap arguments = {});
  JsonMap warren_definitions();
  Usage warren_usage();

  // Sends a GET request to RabbitMQ's HTTP API, or a POST request if there is a body.
  JsonValue ask_rabbit(const std::string& path, std::string body = {});
  Survey survey();
  Usage rabbit_usage(const Survey& survey);
  const NodeUrl& rabbit() const { return rabbit_; }

  bool ok() const { return error_.empty(); }
  void fail(std::string error);
  std::string take_error() { return std::exchange(error_, {}); }

 private:
  // Returns RabbitMQ's connections, except those of the migration.
  JsonList rabbit_connections(const Survey& survey);
  JsonList list_rabbit_connections(const Survey& survey);
  // Returns the migration_status rows for this RabbitMQ cluster, with the columns that identify each link's connection.
  JsonList link_rows(const Survey& survey);
  void add_delayed_messages(const Survey& survey, const JsonMap& exchange, Usage& usage) const;

  NodeClient& warren_;
  const NodeUrl rabbit_;
  const MigrationScope& scope_;
  std::string error_;
};

}  // namespace warren::ctl
