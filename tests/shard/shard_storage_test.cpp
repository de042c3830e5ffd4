// A shard and its disk, as clients see them.
#include <doctest/doctest.h>

#include "tests/shard/disk_node.hpp"

#include "broker/catalog/codec/definition_records.hpp"

namespace warren::shard_storage_test {

using namespace warren::shard;
using namespace warren::shard::testing;

namespace {

// Returns a node of one shard whose durable queue 'q' is defined in the store, and in no WAL.
std::unique_ptr<DiskNode> node_with_stored_queue() {
  auto node = std::make_unique<DiskNode>(2);
  const SessionId client = node->connect(1);
  node->send(client, "queue.declare queue='q' durable=1");
  node->publish(client, "q", "a");
  node->restart(1);
  return node;
}

// Restarts the node with a definition of 'q' that another version, or a long life, has changed.
template <class Change>
void restart_with_changed_queue(DiskNode& node, const Change& change) {
  broker::QueueDefinition queue = *node.shard(0).catalog().find_queue(VhostId(1), "q");
  change(queue);
  StoreJob job;
  job.definitions.push_back({broker::queue_key(queue.ref.id), broker::encode(queue), false});
  REQUIRE(run_store_job(job, node.store).ok());
  node.restart(1);
}

std::string reply_to(DiskNode& node, std::string_view method) {
  const SessionId client = node.connect(0);
  node.send(client, method);
  return node.take_output(client);
}

std::string confirm_of_publish(DiskNode& node) {
  const SessionId client = node.connect(0);
  node.send(client, "confirm.select nowait=1");
  node.publish(client, "q", "new");
  return node.take_output(client);
}

const std::string kLongBody(5'000, 'L');

// Has the durable queue 'q', and a client in confirm mode. A message with kLongBody bypasses its WAL.
struct LongBodyNode {
  static StorageSettings storage() {
    StorageSettings settings = small_storage();
    settings.direct_body_bytes = kLongBody.size();
    return settings;
  }
  LongBodyNode() {
    node.send(client, "queue.declare queue='q' durable=1");
    node.send(client, "confirm.select");
    node.advance(1000);
    node.take_output(client);
  }
  bool has_body_in_wal() const {
    return std::ranges::any_of(node.directory.files, [](const auto& file) {
      return file.second->bytes.find(kLongBody.substr(0, 100)) != std::string::npos;
    });
  }

  DiskNode node{1, storage()};
  SessionId client = node.connect(0);
};

}  // namespace

TEST_CASE_FIXTURE(LongBodyNode, "a long body is written only to the store, and is confirmed when that has it") {
  node.publish(client, "q", "before");
  CHECK(node.take_output(client) == "basic.ack");
  node.hold_store(true);
  node.publish(client, "q", kLongBody);
  node.publish(client, "q", "after");
  CHECK(node.take_output(client).empty());
  SUBCASE("a power loss after the confirm keeps it in its place") {
    node.hold_store(false);
    CHECK(node.take_output(client).starts_with("basic.ack"));
    CHECK_FALSE(has_body_in_wal());
    node.restart(1);
    CHECK(node.get_all(node.connect(0), "q") == "before " + kLongBody + " after");
  }
  SUBCASE("a power loss before the confirm takes no other message") {
    node.restart(1);
    node.hold_store(false);
    CHECK(node.get_all(node.connect(0), "q") == "before after");
  }
  CHECK(node.log.empty());
}

TEST_CASE_FIXTURE(LongBodyNode, "a crash loses no long message that a client moves without waiting for a confirm") {
  node.send(client, "queue.declare queue='target' durable=1");
  node.publish(client, "q", kLongBody);
  const SessionId mover = node.connect(0);
  bool is_transactional = false;
  SUBCASE("without confirms") {}
  SUBCASE("in a transaction") { is_transactional = true; }
  if (is_transactional) node.send(mover, "tx.select");
  node.send(mover, "basic.get queue='q'");
  node.hold_store(true);
  node.publish(mover, "target", kLongBody);
  node.send(mover, "basic.ack delivery-tag=1");
  if (is_transactional) node.send(mover, "tx.commit");
  node.restart(1);
  node.hold_store(false);
  CHECK((node.get_all(node.connect(0), "target") == kLongBody));
}

TEST_CASE_FIXTURE(LongBodyNode, "a long body that is acked while the store is busy is confirmed, and never written") {
  node.send(client, "queue.declare queue='other' durable=1");
  node.hold_store(true);
  node.publish(client, "other", std::string(kLongBody.size(), 'o'));
  node.publish(client, "q", kLongBody);
  const SessionId consumer = node.connect(0);
  node.send(consumer, "basic.get queue='q'");
  node.send(consumer, "basic.ack delivery-tag=1");
  node.take_output(client);
  node.hold_store(false);
  CHECK(node.take_output(client).starts_with("basic.ack"));
  CHECK_FALSE(has_body_in_wal());
  node.restart(1);
  CHECK(node.get_all(node.connect(0), "q").empty());
  CHECK(node.get_all(node.connect(0), "other").size() == kLongBody.size());
}

TEST_CASE("a large message that reaches two queues in different steps is written once, and survives for both") {
  StorageSettings storage = small_storage();
  storage.segment_bytes = 20 << 10;
  DiskNode node(1, storage);
  const SessionId client = node.connect(0);
  for (const std::string name : {"one", "two", "other"})
    node.send(client, "queue.declare durable=1 queue='" + name + "'");
  const auto persistent = [](std::string_view body) {
    return broker::make_message("", "", std::string_view("\x10\x00\x02", 3), body, {.persistent = true});
  };
  const broker::MessageRef large = persistent(std::string(4'096, 'L'));
  // In one step, together with a message of this size for the queue 'other'.
  const auto enqueue_large = [&](std::string_view queue, std::size_t other_bytes) {
    ShardBatch batch;
    for (const auto& [name, message] :
         {std::pair{queue, large}, {"other", persistent(std::string(other_bytes, '.'))}}) {
      broker::Enqueue publish;
      publish.message = message;
      batch.queue_commands.push_back({node.shard(0).catalog().find_queue(VhostId(1), name)->ref, publish});
    }
    node.step(0, BatchReceived{std::move(batch)});
  };
  const auto copies_in_wal = [&] {
    std::size_t bytes = 0;
    for (const auto& [name, file] : node.directory.files) bytes += std::ranges::count(file->bytes, 'L');
    return bytes / large->body_bytes();
  };
  enqueue_large("one", 0);
  REQUIRE(node.directory.files.size() == 1);
  SUBCASE("in the same segment") {
    enqueue_large("two", 0);
    CHECK(copies_in_wal() == 1);
  }
  SUBCASE("the second record begins a segment, and the first one is recycled") {
    enqueue_large("two", 13'000);
    REQUIRE(node.directory.files.size() == 2);
    CHECK(copies_in_wal() == 1);
    // The third segment lets the checkpoint pass the first one.
    while (node.directory.files.size() < 3) node.publish(client, "other", std::string(500, '.'));
    node.advance(2000);
  }
  SUBCASE("in a later segment it is written again") {
    while (node.directory.files.size() < 2) node.publish(client, "other", std::string(500, '.'));
    enqueue_large("two", 0);
    CHECK(copies_in_wal() == 2);
  }
  node.restart(1);
  for (const std::string_view queue : {"one", "two"}) CHECK((node.get_all(node.connect(0), queue) == large->body()));
  CHECK(node.log.empty());
}

TEST_CASE("a persistent message is confirmed when it is durable, a transient one at once") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  node.send(client, "confirm.select");
  CHECK(node.take_output(client) == "queue.declare-ok confirm.select-ok");
  node.hold_syncs(true);
  node.publish(client, "q", "kept");
  CHECK(node.take_output(client) == "");
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "basic.ack");
  node.hold_syncs(true);
  node.publish(client, "q", "passing", false);
  CHECK(node.take_output(client) == "basic.ack");
}

TEST_CASE("a durable declaration gets its reply when it is durable") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.hold_syncs(true);
  node.send(client, "queue.declare queue='q' durable=1");
  CHECK(node.take_output(client) == "");
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "queue.declare-ok");
}

TEST_CASE("after a power loss confirmed messages are there, and unacked ones are redelivered") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  node.send(client, "queue.declare queue='t'");
  for (const std::string_view body : {"a", "b", "c", "d"}) node.publish(client, "q", body);
  node.publish(client, "q", "passing", false);
  node.send(client, "basic.get queue='q'");
  node.send(client, "basic.get queue='q'");
  node.send(client, "basic.ack delivery-tag=1");
  node.restart(1);
  CHECK(node.queue_count() == 1);
  const SessionId again = node.connect(0);
  CHECK(node.get_all(again, "q") == "b* c d");
  node.restart(1);
  CHECK(node.get_all(node.connect(0), "q") == "");
}

TEST_CASE("paged-out messages come back in order, before a restart and after it") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  const std::string padding(900, '.');
  std::string expected;
  for (int i = 100; i < 200; ++i) {
    node.publish(client, "q", std::to_string(i) + padding);
    expected += (i == 100 ? "" : " ") + std::to_string(i) + padding;
  }
  CHECK(node.store.size() > 10);
  for (int round = 0; round < 2; ++round) node.restart(1);
  CHECK(node.get_all(node.connect(0), "q") == expected);
  CHECK(node.log.empty());
  // Nothing of them stays in the store.
  node.advance(1000);
  ByteBuffer value;
  std::size_t chunks = 0;
  CHECK(node.store.scan(persist::StoreTable::bodies, "", [&](std::string_view, std::string_view) { return ++chunks; })
            .ok());
  CHECK(chunks == 0);
}

namespace {

// A step takes a bounded part of what can leave memory.
void page_out(DiskNode& node) {
  for (int i = 0; i < 50; ++i) node.advance(1);
}

}  // namespace

TEST_CASE("unacked messages leave memory, and come back in order and marked as redelivered") {
  for (const bool persistent : {true, false}) {
    DiskNode node;
    const SessionId client = node.connect(0);
    node.send(client, "queue.declare queue='q' durable=1");
    const std::string padding(900, '.');
    std::string expected;
    for (int i = 100; i < 300; ++i) {
      node.publish(client, "q", std::to_string(i) + padding, persistent);
      expected += (i == 100 ? "" : " ") + std::to_string(i) + padding + "*";
    }
    const SessionId holder = node.connect(0);
    node.send(holder, "basic.consume queue='q'");
    page_out(node);
    const QueueHost& host = node.shard(0).queues();
    CHECK(host.paging().ready_bytes() == 0);
    CHECK(host.paging().unacked_excess_bytes() == 0);
    node.step(0, ClientDisconnected{holder});
    page_out(node);
    CHECK(host.paging().ready_bytes() <= kSmallMemory.ready_bytes);
    CHECK(node.get_all(node.connect(0), "q") == expected);
    CHECK(node.log.empty());
  }
}

TEST_CASE("paged-out messages that are rejected become dead letters in order, within bounded memory") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='dead' durable=1");
  node.send(client,
            "queue.declare queue='q' durable=1 arguments={x-dead-letter-exchange='',"
            "x-dead-letter-routing-key='dead'}");
  const std::string padding(900, '.');
  std::string expected;
  for (int i = 100; i < 300; ++i) {
    node.publish(client, "q", std::to_string(i) + padding);
    expected += (i == 100 ? "" : " ") + std::to_string(i) + padding;
  }
  const SessionId holder = node.connect(0);
  node.send(holder, "basic.consume queue='q'");
  page_out(node);
  node.send(holder, "basic.nack delivery-tag=0 multiple=1");
  page_out(node);
  CHECK(node.shard(0).queues().paging().ready_bytes() <= 2 * kSmallMemory.ready_bytes);
  CHECK(node.shard(0).queues().paging().unacked_excess_bytes() == 0);
  CHECK(node.get_all(client, "dead") == expected);
  CHECK(node.get_all(client, "q") == "");
}

TEST_CASE("WAL segments are released while a queue still has their messages") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  for (int i = 0; i < 200; ++i) node.publish(client, "q", std::string(900, '.'));
  CHECK(node.directory.files.size() < 8);
  node.restart(1);
  const SessionId again = node.connect(0);
  node.send(again, "queue.declare queue='q' durable=1 passive=1");
  std::size_t count = 0;
  for (const char byte : node.get_all(again, "q")) count += byte == ' ';
  CHECK(count == 199);
}

TEST_CASE("publishers are blocked while the store fails, and continue afterwards") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  node.store.fail_commits(persist::IoError{persist::IoErrorKind::no_space, "no space"});
  for (int i = 0; i < 40; ++i) node.publish(client, "q", std::string(900, '.'));
  REQUIRE_FALSE(node.log.empty());
  CHECK(node.log[0] == "no space");
  CHECK(node.log[1] ==
        "disk failure alarm set on node warren@localhost: publishers that need this disk are blocked until it clears");
  node.store.fail_commits(std::nullopt);
  node.advance(1000);
  CHECK(node.log.back() == "disk failure alarm cleared on node warren@localhost");
  std::size_t count = 0;
  for (const char byte : node.get_all(client, "q")) count += byte == ' ';
  CHECK(count == 39);
}

TEST_CASE("a disk that hangs blocks only the publishers whose messages it must store") {
  for (const ShardIndex index : {0, 1}) {
    DiskNode node(2);
    const SessionId blocked = node.connect(index), other = node.connect(index), consumer = node.connect(index);
    node.send(consumer, "queue.declare queue='q' durable=1");
    node.send(consumer, "queue.declare queue='transient'");
    node.step(0, DiskMeasured{{0, 60'000}});
    for (const std::string_view body : {"1", "2"}) {
      node.publish(blocked, "q", "persistent" + std::string(body));
      node.publish(other, "q", body, false);
      node.publish(other, "transient", body);
    }
    CHECK(node.get_all(consumer, "q") == "persistent1 1 2");
    CHECK(node.get_all(consumer, "transient") == "1 2");
    node.step(0, DiskMeasured{});
    CHECK(node.get_all(consumer, "q") == "persistent2");
  }
}

TEST_CASE("a disk raises the alarm after errors or at the time limit, and not because it is busy") {
  const auto raises_alarm = [](Instant wait_ms, bool has_errors) {
    DiskNode node;
    node.connect(0);
    node.step(0, DiskMeasured{{0, static_cast<std::uint32_t>(wait_ms), has_errors}});
    return std::ranges::any_of(node.log, [](const auto& line) { return line.starts_with("disk failure alarm set"); });
  };
  const Instant limit_ms = ShardSettings().controller.wait_limit_ms;
  CHECK_FALSE(raises_alarm(limit_ms - 1, false));
  CHECK(raises_alarm(limit_ms, false));
  CHECK(raises_alarm(2000, true));
}

TEST_CASE("a stalled disk blocks its publishers only when they have used up their credit") {
  for (const ShardIndex index : {0, 1}) {
    DiskNode node(2);
    const SessionId publisher = node.connect(index), other = node.connect(index), consumer = node.connect(index);
    node.send(consumer, "queue.declare queue='q' durable=1");
    node.send(consumer, "queue.declare queue='bulk' durable=1");
    node.step(0, DiskMeasured{{0, 2000}});
    for (const std::string_view body : {"1", "2"}) node.publish(publisher, "q", body);
    for (int i = 0; i < 1200; ++i) node.publish(publisher, "bulk", std::string(900, '.'));
    node.publish(publisher, "q", "3");
    node.publish(other, "q", "transient", false);
    CHECK(node.get_all(consumer, "q") == "1 2 transient");
    node.step(0, DiskMeasured{});
    node.advance(1000);
    CHECK(node.get_all(consumer, "q") == "3");
  }
}

TEST_CASE("messages of a corrupt chunk are reported as lost, and all other messages are served") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.send(client, "queue.declare queue='q' durable=1");
  for (int i = 0; i < 60; ++i) node.publish(client, "q", std::string(900, '.'));
  std::vector<std::string> keys;
  const auto note = [&](std::string_view key, std::string_view) { return keys.emplace_back(key), true; };
  CHECK(node.store.scan(persist::StoreTable::bodies, "", note).ok());
  for (const std::string& key : keys) node.store.damage(persist::StoreTable::bodies, key);
  int count = 1;
  for (const char byte : node.get_all(client, "q")) count += byte == ' ';
  int lost = 0;
  for (const std::string& line : node.log) {
    // The summary of removals repeats what the store has reported for each chunk.
    if (line.starts_with("damaged: queue 'q'")) continue;
    CHECK(line.find(" messages of queue 'q' lost: ") != std::string::npos);
    lost += std::stoi(line.substr(line.find_first_of("0123456789")));
  }
  CHECK(lost > 0);
  CHECK(count > 0);
  CHECK(count + lost == 60);
  CHECK(node.shard(0).queues().removals().counts()[broker::RemovalReason::damaged] == static_cast<std::uint64_t>(lost));
}

TEST_CASE("a single node declares, binds and deletes transient queues without log entries and fsyncs") {
  DiskNode node(2);
  const SessionId client = node.connect(1);
  node.hold_syncs(true);
  const raft::Index before = node.shard(0).controller()->status().last.index;
  for (const char* method :
       {"queue.declare queue='q' exclusive=1", "queue.bind queue='q' exchange='amq.topic'", "queue.delete queue='q'"})
    node.send(client, method);
  CHECK(node.take_output(client) == "queue.declare-ok queue.bind-ok queue.delete-ok");
  CHECK(node.shard(0).controller()->status().last.index == before);
  node.send(client, "queue.declare queue='q' durable=1");
  CHECK(node.take_output(client).empty());
  node.hold_syncs(false);
  CHECK(node.take_output(client) == "queue.declare-ok");
  node.publish(client, "q", "kept");
  node.restart(1);
  CHECK(node.get_all(node.connect(0), "q") == "kept");
}

TEST_CASE("a queue of an unknown type serves no client, keeps its messages, and can be deleted") {
  const std::unique_ptr<DiskNode> node = node_with_stored_queue();
  node->publish(node->connect(0), "q", "b");
  restart_with_changed_queue(*node, [](broker::QueueDefinition& queue) { queue.type = broker::QueueType{77}; });
  for (const std::string method :
       {"basic.get", "basic.consume", "queue.purge", "queue.declare durable=1", "queue.delete if-empty=1"})
    CHECK(reply_to(*node, method + " queue='q'") == "channel.close");
  CHECK(confirm_of_publish(*node) == "basic.nack");
  SUBCASE("a version that knows the type finds the messages, after their WAL segment was reused") {
    const SessionId client = node->connect(0);
    node->send(client, "queue.declare queue='other' durable=1");
    for (int i = 0; i < 100; ++i) node->publish(client, "other", std::string(900, '.'));
    restart_with_changed_queue(*node, [](broker::QueueDefinition& queue) { queue.type = broker::QueueType::classic; });
    CHECK(node->get_all(node->connect(0), "q") == "a b");
  }
  SUBCASE("a client deletes it") {
    CHECK(reply_to(*node, "queue.delete queue='q'") == "queue.delete-ok");
    CHECK(node->queue_count() == 0);
  }
}

TEST_CASE("a queue accepts messages in its last epoch, and afterwards only delivers them") {
  const std::unique_ptr<DiskNode> node = node_with_stored_queue();
  restart_with_changed_queue(*node,
                             [](broker::QueueDefinition& queue) { queue.ref.epoch = broker::kLastEpochWithPositions; });
  CHECK(confirm_of_publish(*node) == "basic.ack");
  restart_with_changed_queue(*node, [](broker::QueueDefinition& queue) { queue.ref.epoch.value += 66; });
  CHECK(confirm_of_publish(*node) == "basic.nack");
  CHECK(node->get_all(node->connect(0), "q") == "a new");
}

TEST_CASE("recovery refuses a catalog of a higher feature level") {
  persist::MemoryDirectory directory;
  persist::MemoryStore store;
  broker::CatalogCounters counters;
  counters.feature_level = kFeatureLevel + 1;
  StoreJob job;
  job.definitions.push_back({broker::counters_key(), broker::encode(counters), false});
  REQUIRE(run_store_job(job, store).ok());
  const auto recovered = recover(directory, store, 1, small_storage(), {});
  REQUIRE_FALSE(recovered.ok());
  CHECK(recovered.error().message.find("install a version that supports that level") != std::string::npos);
}

TEST_CASE("publishers wait while a slow job without messages keeps the store from paging") {
  DiskNode node;
  const SessionId client = node.connect(0);
  node.hold_store(true);
  node.send(client, "queue.declare queue='q' durable=1");
  // The job with the definitions has begun.
  node.advance(1000);
  const std::string body(1000, 'x');
  std::size_t published_bytes = 0;
  for (; node.is_read(client); published_bytes += body.size()) {
    REQUIRE(published_bytes <= 2 * kSmallMemory.ready_bytes + body.size());
    node.publish(client, "q", body);
  }
  CHECK(published_bytes > kSmallMemory.ready_bytes);
  node.hold_store(false);
  CHECK(node.is_read(client));
}

}  // namespace warren::shard_storage_test
