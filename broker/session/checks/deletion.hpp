// Decides whether a deletion without conditions goes through the queue's owners.
#pragma once

#include "broker/catalog/effective_settings.hpp"
#include "broker/catalog/owners.hpp"

namespace warren::broker::session {

// Whether the queue may hold dead letters, and the owners of all its partitions can be asked to pass them on first.
inline bool can_await_dead_letters(const Catalog& catalog, const QueueDefinition& queue) {
  return are_owners_reachable(catalog, queue) && effective_settings(catalog, queue).dead_letter;
}

}  // namespace warren::broker::session
