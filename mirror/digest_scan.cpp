#include "mirror/digest_scan.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <string_view>

#include "base/bytes.hpp"

namespace warren::mirror {

using broker::ChunkIndex;
using broker::PositionRange;
using broker::Priority;
using broker::StoredMessage;

namespace {

// Bytes in memory digested in one step, so that a scan does not block the shard.
constexpr std::size_t kScanStepBytes = 4 << 20;

constexpr std::uint64_t kHashMultiplier = 0x9e3779b97f4a7c15;

std::uint64_t mix(std::uint64_t sum, std::uint64_t word) {
  sum = (sum ^ word) * kHashMultiplier;
  return sum ^ std::rotr(sum, 29);
}

// Includes the length: bytes that move from one field to the next change the digest.
std::uint64_t mix(std::uint64_t sum, std::string_view bytes) {
  sum = mix(sum, bytes.size());
  for (; bytes.size() >= sizeof(std::uint64_t); bytes.remove_prefix(sizeof(std::uint64_t)))
    sum = mix(sum, load_big<std::uint64_t>(bytes.data()));
  std::uint64_t rest = 0;
  for (const char one : bytes) rest = rest << 8 | static_cast<std::uint8_t>(one);
  return mix(sum, rest);
}

}  // namespace

std::uint64_t digest_of(const broker::Message& message) {
  const broker::MessageTraits& traits = message.traits();
  std::uint64_t sum = mix(kHashMultiplier, message.encoded_names());
  sum = mix(sum, message.properties());
  sum = mix(sum, message.body());
  sum = mix(sum, static_cast<std::uint64_t>(traits.expiration_ms));
  const auto flags = static_cast<std::uint64_t>((traits.persistent ? 1 : 0) | (traits.dead_lettered ? 2 : 0) |
                                                traits.recent_deaths << 2);
  return mix(mix(sum, traits.priority), flags);
}

bool DigestScan::add(Position position, const broker::Message& message) {
  digests_.push_back({position, digest_of(message)});
  bytes_ += message.footprint_bytes();
  return digests_.size() < kDigestsMax && bytes_ < kScanStepBytes;
}

bool DigestScan::has_digest(Position position) const {
  return std::ranges::binary_search(digests_, position, {}, &MessageDigest::position);
}

// Whether the chunk has a message in the range that was not found in memory.
bool DigestScan::needs_chunk(Position first, const ChunkIndex::Chunk& chunk) const {
  for (Position at = std::max(first, request_.first); at <= std::min(chunk.last, request_.last); ++at)
    if (!chunk.removed.test(at - first) && !has_digest(at)) return true;
  return false;
}

std::optional<DigestScan::ChunkStart> DigestScan::next_chunk(const ChunkIndex* chunks,
                                                             const std::function<bool(Priority, Position)>& wanted) {
  for (; chunks != nullptr && priority_ < levels_ && digests_.size() < kDigestsMax; ++priority_, next_chunk_ = 0) {
    const auto priority = static_cast<Priority>(priority_);
    if (next_chunk_ == 0) next_chunk_ = chunks->find_spanning(priority, request_.first).value_or(request_.first);
    bool beyond = false;
    const auto found =
        chunks->find_from({priority, next_chunk_}, [&](Priority at, Position first, const ChunkIndex::Chunk& chunk) {
          beyond = at != priority || first > request_.last;
          return beyond || (chunk.stored && wanted(priority, first) && needs_chunk(first, chunk));
        });
    if (!found || beyond) continue;
    next_chunk_ = found->second + 1;
    loading_ = found;
    return found;
  }
  return std::nullopt;
}

bool DigestScan::on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<StoredMessage>& messages,
                                 const ChunkIndex* chunks) {
  if (loading_ != ChunkStart{load.priority, load.first}) return false;
  loading_.reset();
  std::vector<MessageDigest> digests;
  const Position last = chunks == nullptr ? 0 : std::min(request_.last, chunks->last_of(load.priority, load.first));
  for (Position position = std::max(request_.first, load.first); position <= last; ++position) {
    if (has_digest(position) || chunks->find_holding(load.priority, position) != load.first) continue;
    if (digests_.size() + digests.size() >= kDigestsMax) break;
    const auto found = std::ranges::lower_bound(messages, position, {}, &StoredMessage::position);
    const bool was_read = found != messages.end() && found->position == position;
    digests.push_back({position, was_read ? digest_of(*found->message) : kUnreadableDigest});
  }
  digests_.insert(digests_.end(), digests.begin(), digests.end());
  std::ranges::sort(digests_, {}, &MessageDigest::position);
  return true;
}

// ---- the mirror's side ----

void report_positions(const PositionsRequest& request, const Mirror& mirror, std::vector<ReplicationMessage>& replies) {
  if (!mirror.is_at(request.replication_id, request.last_batch)) {
    replies.push_back({mirror.ref(), PositionsResponse{request.verification_id, false, {}, true}});
    return;
  }
  const broker::PositionSet ranges = mirror.positions();
  const std::vector<PositionRange>& all = ranges.ranges();
  std::size_t at = 0;
  do {
    const std::size_t end = std::min(all.size(), at + kRangesPerPart);
    PositionsResponse piece{request.verification_id, true, {}, end == all.size()};
    piece.ranges.assign(all.begin() + static_cast<std::ptrdiff_t>(at), all.begin() + static_cast<std::ptrdiff_t>(end));
    at = end;
    replies.push_back({mirror.ref(), std::move(piece)});
  } while (at < all.size());
}

DigestScan start_digest(const DigestRequest& wanted, const Mirror& mirror) {
  DigestScan scan(wanted, mirror.levels());
  mirror.for_each_in_memory(wanted.first, wanted.last, [&](Position position, const broker::MessageRef& message) {
    return scan.add(position, *message);
  });
  return scan;
}

bool continue_digest(DigestScan& scan, const Mirror& mirror, std::vector<broker::ChunkRequest>& loads,
                     std::vector<ReplicationMessage>& replies) {
  const auto wanted = [&](Priority priority, Position first) { return !mirror.is_stale_chunk(priority, first); };
  if (const auto chunk = scan.next_chunk(mirror.chunks(), wanted)) {
    loads.push_back({mirror.ref(), chunk->first, chunk->second, broker::ForDigest{}});
    return false;
  }
  replies.push_back({mirror.ref(), DigestResponse{scan.verification_id(), scan.first(), scan.take()}});
  return true;
}

}  // namespace warren::mirror
