// Predicts what a change of a policy, or of a queue's type, does to the queues and exchanges of a vhost.
//
// The result contains one row for each affected object:
//
// - kind, name, type: "queue" or "exchange", and the object's name and type
// - change: the object "gains", "loses", "switches" or "updated" its policy; "ignores" the changed policy although the
// pattern matches; or is "unchanged" after a conversion
// - policy_before, policy_after: the policy of the changed kind, or null
// - ignored_key: the key that makes the queue's type ignore the policy, or null
// - replicas_lost: the number of replicas that are erased
// - harm: a sentence about replicas and messages that are or will be lost; empty if there are none
#pragma once

#include <optional>
#include <string>

#include "broker/definitions/policy.hpp"
#include "manage/core/request_step.hpp"

namespace warren::manage {

struct PolicyChange {
  VhostId vhost;
  broker::PolicyKind kind = broker::PolicyKind::user;
  std::string name;
  std::optional<broker::PolicyDefinition> policy = {};  // the new policy; nullopt if the policy is cleared
};

// Predict the effects of changing a policy or a queue's type, without changing anything. Requires: the vhost or queue
// exists.
RequestStep preview_policy_change(const PolicyChange& change, const AdminContext& context);
RequestStep preview_conversion(const broker::QueueDefinition& queue, broker::QueueType type,
                               const AdminContext& context);

// Returns the exchange's alternate exchange under `policy`, or null if it has none. `policy` may be null.
const amqp::Value* alternate_under(const broker::ExchangeDefinition& exchange,
                                   const broker::PolicyList::EffectivePolicyPtr& policy);

}  // namespace warren::manage
