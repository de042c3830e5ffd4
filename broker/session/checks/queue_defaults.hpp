// Completes the declaration of a queue with the defaults of its vhost, its policy and the node.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/catalog/catalog.hpp"

namespace warren::broker::session {

// The node's default settings for new queues.
struct QueueDefaults {
  QueueType type = QueueType::classic;  // applies unless the vhost sets a default type
  std::uint8_t quorum_members = 0;      // zero: kDefaultGroupSize
  bool relaxes_redeclaration = false;   // see check_equivalence()
  // These make quorum queues behave like those of RabbitMQ 4.
  std::optional<std::uint32_t> quorum_delivery_limit = {};
  std::uint8_t quorum_max_priority = 0;  // zero: no priorities
};

// Returns the type that the declaration asks for. Falls back to classic if the default type does not support such a
// queue.
QueueType wanted_type(const QueueDefinition& wanted, QueueType default_type);

// Gives a new queue with members its x-queue-type, and the number of members that counts if no argument names one. A
// quorum queue also gets the node's delivery limit and priorities as arguments. So all members agree on them, and a
// change of the settings leaves existing queues as they are. Sets MemberGroup::has_default_type.
void add_defaults(const Catalog& catalog, const QueueDefaults& defaults, QueueDefinition& queue);

}  // namespace warren::broker::session
