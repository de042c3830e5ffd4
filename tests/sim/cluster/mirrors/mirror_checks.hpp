// Checks of mirrored queues: which nodes may own them, and that mirrors are equal.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "tests/sim/cluster/cluster_checks.hpp"
#include "tests/sim/cluster/losses/loss_judge.hpp"
#include "tests/sim/cluster/member.hpp"

namespace warren::sim::multi_node {

// An event after which a fault is likely to reveal a bug.
struct Trigger {
  enum class Kind : std::uint8_t { published, confirmed, catching_up, proposed, joined, owner_changed };
  Kind kind = Kind::published;
  std::size_t entity = 0;
  NodeId node;  // the mirror that is catching up, is proposed for the in-sync set, or has joined it
  std::size_t publish = 0;
};

// Whether a chunk of the copy on this node is unreadable and has messages. Requires: the node has a copy.
bool has_corrupt_chunk(const Member& member, const broker::QueueDefinition& queue);

// Watches the client queues in the mix of mirrored queues.
class MirrorChecks {
 public:
  using Members = std::vector<std::unique_ptr<Member>>;

  // Requires: all arguments outlive it.
  MirrorChecks(SimContext& sim, ClusterChecks& checks, const LossJudge& losses, const Members& members)
      : sim_(sim), checks_(checks), losses_(losses), members_(members) {}

  // ---- during the run ----

  // Call after every step. Checks that an epoch has one owner, and records which processes have the confirmed messages.
  void observe(const Member& member, ShardIndex index);
  // The process is about to end. `power`: it loses everything that is not durable.
  void on_crash(const Member& member, bool power);
  // The message is about to be sent.
  void published(std::size_t publish, const Member& server);
  void confirmed(std::size_t publish, const Member& server);
  void nacked(std::size_t publish);
  // From now on, a publish to a queue with an in-sync mirror gets no nack, and the queue does not accept it twice.
  void expect_unnoticed_failovers() { forbids_nacks_ = true; }
  // Ends this for later publishes.
  void allow_nacks() { forbids_nacks_ = false; }
  // `catalog`: of the session's shard.
  void got(std::size_t publish, const Member& server, const broker::Catalog& catalog, bool redelivered);
  // Returns the triggers since the last call.
  std::vector<Trigger> take_triggers() { return std::exchange(triggers_, {}); }
  // Returns the owner and the in-sync set, as committed last.
  std::vector<NodeId> holders(std::size_t entity) const;
  // Returns how many messages the mirror on that node has in memory.
  std::size_t messages_at(std::size_t entity, NodeId node) const;

  // ---- at the end ----

  // Whether every queue has an owner, and all its mirrors run, are in sync and have the same messages as the owner.
  bool equal(const broker::Catalog& catalog, std::string* why) const;
  // Records the messages of each owner. check_contents() compares them with those of the next owner.
  void note_contents(const broker::Catalog& catalog);
  void check_contents(const broker::Catalog& catalog);
  // Clients have received these messages, so the next delivery must have the redelivered flag. Messages delivered under
  // an earlier epoch are excluded: the current owner may not know of that delivery.
  void expect_redelivery(const std::set<std::size_t>& publishes, const broker::Catalog& catalog);
  // A client has received this message while it drains the queues.
  void drained(std::size_t publish, bool redelivered);
  // Finds the messages of other generations than the last one. Call before the queues are drained.
  void note_generations(const cluster::LogGeneration& last);

  // The node's WAL is damaged, which may also take the records of deliveries by its earlier processes.
  void on_damage(const Member& member);
  // The mirrors of this run may lack the memory to buffer a catch-up.
  void allow_small_buffers() { has_small_buffers_ = true; }

 private:
  // Node id and incarnation.
  using Process = std::pair<NodeId, std::uint64_t>;
  struct Watched {
    Epoch epoch;
    std::uint64_t mirrors_version = 0;
    std::vector<NodeId> nodes;  // owner and in-sync set
    std::set<Process> holders;  // their processes that have been there since they joined
  };
  struct Ownership {
    std::uint64_t generation = 0;
    std::size_t entity = 0;
    Epoch epoch;
    auto operator<=>(const Ownership&) const = default;
  };
  struct EpochOwner {
    NodeId node;
    std::uint64_t generation = 0;
    bool has_messages = false;  // the queue has accepted a message in this epoch
  };
  // A delivery to a client.
  struct Got {
    Ownership in;
    Process by;  // the owner's process
    Micros at = 0;
    bool flagged = false;
  };

  // A mirror with stale chunks. It may drop them only after it has received the same messages from its owner.
  struct StaleMirror {
    std::uint64_t incarnation = 0;
    QueueRef queue;
    std::uint64_t mirrors_version = 0;
    broker::PositionSet has;
  };

  static const broker::QueueDefinition* find(const broker::Catalog& catalog, const Entity& entity);
  const Member* running(NodeId id) const;
  void on_queue_changed(std::size_t entity, const broker::QueueDefinition& definition, const broker::Catalog& catalog);
  void on_holders_ended(std::size_t entity);
  void check_one_copy(std::size_t publish, bool redelivered);
  void on_unsynced_promotion(std::size_t entity);
  bool equal(const broker::QueueDefinition& queue, const std::string& name, std::string* why) const;
  // Whether the owner has some of these messages in that epoch.
  bool is_at_owner(const broker::QueueDefinition& queue, QueueRef ref, const broker::PositionSet& some) const;
  void check_mirror(std::size_t entity, const Member& member, const broker::QueueDefinition& queue);
  void note_missing_senders(std::size_t entity, const Member& member, const broker::QueueDefinition& queue);
  void observe_mirrors(std::size_t entity, const shard::QueueHost& host, QueueRef queue);

  SimContext& sim_;
  ClusterChecks& checks_;
  const LossJudge& losses_;
  const Members& members_;
  std::uint64_t generation_ = 0;  // of the newest catalog
  Revision revision_;
  bool has_forked_ = false;  // some node has forced a recovery
  bool forbids_nacks_ = false;
  std::map<std::size_t, bool>
      protected_;  // the publishes meanwhile, and whether each has been delivered without the flag
  std::map<std::size_t, Watched> watched_;  // by entity
  std::map<QueueRef, EpochOwner> owner_of_epoch_;
  std::map<std::size_t, Got> got_in_;               // by publish: the last delivery
  std::set<Process> power_lost_;                    // processes that lost power
  std::map<std::size_t, std::uint64_t> confirmed_;  // by publish: the generation that confirmed it
  std::map<std::size_t, std::uint64_t> published_in_;
  std::set<std::string, std::less<>> replayed_late_;     // queues that got divergent messages after note_contents()
  std::set<std::size_t> replayed_;                       // publishes that may come from an abandoned generation
  std::set<std::size_t> out_of_order_;                   // publishes that were republished
  std::map<std::size_t, broker::PositionSet> contents_;  // by entity
  std::map<std::pair<MemberIndex, std::size_t>, StaleMirror> stale_mirrors_;
  // Publishes that had no confirm when a process ended, or when a mirror without a table of senders took over.
  std::set<std::size_t> may_be_resent_;
  bool has_small_buffers_ = false;
  std::set<std::pair<MemberIndex, std::size_t>> without_senders_;  // mirrors, with their entities
  std::set<std::size_t> merged_repeats_;                           // drained publishes that may come once more
  std::set<std::size_t> expected_redelivered_;
  std::vector<Trigger> triggers_;
  std::set<std::tuple<QueueRef, NodeId, std::uint64_t>> catching_up_;  // with the replication id
  std::set<std::tuple<QueueRef, NodeId, std::uint64_t>> proposed_;
  std::map<std::pair<std::size_t, std::uint64_t>, std::size_t> last_drained_;  // by queue and sender
};

}  // namespace warren::sim::multi_node
