#include "server/disk/store_writer.hpp"

#include <doctest/doctest.h>

#include <future>
#include <memory>
#include <vector>

#include "tests/persist/memory_store.hpp"

namespace warren::store_writer_test {

using namespace warren::server;

TEST_CASE("jobs that wait for the disk thread share one commit and its result") {
  persist::MemoryStore store;
  bool fails = false;
  SUBCASE("a success") {}
  SUBCASE("a failure") { fails = true; }
  if (fails) store.fail_commits(persist::IoError{persist::IoErrorKind::no_space, "no space"});
  DiskMonitor monitor;
  auto thread = std::make_unique<DiskThread>();
  StoreWriter writer(store, *thread, monitor);
  std::promise<void> posted;
  thread->post([future = posted.get_future().share()] { future.wait(); });
  std::vector<shard::StoreJobDone> results;
  for (std::uint32_t index = 0; index < 3; ++index) {
    shard::StoreJob job;
    job.progress.push_back({index, 100, 100});
    writer.post(std::move(job), [&](shard::StoreJobDone done) { results.push_back(std::move(done)); });
  }
  posted.set_value();
  thread.reset();
  CHECK(store.commits() == (fails ? 0 : 1));
  CHECK(store.size() == (fails ? 0 : 3));
  REQUIRE(results.size() == 3);
  for (std::uint32_t index = 0; index < 3; ++index) {
    CHECK(results[index].job.progress.at(0).shard == index);
    CHECK(results[index].error.has_value() == fails);
  }
}

}  // namespace warren::store_writer_test
