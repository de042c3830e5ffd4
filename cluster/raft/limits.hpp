// Limits of Raft: messages, log and snapshots. Static assertions check how they depend on each other.
#pragma once

#include <cstddef>
#include <cstdint>

namespace warren::limits {

// Members of one Raft group, learners included.
inline constexpr std::size_t kMembersMax = 64;

// Size of one command, and of all commands in one AppendEntries. A message carries at least one command, however long.
inline constexpr std::size_t kCommandBytesMax = 4 << 20;
inline constexpr std::size_t kAppendBytesMax = 1 << 20;
inline constexpr std::size_t kAppendEntriesMax = 4096;

// Unacknowledged AppendEntries messages per member.
inline constexpr std::size_t kAppendsInFlightMax = 32;
// How many bytes of committed entries the leader sends to a member beyond the kAppendsInFlightMax window. A member
// whose disk hangs acknowledges nothing, but can still keep these entries in memory and apply them.
inline constexpr std::size_t kBytesBeyondWindowMax = 1 << 20;

// Size of a snapshot, and of the part that one message carries.
inline constexpr std::size_t kSnapshotBytesMax = 1u << 30;
inline constexpr std::size_t kSnapshotPartBytes = 256 << 10;

// Size of an encoded message; longer ones are rejected unread.
inline constexpr std::size_t kRaftMessageBytesMax = 8 << 20;

// Size of the log in memory. When it is full, the leader rejects proposals until the next snapshot.
inline constexpr std::size_t kLogBytesMax = 256 << 20;

// Proposals in one input, proposals that wait for their commit, and responses that wait for the disk.
inline constexpr std::size_t kProposalsMax = 4096;
inline constexpr std::size_t kPendingProposalsMax = 65536;
inline constexpr std::size_t kHeldResponsesMax = 4096;

// Added to the size of each command when the size of the log is computed.
inline constexpr std::size_t kEntryOverheadBytes = 64;

static_assert(kCommandBytesMax + kAppendBytesMax + kAppendEntriesMax * kEntryOverheadBytes < kRaftMessageBytesMax);
static_assert(kSnapshotPartBytes < kRaftMessageBytesMax);
static_assert(kSnapshotBytesMax < (1ull << 32), "fields are shorter than 4 GiB");

}  // namespace warren::limits
