// Requests to remove a node that the catalog still lists as running. An operator may ask right after stopping the
// node, so a request waits until the node is marked as down. It fails if the node still serves clients.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "cluster/controller/proposals/local_proposals.hpp"

namespace warren::cluster {

struct PendingRemoval {
  AdminRequestId admin_request = 0;
  std::string user;
  NodeId node;
  // The node's last known process; the removal fails if it has restarted since; zero: not checked.
  std::uint64_t incarnation = 0;
};

class PendingRemovals {
 public:
  void add(PendingRemoval removal, Instant now) { items_.push_back({std::move(removal), now + kDownWithin_ms, false}); }
  // Records that the node reports serving clients, so that pending requests to remove it are rejected.
  void on_serving(NodeId node);

  struct Finished {
    std::vector<PendingRemoval> ready;     // the requests whose node is now down
    std::vector<PendingRemoval> rejected;  // the requests whose node serves clients, or was not marked as down in time
  };
  Finished take_finished(const broker::Catalog& catalog, Instant now);
  // Removes and returns all requests, so that the caller can fail them when no removal can be committed.
  std::vector<PendingRemoval> take_all();

 private:
  // How long a request waits for the node to be marked as down. Detecting a failed node takes about one second, and
  // longer under load or during an election.
  static constexpr Instant kDownWithin_ms = 5000;

  struct Item {
    PendingRemoval removal;
    Instant deadline = 0;
    bool is_serving = false;
  };
  std::vector<Item> items_;
};

}  // namespace warren::cluster
