#include "shard/storage/shared_bodies.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"

namespace warren::shard {
namespace {

std::uintptr_t address(const broker::MessageRef& message) { return reinterpret_cast<std::uintptr_t>(message.get()); }

}  // namespace

void SharedBodies::restore(const RecoveredBodies& recovered) {
  last_id_ = std::max(last_id_, recovered.last_id);
  // References that are never released.
  for (const BodyId body : recovered.pinned) ++body_uses_[body].chunks;
}

void SharedBodies::restore(const broker::ChunkMeta& meta) {
  if (meta.bodies.empty()) return;
  for (const BodyId body : meta.bodies) {
    WARREN_CHECK(shard_of(body) != shard_ || body.value <= last_id_, "body ids are never reused");
    ++body_uses_[body].chunks;
  }
  const bool added = chunks_.emplace(meta.key, meta.bodies).second;
  WARREN_CHECK(added, "a chunk is restored once");
}

void SharedBodies::assign_bodies(StoreJob& job, std::size_t first, std::size_t body_bytes_min) {
  for (std::size_t i = first; i < job.writes.size(); ++i) {
    broker::ChunkWrite& write = job.writes[i];
    std::vector<BodyId> bodies;
    for (broker::StoredMessage& one : write.messages) {
      if (one.message->body_bytes() < body_bytes_min) continue;
      one.shared_body = assign_bodies(one, job);
      if (one.shared_body) bodies.push_back(one.shared_body);
    }
    std::ranges::sort(bodies);
    const auto [from, to] = std::ranges::unique(bodies);
    bodies.erase(from, to);
    for (const BodyId body : bodies) ++body_uses_[body].chunks;
    release(write.key, job);
    if (bodies.empty()) continue;
    const bool added = chunks_.emplace(write.key, std::move(bodies)).second;
    WARREN_CHECK(added, "a chunk is written once");
  }
  evict();
}

BodyId SharedBodies::assign_bodies(const broker::StoredMessage& one, StoreJob& job) {
  if (const BodyId* placed = by_message_.find(address(one.message))) return *placed;
  if (!one.shared) return {};
  const BodyId body(++last_id_);
  job.bodies.push_back({body, one.message});
  body_uses_[body].message = address(one.message);
  by_message_.insert(address(one.message), body);
  remembered_bytes_ += one.message->body_bytes();
  remembered_.push_back({one.message, body});
  return body;
}

void SharedBodies::set_bodies(broker::ChunkMeta& meta) const {
  const auto found = chunks_.find(meta.key);
  if (found != chunks_.end()) meta.bodies = found->second;
}

void SharedBodies::release(StoreJob& job) {
  if (chunks_.empty()) return;
  std::vector<broker::ChunkKey> written;
  for (const broker::ChunkWrite& write : job.writes) written.push_back(write.key);
  std::ranges::sort(written);
  for (const broker::ChunkKey& key : job.erased_chunks)
    if (!std::ranges::binary_search(written, key)) release(key, job);
}

void SharedBodies::release(const broker::ChunkKey& key, StoreJob& job) {
  const auto found = chunks_.find(key);
  if (found == chunks_.end()) return;
  for (const BodyId body : found->second) {
    BodyUse& counted = *body_uses_.find(body);
    if (--counted.chunks != 0) continue;
    job.erased_bodies.push_back(body);
    // A queue that pages the message out later must write the body again. evict() drops the reference.
    if (counted.message != 0) by_message_.erase(counted.message);
    body_uses_.erase(body);
  }
  chunks_.erase(found);
}

void SharedBodies::evict() {
  std::size_t surplus = remembered_bytes_ > kRememberedBodyBytesMax ? remembered_bytes_ - kRememberedBodyBytesMax : 0;
  std::erase_if(remembered_, [&](const Remembered& one) {
    const std::size_t bytes = one.message->body_bytes();
    if (surplus == 0 && one.message->shared() && body_uses_.contains(one.body)) return false;
    surplus -= std::min(surplus, bytes);
    forget(one);
    return true;
  });
  if (remembered_.empty()) remembered_ = std::vector<Remembered>();
}

void SharedBodies::forget(const Remembered& one) {
  remembered_bytes_ -= one.message->body_bytes();
  BodyUse* counted = body_uses_.find(one.body);
  if (counted == nullptr) return;
  by_message_.erase(counted->message);
  counted->message = 0;
}

}  // namespace warren::shard
