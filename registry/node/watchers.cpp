#include "registry/node/watchers.hpp"

#include <fmt/core.h>

#include "base/work_budget.hpp"

namespace warren::registry {
namespace {

constexpr std::uint64_t kWatcherUnits = 80;

}  // namespace

MaybeError Watchers::add(const Name& name, ClientId client, const std::string& user) {
  if (const auto found = by_name_.find(name); found != by_name_.end() && found->second.clients.contains(client)) {
    uncount(std::exchange(found->second.clients[client], user));
  } else {
    const auto own = by_client_.find(client);
    const auto of_user = size_by_user_.find(user);
    if (size_ == kTotalMax || (own != by_client_.end() && own->second.size() == kPerClientMax) ||
        (of_user != size_by_user_.end() && of_user->second >= kPerUserMax))
      return Error{
          Status::full,
          fmt::format("too many watched services and configs: the limit is {} per client, {} per user and {} per node",
                      kPerClientMax, kPerUserMax, kTotalMax)};
    const auto added = by_name_.try_emplace(name).first;
    added->second.clients.emplace(client, user);
    by_client_[client].insert(&added->first);
  }
  WorkBudget::spend_from_all(kWatcherUnits);
  ++size_by_user_[user];
  ++size_;
  return {};
}

void Watchers::uncount(const std::string& user) {
  if (--size_by_user_.at(user) == 0) size_by_user_.erase(user);
  --size_;
}

void Watchers::remove(const Name& name, ClientId client) {
  WorkBudget::spend_from_all(kWatcherUnits);
  const auto found = by_name_.find(name);
  if (found == by_name_.end() || !found->second.clients.contains(client)) return;
  uncount(found->second.clients.extract(client).mapped());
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
