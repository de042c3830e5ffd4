// Decides whether the copy on this node may stand for its queue in a backup of the cluster (decision 49).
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
  std::shared_ptr<const broker::SlotMap> slots = {};  // null: it is no partition
};

// The durable queues of the cluster as a node or one of its shards knows them. Any thread may read it.
struct Survey {
  std::map<QueueId, SurveyedQueue> queues = {};
  bool has_divergent_messages = false;

  // Adds the survey of another shard.
  void merge(Survey other);
};

// Surveys the queues that belong to the shard `index` of `count`. Takes time in proportion to all queues.
Survey survey_shard(const Shard& shard, ShardIndex index, ShardIndex count);

// A checksum by which nodes compare slot maps. Zero for null.
std::uint32_t digest_of(const broker::SlotMap* slots);

// Returns why the backup cannot take the queue from this node, as a clause. Empty: it can.
std::string_view why_missing(const WantedQueue& wanted, const Survey& at_mark, const Survey& at_cut);

}  // namespace warren::shard
