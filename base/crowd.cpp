#include "base/crowd.hpp"

namespace warren {

void Crowd::add(std::uint64_t connection, const std::string& address) {
  addresses_.emplace(connection, address);
  Connections& connections = by_address_[address];
  if (!connections.empty()) ranks_.erase(rank_of(connections));
  connections.insert(connection);
  ranks_.insert(rank_of(connections));
}

void Crowd::remove(std::uint64_t connection) {
  const auto removed = addresses_.extract(connection);
  if (!removed) return;
  Connections& connections = by_address_.at(removed.mapped());
  ranks_.erase(rank_of(connections));
  connections.erase(connection);
  if (connections.empty())
    by_address_.erase(removed.mapped());
  else
    ranks_.insert(rank_of(connections));
}

}  // namespace warren
