// Identities. Each kind has its own type, so that the compiler rejects a session id where a queue id belongs.
#pragma once

#include <algorithm>
#include <compare>
#include <cstdint>
#include <functional>
#include <span>

namespace warren {

// A strongly typed identifier. Zero means "none".
template <class Kind, class Number>
struct Id {
  Number value{};

  constexpr Id() = default;
  constexpr explicit Id(Number number) : value(number) {}
  constexpr explicit operator bool() const { return value != Number{}; }
  friend constexpr auto operator<=>(Id, Id) = default;
};

using NodeId = Id<struct NodeKind, std::uint32_t>;
// Identifies a session; unique only within one run of its shard.
using SessionId = Id<struct SessionKind, std::uint64_t>;
using QueueId = Id<struct QueueKind, std::uint64_t>;        // assigned by the catalog, never reused
using ExchangeId = Id<struct ExchangeKind, std::uint64_t>;  // assigned by the catalog, never reused
using VhostId = Id<struct VhostKind, std::uint32_t>;        // assigned by the catalog, never reused
using BodyId = Id<struct BodyKind, std::uint64_t>;  // identifies a separately stored message body; assigned by a shard
using Epoch = Id<struct EpochKind, std::uint64_t>;  // one ownership term of a queue
using Revision = Id<struct RevisionKind, std::uint64_t>;  // catalog revision; grows by one per applied command
using Position = std::uint64_t;                           // number of a message in its queue, always growing
using ShardIndex = std::uint16_t;
using ChannelNumber = std::uint16_t;

constexpr bool contains(std::span<const NodeId> nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

// Refers to a queue, together with the ownership epoch that the sender knows. The queue's owner drops commands from an
// older epoch, except Enqueue and Ack, which stay valid.
struct QueueRef {
  QueueId id;
  Epoch epoch;
  friend constexpr auto operator<=>(const QueueRef&, const QueueRef&) = default;
};

// Address of a session in the cluster.
struct SessionRef {
  SessionId id;
  NodeId node;
  ShardIndex shard = 0;
  friend constexpr auto operator<=>(const SessionRef&, const SessionRef&) = default;
};

}  // namespace warren

template <class Kind, class Number>
struct std::hash<warren::Id<Kind, Number>> {
  std::size_t operator()(warren::Id<Kind, Number> id) const noexcept { return std::hash<Number>{}(id.value); }
};
