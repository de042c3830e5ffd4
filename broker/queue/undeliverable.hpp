// Handles messages whose receiver no longer exists.
#pragma once

#include <vector>

#include "broker/queue/effects.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// Handles an event for a session or channel that no longer exists. Undelivered messages return to their queue, and a
// new consumer is cancelled. Other events are dropped.
void reply_undeliverable(QueueEvent& event, SessionRef receiver, std::vector<AddressedCommand>& queue_commands);

// Answers a command for a deleted queue. Publishes count as confirmed, as for every deleted queue.
void reply_undeliverable(QueueRef queue, QueueCommand& command, std::vector<AddressedEvent>& session_events);

// Does the same if the queue's owner cannot be reached, but rejects publishes.
void reply_unreachable(QueueRef queue, QueueCommand& command, std::vector<AddressedEvent>& session_events);

}  // namespace warren::broker
