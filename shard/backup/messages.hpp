// The RPCs by which one node collects a backup of the cluster from the owners of the queues (decision 49).
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <variant>
#include <vector>

#include "base/ids.hpp"
#include "base/record_tags.hpp"

namespace warren::shard {

// The limit on the queue lists in backup RPCs. It is effectively unlimited, because the maximum RPC size already bounds
// them.
inline constexpr std::size_t kBackupQueuesMax = std::numeric_limits<std::uint32_t>::max();

// A queue or partition that the backup requests from its owner, as described by the backup's definitions.
struct WantedQueue {
  QueueRef ref;
  std::uint16_t levels = 0;  // the queue's number of priorities
  bool is_stream = false;
  std::uint32_t slots_digest = 0;  // checksum of the slot map; see digest_of()

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.ref.id.value);
    visit.number(2, self.ref.epoch.value);
    visit.number(3, self.levels);
    visit.flag(4, self.is_stream);
    visit.number(5, self.slots_digest);
  }
};

// A queue that its owner cannot supply for the backup.
struct MissingQueue {
  QueueId id;
  std::string reason;  // why the queue is missing, as a clause of the error message for the operator

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id.value);
    visit.text(2, self.reason);
  }
};

// The steps of a backup, in the order in which a queue owner receives them.
enum class BackupStep : std::uint8_t {
  mark,  // pauses store commits and records where the WALs end; the backup ignores later removals
  cut,   // reads the wanted queues up to the current ends of the WALs, and resumes store commits
  read,  // returns the next piece of the queues' records (record_stream.hpp)
  end,   // discards the state of the backup; may arrive at any time
};

struct BackupRequest {
  static constexpr RpcTag kTag = RpcTag::backup_request;
  NodeId writer;              // the node that writes the backup
  std::uint64_t attempt = 0;  // a random id, shared by all steps of one backup attempt
  BackupStep step = BackupStep::mark;
  std::vector<WantedQueue> queues = {};  // the queues to read; set only for BackupStep::cut

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.writer.value);
    visit.number(2, self.attempt);
    visit.choice(3, self.step, BackupStep::end);
    visit.records(4, self.queues, kBackupQueuesMax);
  }
};

struct BackupResponse {
  static constexpr RpcTag kTag = RpcTag::backup_response;
  std::string error = {};  // why the node can supply none of its queues; empty if the step succeeded
  std::vector<MissingQueue> missing = {};
  bool is_damaged = false;  // the failure is due to damaged data, so a retry would fail too
  // The node holds divergent messages, which are in no queue until they are republished.
  bool has_divergent_messages = false;
  std::string piece = {};
  bool is_last_piece = false;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.text(1, self.error);
    visit.records(2, self.missing, kBackupQueuesMax);
    visit.flag(3, self.is_damaged);
    visit.flag(4, self.has_divergent_messages);
    visit.text(5, self.piece);
    visit.flag(6, self.is_last_piece);
  }
};

using BackupMessage = std::variant<BackupRequest, BackupResponse>;

}  // namespace warren::shard
