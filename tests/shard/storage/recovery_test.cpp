#include "shard/storage/recovery.hpp"
#include "broker/catalog/codec/definition_records.hpp"

#include <doctest/doctest.h>

#include <string>

#include "broker/catalog/codec/catalog_snapshot.hpp"
#include "cluster/controller/disc_rule.hpp"
#include "persist/wal/format.hpp"
#include "shard/storage/store_codec.hpp"
#include "tests/shard/disk_node.hpp"

namespace warren::recovery_test {

using namespace warren::cluster;
using namespace warren::shard;
using namespace warren::shard::testing;
using persist::StoreTable;

namespace {

constexpr Now kNow{1000, 1'700'000'000};

// Queues on two shards: some of their messages are paged out, some acked, some with clients.
void fill_queues(DiskNode& node) {
  const SessionId one = node.connect(0), two = node.connect(1);
  node.send(one, "queue.declare queue='one' durable=1");
  node.send(two, "queue.declare queue='two' durable=1 arguments={x-max-priority=2}");
  for (int i = 100; i < 160; ++i)
    for (const std::string_view queue : {"one", "two"})
      node.publish(i % 2 == 0 ? one : two, queue, std::to_string(i) + std::string(500, '.'));
  for (int i = 0; i < 5; ++i) node.send(one, "basic.get queue='one'");
  node.send(one, "basic.ack delivery-tag=3 multiple=1");
  node.send(two, "basic.get queue='two' no-ack=1");
}

// Bodies without their padding.
std::string take_bodies(DiskNode& node, std::string_view queue) {
  std::string text = node.get_all(node.connect(0), queue);
  std::erase(text, '.');
  return text;
}

std::string expected_numbers(int first, int end, std::string_view flagged) {
  std::string text(flagged);
  for (int i = first; i < end; ++i) text += (text.empty() ? "" : " ") + std::to_string(i);
  return text;
}

const std::string kOne = expected_numbers(105, 160, "103* 104*");
const std::string kTwo = expected_numbers(101, 160, "");

std::size_t size(persist::Store& store, StoreTable table) {
  std::size_t count = 0;
  CHECK(store.scan(table, "", [&](std::string_view, std::string_view) { return ++count, true; }).ok());
  return count;
}

bool chunks_overlap(persist::Store& store) {
  broker::ChunkMeta before;
  bool overlap = false;
  const auto read = [&](std::string_view key, std::string_view value) {
    const broker::ChunkMeta note = *decode_chunk_meta(key, value);
    overlap |=
        note.key.queue == before.key.queue && note.key.priority == before.key.priority && note.key.first <= before.last;
    before = note;
    return true;
  };
  CHECK(store.scan(StoreTable::chunks, "", read).ok());
  return overlap;
}

}  // namespace

TEST_CASE("an empty disk gives an empty node") {
  persist::MemoryDirectory directory;
  persist::MemoryStore store;
  const Result<RecoveredNode, persist::IoError> recovered = recover(directory, store, 3, small_storage(), kNow);
  REQUIRE(recovered.ok());
  CHECK(recovered->shards.size() == 3);
  CHECK(recovered->catalog_image->empty());
  CHECK(recovered->log.empty());
}

TEST_CASE("a node restarts with its contents, whatever the number of its shards") {
  for (const ShardIndex shards : {2, 1, 3}) {
    DiskNode node(2);
    fill_queues(node);
    node.restart(shards);
    CHECK(node.queue_count() == 2);
    CHECK(take_bodies(node, "one") == kOne);
    CHECK(take_bodies(node, "two") == kTwo);
    CHECK(node.log.empty());
  }
}

TEST_CASE("the number of shards can change repeatedly") {
  DiskNode node(2);
  fill_queues(node);
  for (const ShardIndex shards : {1, 3, 2, 4, 1}) node.restart(shards);
  CHECK(take_bodies(node, "one") == kOne);
  CHECK(take_bodies(node, "two") == kTwo);
}

TEST_CASE("a WAL whose files are all gone continues at its checkpoint") {
  DiskNode node(2);
  fill_queues(node);
  node.restart(1);
  const std::vector<std::string> names = *node.directory.list();
  for (const std::string& name : names)
    if (const auto file = persist::parse_segment_file_name(name); file && file->shard == 1)
      REQUIRE(node.directory.remove(name));
  node.restart(2);
  node.publish(node.connect(1), "two", "160");
  node.restart(2);
  CHECK(take_bodies(node, "two") == kTwo + " 160");
}

TEST_CASE("recovery erases chunks without live messages in the job that writes others at their positions") {
  StorageSettings storage = small_storage();
  storage.segments_kept = 100;
  DiskNode node(2, storage);
  const SessionId client = node.connect(1);
  node.send(client, "queue.declare queue='q' durable=1");
  node.publish(client, "q", "0");
  node.send(client, "basic.get queue='q'");
  for (int i = 1; i < 40; ++i) node.publish(client, "q", std::to_string(i) + std::string(500, '.'));
  CHECK(size(node.store, StoreTable::chunks) != 0);
  for (int i = 1; i < 39; ++i) node.send(client, "basic.get queue='q' no-ack=1");
  node.directory.lose_power();
  CHECK(recover(node.directory, node.store, 1, storage, kNow).ok());
  CHECK_FALSE(chunks_overlap(node.store));
  node.restart(1);
  CHECK(take_bodies(node, "q") == "0* 39");
}

TEST_CASE("a queue whose declaration was fsynced and not applied keeps its messages, whatever the number of shards") {
  for (const ShardIndex shards : {2, 1, 3, 4}) {
    DiskNode node(2);
    const SessionId client = node.connect(1);
    node.limit_syncs(1);
    node.send(client, "queue.declare queue='q' durable=1 arguments={x-max-priority=2}");
    REQUIRE(node.take_output(client) == "queue.declare-ok");
    for (const std::string_view body : {"1", "2", "3"}) node.publish(client, "q", body);
    node.restart(shards);
    CHECK(take_bodies(node, "q") == "1 2 3");
    node.restart(2);
    CHECK(node.log.empty());
  }
}

TEST_CASE("messages of a queue that only other members know go to the store, where every shard finds them") {
  DiskNode node(2);
  fill_queues(node);
  persist::MemoryDirectory directory = node.directory.copy();
  directory.lose_power();
  std::erase_if(directory.files, [](const auto& file) { return file.first.starts_with("0."); });
  persist::MemoryStore store;
  const raft::Configuration group({{NodeId(1), kDiscMember, true, 1}, {NodeId(2), kDiscMember, true, 2}});
  const broker::DefinitionWrite applied = applied_write({{1, 1}, group, {}, {}});
  persist::StoreBatch batch;
  batch.puts.push_back({StoreTable::catalog, applied.key, {}});
  batch.puts.back().value.buffer().append(applied.value);
  REQUIRE(store.commit(batch));
  const Result<RecoveredNode, persist::IoError> recovered = recover(directory, store, 3, small_storage(), kNow);
  REQUIRE(recovered.ok());
  for (const RecoveredShard& shard : recovered->shards) {
    REQUIRE(shard.queues.size() == 1);
    std::uint64_t messages = 0;
    for (const broker::ChunkMeta& note : shard.queues.front().chunks) messages += note.messages;
    CHECK(messages != 0);
  }
}

TEST_CASE("a recovery that was interrupted can be repeated") {
  std::uint64_t operations = 0;
  for (std::uint64_t fail = 1; operations == 0 || fail <= operations; ++fail) {
    DiskNode node(2);
    fill_queues(node);
    node.directory.lose_power();
    node.directory.operations = 0;
    node.directory.fail_from = fail;
    const Result<RecoveredNode, persist::IoError> first = recover(node.directory, node.store, 1, small_storage(), kNow);
    if (first.ok()) operations = node.directory.operations;
    node.directory.fail_from = 0;
    node.restart(1);
    CHECK(take_bodies(node, "one") == kOne);
    CHECK(take_bodies(node, "two") == kTwo);
    REQUIRE(fail < 1000);
    if (first.ok()) break;
  }
  CHECK(operations > 0);
}

TEST_CASE("recovery fails with a full store only if it must write to it") {
  DiskNode node(2);
  fill_queues(node);
  node.directory.lose_power();
  node.store.fail_commits(persist::IoError{persist::IoErrorKind::no_space, "no space"});
  CHECK(recover(node.directory, node.store, 2, small_storage(), kNow).ok());
  CHECK_FALSE(recover(node.directory, node.store, 1, small_storage(), kNow).ok());
  node.store.fail_commits(std::nullopt);
  node.restart(1);
  CHECK(take_bodies(node, "one") == kOne);
}

TEST_CASE("data of unknown queues is erased") {
  DiskNode node;
  persist::StoreBatch batch;
  const broker::ChunkKey key{QueueId(77), 0, 1};
  batch.puts.push_back({StoreTable::chunks, chunk_key(key), encode(broker::ChunkMeta{key, 1, 1, 0, kNever, {}})});
  batch.puts.push_back({StoreTable::bodies, chunk_key(key), encode(std::vector<broker::StoredMessage>{})});
  batch.puts.push_back({StoreTable::queues, queue_meta_key(key.queue), encode(broker::QueueMeta{key.queue, 2, {}})});
  REQUIRE(node.store.commit(batch));
  node.restart(1);
  CHECK(size(node.store, StoreTable::chunks) == 0);
  CHECK(size(node.store, StoreTable::bodies) == 0);
  CHECK(size(node.store, StoreTable::queues) == 0);
}

TEST_CASE("a corrupt record is skipped and reported") {
  DiskNode node(2);
  fill_queues(node);
  persist::StoreBatch batch;
  batch.puts.push_back({StoreTable::meta, checkpoint_key(9), {}});
  REQUIRE(node.store.commit(batch));
  node.store.damage(StoreTable::meta, checkpoint_key(9));
  node.restart(2);
  CHECK(node.log.size() == 1);
  CHECK(take_bodies(node, "one") == kOne);
}

TEST_CASE("recovery refuses an intact record that it cannot decode") {
  DiskNode node(2);
  fill_queues(node);
  const auto put = [&](StoreTable table, const std::string& key, std::string_view value) {
    persist::StoreBatch batch;
    batch.puts.push_back({table, key, {}});
    batch.puts.back().value.buffer().append(value);
    REQUIRE(node.store.commit(batch));
  };
  std::string expected;
  SUBCASE("in the index of chunks") {
    put(StoreTable::chunks, "short", "x");
    expected = "a chunk record in the store";
  }
  SUBCASE("a definition") {
    put(StoreTable::catalog, "\x3f", "x");
    expected = "a definition of an unknown kind";
  }
  SUBCASE("a command in the Raft log") {
    LogCommand logged;
    logged.command = "\xff";
    const broker::DefinitionWrite entry = entry_write({{1, 900}, kDefinitions, encode(logged)});
    put(StoreTable::catalog, entry.key, entry.value);
    expected = "Raft log entry 900";
  }
  SUBCASE("in the WAL") {
    auto tail = recover(node.directory, node.store, 2, small_storage(), kNow)->shards[0].tail;
    auto wal = persist::WalWriter::open(node.directory, {}, std::move(tail));
    ByteBuffer batch;
    batch.extend(persist::kBatchHeaderBytes);
    batch.append("\xff");
    (void)wal->append(std::move(batch));
    expected = "a record in the WAL of shard 0";
  }
  const Result<RecoveredNode, persist::IoError> recovered =
      recover(node.directory, node.store, 2, small_storage(), kNow);
  REQUIRE_FALSE(recovered.ok());
  CHECK(recovered.error().kind == persist::IoErrorKind::foreign);
  CHECK(recovered.error().message.find(expected) != std::string::npos);
}

TEST_CASE("recovery drops a topic permission that version 0.5.0 has logged but could not store") {
  DiskNode node(2);
  fill_queues(node);
  {
    auto tail = recover(node.directory, node.store, 2, small_storage(), kNow)->shards[0].tail;
    auto wal = persist::WalWriter::open(node.directory, {}, std::move(tail));
    const broker::TopicPermissionDefinition permission{VhostId(1), "guest", std::string(250, 'x'), "", ""};
    broker::WalRecordWriter records;
    records.begin(wal->new_buffer());
    records.definition(broker::topic_permission_key(permission.vhost, permission.user, permission.exchange),
                       broker::encode(permission), false);
    (void)wal->append(records.take());
  }
  const Result<RecoveredNode, persist::IoError> recovered =
      recover(node.directory, node.store, 2, small_storage(), kNow);
  REQUIRE(recovered.ok());
  CHECK(std::ranges::any_of(recovered->log, [](const std::string& line) {
    return line.find("dropped a topic permission") != std::string::npos;
  }));
}

TEST_CASE("a WAL that has lost its end does not undo what the store has") {
  DiskNode node(1);
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  node.hold_syncs(true);
  node.send(client, "exchange.declare exchange='x' type='fanout'");
  node.advance(100);
  persist::MemoryDirectory directory = node.directory.copy();
  directory.lose_power();
  const Result<RecoveredNode, persist::IoError> recovered = recover(directory, node.store, 1, small_storage(), kNow);
  REQUIRE(recovered.ok());
  broker::Catalog catalog;
  recovered->catalog_image->restore(catalog);
  REQUIRE(catalog.find_exchange(VhostId(1), "x") != nullptr);
  CHECK(broker::catalog_snapshot(catalog) == broker::catalog_snapshot(node.shard(0).catalog()));
}

TEST_CASE("a WAL that lacks writes of which the store knows is reported as damaged, and takes new writes") {
  DiskNode node(1);
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  node.publish(client, "q", "first");
  node.publish(client, "q", "second");
  node.advance(1000);
  const auto has_messages = [](const auto& file) { return file.second->synced.find("second") != std::string::npos; };
  const auto file = std::ranges::find_if(node.directory.files, has_messages);
  REQUIRE(file != node.directory.files.end());
  std::string& bytes = file->second->synced;
  std::string left = "first new";
  SUBCASE("its last write is damaged") { bytes[bytes.find("second")] = 'S'; }
  SUBCASE("it is cut short") { bytes.resize(bytes.find("second")); }
  SUBCASE("it is zeroed") {
    std::ranges::fill(bytes, '\0');
    left = "new";
  }
  SUBCASE("it is missing") {
    node.directory.files.erase(file);
    left = "new";
  }
  node.restart(1);
  CHECK_FALSE(node.log.empty());
  node.publish(node.connect(0), "q", "new");
  node.restart(1);
  CHECK(take_bodies(node, "q") == left);
}

TEST_CASE("a write that a crash has cut off is no damage") {
  DiskNode node(1);
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  node.publish(client, "q", "first");
  node.hold_syncs(true);
  node.publish(client, "q", "second");
  node.advance(1000);
  persist::MemoryDirectory directory = node.directory.copy();
  directory.lose_power();
  const Result<RecoveredNode, persist::IoError> recovered = recover(directory, node.store, 1, small_storage(), kNow);
  REQUIRE(recovered.ok());
  CHECK(recovered->log.empty());
  CHECK(recovered->shards[0].queues.at(0).messages.size() == 1);
}

TEST_CASE("recovery knows whether all shards have stopped in order") {
  for (const ShardIndex stopped : {0, 1, 2}) {
    DiskNode node(2);
    fill_queues(node);
    node.advance(1000);
    for (ShardIndex index = 0; index < stopped; ++index) node.step(index, Shutdown{});
    const Result<RecoveredNode, persist::IoError> recovered =
        recover(node.directory, node.store, 2, small_storage(), kNow);
    REQUIRE(recovered.ok());
    CHECK(recovered->shards[0].wal.has_stopped_in_order == (stopped == 2));
  }
}

}  // namespace warren::recovery_test
