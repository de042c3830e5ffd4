// Queues the inputs that the registry has not processed yet.
#pragma once

#include <cstddef>
#include <deque>
#include <list>
#include <optional>
#include <unordered_map>

#include "registry/requests.hpp"

namespace warren::registry {

// Serves clients round-robin, so that one client's expensive requests do not delay the others. Each client's inputs
// keep their order.
class Inbox {
 public:
  static constexpr std::size_t kRequestsMax = 20'000;

  // Queues the input. If the inbox is full, a request is rejected instead, and its error response is returned.
  std::optional<Response> add(Input input);
  bool empty() const { return size_ == 0; }
  // Requires: !empty().
  Input take();

 private:
  std::unordered_map<ClientId, std::list<Input>> by_client_;  // each client's queued inputs; no list is empty
  std::deque<ClientId> turns_;                                // the keys of `by_client_`, in round-robin order
  std::size_t size_ = 0;
};

}  // namespace warren::registry
