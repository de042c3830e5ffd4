// The events that the simulated cluster schedules.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <variant>

#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

struct Control {
  MemberIndex from = 0;
  std::uint64_t to_process = 0;
  NodeId sender;
  std::string bytes;
};
struct BatchDue {
  MemberIndex from = 0;
  ShardIndex lane = 0;
};
struct PostDue {  // a thread takes the oldest of what was posted to it
  ShardIndex shard = 0;
  std::uint64_t process = 0;
};
struct Wake {
  ShardIndex shard = 0;
};
struct Restart {};        // the node restarts
struct CheckShutdown {};  // checks whether a stopping node may end
struct StreamReset {      // this node resets its batch stream with another one
  MemberIndex with = 0;
  NodeId node;
  std::uint64_t process = 0;
};
struct RefusalSeen {  // the connection to a process was closed, and its port refuses the next one
  NodeId node;
  std::uint64_t process = 0;
};
struct Fault {};
struct OperatorTurn {};
struct ClientTurn {
  std::size_t client = 0;
};
struct Burst {  // a client publishes several messages at once to a queue that changes its owner
  std::size_t client = 0;
  std::size_t entity = 0;
};
struct ProcessCrash {
  std::uint64_t process = 0;
  CrashKind kind = CrashKind::process;
  Micros down_for = 0;
};
struct HealNetwork {};
struct CheckTimeouts {};
struct NodeCrash {  // whatever process runs then
  CrashKind kind = CrashKind::process;
  Micros down_for = 0;
};
struct Deferred {  // an action of a process, unless it has ended by then; 0: of the world
  std::uint64_t process = 0;
  std::function<void()> run;
};
struct Timer {  // an action outside the nodes, which also runs while they are frozen
  std::function<void()> run;
};
using WorldEvent =
    std::variant<Control, BatchDue, PostDue, Wake, Restart, CheckShutdown, StreamReset, RefusalSeen, Fault,
                 OperatorTurn, ClientTurn, ProcessCrash, HealNetwork, CheckTimeouts, NodeCrash, Burst, Deferred, Timer>;
// Whether the event is an input of a process, which a frozen one gets only after its thaw.
inline bool waits_for_process(const WorldEvent& event) {
  const auto is_any_of = [&]<class... Events>() { return (std::holds_alternative<Events>(event) || ...); };
  return is_any_of.operator()<Control, BatchDue, PostDue, Wake, CheckShutdown, StreamReset, RefusalSeen>();
}

struct ScheduledEvent {
  MemberIndex index = 0;
  WorldEvent event;
};

}  // namespace warren::sim::multi_node
