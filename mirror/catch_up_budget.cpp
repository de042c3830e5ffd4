#include "mirror/catch_up_budget.hpp"

#include <algorithm>

namespace warren::mirror {

CatchUpBudget::Share::~Share() {
  if (bytes_ != 0) set(*budget_, node_, 0);
}

void CatchUpBudget::Share::set(CatchUpBudget& budget, NodeId node, std::size_t bytes) {
  if (bytes == bytes_) return;
  Receiver& receiver = budget.receivers_[node];
  receiver.bytes = receiver.bytes - bytes_ + bytes;
  budget.bytes_ = budget.bytes_ - bytes_ + bytes;
  budget_ = &budget;
  node_ = node;
  bytes_ = bytes;
}

bool CatchUpBudget::may_read(QueueId queue, NodeId node) {
  Receiver& receiver = receivers_[node];
  if (has_room(receiver) && (receiver.line.empty() || receiver.turn == queue)) return true;
  if (receiver.waiting.insert(queue).second) receiver.line.push_back(queue);
  return false;
}

bool CatchUpBudget::has_turns() const {
  return std::ranges::any_of(
      receivers_, [this](const auto& entry) { return !entry.second.line.empty() && has_room(entry.second); });
}

std::vector<QueueId> CatchUpBudget::take_turns() {
  std::erase_if(receivers_, [](const auto& entry) { return entry.second.bytes == 0 && entry.second.line.empty(); });
  std::vector<QueueId> turns;
  for (auto& [node, receiver] : receivers_) {
    receiver.turn = {};
    if (receiver.line.empty() || !has_room(receiver)) continue;
    receiver.turn = receiver.line.pop_front();
    receiver.waiting.erase(receiver.turn);
    turns.push_back(receiver.turn);
  }
  return turns;
}

}  // namespace warren::mirror
