#include "shard/storage/recovered_queues.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <ctime>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "shard/storage/store_codec.hpp"
#include "tests/broker/queue/model/random_queue.hpp"
#include "tests/broker/queue/queue_fixture.hpp"

namespace warren::recovered_queues_test {

using namespace warren::broker;
using namespace warren::broker::testing;
using shard::RecoveredQueues;

namespace {

constexpr QueueRef kQueue{QueueId(1), Epoch(1)};

struct ExpectedMessage {
  Position position = 0;
  std::string key;
  bool redelivered = false;
  friend bool operator==(const ExpectedMessage&, const ExpectedMessage&) = default;
};

using ReadyKey = QueueModel::ReadyKey;
using ExpectedMessages = std::map<ReadyKey, ExpectedMessage>;

// The messages that must be there after a restart now: persistent ones, marked as redelivered if a client has them.
ExpectedMessages expected_messages(const QueueModel& model) {
  ExpectedMessages all;
  for (const auto& [place, one] : model.ready())
    if (one.message->traits().persistent)
      all[place] = {place.second, std::string(one.message->routing_key()), one.redelivered};
  for (const auto& [position, held] : model.unacked())
    if (held.message.message->traits().persistent)
      all[model.ready_key(position, *held.message.message)] = {position,
                                                               std::string(held.message.message->routing_key()), true};
  return all;
}

bool chunks_overlap(const QueueDisk::Store& store) {
  return std::ranges::adjacent_find(store.chunk_meta, [](const auto& one, const auto& next) {
           return one.first.priority == next.first.priority && one.second.last >= next.first.first;
         }) != store.chunk_meta.end();
}

RecoveredQueue recover(const QueueDisk::Store& store, const std::vector<std::string>& journal, std::size_t end) {
  CHECK_FALSE(chunks_overlap(store));
  RecoveredQueues queues;
  for (const auto& [key, note] : store.chunk_meta) queues.add(note);
  if (store.queue) queues.add(*store.queue);
  for (std::size_t at = store.wal_start; at < end; ++at) {
    WalRecordReader reader(journal[at]);
    while (const WalRecord* record = reader.next()) CHECK(queues.apply(*record));
    CHECK(reader.ok());
  }
  RecoveredQueue found;
  queues.take([&](RecoveredQueue queue) { found = std::move(queue); });
  found.meta.queue = kQueue.id;
  return found;
}

// A queue that was restarted, with its store.
struct RestartedQueue {
  RestartedQueue(const QueueDisk::Store& from, RecoveredQueue recovered, const QueueSettings& settings, const Now& when)
      : store(from), now(when), queue(kQueue, settings, when) {
    queue.messages().load(load_contents(std::move(recovered), queue.messages().levels(), now));
    effects.wal.begin({});
  }

  // Does what a start with another number of shards does. The recovered metadata has what the WAL says about chunks.
  QueueDisk::Store flush_wal(const std::vector<ChunkMeta>& notes) {
    QueueDisk::Store next = store;
    for (const ChunkMeta& note : notes) next.chunk_meta[note.key] = note;
    std::vector<ChunkWrite> writes;
    while (!queue.messages().flush_to_chunks(1, ~Position{0}, 500, 300, now, writes)) {}
    std::vector<ChunkMeta> changed;
    queue.messages().take_changed_chunks(changed, erased_chunks);
    for (const ChunkKey& key : erased_chunks) {
      next.chunks.erase(key);
      next.chunk_meta.erase(key);
    }
    for (const ChunkWrite& write : writes) {
      next.chunks[write.key] = write.messages;
      next.chunk_meta[write.key] = queue.messages().chunks()->meta(write.key);
    }
    next.queue = queue.messages().meta();
    next.wal_start = 0;
    return next;
  }

  // Returns all messages in the order in which clients get them.
  std::vector<ExpectedMessage> get_all() {
    std::vector<ExpectedMessage> all;
    while (queue.stats().ready > 0) {
      events.clear();
      broker::testing::step_one(queue, Get{SessionRef{SessionId(1), NodeId(1), 0}, {1, 1}, true}, now, effects);
      for (queue.take_chunk_requests(1, loads, true); events.empty() && !loads.empty();
           queue.take_chunk_requests(1, loads, true)) {
        const ChunkRequest load = loads.back();
        loads.pop_back();
        const std::uint32_t lost = queue.on_chunk_loaded(
            load.priority, load.first, store.chunks[{kQueue.id, load.priority, load.first}], now, effects);
        REQUIRE(lost == 0);
      }
      REQUIRE(events.size() == 1);
      const auto& reply = std::get<GetReply>(events[0].event);
      REQUIRE(reply.message);
      all.push_back({reply.position, std::string(reply.message->routing_key()), reply.redelivered});
    }
    queue.end_batch(now, effects);
    CHECK((queue.messages().chunks() == nullptr || queue.messages().chunks()->empty()));
    CHECK(queue.messages().memory().ready_bytes == 0);
    return all;
  }

  QueueDisk::Store store;
  Now now;
  std::vector<AddressedEvent> events;
  std::vector<RejectedPublish> rejected_publishes;
  std::vector<DeletionRequest> deletions;
  WalRecordWriter wal;
  std::vector<AddressedEvent> events_when_durable;
  std::vector<ChunkKey> erased_chunks;
  std::vector<ChunkRequest> loads;
  QueueEffects effects{events, rejected_publishes, deletions, wal, events_when_durable, erased_chunks};
  FifoQueue queue;
};

// The state of a queue when its WAL had this length.
struct WalPoint {
  std::size_t wal_batches = 0;
  ExpectedMessages expected;
};

class RandomRestarts {
 public:
  explicit RandomRestarts(std::uint64_t seed) : run_(seed, QueueStorageMode::durable), rng_(seed + 1000) {}

  void run() {
    for (int step = 0; step < 150; ++step) {
      REQUIRE(run_.step() == "");
      for (const auto& [position, held] : run_.model().unacked()) {
        Position& mark = delivered_[run_.model().ready_key(position, *held.message.message).first];
        mark = std::max(mark, position);
      }
      if (!run_.batch_ended()) continue;
      points_.push_back({run_.disk().wal().size(), expected_messages(run_.model())});
      if (rng_.one_in(4)) restart();
    }
  }

 private:
  // The WAL may have lost its end, which was not durable yet, although the store contains it.
  void restart() {
    const std::size_t back = rng_.one_in(2) ? 0 : rng_.below(std::min<std::size_t>(points_.size(), 6));
    const WalPoint& then = points_[points_.size() - 1 - back];
    const QueueDisk::Store& store = run_.disk().store();
    if (then.wal_batches < store.wal_start) return;
    RecoveredQueue recovered = recover(store, run_.disk().wal(), then.wal_batches);
    const Position next_position = recovered.meta.next_position;
    RestartedQueue revived(store, recovered, run_.settings(), run_.now());
    RestartedQueue other(store, recovered, run_.settings(), run_.now());
    const QueueDisk::Store emptied = other.flush_wal(recovered.chunks);
    const std::vector<ExpectedMessage> all = revived.get_all();
    check(all, points_.size() - 1 - back, then.wal_batches == points_.back().wal_batches);
    for (const ExpectedMessage& one : all) CHECK(one.position < next_position);
    CHECK(RestartedQueue(emptied, recover(emptied, {}, 0), run_.settings(), run_.now()).get_all() == all);
  }

  // Messages that were there at the last moment in the WAL, and still are, must be recovered. Others must have been
  // there since. The store may contain more than the WAL.
  void check(const std::vector<ExpectedMessage>& all, std::size_t known, bool exact) {
    const ExpectedMessages& now = points_.back().expected;
    std::map<std::string, ReadyKey> places;
    for (std::size_t i = known; i < points_.size(); ++i)
      for (const auto& [place, survivor] : points_[i].expected) places[survivor.key] = place;
    ReadyKey before{-1000, 0};
    for (const ExpectedMessage& one : all) {
      const auto found = places.find(one.key);
      REQUIRE(found != places.end());
      const ReadyKey place = found->second;
      CHECK(place.second == one.position);
      CHECK(before < place);
      before = place;
      if (!exact) continue;
      const bool flagged = now.at(place).redelivered;
      // A requeued message that never reached its client is marked, too: the WAL has no record of that.
      CHECK((one.redelivered == flagged || (!flagged && one.position <= delivered_[place.first])));
    }
    std::size_t expected = 0;
    for (const auto& [place, survivor] : points_[known].expected) {
      if (!now.contains(place)) continue;
      ++expected;
      CHECK(std::ranges::find(all, survivor.key, &ExpectedMessage::key) != all.end());
    }
    if (exact) CHECK(all.size() == expected);
  }

  RandomQueueRun run_;
  Rng rng_;
  std::vector<WalPoint> points_;
  std::map<int, Position> delivered_;
};

}  // namespace

TEST_CASE("a queue that restarts at any moment has all persistent messages that were not removed, in order" *
          doctest::test_suite("long")) {
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    INFO("seed " << seed);
    RandomRestarts(seed).run();
  }
}

TEST_CASE("a dropped chunk does not hide the messages that replaced it") {
  const MessageRef message = broker::testing::message("m", 3, {.persistent = true});
  WalRecordWriter writer;
  writer.begin({});
  // The chunk has position 4. Position 5 was removed from it, and is enqueued again.
  for (const Position position : {4, 5}) writer.enqueue(kQueue.id, position, message, kNever);
  writer.chunk_dropped(kQueue.id, 0, 4, 6);
  for (const Position position : {4, 5, 6}) writer.enqueue(kQueue.id, position, message, kNever);
  writer.removed(kQueue.id, 6, 6);
  const std::string journal(writer.take().view());
  const auto found_with = [&](Position last) {
    QueueDisk::Store store;
    const ChunkKey key{kQueue.id, 0, 4};
    store.chunk_meta[key] = {.key = key, .last = last, .messages = 3, .removed = {0b010}};
    return recover(store, {journal}, 1);
  };
  const auto positions = [](const QueueContents& contents) {
    std::vector<Position> all;
    for (const QueuedMessage& queued : contents.messages) all.push_back(queued.position);
    return all;
  };
  RecoveredQueue gone = found_with(6);
  REQUIRE(gone.chunks.size() == 1);
  CHECK(gone.chunks.front().gone);
  QueueContents contents = load_contents(std::move(gone), 1, Now{1000, 50});
  CHECK(positions(contents) == std::vector<Position>{4, 5});
  CHECK(contents.storage->chunks().empty());
  CHECK(contents.storage->chunks().has_erased());
  // Another chunk was written there since.
  RecoveredQueue stays = found_with(7);
  CHECK_FALSE(stays.chunks.front().gone);
  contents = load_contents(std::move(stays), 1, Now{1000, 50});
  CHECK(positions(contents).empty());
  CHECK(contents.storage->chunks().find_holding(0, 4));
}

TEST_CASE("a mirror that was dropped and created again has all its messages, whichever of the two wrote the chunk") {
  const MessageRef message = broker::testing::message("m", 3, {.persistent = true});
  WalRecordWriter writer;
  writer.begin({});
  writer.enqueue(kQueue.id, 4, message, kNever);
  writer.removed(kQueue.id, 1, 6);
  for (const Position position : {4, 5, 6, 7}) writer.enqueue(kQueue.id, position, message, kNever);
  const std::string journal(writer.take().view());
  const auto found_with = [&](Position last, std::uint64_t dead) {
    QueueDisk::Store store;
    const ChunkKey key{kQueue.id, 0, 4};
    store.chunk_meta[key] = {.key = key, .last = last, .messages = 2, .removed = {dead}};
    QueueContents contents = load_contents(recover(store, {journal}, 1), 1, Now{1000, 50});
    std::vector<PositionRange> all;
    append_live_positions(
        contents.storage->chunks(), [](Priority, Position) { return true; }, all);
    for (const QueuedMessage& queued : contents.messages) all.push_back({queued.position, queued.position});
    CHECK(PositionSet::from_ranges(all).ranges() == std::vector<PositionRange>{{4, 7}});
    return contents.messages.size();
  };
  // The chunk is the former mirror's, which had removed one of its messages.
  CHECK(found_with(6, 0b010) == 4);
  // The chunk is the new mirror's, written with all messages, or before the last one.
  CHECK(found_with(7, 0) == 0);
  CHECK(found_with(6, 0) == 4);
}

TEST_CASE("delivery counts are recovered from a checkpoint and the later records") {
  const QueueMeta checkpoint{.queue = kQueue.id, .next_position = 9, .delivery_counts = {{1, 3, 1}}};
  QueueDisk::Store store;
  store.queue = shard::decode_queue_meta(shard::queue_meta_key(kQueue.id), shard::encode(checkpoint).view());
  WalRecordWriter records;
  records.delivery_count(kQueue.id, {3, 3, 2});
  records.removed(kQueue.id, 1, 1);
  CHECK(recover(store, {std::string(records.view())}, 1).meta.delivery_counts ==
        std::vector<CountRun>{{2, 2, 1}, {3, 3, 2}});
}

TEST_CASE("a version is void if it covers messages that bypassed the WAL and never reached the store") {
  for (const bool is_stored : {true, false}) {
    shard::RecoveredQueues queues;
    broker::WalRecord version, direct;
    version.tag = broker::RecordTag::version;
    direct.tag = broker::RecordTag::enqueue_direct;
    version.queue = direct.queue = QueueId(1);
    direct.first = direct.last = 1;
    version.replica.version = {Epoch(1), 1};
    REQUIRE(queues.apply(version));
    REQUIRE(queues.apply(direct, is_stored));
    version.replica.version.batch = 2;
    REQUIRE(queues.apply(version, is_stored));
    CHECK(queues.has_void_versions() != is_stored);
    std::uint64_t batch = 0;
    queues.take([&](const broker::RecoveredQueue& queue) { batch = queue.replica.version.batch; });
    CHECK(batch == (is_stored ? 2 : 1));
  }
}

namespace {

// Applies single records of one queue.
struct Replay {
  void enqueue(Position position, std::string_view key = "key") {
    MessageTraits traits;
    traits.persistent = true;
    WalRecordWriter writer;
    writer.begin({});
    writer.enqueue(kQueue.id, position, message(key, 3, traits), kNever);
    WalRecordReader reader(writer.view());
    while (const WalRecord* record = reader.next()) queues.apply(*record);
  }

  void remove(Position first, Position last) {
    WalRecord record;
    record.tag = RecordTag::removed;
    record.queue = kQueue.id;
    record.first = first;
    record.last = last;
    queues.apply(record);
  }

  std::vector<ExpectedMessage> take_messages() {
    std::vector<ExpectedMessage> all;
    queues.take([&](const RecoveredQueue& queue) {
      for (const StoredMessage& one : queue.messages)
        all.push_back({one.position, std::string(one.message->routing_key())});
    });
    return all;
  }

  RecoveredQueues queues;
};

// The processor time for two messages at these positions, and then many that are each removed at once.
std::clock_t replay_time(Position first, Position second) {
  const std::clock_t start = std::clock();
  Replay replay;
  replay.enqueue(first);
  replay.enqueue(second);
  for (Position position = 10; position < 100'000; ++position) {
    replay.enqueue(position);
    replay.remove(position, position);
  }
  CHECK(replay.take_messages().size() == 2);
  return std::clock() - start;
}

}  // namespace

TEST_CASE_FIXTURE(Replay, "the messages of a catch-up are recovered in order and once, unless they were removed") {
  for (const Position position : {5U, 7U, 8U, 2U, 4U, 1U}) enqueue(position, "first");
  remove(4, 7);
  for (const Position position : {8U, 7U, 2U}) enqueue(position, "again");
  CHECK(take_messages() == std::vector<ExpectedMessage>{{1, "first"}, {2, "first"}, {7, "again"}, {8, "first"}});
}

TEST_CASE("a catch-up does not slow down the replay of later removals") {
  const std::clock_t in_order = replay_time(1, 2);
  CHECK(replay_time(2, 1) < 10 * in_order);
}

}  // namespace warren::recovered_queues_test
