// Routes the waiting dead messages, round-robin across vhosts and their queues. Private to this directory.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "base/ring.hpp"
#include "base/round_robin.hpp"
#include "broker/exchange/resumable_route.hpp"
#include "shard/dead_letters/dead_letter_publisher.hpp"
#include "shard/dead_letters/dead_letter_router.hpp"
#include "shard/dead_letters/sources.hpp"
#include "shard/queues/host_effects.hpp"

namespace warren::shard::dead_letters {

// Schedules the routing of dead messages fairly: each queue routes one message per turn. See invariant 5 in
// docs/internals/dead-letters.md.
class Turns {
 public:
  // The components that Turns uses. Requires: they outlive it.
  struct Parts {
    const broker::Catalog& catalog;
    DeadLetterRouter& router;
    DeadLetterPublisher& publisher;
    const Sources& sources;
    broker::RemovalRecorder& removals;
    const Thresholds& thresholds;
    Step& step;
    ChangedSources& changed;
    RoundRobin<QueueId>& wanting_reads;  // receives the queues whose next message is paged out
  };
  explicit Turns(const Parts& parts) : parts_(parts) {}

  void begin_step();
  // Gives the source a turn if it can route a message, and schedules the retry of its unroutable messages. Must be
  // called after each change of the source's messages or credit.
  void offer(const SourcePtr& source);
  void run(Rng& rng, const HostEffects& effects);

  // has_work() and has_later_work() say whether run() has work now or in the next step. deadline() is the time of the
  // next retry of unroutable messages.
  bool has_work() const;
  bool has_later_work() const { return !with_turns_.empty() || has_slow_turns(); }
  Instant deadline() const { return retries_.empty() ? kNever : retries_.begin()->first; }

 private:
  // A message whose routing takes several attempts, and has not finished yet.
  struct SlowRoute {
    SourcePtr source;
    broker::DeadMessage dead;
    broker::MessageRef message;
    broker::ResumableRoute progress;
  };
  struct SlowVhost {
    std::optional<SlowRoute> route;
    Ring<SourcePtr> sources;  // the sources whose next message also needs a slow route
  };

  static bool can_route(const Source& source);
  bool has_slow_turns() const { return !slow_.empty() && !parts_.step.conditions.is_congested; }
  void retry_unroutable();
  // Retries the source's unroutable messages before their timer fires, if the catalog has changed. Returns whether it
  // did.
  bool retry_early(Source& source) const;
  // Routes the source's next message, or begins to. Returns true if the message is done, so that the next may follow.
  bool take_turn(const SourcePtr& source, bool is_slow_turn, Rng& rng, const HostEffects& effects);
  void take_slow_turn(Rng& rng, const HostEffects& effects);
  // Continues routing the message, and returns whether routing has finished.
  bool continue_route(SlowRoute& slow, Rng& rng, const HostEffects& effects);
  std::optional<RoutedDeadLetter> route(const Source& source, broker::DeathReason reason,
                                        const broker::Message& message, broker::ResumableRoute& progress, Rng& rng);
  // Publishes the routed dead letter to its targets. Takes over the claim that keeps the dead message in its queue.
  void publish(const SourcePtr& source, broker::DeadMessage dead, const broker::Message& message,
               RoutedDeadLetter routed, const HostEffects& effects);

  Parts parts_;
  std::map<VhostId, Ring<SourcePtr>> sources_;  // the sources that wait for a turn; no list is empty
  // The vhosts that may route now. Each key of sources_ is either here or in without_credit_.
  RoundRobin<VhostId> with_turns_;
  std::set<VhostId> without_credit_;
  std::vector<SourcePtr> postponed_;  // sources that wait for congestion to end
  std::map<VhostId, SlowVhost> slow_;
  VhostId last_slow_turn_;
  bool had_slow_turn_ = false;                 // a slow route has had a turn in this step
  std::multimap<Instant, SourcePtr> retries_;  // when to retry each source's unroutable messages
};

}  // namespace warren::shard::dead_letters
