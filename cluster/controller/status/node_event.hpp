// Events that a node observes itself. They are neither catalog commands nor committed by the controller.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "amqp/table.hpp"

namespace warren::cluster {

// A peer became unreachable or reachable.
struct PeerReachability {
  std::string node;
  bool reachable = false;
};
// A network partition between this node and `node` began or ended. `partial`: other nodes can still reach `node`.
struct NetsplitChange {
  std::string node;
  bool began = false;
  bool partial = false;
};
// A split brain has ended. `file` and `undone` are set only in the losing side's event.
struct SplitResolved {
  std::string winner;
  std::string loser;
  std::string file = {};  // the file with the definitions that only the loser had; empty: there were none
  std::vector<std::string> undone = {};  // descriptions of the loser's undone changes, such as "deletion of user 'bob'"
};
// This node pauses (pause_minority, pause_if_all_down) or resumes.
struct PauseChange {
  bool paused = false;
};
// An alarm was set or cleared.
struct AlarmChange {
  std::string type;
  bool set = false;
  std::string peer = {};  // the node that raised the alarm; empty: this node
};
// A change of definitions was rejected because of unreachable nodes.
struct DefinitionRejected {
  std::string reason;  // the error text for the client
  std::string user;
  std::uint64_t suppressed = 0;  // the number of unreported rejections since the last event
};
// A queue's divergent messages, which were accepted on the losing side of a split brain, were republished to its owner.
struct DivergentReplayed {
  std::string vhost;
  std::string queue;
  std::string owner;  // node name; empty: unknown
  std::uint64_t messages = 0;
  std::uint64_t lost = 0;
};
using NodeEvent = std::variant<PeerReachability, NetsplitChange, SplitResolved, PauseChange, AlarmChange,
                               DefinitionRejected, DivergentReplayed>;

// The routing key and the specific headers of an event. The headers common to all events are not included.
struct EventMessage {
  std::string_view key;
  amqp::Table headers;
};

// Converts an event to its routing key and headers. `self` is the name of the observing node.
EventMessage describe(const NodeEvent& event, std::string_view self);

}  // namespace warren::cluster
