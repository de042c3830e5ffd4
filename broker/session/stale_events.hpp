// Recognizes events that come from a former owner of a queue.
#pragma once

#include "broker/catalog/catalog.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker::session {

// Whether the catalog has a newer epoch of the queue than `queue` names. If so, the current owner holds the messages,
// and sessions repeat their pending requests.
bool is_stale(const QueueRef& queue, const Catalog& catalog);
// Whether the event belongs to an older epoch. Always false for deliveries, which on_delivery() checks, and for
// confirms.
bool is_stale(const QueueEvent& event, const Catalog& catalog);

}  // namespace warren::broker::session
