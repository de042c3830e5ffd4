// A member that was restored from a backup has old copies of its mirrored queues (decision 49).
//
// The catalog may still list it as their owner or as in sync, for example after a power loss of all nodes. It must give
// up these roles before it serves, or its copies would replace newer ones. A mirror that is not in sync may have newer
// messages or none at all, so an operator or the policy must choose between it and the backup.
//
// Queues with members need none of this: their elections treat the restored copies as damaged.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"

namespace warren::cluster {

struct RoleHandover {
  std::vector<broker::Command> commands;  // the next ones; repeating them does no harm
  bool is_complete = true;                // false without commands: a queue is undecided, or its mirrors are down
  const broker::QueueDefinition* undecided = nullptr;  // one of the queues without an in-sync mirror; in the catalog
};

// Requires: the catalog is up to date.
RoleHandover hand_over_roles(const broker::Catalog& catalog, NodeId self);
// Returns the end of the sentence "the node waits for".
std::string restored_member_waits_for(const broker::Catalog& catalog, const RoleHandover& handover);

}  // namespace warren::cluster
