// The interface of exchange types, which find the bindings that match a message.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/properties.hpp"
#include "amqp/table.hpp"
#include "base/ids.hpp"
#include "base/rng.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/records.hpp"

namespace warren::broker {

// Which part of a message determines its route, as long as the bindings are unchanged. For a route through several
// exchanges, the highest of their values applies.
enum class RouteDependence : std::uint8_t {
  none,     // all messages have the same route
  key,      // the route depends on the routing keys
  message,  // the route depends on message properties or on chance, so it cannot be cached
};

// The parts of a message that exchange types read.
class RoutingInput {
 public:
  // `keys`: the routing key, followed by the keys in the CC and BCC headers. `properties`: the message's properties, or
  // null if it has none. `here`: the local node.
  RoutingInput(std::span<const std::string_view> keys, const amqp::PropertiesView* properties, NodeId here, Rng& rng)
      : keys_(keys), properties_(properties), local_node_(here), rng_(rng) {}

  std::span<const std::string_view> keys() const { return keys_; }
  // The message's properties, or null if it has none.
  const amqp::PropertiesView* properties() const { return properties_; }
  // The headers table, decoded at the first call. Empty if the message has none.
  const amqp::Table& headers() const;
  NodeId local_node() const { return local_node_; }
  Rng& rng() const { return rng_; }

 private:
  std::span<const std::string_view> keys_;
  const amqp::PropertiesView* properties_;
  NodeId local_node_;
  Rng& rng_;
  mutable std::optional<amqp::Table> headers_;
};

// Collects the bindings that match. An exchange type may add the same binding, queue or exchange more than once.
class RouteSink {
 public:
  RouteSink(std::vector<QueueRef>& queues, std::vector<const Exchange*>& exchanges, WorkBudget& work)
      : queues_(queues), exchanges_(exchanges), work_(work) {}

  // Charges the work budget for matching work, in addition to the cost of the added bindings.
  void spend(std::uint64_t units) { work_.spend(units); }
  // Whether the work budget is spent. An exchange type that can resume later should stop then.
  bool is_exhausted() const { return work_.spent(); }

  // From now on, also appends the matching bindings to `bindings`.
  void record_bindings(std::vector<const Binding*>& bindings) { bindings_ = &bindings; }

  void add(const Binding& binding) {
    if (bindings_ != nullptr) [[unlikely]]
      bindings_->push_back(&binding);
    if (binding.queue != nullptr)
      queues_.push_back(binding.queue->definition.ref);
    else
      exchanges_.push_back(binding.exchange);
  }

  // Requests that the exchange store the message for later bindings.
  void keep_in_history() { in_history_ = true; }
  bool is_in_history() const { return in_history_; }

 private:
  std::vector<QueueRef>& queues_;
  std::vector<const Exchange*>& exchanges_;
  WorkBudget& work_;
  std::vector<const Binding*>* bindings_ = nullptr;
  bool in_history_ = false;
};

// Where an interrupted ExchangeType::route_part() continues in the next step. Only the exchange type interprets it.
struct RouteProgress {
  std::size_t key = 0;                     // index of the current routing key
  std::size_t key_offset = 0;              // offset within the current routing key
  std::uint64_t pass = 0;                  // identifies the message being routed; 0: routing has not started
  std::uint64_t version = 0;               // version of the exchange's bindings
  std::vector<const void*> reached_nodes;  // trie nodes that the key has reached so far

  void restart() {
    key = key_offset = 0;
    pass = version = 0;
    reached_nodes.clear();
  }
};

// The bindings of one exchange, indexed for routing.
class ExchangeType {
 public:
  // `history_length`: how many messages the exchange stores for later bindings. If it is not 0, `depends_on` must be
  // RouteDependence::message, because a cached route would skip RouteSink::keep_in_history().
  explicit ExchangeType(RouteDependence depends_on, std::uint64_t history_length = 0)
      : dependence_(depends_on), history_size_(history_length) {}
  virtual ~ExchangeType() = default;
  ExchangeType(const ExchangeType&) = delete;
  ExchangeType& operator=(const ExchangeType&) = delete;

  RouteDependence dependence() const { return dependence_; }
  // Marks routes as dependent on the whole message, for an exchange that inspects the message before its bindings do.
  void depend_on_message() { dependence_ = RouteDependence::message; }
  // Number of messages that the exchange stores for later bindings; 0 for most types.
  std::uint64_t history_size() const { return history_size_; }

  // Whether a message follows only one of several suitable bindings, chosen by a hash or at random.
  virtual bool chooses_one() const { return false; }

  // Adds a binding, whose address stays valid until it is removed. Bindings are added in order of Binding::number. The
  // exchange type may use the binding's type_links and type_data fields.
  virtual void add(Binding& binding) = 0;
  // Removes a binding. Requires: the binding was added.
  virtual void remove(Binding& binding) = 0;
  // Adds every matching binding to the sink. Allocates no memory in steady state.
  virtual void route(const RoutingInput& input, RouteSink& sink) const = 0;
  // Like route(), but may stop and return false when the sink's work budget is spent. The caller then calls it again
  // with the same input and progress. Bindings may change between the calls.
  virtual bool route_part(const RoutingInput& input, RouteSink& sink, RouteProgress&) const {
    route(input, sink);
    return true;
  }

  // Returns an explanation, for operators, of why this binding does not match.
  virtual std::string explain_mismatch(const Binding&, const RoutingInput&) const {
    return "the exchange does not select this binding for this message";
  }

 private:
  RouteDependence dependence_;
  std::uint64_t history_size_;
};

// Describes an exchange type. Its check functions return the text of a PRECONDITION_FAILED error, or nullopt on
// success.
struct ExchangeTypeInfo {
  std::string_view name;
  std::optional<std::string> (*check_arguments)(const amqp::Table& arguments);
  std::optional<std::string> (*check_binding)(std::string_view key, const amqp::Table& arguments,
                                              DestinationKind destination);
  // Creates the routing state of an exchange. Requires: valid arguments.
  std::unique_ptr<ExchangeType> (*make)(const amqp::Table& arguments);
  std::span<const std::string_view> arguments = {};  // names of the exchange arguments specific to this type
};

std::optional<std::string> accept_any_arguments(const amqp::Table& arguments);
std::optional<std::string> accept_any_binding(std::string_view key, const amqp::Table& arguments,
                                              DestinationKind destination);

}  // namespace warren::broker
