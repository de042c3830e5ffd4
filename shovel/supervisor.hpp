// Runs the links that the catalog assigns to this node (decision 67). A state machine without I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "shovel/link.hpp"
#include "shovel/planner.hpp"

namespace warren::cluster {
class Controller;
}

namespace warren::shovel {

// What the node knows about the cluster apart from the catalog.
struct Conditions {
  bool is_serving = false;
  bool is_cut_off = false;          // a majority may run without this node, and take over its links
  bool has_leader = false;          // the cluster has a leader, so reassigned links soon show in the catalog
  std::vector<NodeId> absent = {};  // nodes that are marked down, but may still be running links
  Instant yields_within_ms = 0;     // the time within which an `absent` node notices that it is cut off
  NodeId stopped_peer = {};  // the other node of a two-node cluster, if it has stopped and no leader can mark it down

  friend bool operator==(const Conditions&, const Conditions&) = default;
};
Conditions conditions_of(const cluster::Controller& controller, bool is_serving, Instant now);

// Ensures that a link never runs on two nodes at once. A node stops its links as soon as it is cut off, and the other
// nodes start none until a node that they have marked down has had time to notice.
class Supervisor {
 public:
  // While there are links, tick() must be called with the current conditions at least this often.
  static constexpr Instant kConditionsEach_ms = 100;

  Supervisor(NodeId self, Environment environment) : self_(self), environment_(std::move(environment)) {}

  // Plans, starts, stops and steps the links. Must be called at deadline(), and soon after the catalog or the
  // conditions have changed.
  void tick(const Conditions& conditions, const Now& now);
  Instant deadline() const;
  void on_bytes(SocketId socket, std::string_view bytes, const Now& now);
  void on_written(SocketId socket, ByteBuffer buffer, const Now& now);
  // Reports that a socket has closed. `reason` must not be empty.
  void on_closed(SocketId socket, std::string reason, const Now& now);
  // Restarts the link if it runs on this node.
  void restart(const LinkKey& key, const Now& now);
  // The pending effects. The driver must carry them out and clear the list after each call that may add to it.
  Effects& effects() { return environment_.effects; }

  // Starts a planning pass without the usual pause. Once passes() reaches the returned number, the links match the
  // current catalog.
  std::uint64_t plan_soon();
  std::uint64_t passes() const { return passes_; }
  bool has_links() const { return !entries_.empty() || !cleanups_.empty(); }
  // Visits the cluster's links after `cursor`, and advances the cursor. Returns false if the budget runs out first.
  // `link` is null unless the link runs on this node.
  using Visitor = std::function<void(const LinkStatus& status, const Link* link, const Plan& latest)>;
  bool visit(LinkKey& cursor, const WorkBudget& work, const Visitor& visitor) const;

 private:
  struct Entry {
    Plan plan;                 // the latest plan
    std::uint64_t pass = 0;    // the last pass that produced this plan
    std::uint32_t number = 0;  // the number of the local link, which may be stopping; 0 if there is none
    WallSeconds planned_at = 0;
    bool is_removed = false;  // the link is no longer defined; the entry remains until it has stopped
    // The last plan with an own_queue. That queue is kept while the link's definition temporarily cannot run.
    std::optional<Plan> with_queue;
    std::vector<Plan> with_former_queues;  // earlier values of with_queue, whose queues the link must empty
  };
  // The deletion of a queue that no definition needs any more.
  struct Cleanup {
    Plan plan;
    int attempts = 0;  // the number of failed attempts
  };
  struct Running {
    std::unique_ptr<Link> link;
    Instant due_at = kNever;  // the link's key in timers_; never later than its deadline
    // The queue deletion that this link performs; nullopt if the link belongs to an Entry.
    std::optional<Cleanup> cleanup;
  };

  bool needs_pass() const { return needs_pass_ || planned_version_ != environment_.catalog.version(); }
  void continue_pass(const WorkBudget& work);
  void on_plan(Plan plan);
  void end_pass();
  bool lacks_cluster_name(const Plan& plan) const;
  void commit_cluster_name();
  void set_conditions(const Conditions& conditions);
  bool must_run(const Entry& entry) const;
  bool must_yield(const Plan& plan) const { return has_yielded_ && plan.bound_to != self_; }
  // Starts or stops the link of the entry as needed.
  void reconcile(Entry& entry);
  // Updates the entry's own and former queues for its next plan. Requires: that plan has settings.
  void track_queues(Entry& entry, Plan& next);
  void track_former_queues(Entry& entry, Plan& next);
  void report_abandoned_queue(const Entry& entry, const Plan& former);
  // Schedules the deletion of the entry's queues, which are no longer needed.
  void release_queues(Entry& entry);
  void release_queue(const Entry& entry, Plan former);
  Instant next_cleanup_at() const;
  void start_cleanups();
  bool must_clean_up(const Plan& former) const;
  void repeat_cleanup(Cleanup cleanup);
  template <class Input>
  void feed(SocketId socket, const Now& now, const Input& input);
  void step(std::uint32_t number);
  void schedule(std::uint32_t number, Instant at);

  const NodeId self_;
  Environment environment_;
  Conditions conditions_;
  bool has_yielded_ = false;  // this node was cut off and has not seen a leader since
  // No link starts until this time, because its former node may still run it.
  std::optional<Instant> starts_held_until_;
  std::multimap<Instant, Cleanup> cleanups_;  // pending queue deletions, by the time of their next attempt
  std::size_t running_cleanups_ = 0;
  std::map<LinkKey, Entry> entries_;
  std::map<std::uint32_t, Running> running_;
  std::set<std::pair<Instant, std::uint32_t>> timers_;
  std::uint32_t last_number_ = 0;
  std::optional<Planner> planner_;          // the current planning pass; nullopt between passes
  broker::CatalogVersion planned_version_;  // the catalog version at the start of the last pass
  bool needs_pass_ = true;
  std::uint64_t passes_ = 0;        // the number of completed planning passes
  std::uint64_t awaited_pass_ = 0;  // planning passes up to this number start without a pause
  std::int64_t pass_units_ = 0;
  Instant next_pass_at_ = 0;
};

}  // namespace warren::shovel
