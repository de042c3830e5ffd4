#include "shard/storage/store_scheduler.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "mirror/mirror.hpp"
#include "tests/broker/queue/queue_fixture.hpp"
#include "tests/shard/queues/host_fixture.hpp"

namespace warren::store_scheduler_test {

using namespace warren::shard;
using broker::testing::kChannel;
using broker::testing::kConsumerSession;
using broker::testing::kPublisherSession;
using broker::testing::message;

namespace {

StorageSettings small_settings() {
  StorageSettings settings;
  settings.enabled = true;
  settings.chunk_bytes = 2'000;
  settings.job_bytes = 10'000;
  settings.segments_kept = 0;
  return settings;
}

persist::IoError disk_full_error() { return {persist::IoErrorKind::no_space, "no space"}; }

// A shard's queues, WAL tracker and store scheduler, without the shard.
struct SchedulerFixture : shard::testing::QueueHostFixture {
  SchedulerFixture() : QueueHostFixture(small_settings(), {.ready_bytes = 20'000}) {}

  HostEffects tracked_effects() {
    return {queue_commands,
            requeued_commands,
            session_events,
            proposals,
            history,
            wal_tracker.records(),
            wal_tracker.events_when_durable(),
            scheduler.erased_chunks(),
            outbound_replication,
            loads,
            wal_tracker.next_write(),
            wal_tracker.durable_writes(),
            &wal_tracker.queues_of_events()};
  }
  void run(QueueRef queue, broker::QueueCommand command) {
    wal_tracker.ensure_buffer();
    REQUIRE(shard::testing::step_one(host, queue, std::move(command), now, tracked_effects()));
    host.end_batch(now, rng, tracked_effects());
    wal_tracker.take_write();
  }
  void publish(QueueRef queue, int count, bool persistent = true) {
    for (int i = 0; i < count; ++i)
      run(queue, broker::Enqueue{message("k", 900, {.persistent = persistent}), kPublisherSession, kChannel, 0});
  }
  void purge(QueueRef queue) { run(queue, broker::Purge{kConsumerSession, kChannel}); }
  std::uint64_t finish_job(StoreJob job) { return scheduler.on_job_done({std::move(job), {}}, now); }
  // The positions of one queue that a job writes.
  static std::set<Position> positions(const StoreJob& job, QueueRef queue) {
    std::set<Position> all;
    for (const broker::ChunkWrite& write : job.writes)
      if (write.key.queue == queue.id)
        for (const broker::StoredMessage& one : write.messages) CHECK(all.insert(one.position).second);
    return all;
  }

  WalTracker wal_tracker{storage};
  ChunkRepairs repairs{catalog, host, NodeId(1), 0};
  StoreScheduler scheduler{wal_tracker, host, repairs, 3};
};

}  // namespace

TEST_CASE("there is no job while all messages fit into memory") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 10);
  CHECK_FALSE(world.scheduler.next(world.now));
  CHECK(world.scheduler.deadline(world.now.instant_ms) == kNever);
}

TEST_CASE("above the limit the last messages of the largest queue are paged out, job by job") {
  SchedulerFixture world;
  const QueueRef small = world.create_queue("small");
  const QueueRef large = world.create_queue("large");
  world.publish(small, 3);
  world.publish(large, 40);
  int jobs = 0;
  for (; std::optional<StoreJob> job = world.scheduler.next(world.now); ++jobs) {
    CHECK(job->writes.size() == job->chunk_metas.size());
    CHECK(job->checkpoints.empty());
    CHECK(SchedulerFixture::positions(*job, small).empty());
    CHECK_FALSE(SchedulerFixture::positions(*job, large).contains(1));
    // Only one job runs at a time.
    CHECK_FALSE(world.scheduler.next(world.now));
    world.finish_job(*std::move(job));
  }
  CHECK(jobs >= 2);
  CHECK(world.host.paging().ready_bytes() <= world.thresholds.ready_bytes);
}

TEST_CASE("above their limit in messages, only replicated backlogs are paged out") {
  SchedulerFixture world;
  world.thresholds.ready_bytes = 1 << 30;
  world.storage.replicated_messages = 3'000;
  const QueueRef plain = world.create_queue("plain");
  world.publish(plain, 3'001, false);
  CHECK_FALSE(world.scheduler.next(world.now));

  const QueueRef replicated{QueueId(99), Epoch(1)};
  Position count = 0;
  SUBCASE("at the limit") { count = 3'000; }
  SUBCASE("above it") { count = 3'001; }
  SUBCASE("above it, but too few for a chunk") {
    world.storage.replicated_messages = 10;
    count = 1'000;
  }
  broker::QueueContents contents{.storage = nullptr, .next_position = count + 1};
  for (Position position = 1; position <= count; ++position) contents.messages.push_back({message("k"), position});
  mirror::Mirror mirror(replicated, 1, false);
  mirror.load(std::move(contents));
  broker::PagedMessages paged(mirror);
  world.host.paging().lists().update(paged);

  const StoreJob job = world.scheduler.next(world.now).value_or(StoreJob{});
  CHECK(SchedulerFixture::positions(job, plain).empty());
  CHECK(SchedulerFixture::positions(job, replicated).empty() == (count != 3'001));
  world.host.paging().lists().remove(paged);
  CHECK(world.host.paging().replicated_excess() == 0);
}

TEST_CASE("a failed job is retried after a delay, and no other job runs meanwhile") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 40);
  std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  const std::set<Position> positions = SchedulerFixture::positions(*job, queue);
  const std::size_t hot_bytes = world.host.paging().ready_bytes();
  CHECK(world.scheduler.on_job_done({*std::move(job), disk_full_error()}, world.now) == 0);
  CHECK(world.scheduler.is_failing());
  CHECK_FALSE(world.scheduler.next(world.now));
  CHECK(world.host.paging().ready_bytes() == hot_bytes);
  CHECK(world.scheduler.deadline(world.now.instant_ms) > world.now.instant_ms);
  world.now.instant_ms = world.scheduler.deadline(world.now.instant_ms);
  std::optional<StoreJob> again = world.scheduler.next(world.now);
  REQUIRE(again);
  CHECK(SchedulerFixture::positions(*again, queue) == positions);
  CHECK_FALSE(world.scheduler.next(world.now));
  world.finish_job(*std::move(again));
  CHECK_FALSE(world.scheduler.is_failing());
  CHECK(world.host.paging().ready_bytes() < hot_bytes);
}

TEST_CASE("erases do not wait behind a failed job") {
  SchedulerFixture world;
  const QueueRef stored = world.create_queue("stored");
  world.publish(stored, 40);
  while (std::optional<StoreJob> job = world.scheduler.next(world.now)) world.finish_job(*std::move(job));
  const QueueRef other = world.create_queue("other");
  world.publish(other, 60);
  StoreJob failed = world.scheduler.next(world.now).value();
  const std::set<Position> positions = SchedulerFixture::positions(failed, other);
  REQUIRE_FALSE(positions.empty());
  world.scheduler.on_job_done({std::move(failed), disk_full_error()}, world.now);
  world.purge(stored);

  world.now.instant_ms = world.scheduler.deadline(world.now.instant_ms);
  StoreJob erases = world.scheduler.next(world.now).value();
  const std::size_t erased = erases.erased_chunks.size();
  CHECK(erased != 0);
  CHECK(erases.writes.empty());
  SUBCASE("they succeed") {}
  SUBCASE("they fail once") {
    world.scheduler.on_job_done({std::move(erases), disk_full_error()}, world.now);
    CHECK_FALSE(world.scheduler.next(world.now));
    world.now.instant_ms = world.scheduler.deadline(world.now.instant_ms);
    erases = world.scheduler.next(world.now).value();
    CHECK(erases.erased_chunks.size() == erased);
  }
  world.finish_job(std::move(erases));
  CHECK(world.scheduler.is_failing());
  StoreJob again = world.scheduler.next(world.now).value();
  CHECK(SchedulerFixture::positions(again, other) == positions);
  world.finish_job(std::move(again));
  CHECK_FALSE(world.scheduler.is_failing());
}

TEST_CASE("a failed job no longer writes the messages that were removed since") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 40);
  world.scheduler.on_job_done({world.scheduler.next(world.now).value(), disk_full_error()}, world.now);
  world.purge(queue);
  world.now.instant_ms = world.scheduler.deadline(world.now.instant_ms);
  while (world.scheduler.is_failing()) {
    StoreJob job = world.scheduler.next(world.now).value();
    CHECK(job.writes.empty());
    CHECK(job.chunk_metas.empty());
    world.finish_job(std::move(job));
  }
}

TEST_CASE("a full segment is flushed in several jobs, and the last of them has the checkpoint") {
  SchedulerFixture world;
  const QueueRef one = world.create_queue("one");
  const QueueRef two = world.create_queue("two");
  const QueueRef idle = world.create_queue("idle");
  world.thresholds.ready_bytes = 1 << 20;
  world.publish(one, 8);
  world.publish(two, 8);
  world.publish(idle, 1);
  world.purge(idle);
  world.wal_tracker.on_segment_started(1, 0);
  world.publish(one, 1);
  world.wal_tracker.on_segment_started(2, 777);
  std::set<Position> of_one, of_two;
  std::set<QueueId> noted;
  int jobs = 0;
  for (bool emptied = false; !emptied;) {
    std::optional<StoreJob> job = world.scheduler.next(world.now);
    REQUIRE(job);
    ++jobs;
    of_one.merge(SchedulerFixture::positions(*job, one));
    of_two.merge(SchedulerFixture::positions(*job, two));
    for (const broker::QueueMeta& note : job->queue_metas) noted.insert(note.queue);
    emptied = !job->checkpoints.empty();
    if (emptied) {
      CHECK((job->checkpoints[0].shard == 3 && job->checkpoints[0].segment == 2));
      CHECK(job->checkpoints[0].position == 777);
    }
    world.finish_job(*std::move(job));
  }
  CHECK(jobs >= 2);
  // Messages in the first write of the next segment may be flushed early.
  CHECK(of_one.size() >= 8);
  CHECK(of_two.size() == 8);
  CHECK(noted == std::set<QueueId>{one.id, two.id, idle.id});
  CHECK_FALSE(world.wal_tracker.should_flush_segment());
}

TEST_CASE("WAL segments are released one commit after the checkpoint") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 2);
  world.wal_tracker.on_segment_started(1, 0);
  world.wal_tracker.on_segment_started(2, 100);
  std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  CHECK(job->checkpoints.size() == 1);
  CHECK(world.finish_job(*std::move(job)) == 0);
  world.publish(queue, 2);
  world.wal_tracker.on_segment_started(3, 200);
  std::optional<StoreJob> next = world.scheduler.next(world.now);
  REQUIRE(next);
  CHECK(world.finish_job(*std::move(next)) == 2);
}

TEST_CASE("chunks that are not needed are erased together, after a delay") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 40, false);
  while (std::optional<StoreJob> job = world.scheduler.next(world.now)) world.finish_job(*std::move(job));
  world.purge(queue);
  const std::size_t erased = world.scheduler.erased_chunks().size();
  REQUIRE(erased > 0);
  CHECK_FALSE(world.scheduler.next(world.now));
  REQUIRE(world.scheduler.deadline(world.now.instant_ms) != kNever);
  world.now.instant_ms = world.scheduler.deadline(world.now.instant_ms);
  const std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  CHECK(job->erased_chunks.size() == erased);
  CHECK(world.scheduler.erased_chunks().empty());
}

TEST_CASE("all unneeded chunks are erased with a checkpoint, and definitions are written with any job") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 1);
  world.wal_tracker.on_segment_started(1, 0);
  world.wal_tracker.on_segment_started(2, 100);
  world.wal_tracker.write_definition({"d", "v", false});
  for (Position first = 1; first <= 3000; ++first) world.scheduler.erased_chunks().push_back({queue.id, 9, first});
  const std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  CHECK(job->checkpoints.size() == 1);
  CHECK(job->erased_chunks.size() == 3000);
  CHECK(job->definitions.size() == 1);
}

TEST_CASE("new definitions are stored at once, and later ones together, 50 ms after them") {
  SchedulerFixture world;
  const auto define = [&world](std::string_view key) {
    world.wal_tracker.write_definition({std::string(key), "v", false});
  };
  define("a");
  std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  world.finish_job(*std::move(job));
  define("b");
  CHECK_FALSE(world.scheduler.next(world.now));
  CHECK(world.scheduler.deadline(world.now.instant_ms) == world.now.instant_ms + 50);
  define("c");
  world.now.instant_ms += 50;
  job = world.scheduler.next(world.now);
  REQUIRE(job);
  CHECK(job->definitions.size() == 2);
}

TEST_CASE("without a checkpoint a job erases a bounded number of chunks") {
  SchedulerFixture world;
  for (Position first = 1; first <= 3000; ++first) world.scheduler.erased_chunks().push_back({QueueId(1), 0, first});
  std::size_t erased = 0;
  for (int jobs = 0; erased < 3000; ++jobs) {
    REQUIRE(jobs < 10);
    std::optional<StoreJob> job = world.scheduler.next(world.now);
    if (!job) {
      world.now.instant_ms = world.scheduler.deadline(world.now.instant_ms);
      continue;
    }
    CHECK(job->erased_chunks.size() <= 1024);
    erased += job->erased_chunks.size();
    world.finish_job(*std::move(job));
  }
  CHECK(world.scheduler.erased_chunks().empty());
}

TEST_CASE("the job that writes a chunk erases an unneeded one at the same position") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 40);
  for (Position first = 1; first <= 3000; ++first) world.scheduler.erased_chunks().push_back({QueueId(9), 0, first});
  for (Position first = 1; first <= 40; ++first) world.scheduler.erased_chunks().push_back({queue.id, 0, first});
  const std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  const std::set<Position> positions = SchedulerFixture::positions(*job, queue);
  REQUIRE_FALSE(positions.empty());
  for (const Position position : positions)
    CHECK(std::ranges::find(job->erased_chunks, broker::ChunkKey{queue.id, 0, position}) != job->erased_chunks.end());
  CHECK_FALSE(world.scheduler.erased_chunks().empty());
}

TEST_CASE("records of a deleted queue are erased") {
  SchedulerFixture world;
  const QueueRef queue = world.create_queue("q");
  world.publish(queue, 2);
  world.host.on_deleted(queue.id, world.tracked_effects());
  world.wal_tracker.on_segment_started(1, 0);
  world.wal_tracker.on_segment_started(2, 100);
  const std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  CHECK(job->writes.empty());
  CHECK(job->erased_queues == std::vector<QueueId>{queue.id});
  CHECK(job->checkpoints.size() == 1);
}

TEST_CASE("the store learns of an fsync after a second, or at once during a stop") {
  SchedulerFixture world;
  world.publish(world.create_queue("q"), 1);
  CHECK_FALSE(world.scheduler.next(world.now));
  world.wal_tracker.on_durable(1, world.session_events);
  CHECK_FALSE(world.scheduler.next(world.now));
  CHECK(world.scheduler.deadline(world.now.instant_ms) == world.now.instant_ms + 1000);
  bool stops = false;
  SUBCASE("a second") { world.now.instant_ms += 1000; }
  SUBCASE("a stop") { stops = true; }
  if (stops) world.scheduler.stop();
  std::optional<StoreJob> job = world.scheduler.next(world.now);
  REQUIRE(job);
  const std::uint64_t end = world.wal_tracker.synced_lsn();
  CHECK(end != 0);
  CHECK(job->progress == std::vector{WalProgress{3, end, end, stops}});
  CHECK_FALSE(world.scheduler.is_up_to_date());
  world.finish_job(*std::move(job));
  CHECK(world.scheduler.is_up_to_date());
  CHECK_FALSE(world.scheduler.next(world.now));
  CHECK(world.scheduler.deadline(world.now.instant_ms) == kNever);
}

}  // namespace warren::store_scheduler_test
