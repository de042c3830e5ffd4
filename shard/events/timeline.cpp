#include "shard/events/timeline.hpp"

#include <fmt/format.h>

#include <limits>

#include "shard/events/mirror_events.hpp"

namespace warren::shard {
namespace {

std::string timeline_text(const cluster::PeerReachability& event) {
  return fmt::format("Heartbeats from node {} {}", event.node, event.reachable ? "are arriving" : "have stopped");
}
std::string timeline_text(const cluster::NetsplitChange& event) {
  return fmt::format("A {}partition from node {} {}", event.partial ? "partial " : "", event.node,
                     event.began ? "began" : "ended");
}
std::string timeline_text(const cluster::SplitResolved& event) {
  return fmt::format("A split brain ended: node {} won, and node {} discarded its definitions", event.winner,
                     event.loser);
}
std::string timeline_text(const cluster::PauseChange& event) {
  return event.paused ? "This node paused" : "This node resumed";
}
std::string timeline_text(const cluster::DivergentReplayed& event) {
  return fmt::format("{} divergent messages were republished, {} were lost", event.messages, event.lost);
}
std::string timeline_text(const cluster::AlarmChange& event) {
  return fmt::format("{} {} its {} alarm", event.peer.empty() ? "This node" : "Node " + event.peer,
                     event.set ? "raised" : "cleared", event.type);
}
std::string timeline_text(const cluster::DefinitionRejected&) { return {}; }

}  // namespace

void Timeline::add(const broker::Catalog& catalog, const broker::CatalogChanges& applied, const Now& now) {
  const auto add_node = [&](std::string_view name, std::string_view event) {
    add({now.wall_ms(), fmt::format("Node {} {}", name, event)});
  };
  const auto name = [&](NodeId id) { return node_name_during(catalog, applied, id); };
  for (const broker::Change& change : applied.changes) {
    if (const auto* moved = std::get_if<broker::OwnerChanged>(&change)) add(catalog, applied, *moved, now.wall_ms());
    if (const auto* up = std::get_if<broker::NodeWentUp>(&change))
      add_node(name(up->node), up->restarted ? "restarted" : "is up");
    if (const auto* down = std::get_if<broker::NodeWentDown>(&change)) add_node(name(down->node), "is down");
    if (const auto* added = std::get_if<broker::NodeAdded>(&change)) add_node(name(added->node), "joined");
    if (const auto* removed = std::get_if<broker::NodeRemoved>(&change)) add_node(removed->node.name, "was removed");
  }
}

void Timeline::add(const cluster::NodeEvent& event, const Now& now) {
  std::string text = std::visit([](const auto& any) { return timeline_text(any); }, event);
  if (std::holds_alternative<cluster::AlarmChange>(event)) return add_frequent(std::move(text), now.wall_ms());
  if (!text.empty()) add({now.wall_ms(), std::move(text)});
}

void Timeline::add(const LogLine& line, const Now& now) {
  if (line.fault != LastingFault::closed_for_limit) return;
  add_frequent("This node closed a connection that had exceeded a limit; its log has the details", now.wall_ms());
}

void Timeline::add_frequent(std::string text, WallMs time) {
  constexpr WallMs kJoinedWithin_ms = 600'000;
  for (std::size_t i = entries_.size(); i-- > 0;)
    if (entries_[i].text == text && time - entries_[i].time < kJoinedWithin_ms) {
      entries_[i].time = time;
      ++entries_[i].repeats;
      return;
    }
  add({time, std::move(text)});
}

void Timeline::add(const broker::Catalog& catalog, const broker::CatalogChanges& applied,
                   const broker::OwnerChanged& change, WallMs time) {
  if (change.from == change.to) return;
  for (std::size_t i = entries_.size(); i-- > 0 && time - entries_[i].time < 1000;)
    if (entries_[i].from == change.from && entries_[i].to == change.to) {
      ++entries_[i].more_queues;
      return;
    }
  add({time,
       fmt::format("{} from {} to {}", catalog.node_running(change.from) ? "moved" : "failed over",
                   node_name_during(catalog, applied, change.from), node_name_during(catalog, applied, change.to)),
       change.from, change.to});
}

void Timeline::add(Entry entry) {
  if (entries_.size() == kEntriesMax) entries_.pop_front();
  entries_.push_back(std::move(entry));
}

manage::Rows Timeline::rows() const {
  manage::Rows rows;
  for (std::size_t i = entries_.size(); i-- > 0;) {
    const Entry& entry = entries_[i];
    const std::string queues = !entry.to                ? ""
                               : entry.more_queues == 0 ? "1 queue "
                                                        : fmt::format("{} queues ", entry.more_queues + 1);
    const std::string repeats = entry.repeats == 0 ? "" : fmt::format(" (the last of {} times)", entry.repeats + 1);
    // The rows of all shards are merged.
    rows.push_back({fmt::format("{:020}{:03}", std::numeric_limits<WallMs>::max() - entry.time, rows.size()),
                    {{"time", entry.time}, {"text", queues + entry.text + repeats}}});
  }
  return rows;
}

}  // namespace warren::shard
