// Digests of message contents, to compare a queue with its mirrors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "broker/message.hpp"
#include "broker/queue/storage/chunk_index.hpp"
#include "broker/queue/storage/types.hpp"
#include "mirror/messages.hpp"
#include "mirror/mirror.hpp"

namespace warren::mirror {

// Hashes a message's content. The result is the same on every node and after a restart. It detects accidental
// differences, not malicious ones.
std::uint64_t digest_of(const broker::Message& message);

// Computes the digests of the messages in one range of positions. The owner and each mirror run one scan for each block
// of a Verification. The caller first passes the messages in memory to add(), and then reads the chunks that
// next_chunk() names, one at a time. The content at a position never changes, so it does not matter when a message is
// read.
class DigestScan {
 public:
  using ChunkStart = std::pair<broker::Priority, Position>;

  DigestScan(const DigestRequest& wanted, std::size_t levels) : request_(wanted), levels_(levels) {}

  // Digests an in-memory message; positions must ascend. Returns false when the scan has reached its count or byte
  // limit, and the caller must then skip the remaining in-memory messages.
  bool add(Position position, const broker::Message& message);
  // Returns the next stored chunk to read for which wanted(priority, first) is true, or nullopt if the scan is
  // complete. `chunks` may be null.
  std::optional<ChunkStart> next_chunk(const broker::ChunkIndex* chunks,
                                       const std::function<bool(broker::Priority, Position)>& wanted);
  // Digests the messages of a chunk that was read from disk. A message that `chunks` lists but `messages` lacks gets
  // kUnreadableDigest. Returns false if the scan did not request this chunk.
  bool on_chunk_loaded(const broker::ChunkRequest& load, const std::vector<broker::StoredMessage>& messages,
                       const broker::ChunkIndex* chunks);
  bool is_loading() const { return loading_.has_value(); }

  VerificationId verification_id() const { return request_.verification_id; }
  Position first() const { return request_.first; }
  Position last() const { return request_.last; }
  // Moves the computed digests out: at most kDigestsMax, in ascending order of position.
  std::vector<MessageDigest> take() { return std::move(digests_); }

 private:
  bool has_digest(Position position) const;
  bool needs_chunk(Position first, const broker::ChunkIndex::Chunk& chunk) const;

  DigestRequest request_;
  std::size_t levels_;
  std::vector<MessageDigest> digests_;  // the digests so far, in ascending order of position
  std::size_t bytes_ = 0;
  std::size_t priority_ = 0;  // the priority being scanned; lower priorities are done
  Position next_chunk_ = 0;   // where the scan of priority_ continues; earlier chunks are done
  std::optional<ChunkStart> loading_;
};

// ---- the mirror's side ----

// Answers a PositionsRequest: appends the positions of the mirror's messages to `replies`, in one or more parts.
void report_positions(const PositionsRequest& request, const Mirror& mirror, std::vector<ReplicationMessage>& replies);
// Starts a scan by digesting the mirror's in-memory messages. continue_digest() handles the paged-out ones.
DigestScan start_digest(const DigestRequest& wanted, const Mirror& mirror);
// Requests the next chunk that the scan needs and returns false, or appends the DigestResponse and returns true if the
// scan is complete.
bool continue_digest(DigestScan& scan, const Mirror& mirror, std::vector<broker::ChunkRequest>& loads,
                     std::vector<ReplicationMessage>& replies);

}  // namespace warren::mirror
