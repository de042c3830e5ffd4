// Publishes, acks and rejects of a channel that wait for tx.commit (docs/reference/conformance.md, 8.4).
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/message.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/channel/unconfirmed.hpp"

namespace warren::broker::session {

struct BufferedPublish {
  // Cost of discarding one publish, which releases the message, in units of WorkBudget.
  static constexpr std::uint64_t kDiscardUnits = 10;

  MessageRef message;
  std::vector<QueueRef> queues;
  std::vector<ExchangeId> history_exchanges = {};  // exchanges that store the message for later bindings
  bool is_returnable = false;                      // mandatory: returned at commit if no queue gets it
  RouteBasis route = {};

  // Cost of committing it, including the work of a queue. Its size counts, because all that a step commits becomes one
  // batch of the WAL.
  std::uint64_t commit_units() const {
    constexpr std::uint64_t kFixedUnits = 50, kBytesPerUnit = 64;
    return kFixedUnits + message->footprint_bytes() / kBytesPerUnit;
  }
};

struct BufferedAck {
  static constexpr std::size_t kTagsMax = 4096;  // one step acks at most this many deliveries

  std::vector<std::uint64_t> tags;
  AckOutcome outcome = AckOutcome::acked;
  RequeueCause cause = RequeueCause::nack;
};

// tx.commit removes entries as it processes them.
struct ChannelTransaction {
  Ring<BufferedPublish> publishes;
  Ring<BufferedAck> acks;
  UnconfirmedPublishes unconfirmed;  // of the publishes being committed
  std::uint64_t open_bytes = 0;      // memory of the publishes for which tx.commit has not arrived
};

}  // namespace warren::broker::session
