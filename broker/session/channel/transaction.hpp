// Publishes, acks and rejects of a channel that wait for tx.commit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/message.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/channel/unconfirmed.hpp"
#include "broker/session/provisional_routes.hpp"

namespace warren::broker::session {

struct BufferedPublish {
  // Cost of discarding one publish, which releases the message, in units of WorkBudget.
  static constexpr std::uint64_t kDiscardUnits = 10;

  MessageRef message;
  std::vector<QueueRef> queues;
  std::vector<ExchangeId> history_exchanges = {};  // exchanges that store the message for later bindings
  bool is_returnable = false;  // the publish is mandatory, so it is returned at commit if it reaches no queue
  RouteBasis route = {};
  // Set if the message must be routed again because the definitions may be stale; if null, `queues` is final.
  std::shared_ptr<ProvisionalRoute> provisional = {};

  // The cost of committing this publish, including the queue's work, in units of WorkBudget. It grows with the message
  // size, because everything that a step commits becomes one WAL batch.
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

// The open transaction of a channel. tx.commit removes the entries as it processes them.
struct ChannelTransaction {
  Ring<BufferedPublish> publishes;
  Ring<BufferedAck> acks;
  UnconfirmedPublishes unconfirmed;  // the publishes being committed
  std::uint64_t open_bytes = 0;      // memory of the publishes for which tx.commit has not arrived
  // Whether the acks wait until the publishes are confirmed. They do if a publish may be rejected after a failover or
  // for lack of a route, because the transaction would then lose its input. Otherwise acks and publishes share one WAL
  // write.
  bool defers_acks = false;
};

}  // namespace warren::broker::session
