#include "auth/answer_cache.hpp"

#include <utility>

namespace warren::auth {
namespace {

std::size_t footprint_bytes(const access::BackendReply& reply) {
  constexpr std::size_t kIndexBytes = 160;
  std::size_t bytes =
      kIndexBytes + sizeof reply + reply.reason.size() + reply.identity.name.size() + reply.identity.dn.size();
  for (const std::string& tag : reply.identity.tags) bytes += sizeof(std::string) + tag.size();
  return bytes;
}

}  // namespace

access::BackendReplyPtr AnswerCache::find(const RequestKey& key, Instant now) {
  drop_old(now);
  const auto found = replies_.find(key);
  return found == replies_.end() ? nullptr : found->second;
}

void AnswerCache::add(const RequestKey& key, access::BackendReplyPtr reply, Instant now) {
  using Status = access::BackendReply::Status;
  if (reply->status != Status::granted && (reply->status != Status::refused || !rules_.keeps_refusals)) return;
  const std::size_t bytes = footprint_bytes(*reply);
  if (!replies_.emplace(key, std::move(reply)).second) return;
  ages_.push_back({key, now + rules_.lifetime_ms, bytes});
  bytes_ += bytes;
  drop_old(now);
}

void AnswerCache::drop_old(Instant now) {
  for (; !ages_.empty() && (ages_.front().ends_at <= now || bytes_ > kBytesMax); ages_.pop_front()) {
    replies_.erase(ages_.front().key);
    bytes_ -= ages_.front().bytes;
  }
}

}  // namespace warren::auth
