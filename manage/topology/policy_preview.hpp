// Predicts what a change of a policy, or of a queue's type, does to the queues and exchanges of a vhost.
//
// The result has one row for each object that is affected:
//
//   kind, name, type   "queue" or "exchange", and the object
//   change             "gains", "loses", "switches" or "updated" its policy; "ignores" the changed policy although its
//                      pattern matches; or "unchanged", after a conversion
//   policy_before, policy_after   of the changed kind; null: none
//   ignored_key        the key because of which the queue's type ignores the policy; null: it does not
//   replicas_lost      the number of replicas that are erased
//   harm               a sentence about replicas and messages that are or will be lost; empty: none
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
  std::optional<broker::PolicyDefinition> policy = {};  // none: it is cleared
};

// Both change nothing. Requires: the vhost or queue exists.
RequestStep preview_policy_change(const PolicyChange& change, const AdminContext& context);
RequestStep preview_conversion(const broker::QueueDefinition& queue, broker::QueueType type,
                               const AdminContext& context);

// Returns the alternate exchange that the exchange has under a policy, which may be null. Null: it has none.
const amqp::Value* alternate_under(const broker::ExchangeDefinition& exchange,
                                   const broker::PolicyList::EffectivePolicyPtr& policy);

}  // namespace warren::manage
