#include "shard/backup/backup_definitions.hpp"

#include <fmt/core.h>

#include <optional>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/check.hpp"
#include "base/text/utf8.hpp"
#include "broker/catalog/assignment/epoch_numbers.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/catalog/codec/definition_records.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "shard/backup/survey.hpp"

namespace warren::shard {
namespace {

// A catalog without nodes gives this id to the first one, and its log assigns the epochs of this offset.
constexpr NodeId kFounder{1};
constexpr std::uint64_t kFounderEpochOffset = 0;

template <class Definition>
Definition decoded(const broker::DefinitionWrite& record, Definition definition = {}) {
  WARREN_CHECK(broker::decode(record.value, definition), "a node can read its own definitions");
  return definition;
}

// Reads the records in the order of their keys: vhosts precede queues, and queues their bindings and later partitions.
class DefinitionReducer {
 public:
  // Changes the record. False: the backup does not have it.
  bool reduce(broker::DefinitionWrite& record);
  std::map<QueueId, PlacedQueue> take_queues() { return std::move(queues_); }

 private:
  bool reduce_queue(QueueId id, broker::DefinitionWrite& record);

  std::map<std::uint64_t, std::string> vhosts_;
  std::map<QueueId, PlacedQueue> queues_;
};

bool DefinitionReducer::reduce(broker::DefinitionWrite& record) {
  const std::optional<broker::DefinitionKey> key = broker::decode_key(record.key);
  WARREN_CHECK(key.has_value(), "a node knows the keys of its own definitions");
  switch (key->tag) {
    case DefinitionTag::node:
    case DefinitionTag::rebalance: return false;
    case DefinitionTag::queue: return reduce_queue(QueueId(key->number), record);
    case DefinitionTag::vhost:
      vhosts_[key->number] = printable_text(decoded<broker::VhostDefinition>(record).name);
      return true;
    case DefinitionTag::binding: {
      const auto binding = decoded<broker::BindingDefinition>(record);
      return binding.kind != broker::DestinationKind::queue || queues_.contains(QueueId(binding.destination));
    }
    case DefinitionTag::counters: {
      auto counters = decoded<broker::CatalogCounters>(record);
      counters.node = {};
      counters.epoch_offset = kFounderEpochOffset;
      counters.generations = {};
      record.value = broker::encode(counters);
      return true;
    }
    default: return true;
  }
}

bool DefinitionReducer::reduce_queue(QueueId id, broker::DefinitionWrite& record) {
  broker::QueueDefinition identity;
  identity.ref.id = id;
  broker::QueueDefinition queue = decoded(record, std::move(identity));
  if (!queue.survives_restart()) return false;
  const auto first = queues_.find(queue.whole_id());
  const WantedQueue wanted{.ref = queue.ref,
                           .levels = static_cast<std::uint16_t>(broker::settings_of(queue, nullptr).levels()),
                           .is_stream = queue.type == broker::QueueType::stream,
                           .slots_digest = first == queues_.end() ? digest_of(queue.partitioning->slots.get())
                                                                  : first->second.wanted.slots_digest};
  queues_[id] = {.wanted = wanted,
                 .owner = queue.owner,
                 .in_sync = queue.in_sync,
                 .whole = queue.whole_id(),
                 .vhost = vhosts_[queue.vhost.value],
                 .name = printable_text(queue.name),
                 .type = queue.type};
  for (const NodeId node : queue.retained->protected_nodes())
    if (broker::may_have_lost_messages(queue, node))
      queues_[id].last_replicas.push_back({node, queue.retained->find_unmerged(node) != nullptr});
  reduce_to_single_node(queue);
  record.value = broker::encode(queue);
  return true;
}

}  // namespace

std::string PlacedQueue::text() const {
  return fmt::format("{} '{}' in vhost '{}'", type == broker::QueueType::delayed ? "delayed exchange" : "queue", name,
                     vhost);
}

void reduce_to_single_node(broker::QueueDefinition& queue) {
  queue.owner = kFounder;
  queue.ref.epoch = broker::next_epoch(queue.ref.epoch, kFounderEpochOffset);
  queue.mirrors.clear();
  queue.in_sync.clear();
  queue.syncing = false;
  queue.history = {};
  queue.retained = {};
  queue.move = {};
  if (!queue.has_members()) return;
  broker::MemberGroup& group = queue.group.edit();
  group.joining.clear();
  group.leaving.clear();
  group.vacant_seats = 0;
}

BackupDefinitions backup_definitions(std::vector<broker::DefinitionWrite> records) {
  DefinitionReducer reducer;
  BackupDefinitions definitions;
  for (broker::DefinitionWrite& record : records)
    if (reducer.reduce(record)) definitions.writes.push_back(std::move(record));
  definitions.queues = reducer.take_queues();
  return definitions;
}

std::string queue_table(const BackupDefinitions& definitions, const std::map<QueueId, std::uint64_t>& counts) {
  std::map<std::tuple<std::string_view, std::string_view, std::string_view>, std::uint64_t> rows;
  for (const auto& [id, queue] : definitions.queues) {
    const auto count = counts.find(id);
    const std::string_view type =
        queue.type == broker::QueueType::delayed ? "delayed" : broker::queue_type_name(queue.type);
    rows[{queue.vhost, queue.name, type}] += count == counts.end() ? 0 : count->second;
  }
  std::string table = "vhost\tname\ttype\tmessages\n";
  for (const auto& [row, messages] : rows)
    table += fmt::format("{}\t{}\t{}\t{}\n", std::get<0>(row), std::get<1>(row), std::get<2>(row), messages);
  return table;
}

}  // namespace warren::shard
