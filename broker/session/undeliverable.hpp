// Handles messages whose receiver no longer exists.
#pragma once

#include <vector>

#include "broker/catalog/catalog.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/session_messages.hpp"

namespace warren::broker::session {

// Whether the queue has a newer epoch. Its current owner has the messages, and sessions repeat their pending requests.
bool is_stale(const QueueRef& queue, const Catalog& catalog);
// Whether the event belongs to an older epoch. Always false for deliveries, which on_delivery() checks, and for
// confirms.
bool is_stale(const QueueEvent& event, const Catalog& catalog);

// Handles an event for a session or channel that no longer exists. Undelivered messages return to their queue, and a
// new consumer is cancelled. Other events are dropped.
void reply_undeliverable(QueueEvent& event, SessionRef receiver, std::vector<AddressedCommand>& queue_commands);

// Answers a command for a deleted queue. Publishes count as confirmed, as for every deleted queue.
void reply_undeliverable(QueueRef queue, QueueCommand& command, std::vector<AddressedEvent>& session_events);

// Does the same if the queue's owner cannot be reached, but rejects publishes.
void reply_unreachable(QueueRef queue, QueueCommand& command, std::vector<AddressedEvent>& session_events);

}  // namespace warren::broker::session
