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

// Rejects a publish whose queue cannot serve, and records the loss if its publisher will not learn of it. Returns false
// for a numbered one: that is only marked, and must still go to the queue, which has to see every number.
bool refuse_publish(QueueId queue, Enqueue& publish, std::vector<AddressedEvent>& session_events,
                    RemovalRecorder& removals);

}  // namespace warren::broker
