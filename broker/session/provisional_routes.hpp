// Publishes that were routed while the node's definitions may have been out of date (decision 84).
//
// Such a message goes at once to the queues that the node knows. The shard keeps it, and routes it again when the
// catalog changes, for any new queues. The route is *final* when the definitions are current, or have been stale for
// the wait limit. Only then does an unroutable message get its return. The confirm of a routable message waits for the
// final route too, but only while withholds_confirms() is true.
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
  std::vector<std::string> extra_keys;  // the routing keys from the CC and BCC headers
  // Identifies the vhost by both id and name: a vhost may be recreated, and another generation may have given its id to
  // a different one.
  VhostId vhost_id;
  std::string vhost;
  SessionRef publisher;
  ChannelRef channel;
  // The queues that have received the message, in ascending order. A partitioned queue is listed by its whole_id().
  std::vector<QueueId> reached = {};
  // The exchanges that have chosen one binding for the message, and must not choose again.
  std::vector<ExchangeId> choices = {};
  CatalogVersion routed_in = {};
  std::uint64_t sequence = 0;  // sequence number of the withheld confirm; zero if there is none
  bool is_mandatory = false;
  bool needs_wal = false;  // the message must not bypass the WAL, because an ack in its transaction depends on it
  bool counts_as_withheld = false;  // which limit `counted_bytes` counts toward; it stays when the confirm is released
  std::size_t counted_bytes = 0;

  // Adds the queues to `reached`, and returns those that were not yet listed.
  std::vector<QueueRef> reach(std::span<const QueueRef> queues, const Catalog& catalog);
};

// The result of routing a message again.
struct Rerouted {
  const ProvisionalRoute& route;
  const RouteTargets& added;  // the queues that have not received the message yet
  bool was_unplaced = false;  // the message had reached no queue before this routing
  bool is_final = false;
  std::uint64_t sequence = 0;     // sequence number of the confirm that was withheld until now; zero if there is none
  bool releases_confirm = false;  // that confirm now waits only for the queues
};

// Whether the confirm for a message that has reached a queue must wait until its route is final. False while no disc
// node is reachable or the missing nodes seem to have ended, because the definitions have then probably not changed.
inline bool withholds_confirms(const ClusterState& cluster_state) {
  return cluster_state.has_disc_node && !cluster_state.is_majority_lost;
}

// Sends the message to the queues in `rerouted.added`. `sequence` is the confirm sequence number, or 0 for no confirm.
void enqueue_added(const Rerouted& rerouted, std::uint64_t sequence, SessionContext& context);

class ProvisionalRoutes {
 public:
  // Whether there is room to keep another publish for rerouting. Publishes whose confirm is withheld may use
  // `bytes_max`, and must wait if it is used up. The other publishes may use another `bytes_max`, and are routed only
  // once if it is used up. They get only half of that limit unless they have reached no queue (`is_unplaced`).
  bool has_room(bool is_withheld, bool is_unplaced, std::size_t bytes_max) const {
    return is_withheld ? withheld_bytes_ < bytes_max : other_bytes_ < (is_unplaced ? bytes_max : bytes_max / 2);
  }
  void add(ProvisionalRoute route);
  std::size_t bytes() const { return withheld_bytes_ + other_bytes_; }

  // Whether next() has work to do.
  bool is_due(const SessionContext& context) const { return !routes_.empty() && has_work(context); }
  // Routes the oldest message that is due for rerouting. Returns nothing if the work budget is spent first, or if the
  // message needs no action. The result is valid until the next call. Requires: is_due().
  std::optional<Rerouted> next(SessionContext& context);
  // Frees the message of the last result of next(), which invalidates that result.
  void release_settled() { settled_ = {}; }
  void check_invariants(const SessionContext& context) const;

 private:
  // The search for one route, which may take several steps.
  struct Search {
    const ProvisionalRoute* route = nullptr;
    ExchangeId exchange;  // the exchange to which the message was published; none if it was deleted
    amqp::PropertiesView properties;
    std::unique_ptr<RouteWalk> walk;  // the router's saved progress; null unless the search is interrupted
  };

  bool has_work(const SessionContext& context) const;
  // Whether the catalog or withholds_confirms() has changed since the last call of next().
  bool has_changed(const SessionContext& context) const;
  std::size_t& bytes_counting(const ProvisionalRoute& route) {
    return route.counts_as_withheld ? withheld_bytes_ : other_bytes_;
  }
  void count_routed(const ProvisionalRoute& route, bool is_final, SessionContext& context) const;
  // Routes the message with the current catalog, and returns its queues. Returns nothing if the work budget is spent
  // first; with `may_resume`, an interrupted search continues.
  std::optional<std::span<const QueueRef>> search(ProvisionalRoute& route, bool may_resume, SessionContext& context);

  std::deque<ProvisionalRoute> routes_;  // the messages that may need rerouting, in publish order
  std::size_t checked_ = 0;              // number of routes checked against the catalog of `version_`
  CatalogVersion version_;
  bool withholds_ = true;     // withholds_confirms() at the last call of next()
  bool is_settling_ = false;  // the last call of next() was for a final route
  Search search_;
  ProvisionalRoute settled_;  // the last route that was removed from `routes_`
  RouteTargets added_;
  std::size_t withheld_bytes_ = 0;
  std::size_t other_bytes_ = 0;
};

}  // namespace warren::broker::session
