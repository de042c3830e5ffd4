#include "broker/session/connection_counts.hpp"

namespace warren::broker::session {

void ConnectionCounts::add(VhostId vhost, std::string_view user) {
  ++local_.vhosts[vhost].connections;
  ++local_.users[std::string(user)].connections;
  ++local_.node.connections;
  changed_ = true;
}

void ConnectionCounts::remove(VhostId vhost, std::string_view user) {
  const auto of_vhost = local_.vhosts.find(vhost);
  if (--of_vhost->second.connections == 0) local_.vhosts.erase(of_vhost);
  --local_.users.find(user)->second.connections;
  --local_.node.connections;
  forget_if_idle(user);
  changed_ = true;
}

void ConnectionCounts::change_channels(std::string_view user, std::size_t before, std::size_t now) {
  const auto difference = static_cast<std::uint32_t>(now - before);  // wraps around when channels were closed
  local_.users[std::string(user)].channels += difference;
  local_.node.channels += difference;
  forget_if_idle(user);
  changed_ = true;
}

void ConnectionCounts::change_channel_bytes(VhostId vhost, std::size_t before, std::size_t now) {
  if (before == now) return;
  std::size_t& total = channel_bytes_[vhost];
  total = total - before + now;
  if (total == 0) channel_bytes_.erase(vhost);
}

std::size_t ConnectionCounts::local_channel_bytes(VhostId vhost) const {
  const auto found = channel_bytes_.find(vhost);
  return found == channel_bytes_.end() ? 0 : found->second;
}

void ConnectionCounts::change_holding(VhostId vhost, Held kind, std::size_t before, std::size_t now) {
  if (before == now) return;
  Holding& holding = holdings_[{vhost, kind}];
  holding.bytes = holding.bytes - before + now;
  if (before == 0) ++holding.connections;
  if (now == 0 && --holding.connections == 0) holdings_.erase({vhost, kind});
}

ConnectionCounts::Holding ConnectionCounts::local_holding(VhostId vhost, Held kind) const {
  const auto found = holdings_.find({vhost, kind});
  return found == holdings_.end() ? Holding{} : found->second;
}

void ConnectionCounts::forget_if_idle(std::string_view user) {
  const auto found = local_.users.find(user);
  if (found->second.connections == 0 && found->second.channels == 0) local_.users.erase(found);
}

void ConnectionCounts::set_remote(const ClientTotals& counts) {
  remote_ = {};
  for (const ClientTotal& count : counts) {
    const Total total{count.connections, count.channels};
    if (count.vhost)
      remote_.vhosts[count.vhost] = total;
    else if (!count.user.empty())
      remote_.users[count.user] = total;
    else
      remote_.node = total;
  }
}

}  // namespace warren::broker::session
