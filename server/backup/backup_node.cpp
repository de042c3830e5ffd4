#include "server/backup/backup_node.hpp"

#include "base/check.hpp"
#include "broker/catalog/codec/catalog_image.hpp"
#include "cluster/controller/raft_state.hpp"
#include "registry/store/store.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

constexpr std::chrono::seconds kLastCommitTimeout{60};
constexpr std::chrono::seconds kSnapshotTimeout{30};

}  // namespace

std::optional<CapturedDefinitions> capture_definitions(const BackupNode& node) {
  ShardThread& first = *node.shards.front();
  std::promise<raft::SnapshotBytes> promise;
  std::future<raft::SnapshotBytes> future = promise.get_future();
  boost::asio::post(first.context(),
                    [&first, promise = std::move(promise)]() mutable { first.take_snapshot(std::move(promise)); });
  const auto bytes = node.await(std::move(future), BackupNode::Clock::now() + kSnapshotTimeout);
  if (!bytes) return std::nullopt;

  cluster::ControllerSnapshot snapshot;
  broker::CatalogImage image;
  registry::RegistryStore registry;
  const bool is_valid =
      decode(**bytes, snapshot) && image.read_snapshot(snapshot.catalog) && registry.read_snapshot(snapshot.registry);
  WARREN_CHECK(is_valid, "a node can read its own snapshot");
  return CapturedDefinitions{image.writes(), registry.all_writes()};
}

Result<std::unique_ptr<StoreHold>, std::string> StoreHold::take(BackupNode& node) {
  if (node.is_store_held.exchange(true)) return std::string("another backup is in progress");
  std::unique_ptr<StoreHold> hold(new StoreHold(node));
  const auto pinned = std::make_shared<std::promise<Done>>();
  std::future<Done> is_pinned = pinned->get_future();
  node.store_thread.post([&store = node.store, pinned, resumed = hold->paused_->get_future().share()] {
    store.pin_bodies();
    pinned->set_value(Done{});
    resumed.wait();
  });
  if (!node.await(std::move(is_pinned), BackupNode::Clock::now() + kLastCommitTimeout))
    return std::string("timed out waiting for the store to finish a commit");
  return hold;
}

StoreHold::~StoreHold() {
  resume();
  node_.store_thread.post([&store = node_.store] { store.unpin_bodies(); });
  node_.is_store_held = false;
}

}  // namespace warren::server
