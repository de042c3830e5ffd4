// Republishes divergent messages to the queue that now has the name of their original queue, and removes each message
// once it is confirmed (docs/internals/two-node-split.md, step 5).
//
// The original publishers have received confirms, so a message is dropped only if its queue was transient and is
// gone, or the disk is damaged: a replay waits for as long as the owner is unavailable or rejects messages.
// Every message is flagged as redelivered, because the discarded generation may have delivered it, and an earlier
// attempt may have arrived.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "cluster/controller/status/node_event.hpp"
#include "shard/divergent/divergent_messages.hpp"
#include "shard/queues/confirmed_publisher.hpp"
#include "shard/queues/queue_host.hpp"

namespace warren::shard {

// Republishes divergent messages like a client with publisher confirms, using one channel per queue. The target queue
// therefore counts, limits and replicates them like any other messages. The shard calls step() at deadline(), and
// passes the replies for Service::divergent_replay to on_reply().
class DivergentReplay {
 public:
  // The log lines and outcomes collected since the last take_results().
  struct Results {
    std::vector<std::string> log;
    std::vector<cluster::DivergentReplayed> finished;
    std::vector<std::string> obsolete_keys;  // keys of stored DivergentQueue records that recovery no longer needs
  };

  // Requires: the references outlive this.
  DivergentReplay(const broker::Catalog& catalog, DivergentMessages& messages, broker::RemovalRecorder& removals,
                  NodeId self, ShardIndex shard)
      : catalog_(catalog),
        messages_(messages),
        removals_(removals),
        self_{broker::session_id(broker::Service::divergent_replay), self, shard} {}

  // Begins to republish messages that were just added to the DivergentMessages. If there are none, `held` is erased at
  // once.
  void add(HeldMessages& held, const Now& now, const HostEffects& effects);
  // Call when a queue is created or changed. A replay that waits for a queue of this name resumes immediately, because
  // a queue with a short x-expires would be gone again before the next attempt.
  void on_queue_changed(const broker::QueueDefinition& queue);
  bool idle() const { return replays_.empty(); }
  // The time at which step() is next due, or kNever.
  Instant deadline() const { return due_.empty() ? kNever : due_.begin()->first; }
  // Continues a limited number of the replays that are due. Appends their publishes to `commands`.
  void step(const Now& now, std::vector<broker::AddressedCommand>& commands, const HostEffects& effects);
  // Receives the messages of a chunk that the replay requested. Some may be missing if the chunk is corrupt.
  void on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages);
  // Handles a target queue's confirm or rejection of republished messages.
  void on_reply(const broker::QueueEvent& event, Instant now);
  // Whether take_results() has anything to return. `durable_write`: the number of the last durable WAL write.
  bool has_results(std::uint64_t durable_write) const {
    return !results_.log.empty() || (!obsolete_.empty() && obsolete_.front().write <= durable_write);
  }
  Results take_results(std::uint64_t durable_write);

 private:
  // The replay of one queue. The tag of each publish is the message's position. Each message of `held` is in exactly
  // one of four places:
  //
  //   unsent -> publisher -> settled
  //               |   ^
  //               v   |
  //              repeats
  struct QueueReplay {
    HeldMessages& held;
    ConfirmedPublisher publisher;
    // The positions that are not published yet; may still list unreadable messages that were removed.
    std::deque<broker::PositionRange> unsent = {};
    // Publishes that were rejected or never answered. They are resent before `unsent`.
    std::map<Position, ConfirmedPublisher::Publish> repeats = {};
    // Positions of confirmed or unreadable messages that have not been removed yet.
    std::vector<broker::PositionRange> settled = {};
    std::map<Position, broker::MessageRef> loaded = {};  // unsent messages of the chunks that were read
    std::optional<broker::ChunkKey> reading = {};
    std::size_t window = 0;  // limit on unconfirmed messages; 1 after a rejection, then grows with each confirm
    Instant retry_at = 0;    // nothing is published before this time, after a rejection
    Instant rejected_since = kNever;  // the time of the first rejection since the last confirm
    Instant due_at = kNever;          // the time under which this replay is listed in due_
    cluster::DivergentReplayed result = {};
  };
  // A stored DivergentQueue record that may be erased once the WAL write that removes its messages is durable. If it
  // were erased earlier, a crash would restore the messages without the record that marks them as divergent.
  struct ObsoleteRecord {
    std::string key;
    std::uint64_t write = 0;
  };

  // step(), on_missing_target() and publish() each return the time at which the replay is next due.
  Instant step(QueueReplay& replay, const Now& now, std::vector<broker::AddressedCommand>& commands,
               const HostEffects& effects);
  Instant on_missing_target(QueueReplay& replay, const Now& now, const HostEffects& effects);
  Instant publish(QueueReplay& replay, const broker::QueueDefinition& queue, Instant now,
                  std::vector<broker::AddressedCommand>& commands, std::vector<broker::ChunkRequest>& loads);
  // Returns the next message to publish. Returns nothing if all are sent, or if the next one must first be read from
  // disk.
  static std::optional<ConfirmedPublisher::Publish> take_next(QueueReplay& replay,
                                                              std::vector<broker::ChunkRequest>& loads);
  void on_ended(QueueReplay& replay, ConfirmedPublisher::EndedPublishes ended, Instant now);
  void schedule(std::uint32_t channel, QueueReplay& replay, Instant at);
  void report(const QueueReplay& replay);
  void release(HeldMessages& held, const HostEffects& effects);

  const broker::Catalog& catalog_;
  DivergentMessages& messages_;
  broker::RemovalRecorder& removals_;
  SessionRef self_;
  std::map<std::uint32_t, QueueReplay> replays_;  // the running replays, by their publisher's channel
  std::set<std::pair<Instant, std::uint32_t>> due_;
  std::uint32_t last_channel_ = 0;
  std::deque<ObsoleteRecord> obsolete_;  // records waiting to be erased, in ascending order of `write`
  Results results_;
};

}  // namespace warren::shard
