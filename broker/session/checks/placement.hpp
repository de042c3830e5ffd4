// Chooses the node of a new queue.
#pragma once

#include <span>
#include <string_view>

#include "base/ids.hpp"
#include "base/rng.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::broker::session {

// The queue locators, as named in rabbitmq.conf, x-queue-master-locator and policies.
inline constexpr std::string_view kClientLocal = "client-local";
inline constexpr std::string_view kMinMasters = "min-masters";
inline constexpr std::string_view kRandomNode = "random";

constexpr bool is_locator(std::string_view text) {
  return text == kClientLocal || text == kMinMasters || text == kRandomNode;
}

// Translates a locator name: RabbitMQ's newer "balanced" and "least-leaders" become min-masters; others are unchanged.
constexpr std::string_view locator_named(std::string_view name) {
  return name == "balanced" || name == "least-leaders" ? kMinMasters : name;
}

struct QueuePlacement {
  NodeId owner;
  ShardIndex declared_on = 0;
};

// Chooses the owner of a new queue. The queue's argument takes precedence over its policy, and the policy over
// `locator`; for a queue with members the policy comes first. Exclusive queues are always local. Other locators choose
// among the nodes that are running, not draining and not a witness; if there is none, the queue is local.
// `proposed_owners`: the owners of queues that are not in the catalog yet, which count for min-masters.
QueuePlacement place_queue(const Catalog& catalog, SessionRef self, const QueueDefinition& wanted,
                           std::string_view locator, Rng& rng, std::span<const NodeId> proposed_owners = {});

}  // namespace warren::broker::session
