// Publishes that were routed while the node's definitions may have been out of date (decision 84).
//
// Such a message goes at once to the queues that the node knows. The shard keeps it, and routes it again when the
// catalog changes, for any new queues. The route is *final* when the definitions are current, or have been stale for
// the wait limit. Only then does the publisher get its confirm, or an unroutable message its return.
//
// The shard keeps these messages and not their channel, so that they also reach the new queues if the publisher leaves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "amqp/properties.hpp"
#include "broker/exchange/router.hpp"
#include "broker/message.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/session/checks/route_targets.hpp"

namespace warren::broker::session {

struct SessionContext;

struct ProvisionalRoute {
  MessageRef message;
  std::vector<std::string> extra_keys;  // CC and BCC
  // Identifies the vhost by both id and name: a vhost may be recreated, and another generation may have given its id to
  // a different one.
  VhostId vhost_id;
  std::string vhost;
  SessionRef publisher;
  ChannelRef channel;
  std::vector<QueueId> reached = {};     // ascending; for a partitioned queue, its whole_id()
  std::vector<ExchangeId> choices = {};  // see RoutingExtras
  CatalogVersion routed_in = {};
  std::uint64_t sequence = 0;  // sequence number of the withheld confirm; zero if there is none
  bool is_mandatory = false;
  bool needs_wal = false;  // see Enqueue
  std::size_t counted_bytes = 0;

  // Adds the queues to `reached`, and returns those that were not there.
  std::vector<QueueRef> reach(std::span<const QueueRef> queues, const Catalog& catalog);
};

// The result of routing a message again.
struct Rerouted {
  const ProvisionalRoute& route;
  const RouteTargets& added;  // the queues that have not received the message yet
  bool was_unplaced = false;  // the message was in no queue before
  bool is_final = false;
};

// Whether a confirm for a message that has reached a queue must wait for its final route. It need not while no disc
// node is reachable, or the missing nodes seem to have ended, because then the definitions have probably not changed.
inline bool withholds_confirms(const ClusterState& cluster_state) {
  return cluster_state.has_disc_node && !cluster_state.is_majority_lost;
}

// Sends the message to the added queues. Sequence 0: no confirm is requested.
void enqueue_added(const Rerouted& rerouted, std::uint64_t sequence, SessionContext& context);

class ProvisionalRoutes {
 public:
  // Whether another publish can be kept. Publishes with and without a withheld confirm may each use `bytes_max`.
  // Without room, the first kind waits, and the second is routed only once. Messages that are already in a queue leave
  // half of that room to those that are in none.
  bool has_room(bool is_withheld, bool is_unplaced, std::size_t bytes_max) const {
    return is_withheld ? withheld_bytes_ < bytes_max : other_bytes_ < (is_unplaced ? bytes_max : bytes_max / 2);
  }
  void add(ProvisionalRoute route);
  std::size_t bytes() const { return withheld_bytes_ + other_bytes_; }

  // Whether next() has work to do.
  bool is_due(const SessionContext& context) const { return !routes_.empty() && has_work(context); }
  // Routes the oldest message that is due. Returns nothing if the budget is spent first, or if the message needs no
  // action. The result is valid until the next call. Requires: is_due().
  std::optional<Rerouted> next(SessionContext& context);
  // Frees the message of the last result, which becomes invalid.
  void release_settled() { settled_ = {}; }

 private:
  // The search for one route, which may take several steps.
  struct Search {
    const ProvisionalRoute* route = nullptr;
    ExchangeId exchange;  // none if the exchange was deleted
    amqp::PropertiesView properties;
    std::unique_ptr<RouteWalk> walk;  // null unless the search is interrupted
  };

  bool has_work(const SessionContext& context) const;
  void count_routed(const ProvisionalRoute& route, bool is_final, SessionContext& context) const;
  // Returns nothing if the budget is spent first.
  std::optional<std::span<const QueueRef>> search(ProvisionalRoute& route, bool may_resume, SessionContext& context);

  std::deque<ProvisionalRoute> routes_;  // in the order of their publishes
  std::size_t checked_ = 0;              // number of routes checked against the catalog of `version_`
  CatalogVersion version_;
  bool is_settling_ = false;  // the last call of next() was for a final route
  Search search_;
  ProvisionalRoute settled_;  // the last route that was removed from `routes_`
  RouteTargets added_;
  std::size_t withheld_bytes_ = 0;
  std::size_t other_bytes_ = 0;
};

}  // namespace warren::broker::session
