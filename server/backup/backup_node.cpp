#include "server/backup/backup_node.hpp"

namespace warren::server {
namespace {

constexpr std::chrono::seconds kLastCommitTimeout{60};

}  // namespace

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
