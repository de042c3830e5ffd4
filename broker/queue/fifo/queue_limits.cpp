#include "broker/queue/fifo/queue_limits.hpp"

#include <algorithm>

namespace warren::broker {

std::unique_ptr<QueueLimits> QueueLimits::make(const QueueSettings& settings, Instant now) {
  if (!settings.message_ttl_ms && !settings.expires_ms && !settings.max_length && !settings.max_length_bytes) return {};
  return std::unique_ptr<QueueLimits>(new QueueLimits(settings, now));
}

QueueLimits::QueueLimits(const QueueSettings& settings, Instant now)
    : message_ttl_ms_(settings.message_ttl_ms.value_or(kUnlimited)),
      expires_ms_(settings.expires_ms.value_or(kUnlimited)),
      last_used_(now),
      overflow_(settings.overflow) {
  if (settings.max_length) max_length_ = static_cast<std::uint64_t>(*settings.max_length);
  if (settings.max_length_bytes) max_body_bytes_ = static_cast<std::uint64_t>(*settings.max_length_bytes);
  const PartitionRole* role = settings.partition.get();
  if (role == nullptr || role->number >= role->count || (max_length_ == kNoLimit && !limits_bytes())) return;
  // The shares add up to the limit, unless that is below the number of partitions.
  const auto share_of = [role](std::uint64_t limit) {
    if (limit == 0 || limit == kNoLimit) return limit;
    return std::max<std::uint64_t>(1, limit / role->count + (role->number < limit % role->count ? 1 : 0));
  };
  share_ = Share{share_of(max_length_), share_of(max_body_bytes_)};
}

void QueueLimits::continue_from(const QueueLimits& former) {
  // A new expiry counts from now, as in RabbitMQ. Otherwise it could delete an idle queue before any client can use it.
  if (expires_ms_ == former.expires_ms_) last_used_ = former.last_used_;
  has_newer_messages_ = former.has_newer_messages_;
  if (share_ && !former.share_) apply_share(former.max_length_, former.max_body_bytes_);
}

std::optional<std::uint64_t> QueueLimits::room(Length length) const {
  // A queue with a limit of zero is meant to keep nothing.
  if (max_length_ == 0 || max_body_bytes_ == 0) return std::nullopt;
  std::optional<std::uint64_t> messages;
  if (max_length_ != kNoLimit) messages = max_length_ - std::min<std::uint64_t>(max_length_, length.count);
  // An empty queue that rejects a message is not full: the message is too large.
  if (!limits_bytes() || length.body_bytes == 0) return messages;
  const std::uint64_t usual_bytes = (length.body_bytes + length.count - 1) / std::max<std::size_t>(length.count, 1);
  const std::uint64_t free_bytes = max_body_bytes_ - std::min(max_body_bytes_, length.body_bytes);
  return std::min(messages.value_or(kNoLimit), free_bytes / std::max<std::uint64_t>({usual_bytes, rejected_bytes_, 1}));
}

void QueueLimits::apply_share(std::size_t count, std::uint64_t body_bytes) {
  if (count > share_->length || body_bytes > share_->body_bytes) return;
  max_length_ = share_->length;
  max_body_bytes_ = share_->body_bytes;
  share_.reset();
}

}  // namespace warren::broker
