// What a node may do while other nodes are absent (decision 84). docs/guides/high-availability.md describes the
// same table for operators.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/time.hpp"

namespace warren::broker {

// Which peers a node reaches, which determines what it may do. A node is in exactly one mode; if several descriptions
// fit, the last one applies.
enum class ClusterMode : std::uint8_t {
  majority,       // the node reaches a majority of the voters, including a disc node
  no_disc_node,   // the node reaches a majority, but no disc node
  pair_survivor,  // the node continues without the only other node of its cluster
  unsure,         // the node cannot prove that its definitions are current: it was paused, marked down or lags
  minority,       // the node reaches no majority
};

enum class Activity : std::uint8_t {
  route,               // report that an exchange or queue does not exist; known destinations are always routed to
  confirm,             // confirm publishes to its queues; a replicated queue also needs its replicas
  deliver,             // deliver from its queues; a replicated queue also needs its replicas
  fail_over,           // give the replicated queues of an absent node new owners
  drop,                // drop or return a message that reaches no queue
  clean_up,            // delete exclusive, auto-delete, expired and orphaned transient queues
  change_definitions,  // declare, bind, delete, and change users, policies and nodes
};

enum class Permit : std::uint8_t {
  yes,
  no,              // not allowed; clients wait while the mode may still end within the wait limit, and are then refused
  if_current,      // allowed only while the node's definitions are known to be current
  if_disc_node,    // allowed only while a disc node is reachable, which may be this node
  unless_stalled,  // allowed except just after a stall of this process, during which its queues may have failed over
};

constexpr Permit permit_for(ClusterMode cluster_mode, Activity activity) {
  using enum Permit;
  // clang-format off
  constexpr Permit kPermits[5][7] = {
      // route     confirm         deliver         fail over  drop        clean up  change definitions
      {yes,        yes,            yes,            yes,       yes,        yes,      yes},           // majority
      {yes,        yes,            yes,            yes,       yes,        yes,      no},            // no_disc_node
      {yes,        yes,            yes,            yes,       yes,        yes,      if_disc_node},  // pair_survivor
      {no,         unless_stalled, unless_stalled, yes,       no,         yes,      if_disc_node},  // unsure
      {if_current, unless_stalled, unless_stalled, no,        if_current, no,       no},            // minority
  };
  // clang-format on
  return kPermits[static_cast<std::size_t>(cluster_mode)][static_cast<std::size_t>(activity)];
}

// Returns the mode's name as cluster_status and the metrics show it.
constexpr std::string_view cluster_mode_text(ClusterMode cluster_mode) {
  constexpr std::string_view kTexts[] = {"majority", "no_disc_node", "pair_survivor", "unsure", "minority"};
  return kTexts[static_cast<std::size_t>(cluster_mode)];
}

// A node's cluster mode, with the facts on which its permits depend. The controller determines it, and passes it to
// every shard. The default values describe a single node.
struct ClusterState {
  ClusterMode reported = ClusterMode::majority;  // the mode at the controller's last check; see cluster_mode()
  bool has_disc_node = true;                     // a disc voter is reachable
  bool is_stalled = false;  // this process has just been stalled, so its queues may have failed over
  // The time on the node's clock until which its definitions are known to be current: no client has been told of a
  // declaration that this node lacks. It is a time and not a flag, so that it also expires while the process is paused.
  Instant current_until = kNever;
  bool is_stale_for_long = false;    // the wait limit has passed since the definitions were last known to be current
  bool is_majority_lost = false;     // the node is in a minority, and the missing voters are not expected back
  bool will_continue_alone = false;  // the node is in a minority, and about to continue without its only peer
  // Until this time, no durable queue is deleted as unused or expired, because its clients may be unable to return or
  // to declare it again. kNever while no disc node is alive.
  Instant keeps_queues_until = 0;
  // Whether a node from the losing side of a split brain has yet to rejoin, so that the queues do not know about its
  // clients and messages.
  bool has_rejoining_peer = false;

  friend bool operator==(const ClusterState&, const ClusterState&) = default;

  // Whether a client may have been told of a declaration that this node lacks. If so, a route that is computed now may
  // be out of date.
  bool is_stale(Instant now) const { return now >= current_until; }

  ClusterMode cluster_mode(Instant now) const {
    return reported != ClusterMode::minority && (is_stalled || is_stale(now)) ? ClusterMode::unsure : reported;
  }

  bool allows(Activity activity, Instant now) const {
    switch (permit_for(cluster_mode(now), activity)) {
      case Permit::yes: return true;
      case Permit::if_current: return !is_stale(now);
      case Permit::if_disc_node: return has_disc_node;
      case Permit::unless_stalled: return !is_stalled;
      case Permit::no: break;
    }
    return false;
  }

  // Whether a client must wait for an activity that is not allowed now, instead of being refused. Requires: the
  // activity is route, drop or clean_up.
  bool must_await(Activity activity, Instant now) const {
    return !allows(activity, now) && !(activity == Activity::clean_up ? is_majority_lost : is_stale_for_long);
  }
};

}  // namespace warren::broker
