// Replays divergent messages: those that this node accepted under a generation that it has discarded since. They are
// published to the present owner of their queue.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/message.hpp"
#include "broker/queue/queue_protocol.hpp"
#include "broker/queue/storage/position_set.hpp"
#include "broker/queue/storage/queue_messages.hpp"
#include "broker/queue/storage/types.hpp"
#include "broker/session/session_messages.hpp"
#include "cluster/controller/status/node_event.hpp"
#include "shard/queues/confirmed_publisher.hpp"

namespace warren::shard {

// Messages that are rejected, or not confirmed in time, are published again and marked as redelivered. After too many
// rejections they are dropped. Chunks stay in the store until they are read. The state is in memory only: a restart
// ends the replay.
class DivergentReplay {
 public:
  // No client has this id.
  static constexpr SessionId kPublisher{~std::uint64_t{0}};

  // Its tag is the position in the queue that accepted the message.
  using ReplayMessage = ConfirmedPublisher::Publish;
  struct Chunk {
    broker::Level level = 0;
    Position first = 0;
  };
  // The divergent messages of one queue, in order.
  struct DivergentMessages {
    std::string vhost;
    std::string queue;
    std::vector<ReplayMessage> messages = {};
    QueueId id = {};                          // when the messages were accepted
    std::vector<Chunk> chunks = {};           // that contain `on_disk`, in order of first position
    broker::PositionSet on_disk = {};         // positions of messages that are only on disk
    std::vector<Position> delivered_to = {};  // by level: clients may have seen messages up to this one

    broker::PositionSet positions() const;
    // The present owner may have all of them already.
    void mark_all_redelivered();
  };

  void add(DivergentMessages divergent);
  bool idle() const { return replays_.empty(); }
  // Whether publish() has work.
  bool is_due(Instant now) const { return now >= next_publish_ms_; }
  Instant deadline() const { return idle() ? kNever : next_publish_ms_; }
  // Publishes as many messages as may be unconfirmed at once, and requests the next chunk. Requires: the catalog is
  // complete, because messages of a queue that it does not have are dropped.
  void publish(const broker::Catalog& catalog, SessionRef publisher, Instant now,
               std::vector<broker::AddressedCommand>& commands, std::vector<broker::ChunkRequest>& loads);
  // A requested chunk, possibly corrupt.
  void on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                       Instant now);
  // Removes chunks from `erased` that are not read yet, and adds them again once they are.
  void keep_unread(std::vector<broker::ChunkKey>& erased);
  // A queue has confirmed or rejected messages.
  void on_reply(const broker::QueueEvent& event, Instant now);
  // The results for queues that are finished: log lines, and events.
  std::vector<std::string> take_log();
  std::vector<cluster::DivergentReplayed> take_finished();

 private:
  struct QueueReplay {
    std::string vhost;
    std::string queue;
    ConfirmedPublisher publisher;
    std::deque<ReplayMessage> pending = {};  // not published yet, or to be published again
    Instant retry_at = 0;
    std::uint64_t confirmed = 0;
    std::uint64_t lost = 0;
    std::string owner = {};  // of the queue, by name
    QueueId id = {};
    std::deque<Chunk> chunks = {};
    broker::PositionSet on_disk = {};
    std::vector<Position> delivered_to = {};
    bool is_reading = false;  // the first chunk is being read

    bool empty() const { return pending.empty() && publisher.unconfirmed() == 0 && chunks.empty(); }
    bool chunk_is_next() const {
      return !chunks.empty() && (pending.empty() || chunks.front().first < pending.front().tag);
    }
  };

  void publish(QueueReplay& replay, const broker::Catalog& catalog, SessionRef publisher, Instant now,
               std::vector<broker::AddressedCommand>& commands);
  static void drop(QueueReplay& replay);
  static void add_chunk_messages(QueueReplay& replay, broker::Level level,
                                 const std::vector<broker::StoredMessage>& messages);
  bool needs_chunk(const broker::ChunkKey& key) const;
  static void on_ended(QueueReplay& replay, ConfirmedPublisher::EndedPublishes ended, Instant now);
  void report(const QueueReplay& replay);

  std::vector<QueueReplay> replays_;
  std::vector<broker::ChunkKey> unread_chunks_;
  std::uint32_t last_channel_ = 0;  // each replay has its own
  Instant next_publish_ms_ = kNever;
  std::vector<std::string> log_;
  std::vector<cluster::DivergentReplayed> finished_;
};

// Returns the queue's messages below `end` that were accepted under the discarded generation, or all messages.
DivergentReplay::DivergentMessages find_divergent(const broker::QueueMessages& queue,
                                                  const broker::CatalogCounters& former, Position end, bool all);

}  // namespace warren::shard
