// The inputs that wait for the registry.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <optional>
#include <unordered_map>

#include "registry/requests.hpp"

namespace warren::registry {

// Clients take turns, so that the long requests of one do not delay another. The inputs of a client keep their order.
class Inbox {
 public:
  static constexpr std::size_t kRequestsMax = 20'000;

  // If too many wait, a request is not added, and this returns its response.
  std::optional<Response> add(Input input);
  bool empty() const { return size_ == 0; }
  // Requires: !empty().
  Input take();

 private:
  std::unordered_map<ClientId, std::list<Input>> by_client_;  // no list is empty
  std::deque<ClientId> turns_;                                // its keys
  std::size_t size_ = 0;
};

}  // namespace warren::registry
