#include "server/backup/part_server.hpp"

#include <doctest/doctest.h>

#include <future>

#include "base/records.hpp"
#include "persist/disk/disk_directory.hpp"
#include "server/shard_thread.hpp"
#include "tests/persist/disk/temporary_directory.hpp"

namespace warren::part_server_test {

using shard::BackupStep;

// A node with an empty store and no shards.
struct IdleNode {
  // Returns the error of the step.
  std::string ask(NodeId writer, std::uint64_t attempt, BackupStep step) {
    const auto reply = std::make_shared<std::promise<std::string>>();
    std::future<std::string> response = reply->get_future();
    parts.post(write_message(shard::BackupMessage(shard::BackupRequest{writer, attempt, step})),
               [reply](std::string bytes) { reply->set_value(std::move(bytes)); });
    shard::BackupMessage message;
    REQUIRE(read_message(response.get(), message));
    return std::get<shard::BackupResponse>(message).error;
  }

  persist::TemporaryDirectory temporary;
  std::unique_ptr<persist::DiskDirectory> directory = std::move(*persist::DiskDirectory::open(temporary.path()));
  std::unique_ptr<persist::FileStore> store = std::move(*persist::FileStore::open(*directory, temporary.path(), {}));
  server::DiskThread store_thread;
  std::vector<std::unique_ptr<server::ShardThread>> shards;
  server::BackupNode node{.data_dir = temporary.path(),
                          .self = NodeId(1),
                          .name = "a",
                          .wal_directory = *directory,
                          .store = *store,
                          .store_thread = store_thread,
                          .shards = shards};
  server::PartServer parts{node};
};

TEST_CASE_FIXTURE(IdleNode, "the store commits nothing from the mark of a backup until its cut") {
  CHECK(ask(NodeId(2), 1, BackupStep::mark) == "");
  const auto commit = std::make_shared<std::promise<void>>();
  const std::future<void> committed = commit->get_future();
  store_thread.post([commit] { commit->set_value(); });
  CHECK(ask(NodeId(3), 2, BackupStep::mark) == "another backup is in progress");
  CHECK(committed.wait_for(std::chrono::seconds(0)) == std::future_status::timeout);
  CHECK(ask(NodeId(2), 1, BackupStep::cut) == "");
  committed.wait();
}

TEST_CASE_FIXTURE(IdleNode, "a new attempt of a backup replaces one whose end was lost") {
  CHECK(ask(NodeId(2), 1, BackupStep::mark) == "");
  CHECK(ask(NodeId(2), 2, BackupStep::mark) == "");
  CHECK(ask(NodeId(2), 1, BackupStep::cut) == "another backup is in progress");
  CHECK(ask(NodeId(2), 2, BackupStep::read) == "the backup steps arrived out of order");
  CHECK_FALSE(node.is_store_held.load());
}

}  // namespace warren::part_server_test
