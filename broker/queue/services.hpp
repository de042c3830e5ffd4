// The components of a shard that send commands to queues as a client's session does.
//
// A command names the session that gets its reply, and replies find their way by node, shard and session id. A service
// uses the same mechanism, with a session id that no client gets and that is equal on every shard.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ids.hpp"

namespace warren::broker {

// The internal components that act like a session. Their session ids derive from these values and are sent between
// nodes, so the values must never change.
enum class Service : std::uint8_t {
  divergent_replay = 0,  // republishes the messages accepted on the losing side of a split brain
  order_barriers = 1,    // keeps commands in order while their queue moves
  dead_letters = 2,      // publishes dead letters, and delayed messages that are due
  message_jobs = 3,      // moves messages between queues for an operator
  resender = 4,          // numbers the publishes of clients, and sends them again after a failover (decision 58)
  stream_commits = 5,    // receives the StreamCommitted events of the shard's own streams
};
inline constexpr Service kLastService = Service::stream_commits;

// Returns a service's session id. Service ids count down from the highest id, and client sessions up from the lowest.
constexpr SessionId session_id(Service service) { return SessionId(~static_cast<std::uint64_t>(service)); }

// Returns the service with this session id, or none if the id is empty or belongs to a client's session.
constexpr std::optional<Service> service_of(SessionId id) {
  return id < session_id(kLastService) ? std::nullopt : std::optional(static_cast<Service>(~id.value));
}

constexpr bool is_client(SessionId id) { return id && !service_of(id); }

}  // namespace warren::broker
