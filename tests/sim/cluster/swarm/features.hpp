// The features that one seed uses: a random subset of everything that clients and operators can ask for.
//
// A seed that uses all features at once rarely gets far with any pair of them: a purge or a deletion keeps a queue from
// filling, and a consumer keeps it from expiring. So each seed omits some (Groce et al., "Swarm Testing", ISSTA 2012).
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "base/rng.hpp"
#include "broker/definitions/definitions.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim::multi_node::swarm {

// A time in milliseconds, or a limit, that no run reaches. A rule with this value is active, but must remove nothing.
inline constexpr std::int64_t kUnreached = 10'000'000;
// A body has at most this many bytes. Every limit in bytes has room for one.
inline constexpr std::size_t kBodyBytesMax = 300;
// Every binding has this key, and every publish to an exchange. It is also a valid weight of a consistent hash.
inline constexpr std::string_view kRoutingKey = "1";

// The queues of a seed are called q0, q1 and so on.
std::string queue_name(std::size_t queue);

// The bindings that a message follows, if all of them match it.
enum class Routing : std::uint8_t {
  all,
  one,      // chosen by a hash or at random
  unknown,  // depends on more than the bindings
};

struct ExchangeKind {
  std::string_view type;
  Routing routing = Routing::all;
  amqp::Table arguments = {};
};

// Returns one of the elements. Requires: there is one.
template <class Range>
const auto& pick(const Range& range, Rng& rng) {
  return std::data(range)[rng.below(std::size(range))];
}

// The features that a seed prefers.
enum class Focus : std::uint8_t {
  none,
  recovery,  // splits, lost disc nodes and queues that are deleted meanwhile, with few other faults to end them early
  stale_winner,  // force_boot and restores of nodes with mirrors, which then win against more recent replicas
  controls,      // updates, pauses, rate limits, and redelivery arguments on classic queues, which no other seed uses
};

class Features {
 public:
  // Chooses the subset. Reports a violation if the product's tables have an argument, a policy key or an exchange type
  // for which the simulator has no value, so that a new one cannot stay untested.
  Features(SimContext& sim, std::uint64_t seed, Focus focus);

  // Returns whether this seed uses the feature. The answer for a name is the same throughout the seed.
  bool has(std::string_view feature) const;
  // Like has(), but false in a seed without a focus.
  bool prefers(std::string_view feature) const { return is_in_focus(feature) && has(feature); }
  bool uses_controls() const { return focus_ == Focus::controls; }
  // Like has(), but with a focus, a fault outside of it is rare.
  bool has_fault(std::string_view fault) const;

  // Returns a valid declaration of the queue with this number, without vhost and owner. Its dead letters go to a queue
  // with the same or a lower number.
  broker::QueueDefinition make_queue(std::size_t number);
  // Returns a valid policy for one or all of this many queues. `nodes`: the names of all nodes.
  broker::PolicyDefinition make_policy(std::size_t queues, const std::vector<std::string>& nodes);
  // Returns changes for UpdateQueue, which the queue may refuse. They leave its dead letter target alone.
  amqp::Table make_update(const broker::QueueDefinition& queue);
  ExchangeKind make_exchange();

 private:
  void check_tables();
  bool may_declare(broker::QueueType type, std::string_view argument) const;
  std::uint64_t hash_of(std::string_view feature) const;
  bool is_in_focus(std::string_view feature) const;
  // `key`: a policy key, or an argument without "x-". `queue`: the highest number that may get dead letters.
  amqp::Value make_value(std::string_view key, std::size_t queue);
  void complete_arguments(broker::QueueDefinition& queue, std::size_t number);
  void add_mirror_keys(broker::PolicyDefinition& policy, const std::vector<std::string>& nodes);
  // Returns the names that this seed uses, or any one of them if it uses none.
  std::vector<std::string_view> subset(const std::vector<std::string_view>& names);

  SimContext& sim_;
  Rng rng_;
  Focus focus_;
  std::uint64_t salt_;      // decides has()
  std::uint64_t quarters_;  // the share of the features that the seed uses: 1, 2 or 3 quarters
  std::vector<std::string_view> queue_types_;
  std::vector<std::string_view> exchange_types_;
};

}  // namespace warren::sim::multi_node::swarm
