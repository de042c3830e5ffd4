#include "shard/storage/shared_bodies.hpp"

#include <algorithm>
#include <utility>

#include "base/check.hpp"

namespace warren::shard {
namespace {

// A reference to a stored body costs about as much work as writing this many bytes. Counting it bounds the steps that
// page out a wide fanout.
constexpr std::size_t kReferenceCostBytes = 1 << 10;
static_assert(kReferenceCostBytes < broker::Message::kLargeBytes);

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

void SharedBodies::assign_bodies(StoreJob& job, std::size_t first) {
  for (std::size_t i = first; i < job.writes.size(); ++i) {
    broker::ChunkWrite& write = job.writes[i];
    std::vector<BodyId> bodies;
    for (broker::StoredMessage& one : write.messages) {
      if (!one.message->has_large_body()) continue;
      one.shared_body = assign_body(one, job);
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
  if (remembered_.size() >= forget_at_) forget_freed();
}

BodyId SharedBodies::assign_body(const broker::StoredMessage& one, StoreJob& job) {
  const std::uintptr_t address = one.message->body_address();
  if (const Remembered* stored = remembered_.find(address)) {
    job.repeated_bytes += one.message->body_bytes() - kReferenceCostBytes;
    return stored->body;
  }
  if (!one.shared) return {};
  const BodyId body(++last_id_);
  job.bodies.push_back({body, one.message});
  body_uses_[body].address = address;
  remembered_.insert(address, {one.message->large_body(), body});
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
    // A queue that pages the message out later must write the body again.
    if (counted.address != 0) remembered_.erase(counted.address);
    body_uses_.erase(body);
  }
  chunks_.erase(found);
}

// Runs whenever the number has doubled, so a body costs a constant amount of work.
void SharedBodies::forget_freed() {
  constexpr std::size_t kRememberedMin = 16;
  std::vector<std::uintptr_t> freed;
  remembered_.for_each([&](std::uintptr_t address, const Remembered& one) {
    if (one.bytes.expired()) freed.push_back(address);
  });
  for (const std::uintptr_t address : freed) body_uses_.find(remembered_.take(address).body)->address = 0;
  forget_at_ = std::max(2 * remembered_.size(), kRememberedMin);
}

}  // namespace warren::shard
