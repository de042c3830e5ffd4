// A member that was restored from a backup holds stale replicas of its mirrored queues (decision 49).
//
// The catalog may still list the member as their owner or as an in-sync mirror, for example after a power loss on all
// nodes. The member must give up these roles before it serves clients, or its stale replicas would replace newer ones.
// An unsynchronized mirror may hold newer messages or none at all, so an operator or the policy must choose between
// that mirror and the backup.
//
// Queues with members (such as quorum queues) need none of this: their elections treat restored replicas as damaged.
#pragma once

#include <string>
#include <vector>

#include "broker/catalog/catalog.hpp"

namespace warren::cluster {

struct RoleHandover {
  std::vector<broker::Command> commands;  // the next commands to propose; repeating them is harmless
  // Whether the restored node has given up all its roles. If this is false while `commands` is empty, a queue needs an
  // operator's decision or its mirrors are down.
  bool is_complete = true;
  // A queue without an in-sync mirror, which needs an operator's decision. Points into the catalog.
  const broker::QueueDefinition* undecided = nullptr;
};

// Returns the commands by which the restored node `self` gives up its roles as owner and in-sync mirror. Requires: the
// catalog is up to date.
RoleHandover hand_over_roles(const broker::Catalog& catalog, NodeId self);
// Describes what blocks the handover, as the end of the sentence "the node waits for ...".
std::string restored_member_waits_for(const broker::Catalog& catalog, const RoleHandover& handover);

}  // namespace warren::cluster
