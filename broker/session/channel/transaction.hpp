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
  // Cost of committing one publish, in units of WorkBudget, including the work of the queue.
  static constexpr std::uint64_t kCommitUnits = 50;
  // Cost of discarding one, which releases the message.
  static constexpr std::uint64_t kDiscardUnits = 10;

  MessageRef message;
  std::vector<QueueRef> queues;
  std::vector<ExchangeId> history_exchanges = {};  // exchanges that store the message for later bindings
  bool is_returnable = false;                      // mandatory: returned at commit if no queue gets it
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
