#include "broker/queue/quorum/takeover.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/check.hpp"

namespace warren::broker {
namespace {

// Returns the position of the first message, or a lower bound if it is paged out. Requires: the level is not empty.
Position head_position(const PriorityLevel& priority) {
  if (priority.requeued() != nullptr) return priority.requeued()->head().queued.position;
  return priority.available() ? Position{priority.head().position} : priority.cold().front().first;
}

}  // namespace

void Takeover::collect() {
  // A queue without mirrors gets a new epoch only by a restart. Sessions abandon its deliveries then, so no Reclaim
  // would come.
  is_collected_ |= !messages_.is_mirrored();
  is_reading_ = false;
  for (std::size_t priority = 0; !is_collected_ && priority < messages_.levels(); ++priority)
    is_reading_ |= !collect_level(static_cast<Priority>(priority));
  is_collected_ = !is_reading_;
}

// The messages of one priority are delivered in order, so the first undelivered one ends the search.
bool Takeover::collect_level(Priority priority) {
  const PriorityLevel& ready = messages_.ready().priority(priority);
  for (; !ready.empty() && collected_ < kMessagesMax; ++collected_) {
    const Position head = head_position(ready);
    if (!messages_.was_delivered(priority, head) || epoch_of(head) >= messages_.ref().epoch) break;
    if (!ready.available()) return false;
    unclaimed_.add({messages_.ready().pop(priority), {}, {}});
  }
  return true;
}

std::size_t Takeover::assign(std::span<const PositionRange> ranges, const ConsumerChannel& channel,
                             ConsumerHandle handle) {
  std::vector<UnackedMessage> taken;
  for (const PositionRange& range : ranges)
    unclaimed_.take(range.first, range.last, [&](UnackedMessage&& message) { taken.push_back(std::move(message)); });
  for (UnackedMessage& message : taken)
    messages_.unacked().add({std::move(message.queued), handle, channel, message.body_bytes, message.priority});
  return taken.size();
}

bool Takeover::defer(const QueueCommand& command) {
  if (!is_reading_ && early_.empty()) return false;
  early_.push_back({messages_.ref(), command});
  return true;
}

void Takeover::on(const Reclaim& reclaim, Consumers* consumers) {
  if (defer(reclaim)) return;
  const QueueConsumer* consumer =
      consumers == nullptr ? nullptr : consumers->find(reclaim.session, reclaim.channel, reclaim.consumer);
  const ConsumerHandle handle = consumer == nullptr ? ConsumerHandle() : consumer->handle;
  const std::size_t count = assign(reclaim.ranges, {reclaim.session, reclaim.channel}, handle);
  if (handle && count != 0) consumers->on_reclaimed(handle, static_cast<std::uint32_t>(count));
}

void Takeover::prepare(const Ack& ack) {
  if (defer(ack)) return;
  const PositionRange range{ack.first, ack.last};
  if (ack.cause != RequeueCause::channel_end) (void)assign({&range, 1}, {ack.session, ack.channel}, {});
}

void Takeover::on(const ReclaimsSent& sent) {
  const auto is_same = [&](const ReclaimsSent& one) { return one.node == sent.node && one.shard == sent.shard; };
  if (std::ranges::none_of(done_, is_same)) done_.push_back(sent);
}

// Some messages are never reclaimed: their ack was lost with the former owner, or their channel has closed. So the
// takeover also ends when every shard of every running node has said that it has sent all its Reclaims.
bool Takeover::is_over(Instant now, std::span<const NodeId> running_nodes) const {
  if (is_reading_) return false;
  if (unclaimed_.size() == 0 || deadline() <= now) return true;
  return began_ != kNever && !running_nodes.empty() && std::ranges::all_of(running_nodes, [this](NodeId node) {
           const auto first = std::ranges::find(done_, node, &ReclaimsSent::node);
           return first != done_.end() && std::ranges::count(done_, node, &ReclaimsSent::node) >= first->shards;
         });
}

void Takeover::on_node_down(NodeId node) {
  std::erase_if(done_, [node](const ReclaimsSent& one) { return one.node == node; });
  std::erase_if(early_, [node](const AddressedCommand& one) {
    const auto* reclaim = std::get_if<Reclaim>(&one.command);
    return reclaim != nullptr && reclaim->session.node == node;
  });
}

std::vector<AddressedCommand> Takeover::take_early_commands(Instant now, bool has_majority) {
  began_ = has_majority ? std::min(began_, now) : kNever;
  is_collected_ |= deadline() <= now || early_.size() >= kMessagesMax;
  collect();
  return is_reading_ ? std::vector<AddressedCommand>() : std::exchange(early_, {});
}

void Takeover::check_invariants() const {
  WARREN_CHECK(unclaimed_.size() <= collected_ && collected_ <= kMessagesMax, "a takeover holds a bounded number");
  WARREN_CHECK(!is_reading_ || !is_collected_, "a takeover reads chunks only while it collects");
  messages_.unacked().for_each([this](const UnackedMessage& one) {
    WARREN_CHECK(!unclaimed_.has(one) || epoch_of(one.queued.position) < messages_.ref().epoch,
                 "a takeover holds back only messages of former epochs");
  });
}

}  // namespace warren::broker
