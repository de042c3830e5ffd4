// stop_app, which returns when the cluster lists the node as down: its queues have moved, and it counts for no
// majority.
#include <chrono>
#include <variant>

#include "server/admin/node_admin.hpp"
#include "server/clocks.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

// Longer than a node takes to hand over its queues.
constexpr Instant kAwaitDown_ms = 4000;
constexpr std::chrono::milliseconds kAwaitDownInterval{10};

}  // namespace

void NodeAdmin::on(cluster::StopApp& command, Requester& from) {
  auto on_stopped = [this, answer = std::move(from.answer)](manage::NodeReply reply) {
    if (!std::holds_alternative<Done>(reply) || catalog().node_count() == 1) return answer(std::move(reply));
    answer_when_down(answer, read_clocks().instant_ms + kAwaitDown_ms);
  };
  step(cluster::OperatorRequest{hold({std::move(from.user), std::move(on_stopped)}), command});
}

void NodeAdmin::answer_when_down(ReplyHandler answer, Instant latest) {
  const bool will_be_down =
      catalog().node_running(identity_.self) && view().controller().view().is_majority_reachable();
  if (!will_be_down || read_clocks().instant_ms >= latest) return answer(Done{});
  auto timer = std::make_shared<boost::asio::steady_timer>(threads_.front()->context(), kAwaitDownInterval);
  timer->async_wait([this, timer, answer = std::move(answer), latest](boost::system::error_code error) {
    if (!error) answer_when_down(answer, latest);
  });
}

}  // namespace warren::server
