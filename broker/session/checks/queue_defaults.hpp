// Completes the declaration of a queue with the defaults of its vhost, its policy and the node.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/catalog/catalog.hpp"

namespace warren::broker::session {

// The node's default settings for new queues.
struct QueueDefaults {
  QueueType type = QueueType::classic;  // applies unless the vhost sets a default type
  std::uint8_t quorum_members = 0;      // the number of members of a new quorum queue; zero: kDefaultGroupSize
  // RabbitMQ's quorum_queue.property_equivalence.relaxed_checks_on_redeclaration: a redeclaration compares only the
  // arguments that a client written for classic queues can get right.
  bool relaxes_redeclaration = false;
  // The default delivery limit and priorities, which make quorum queues behave like those of RabbitMQ 4.
  std::optional<std::uint32_t> quorum_delivery_limit = {};
  std::uint8_t quorum_max_priority = 0;  // the highest priority of a new quorum queue; zero: no priorities
};

// Returns the type that the declaration asks for. Falls back to classic if the default type does not support such a
// queue.
QueueType wanted_type(const QueueDefinition& wanted, QueueType default_type);

// Completes a new queue with members: sets its x-queue-type, and the member count that applies unless an argument
// specifies it. A quorum queue also gets the node's delivery limit and priorities as arguments, so that all members
// agree on them and later changes of the settings do not affect the queue. Sets MemberGroup::has_default_type.
void add_defaults(const Catalog& catalog, const QueueDefaults& defaults, QueueDefinition& queue);

}  // namespace warren::broker::session
