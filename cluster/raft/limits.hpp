// Limits of Raft: messages, log and snapshots. Static assertions check how they depend on each other.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::limits {

// The maximum number of members in one Raft group, including learners.
inline constexpr std::size_t kMembersMax = 64;

// The maximum size of one command, and of all commands in one AppendEntries. A message always carries at least one
// command, even if that command exceeds kAppendBytesMax.
inline constexpr std::size_t kCommandBytesMax = 4 << 20;
inline constexpr std::size_t kAppendBytesMax = 1 << 20;
inline constexpr std::size_t kAppendEntriesMax = 4096;

// The maximum number of unacknowledged AppendEntries messages per member.
inline constexpr std::size_t kAppendsInFlightMax = 32;
// How many bytes of committed entries the leader sends to a member beyond the kAppendsInFlightMax window. A member
// whose disk hangs acknowledges nothing, but can still keep these entries in memory and apply them.
inline constexpr std::size_t kBytesBeyondWindowMax = 1 << 20;

// The maximum size of a snapshot, and the size of the part that one message carries.
inline constexpr std::size_t kSnapshotBytesMax = 1u << 30;
inline constexpr std::size_t kSnapshotPartBytes = 256 << 10;

// The maximum size of an encoded message; longer messages are rejected unread.
inline constexpr std::size_t kRaftMessageBytesMax = 8 << 20;

// The maximum size of the log in memory. When the log is full, the leader rejects proposals until the next snapshot.
inline constexpr std::size_t kLogBytesMax = 256 << 20;

// The maximum numbers of proposals in one input, of uncommitted proposals, and of responses that wait for a disk write.
inline constexpr std::size_t kProposalsMax = 4096;
inline constexpr std::size_t kPendingProposalsMax = 65536;
inline constexpr std::size_t kHeldResponsesMax = 4096;

// Added to the size of each command when the size of the log is computed.
inline constexpr std::size_t kEntryOverheadBytes = 64;

static_assert(kCommandBytesMax + kAppendBytesMax + kAppendEntriesMax * kEntryOverheadBytes < kRaftMessageBytesMax);
static_assert(kSnapshotPartBytes < kRaftMessageBytesMax);
static_assert(kSnapshotBytesMax < (1ull << 32), "fields are shorter than 4 GiB");

}  // namespace warren::limits
