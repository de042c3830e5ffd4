#include "registry/node/watchers.hpp"

#include <fmt/core.h>

namespace warren::registry {

MaybeError Watchers::add(const Name& name, ClientId client, const std::string& user) {
  auto found = by_name_.find(name);
  if (found == by_name_.end() || !found->second.clients.contains(client)) {
    const auto own = by_client_.find(client);
    if (size_ == kTotalMax || (own != by_client_.end() && own->second.size() == kPerClientMax))
      return Error{Status::full, fmt::format("a client may watch {} names, and a node {}", kPerClientMax, kTotalMax)};
    found = by_name_.try_emplace(name).first;
    by_client_[client].insert(&found->first);
    ++size_;
  }
  found->second.clients[client] = user;
  return {};
}

void Watchers::remove(const Name& name, ClientId client) {
  const auto found = by_name_.find(name);
  if (found == by_name_.end() || found->second.clients.erase(client) == 0) return;
  --size_;
  const auto own = by_client_.find(client);
  own->second.erase(&found->first);
  if (own->second.empty()) by_client_.erase(own);
  if (found->second.clients.empty()) by_name_.erase(found);
}

void Watchers::remove(ClientId client) {
  for (auto own = by_client_.find(client); own != by_client_.end(); own = by_client_.find(client))
    remove(**own->second.begin(), client);
}

void Watchers::on_changed(const Name& name) {
  if (const auto found = by_name_.find(name); found != by_name_.end()) due_.emplace(found->second.pause_until, name);
}

void Watchers::on_all_changed() {
  for (const auto& [name, watched] : by_name_) due_.emplace(watched.pause_until, name);
}

}  // namespace warren::registry
