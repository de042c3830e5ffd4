// The components of a shard that send commands to queues as a client's session does.
//
// A command names the session that gets its reply, and replies find their way by node, shard and session id. A service
// uses the same way: it has a session id that no client gets, the same on every shard.
#pragma once

#include <cstdint>
#include <optional>

#include "base/ids.hpp"

namespace warren::broker {

// Nodes exchange the ids that follow from these values, so they never change.
enum class Service : std::uint8_t {
  divergent_replay = 0,  // publishes the messages again that a discarded generation has accepted
  order_barriers = 1,    // keeps commands in order while their queue moves
  dead_letters = 2,      // publishes dead messages, and delayed ones that are due
  message_jobs = 3,      // moves messages between queues for an operator
  resender = 4,          // numbers the publishes of clients, and sends them again after a failover (decision 58)
  stream_commits = 5,    // receives the StreamCommitted events of the shard's own streams
};
inline constexpr Service kLastService = Service::stream_commits;

// Services count down from the highest id, and the sessions of clients up from the lowest.
constexpr SessionId session_id(Service service) { return SessionId(~static_cast<std::uint64_t>(service)); }

// None: the id is that of a client's session, or none.
constexpr std::optional<Service> service_of(SessionId id) {
  return id < session_id(kLastService) ? std::nullopt : std::optional(static_cast<Service>(~id.value));
}

constexpr bool is_client(SessionId id) { return id && !service_of(id); }

}  // namespace warren::broker
