#include "cluster/controller/status/peer_statuses.hpp"

#include <algorithm>
#include <utility>

#include "base/limits.hpp"

namespace warren::cluster {
namespace {

bool is_short(const std::string& text) { return text.size() <= limits::kShortStringBytesMax; }

bool is_short(const ListenerInfo& listener) {
  return is_short(listener.interface) && is_short(listener.protocol) && is_short(listener.purpose);
}

}  // namespace

std::uint8_t PeerStatuses::on_status(NodeId from, NodeStatus state) {
  NodeStatus& known = statuses_[from];
  const std::uint8_t changed = known.alarms ^ state.alarms;
  if (!is_short(state.version)) state.version.clear();
  std::erase_if(state.listeners, [](const ListenerInfo& listener) { return !is_short(listener); });
  known = std::move(state);
  return changed;
}

void PeerStatuses::on_disk_status(NodeId from, DiskStatus disk) {
  if (const auto found = statuses_.find(from); found != statuses_.end()) found->second.disk = disk;
}

const NodeStatus* PeerStatuses::find(NodeId node) const {
  const auto found = statuses_.find(node);
  return found == statuses_.end() ? nullptr : &found->second;
}

}  // namespace warren::cluster
