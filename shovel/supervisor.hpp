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

// The node's own knowledge of the cluster, beside the catalog.
struct Conditions {
  bool is_serving = false;
  bool is_cut_off = false;          // a majority may run without this node, and take over its links
  bool has_leader = false;          // so the catalog soon says whether they have
  std::vector<NodeId> absent = {};  // nodes that are marked down, but may still run links
  Instant yields_within_ms = 0;     // after this time such a node has noticed that it is cut off
  NodeId stopped_peer = {};         // the other one of two nodes, if no leader can commit its end

  friend bool operator==(const Conditions&, const Conditions&) = default;
};
Conditions conditions_of(const cluster::Controller& controller, bool is_serving, Instant now);

// A link does not run beside its successor. A node stops its links as soon as it is cut off, and the other nodes start
// none until a node that they have marked down has had the time to notice.
class Supervisor {
 public:
  // While there are links, tick() must get the present conditions this often.
  static constexpr Instant kConditionsEach_ms = 100;

  Supervisor(NodeId self, Environment environment) : self_(self), environment_(std::move(environment)) {}

  // Must be called at the deadline, and soon after the catalog or the conditions have changed.
  void tick(const Conditions& conditions, const Now& now);
  Instant deadline() const;
  void on_bytes(SocketId socket, std::string_view bytes, const Now& now);
  void on_written(SocketId socket, ByteBuffer buffer, const Now& now);
  // `reason`: not empty.
  void on_closed(SocketId socket, std::string reason, const Now& now);
  // Has no effect unless the link runs here.
  void restart(const LinkKey& key, const Now& now);
  // The driver empties it after each of these calls.
  Effects& effects() { return environment_.effects; }

  // Plans without the usual pause. Once passes() has reached the result, the links are those of the present catalog.
  std::uint64_t plan_soon();
  std::uint64_t passes() const { return passes_; }
  bool has_links() const { return !entries_.empty() || !cleanups_.empty(); }
  // Visits the links of the whole cluster behind `cursor`, and advances it. Returns false if the budget ends before
  // they do. `link`: null unless it runs here.
  using Visitor = std::function<void(const LinkStatus& status, const Link* link, const Plan& latest)>;
  bool visit(LinkKey& cursor, const WorkBudget& work, const Visitor& visitor) const;

 private:
  struct Entry {
    Plan plan;                 // the latest
    std::uint64_t pass = 0;    // that has seen it last
    std::uint32_t number = 0;  // of its link here, which may be stopping; 0: none
    WallSeconds planned_at = 0;
    bool is_removed = false;  // only until that link has stopped
    // The last plan that had an own_queue. A definition that cannot run for a while keeps that queue.
    std::optional<Plan> with_queue;
    std::vector<Plan> with_former_queues;  // earlier values of with_queue, whose queues the link must empty
  };
  // The deletion of a queue that no definition needs any more.
  struct Cleanup {
    Plan plan;
    int attempts = 0;  // that have failed
  };
  struct Running {
    std::unique_ptr<Link> link;
    Instant due_at = kNever;         // its place in timers_; not after its deadline
    std::optional<Cleanup> cleanup;  // none: the link is that of an entry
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
  // Requires: the next plan of the entry has settings.
  void track_queues(Entry& entry, Plan& next);
  void track_former_queues(Entry& entry, Plan& next);
  void report_abandoned_queue(const Entry& entry, const Plan& former);
  // The entry's queues are not needed any more.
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
  bool has_yielded_ = false;                  // from being cut off until there is a leader again
  std::optional<Instant> starts_held_until_;  // no link starts, because its former node may still run it
  std::multimap<Instant, Cleanup> cleanups_;  // by the time of their next attempt
  std::size_t running_cleanups_ = 0;
  std::map<LinkKey, Entry> entries_;
  std::map<std::uint32_t, Running> running_;
  std::set<std::pair<Instant, std::uint32_t>> timers_;
  std::uint32_t last_number_ = 0;
  std::optional<Planner> planner_;          // during a pass
  broker::CatalogVersion planned_version_;  // at the start of the last one
  bool needs_pass_ = true;
  std::uint64_t passes_ = 0;        // complete ones
  std::uint64_t awaited_pass_ = 0;  // no pause precedes the passes up to this one
  std::int64_t pass_units_ = 0;
  Instant next_pass_at_ = 0;
};

}  // namespace warren::shovel
