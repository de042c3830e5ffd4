// Decides whether this node's replica of a queue is authoritative, so that a cluster backup may use it (decision 49).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "base/ids.hpp"
#include "broker/definitions/slot_map.hpp"
#include "shard/backup/messages.hpp"

namespace warren::shard {

class Shard;

enum class QueueRole : std::uint8_t { none, candidate, owner };

struct SurveyedQueue {
  Epoch epoch;
  QueueRole role = QueueRole::none;
  // The assignment of slots to partitions; null if the queue is not a partition.
  std::shared_ptr<const broker::SlotMap> slots = {};
};

// The epoch of each durable queue and this node's role for it, as seen by one shard or, after merge(), the whole node.
// Any thread may read a Survey.
struct Survey {
  std::map<QueueId, SurveyedQueue> queues = {};
  bool has_divergent_messages = false;

  // Adds the survey of another shard.
  void merge(Survey other);
};

// Surveys the queues assigned to shard `index` out of `count` shards. Takes time linear in the number of all queues.
Survey survey_shard(const Shard& shard, ShardIndex index, ShardIndex count);

// Returns a checksum by which nodes compare slot maps, or zero if `slots` is null.
std::uint32_t digest_of(const broker::SlotMap* slots);

// Returns a clause that explains why the backup cannot take the queue from this node, or an empty string if it can.
std::string_view why_missing(const WantedQueue& wanted, const Survey& at_mark, const Survey& at_cut);

}  // namespace warren::shard
