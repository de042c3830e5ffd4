#include "cluster/controller/status/node_event.hpp"

#include <fmt/format.h>

#include <utility>

namespace warren::cluster {
namespace {

EventMessage event_of(const PeerReachability& change, std::string_view self) {
  return {change.reachable ? "node.reachable" : "node.unreachable",
          {{{"node", std::string_view(change.node)}, {"observer", self}}}};
}

EventMessage event_of(const NetsplitChange& change, std::string_view self) {
  return {change.began ? "partition.began" : "partition.ended",
          {{{"node", std::string_view(change.node)}, {"observer", self}, {"partial", change.partial}}}};
}

EventMessage event_of(const SplitResolved& split, std::string_view self) {
  EventMessage event{
      "partition.resolved",
      {{{"node", self}, {"winner", std::string_view(split.winner)}, {"loser", std::string_view(split.loser)}}}};
  if (!split.file.empty()) event.headers.set("file", std::string_view(split.file));
  if (!split.undone.empty())
    event.headers.set("undone", std::string_view(fmt::to_string(fmt::join(split.undone, ", "))));
  return event;
}

EventMessage event_of(const PauseChange& pause, std::string_view self) {
  return {pause.paused ? "node.paused" : "node.resumed", {{{"node", self}}}};
}

EventMessage event_of(const AlarmChange& change, std::string_view self) {
  return {change.set ? "alarm.set" : "alarm.cleared", {{{"type", std::string_view(change.type)}, {"node", self}}}};
}

EventMessage event_of(const DefinitionRejected& refused, std::string_view self) {
  return {"definition.refused",
          {{{"reason", std::string_view(refused.reason)},
            {"user", std::string_view(refused.user)},
            {"node", self},
            {"more", static_cast<std::int64_t>(refused.suppressed)}}}};
}

EventMessage event_of(const DivergentReplayed& replayed, std::string_view self) {
  EventMessage event{"queue.divergent.replayed",
                     {{{"name", std::string_view(replayed.queue)},
                       {"vhost", std::string_view(replayed.vhost)},
                       {"node", self},
                       {"messages", static_cast<std::int64_t>(replayed.messages)},
                       {"lost", static_cast<std::int64_t>(replayed.lost)}}}};
  if (!replayed.owner.empty()) event.headers.set("owner", std::string_view(replayed.owner));
  return event;
}

}  // namespace

EventMessage describe(const NodeEvent& event, std::string_view self) {
  return std::visit([self](const auto& known) { return event_of(known, self); }, event);
}

}  // namespace warren::cluster
