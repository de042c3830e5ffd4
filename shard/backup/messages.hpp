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

// The size of an RPC bounds its lists of queues.
inline constexpr std::size_t kBackupQueuesMax = std::numeric_limits<std::uint32_t>::max();

// A queue or partition as the definitions of the backup have it.
struct WantedQueue {
  QueueRef ref;
  std::uint16_t levels = 0;  // of priority
  bool is_stream = false;
  std::uint32_t slots_digest = 0;  // see digest_of()

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.ref.id.value);
    visit.number(2, self.ref.epoch.value);
    visit.number(3, self.levels);
    visit.flag(4, self.is_stream);
    visit.number(5, self.slots_digest);
  }
};

// A queue that its owner cannot give.
struct MissingQueue {
  QueueId id;
  std::string reason;  // a clause for the operator

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.id.value);
    visit.text(2, self.reason);
  }
};

// In the order in which a node gets them.
enum class BackupStep : std::uint8_t {
  mark,  // pauses the store, and notes the ends of the WALs: later removals do not count
  cut,   // reads the wanted queues up to the present ends of the WALs, and lets the store continue
  read,  // returns the next piece of their records (record_stream.hpp)
  end,   // forgets the backup; may come at any time
};

struct BackupRequest {
  static constexpr RpcTag kTag = RpcTag::backup_request;
  NodeId writer;              // the node that writes the backup
  std::uint64_t attempt = 0;  // a random number, the same in all steps
  BackupStep step = BackupStep::mark;
  std::vector<WantedQueue> queues = {};  // only for the cut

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
  std::string error = {};  // why the node can give none of its queues; empty: the step is done
  std::vector<MissingQueue> missing = {};
  bool is_damaged = false;              // damage is the cause, so another attempt would fail too
  bool has_divergent_messages = false;  // they are in no queue until they are published again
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
