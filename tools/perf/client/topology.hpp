// The queues, exchange and bindings of a run, and the queues in which each message belongs.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "amqp/table.hpp"
#include "tools/perf/client/amqp_connection.hpp"
#include "tools/perf/plan.hpp"

namespace warren::perf {

// The queues, exchange and bindings of a run. A *key* is the index of a routing key or a set of headers with which
// messages are published. Requires: the plan outlives this.
class Topology {
 public:
  explicit Topology(const Plan& plan);

  void declare(AmqpConnection& connection) const;
  // Deletes everything that declare() creates, with all messages.
  void remove(AmqpConnection& connection) const;

  std::string queue_name(std::size_t queue) const;
  const std::string& exchange() const { return exchange_; }
  std::size_t keys() const { return keys_; }
  std::string routing_key(std::size_t key) const;
  amqp::Table headers(std::size_t key) const;
  // Returns the queues that receive messages with this key and have a consumer, or nullopt if they are unknown.
  std::optional<std::vector<std::size_t>> queues_of(std::size_t key) const;
  // Returns the keys that a publisher cycles through: its share of all keys, or one key shared with other publishers.
  std::vector<std::size_t> keys_of_publisher(std::size_t publisher) const;

 private:
  // How bindings and keys are generated.
  enum class Kind : std::uint8_t { by_name, to_all, direct, topic, headers, given };

  static Kind kind_of(const Plan& plan);
  std::string binding_key(std::size_t binding) const;
  void bind_all(AmqpConnection& connection) const;
  bool consumed(std::size_t queue) const { return queue < plan_.consumers; }

  const Plan& plan_;
  Kind kind_;
  std::string exchange_;
  std::size_t bindings_ = 0;
  std::size_t keys_ = 0;
};

}  // namespace warren::perf
