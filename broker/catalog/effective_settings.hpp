// The settings that a queue has through its arguments and its current policy.
#pragma once

#include "broker/catalog/catalog.hpp"
#include "broker/queue/arguments.hpp"

namespace warren::broker {

// Requires: the queue is in the catalog.
inline QueueSettings effective_settings(const Catalog& catalog, const QueueDefinition& queue) {
  const PolicyList::EffectivePolicyPtr policy = catalog.policy_of(queue.ref.id);
  return settings_of(queue, policy == nullptr ? nullptr : &policy->settings);
}

}  // namespace warren::broker
