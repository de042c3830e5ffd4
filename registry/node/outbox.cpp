#include "registry/node/outbox.hpp"

#include <utility>

#include "base/records.hpp"

namespace warren::registry {
namespace {

constexpr std::size_t kWaitingOverheadBytes = 256;

}  // namespace

bool Outbox::add(const Command& command, std::optional<Requester> requester, bool is_check) {
  std::string encoded = write_message(command);
  const std::size_t bytes_max = encoded.size() > kBatchBytesMax / 2 ? kWaitingBytesBeforeLongMax : kWaitingBytesMax;
  if (waiting_bytes_ + waiting_.size() * kWaitingOverheadBytes > bytes_max) return false;
  checks_ += is_check ? 1 : 0;
  waiting_.push_back({std::move(encoded), std::move(requester), is_check});
  waiting_bytes_ += waiting_.back().command.size();
  return true;
}

std::optional<Batch> Outbox::take_batch(std::uint64_t number) {
  if (sent_number_ != 0 || waiting_.empty()) return std::nullopt;
  sent_number_ = number;
  Batch batch{number};
  for (std::size_t bytes = 0; !waiting_.empty() && sent_.size() < kBatchCommandsMax; waiting_.pop_front()) {
    Waiting& next = waiting_.front();
    bytes += next.command.size();
    if (bytes > kBatchBytesMax && !sent_.empty()) break;
    waiting_bytes_ -= next.command.size();
    batch.commands.push_back(std::move(next.command));
    sent_checks_ += next.is_check ? 1 : 0;
    sent_.push_back(std::move(next.requester));
  }
  return batch;
}

void Outbox::on_applied(std::uint64_t number, const std::vector<MaybeError>& results) {
  if (number == sent_number_) results_ = results;
}

void Outbox::on_completed(std::uint64_t number, const MaybeError& failure, std::vector<Output>& outputs) {
  if (number != sent_number_) return;
  if (failure || results_.size() != sent_.size())
    results_.assign(sent_.size(), failure.value_or(Error{Status::unavailable, "the result of the change is unknown"}));
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    if (std::optional<Requester>& to = sent_[i])
      outputs.emplace_back(Response{to->client, to->request,
                                    results_[i] ? Outcome(*std::move(results_[i])) : Outcome(std::move(to->answer))});
  }
  checks_ -= std::exchange(sent_checks_, 0);
  sent_number_ = 0;
  sent_.clear();
  results_.clear();
}

}  // namespace warren::registry
