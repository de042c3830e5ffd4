// Tracks which clients of this node watch which names. Used both for service subscribers and for configuration
// listeners.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "registry/model.hpp"

namespace warren::registry {

class Watchers {
 public:
  static constexpr std::size_t kPerClientMax = 10'000;
  static constexpr std::size_t kPerUserMax = 300'000;
  static constexpr std::size_t kTotalMax = 500'000;
  // Maps each client to its user.
  using Clients = std::map<ClientId, std::string>;

  // Adds a watcher. On an error, nothing changes.
  MaybeError add(const Name& name, ClientId client, const std::string& user);
  void remove(const Name& name, ClientId client);
  void remove(ClientId client);
  bool has(const Name& name) const { return by_name_.contains(name); }
  std::size_t size() const { return size_; }

  // Marks the name as changed. Repeated changes are coalesced until take_due() reports the name.
  void on_changed(const Name& name);
  void on_all_changed();
  // Calls push(name, clients) for each changed name that is due. `push` returns how many milliseconds must pass before
  // that name is due again.
  template <class Push>
  void take_due(Instant now, Push&& push);
  Instant deadline() const { return due_.empty() ? kNever : due_.begin()->first; }

 private:
  struct Watched {
    Clients clients;
    Instant pause_until = 0;
  };

  void uncount(const std::string& user);

  std::map<Name, Watched> by_name_;
  // The names that each client watches, as pointers to the keys of by_name_.
  std::map<ClientId, std::set<const Name*>> by_client_;
  std::set<std::pair<Instant, Name>> due_;           // changed names, ordered by when they are due
  std::map<std::string, std::size_t> size_by_user_;  // number of watches per user; never zero
  std::size_t size_ = 0;
};

template <class Push>
void Watchers::take_due(Instant now, Push&& push) {
  constexpr std::size_t kClientsPerStepMax = 5000;
  for (std::size_t clients = 0; deadline() <= now && clients < kClientsPerStepMax;) {
    const auto found = by_name_.find(due_.extract(due_.begin()).value().second);
    if (found == by_name_.end()) continue;
    const Instant pause_ms = push(found->first, found->second.clients);
    found->second.pause_until = now + pause_ms;
    clients += 10 + found->second.clients.size();
  }
}

}  // namespace warren::registry
