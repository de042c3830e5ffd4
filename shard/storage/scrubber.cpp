#include "shard/storage/scrubber.hpp"

#include <algorithm>

namespace warren::shard {
namespace {

// The first pass does not wait for the whole interval, or a node that is restarted often would never have one.
constexpr Instant kFirstPassAfter_ms = 10 * 60 * 1000;
// A step looks at this many queues without chunks.
constexpr std::size_t kQueuesPerStepMax = 1000;

}  // namespace

void Scrubber::step(Instant now, std::vector<broker::ChunkRequest>& loads) {
  if (!std::exchange(has_started_, true)) {
    if (settings_.scrub_interval_ms != 0) due_at_ = now + std::min(settings_.scrub_interval_ms, kFirstPassAfter_ms);
    return;
  }
  if (pass_began_at_ == kNever) {
    pass_began_at_ = now;
    host_.for_each([this](QueueId id) { queues_.push_back(id); });
  }
  for (std::size_t left = kQueuesPerStepMax; !queues_.empty(); --left) {
    if (left == 0) return;
    const broker::QueueMessages* messages = host_.messages_of(queues_.back());
    const broker::ChunkIndex* chunks = messages == nullptr ? nullptr : messages->chunks();
    const auto is_stored = [](broker::Priority, Position, const broker::ChunkIndex::Chunk& one) { return one.stored; };
    if (const auto found = chunks == nullptr ? std::nullopt : chunks->find_from(next_chunk_, is_stored)) {
      next_chunk_ = {found->first, found->second + 1};
      due_at_ = kNever;
      return loads.push_back({messages->ref(), found->first, found->second, broker::ForScrub{}});
    }
    queues_.pop_back();
    next_chunk_ = {};
  }
  ++counts_.passes;
  queues_.shrink_to_fit();
  due_at_ = std::max(now + 1, std::exchange(pass_began_at_, kNever) + settings_.scrub_interval_ms);
}

void Scrubber::on_chunk_loaded(const ChunkReply& reply, Instant now) {
  ++counts_.chunks;
  std::uint64_t bytes = 0;
  for (const broker::StoredMessage& one : reply.messages) bytes += one.message->footprint_bytes();
  // A small chunk costs the disk as much as a usual one.
  bytes = std::max<std::uint64_t>(bytes, settings_.chunk_bytes);
  due_at_ = now + static_cast<Instant>(bytes * 1000 / settings_.scrub_bytes_per_s);
}

}  // namespace warren::shard
