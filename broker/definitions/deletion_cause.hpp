// The reasons for which an owner deletes its queue.
#pragma once

#include <cstdint>

namespace warren::broker {

// Why a queue's owner deletes it. The values are stored on disk.
enum class DeletionCause : std::uint8_t {
  request,      // a client has sent queue.delete
  auto_delete,  // the last consumer of an auto-delete queue has left
  expiry,       // the queue was not used for the time in x-expires
};

}  // namespace warren::broker
