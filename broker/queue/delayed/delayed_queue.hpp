// The hidden queue of a delayed exchange. It delivers each message to kDeadLetterSession when it is due, and keeps it
// until that session acks it: as rejected if it was unroutable, as requeued if it must be delivered again.
#pragma once

#include "broker/queue/queue_types.hpp"

namespace warren::broker {

extern const QueueTypeInfo kDelayedQueue;

}  // namespace warren::broker
