// Handles commands and events whose receiver no longer exists.
#pragma once

#include <vector>

#include "broker/queue/effects.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker {

// Handles an event for a session or channel that no longer exists. Undelivered messages return to their queue, and a
// new consumer is cancelled. Other events are dropped.
void reply_undeliverable(QueueEvent& event, SessionRef receiver, std::vector<AddressedCommand>& queue_commands);

// Answers a command for a queue that is missing or cannot serve it. A publish is nacked.
void reply_undeliverable(QueueRef queue, QueueCommand& command, std::vector<AddressedEvent>& session_events);

// Nacks a publish whose queue is unavailable, or records the loss if the publisher does not use confirms. Returns false
// for a publish with a producer's sequence number. That publish is only marked as refused, and the caller must still
// pass it to the queue, which has to see every sequence number.
bool refuse_publish(QueueId queue, Enqueue& publish, std::vector<AddressedEvent>& session_events,
                    RemovalRecorder& removals);

}  // namespace warren::broker
