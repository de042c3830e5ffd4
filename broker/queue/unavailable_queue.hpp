// The stand-in for a queue whose type this version does not implement. It keeps the stored messages for a version that
// does: it accepts, delivers, expires and removes none of them. It can be deleted.
#pragma once

#include "broker/queue/queue_types.hpp"

namespace warren::broker {

extern const QueueTypeInfo kUnavailableQueue;

}  // namespace warren::broker
