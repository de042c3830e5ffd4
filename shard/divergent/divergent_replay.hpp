// Republishes divergent messages to the queue that has the name of theirs, and removes each one when it is confirmed
// (docs/internals/two-node-split.md, step 5).
//
// Their publishers have got a confirm, so nothing but the deletion of that queue, or damage on the disk, drops a
// message: a replay waits for as long as the owner is away or rejects messages. Every message is flagged as
// redelivered, because the discarded generation may have delivered it, and an earlier attempt may have arrived.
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

// Acts like a client with publisher confirms, with one channel for each queue. So the winning queue counts, limits and
// replicates the messages like any other ones. The shard calls step() at deadline(), and passes the replies for
// Service::divergent_replay to on_reply().
class DivergentReplay {
 public:
  // Reports since the last take_results().
  struct Results {
    std::vector<std::string> log;
    std::vector<cluster::DivergentReplayed> finished;
    std::vector<std::string> obsolete_keys;  // of stored DivergentQueue records that recovery does not need any more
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
  // Another generation has replaced the catalog: a queue that is missing now was not necessarily deleted.
  void on_generation_changed();
  // The catalog has a new or changed queue. A replay that waits for its name continues at once, because a queue with a
  // short x-expires would be gone again before the next attempt.
  void on_queue_changed(const broker::QueueDefinition& queue);
  bool idle() const { return replays_.empty(); }
  // When step() has work, or kNever.
  Instant deadline() const { return due_.empty() ? kNever : due_.begin()->first; }
  // Continues a limited number of the replays that are due. Appends their publishes to `commands`.
  void step(const Now& now, std::vector<broker::AddressedCommand>& commands, const HostEffects& effects);
  // A requested chunk, possibly corrupt.
  void on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages);
  // A queue has confirmed or rejected messages.
  void on_reply(const broker::QueueEvent& event, Instant now);
  // `durable_write`: WAL writes up to it are durable.
  bool has_results(std::uint64_t durable_write) const {
    return !results_.log.empty() || (!obsolete_.empty() && obsolete_.front().write <= durable_write);
  }
  Results take_results(std::uint64_t durable_write);

 private:
  // The replay of one queue. Each message of `held` is in exactly one of four places, and a publish has its position as
  // its tag:
  //
  //   unsent -> publisher -> settled
  //               |   ^
  //               v   |
  //              repeats
  struct QueueReplay {
    HeldMessages& held;
    ConfirmedPublisher publisher;
    std::deque<broker::PositionRange> unsent = {};                 // also has unreadable messages that were removed
    std::map<Position, ConfirmedPublisher::Publish> repeats = {};  // rejected or unanswered; sent first
    std::vector<broker::PositionRange> settled = {};               // confirmed or unreadable, and not removed yet
    std::map<Position, broker::MessageRef> loaded = {};            // unsent messages of the chunks that were read
    std::optional<broker::ChunkKey> reading = {};
    // The queue that was last found under the name. If it is set and the name is missing, that queue was deleted.
    QueueId target = {};
    std::size_t window = 0;           // limit of unconfirmed messages; 1 after a rejection, and grows with each confirm
    Instant retry_at = 0;             // nothing is published before this time, after a rejection
    Instant rejected_since = kNever;  // the first rejection after the last confirm
    Instant due_at = kNever;          // its entry in due_
    cluster::DivergentReplayed result = {};
  };
  // A stored DivergentQueue record that is obsolete once the removal of its messages is durable. If it were erased
  // earlier, a crash would bring the messages back without the record that sets them apart.
  struct ObsoleteRecord {
    std::string key;
    std::uint64_t write = 0;
  };

  // These return when the replay is due again.
  Instant step(QueueReplay& replay, const Now& now, std::vector<broker::AddressedCommand>& commands,
               const HostEffects& effects);
  Instant on_missing_target(QueueReplay& replay, const Now& now, const HostEffects& effects);
  Instant publish(QueueReplay& replay, const broker::QueueDefinition& queue, Instant now,
                  std::vector<broker::AddressedCommand>& commands, std::vector<broker::ChunkRequest>& loads);
  // Returns nothing if all messages are sent, or the next one must be read first.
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
  std::map<std::uint32_t, QueueReplay> replays_;  // by the channel of their publisher
  std::set<std::pair<Instant, std::uint32_t>> due_;
  std::uint32_t last_channel_ = 0;
  std::deque<ObsoleteRecord> obsolete_;  // ascending by write
  Results results_;
};

}  // namespace warren::shard
