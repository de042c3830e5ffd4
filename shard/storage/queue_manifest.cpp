#include "shard/storage/queue_manifest.hpp"

#include <cstdint>
#include <limits>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/catalog/codec/definition_records.hpp"

namespace warren::shard {
namespace {

// Queues of other nodes are stored in this vhost, with their ids as names. It has the highest id, so that recovery
// prefers a real vhost of the same name.
constexpr VhostId kOtherNodesVhost{std::numeric_limits<std::uint32_t>::max()};
constexpr std::string_view kOtherNodesVhostName = "(other nodes)";

// A queue reads these arguments only when it is created. It gets the rest again with the leader's snapshot.
constexpr std::string_view kFixedArguments[] = {"x-queue-type", "x-max-priority", "x-quorum-max-priority",
                                                "x-single-active-consumer"};

amqp::Table fixed_arguments(const amqp::Table& arguments) {
  amqp::Table fixed;
  for (const std::string_view name : kFixedArguments)
    if (const amqp::Value* value = arguments.find(name)) fixed.set(std::string(name), *value);
  return fixed;
}

}  // namespace

QueueManifest::QueueManifest(NodeId self, const broker::Catalog& recovered) : self_(self) {
  // The values stay empty: restore() may have repaired a record, so the first replace() writes all of them again.
  for (broker::DefinitionWrite& write : broker::all_definition_writes(recovered)) stored_[std::move(write.key)];
}

QueueManifest::Writes QueueManifest::filter(const Writes& writes, const broker::Catalog& catalog) {
  Writes kept;
  for (const broker::DefinitionWrite& write : writes) {
    const broker::DefinitionKey key = *broker::decode_key(write.key);
    if (write.erased) {
      if (stored_.erase(write.key) != 0) kept.push_back(write);
    } else if (key.tag == DefinitionTag::queue) {
      put_queue(*catalog.queue(QueueId(key.number)), catalog, kept);
    } else if (key.tag == DefinitionTag::node || key.tag == DefinitionTag::counters) {
      put(write.key, write.value, kept);
    }
  }
  return kept;
}

QueueManifest::Writes QueueManifest::replace(const broker::Catalog& catalog) {
  const Records former = std::exchange(stored_, {});
  Writes writes = filter(broker::all_definition_writes(catalog), catalog);
  for (const auto& [key, value] : former)
    if (!stored_.contains(key)) writes.push_back({key, {}, true});
  return writes;
}

QueueManifest::Writes QueueManifest::erase() {
  Writes writes;
  for (const auto& [key, value] : std::exchange(stored_, {})) writes.push_back({key, {}, true});
  return writes;
}

void QueueManifest::put_queue(const broker::QueueDefinition& queue, const broker::Catalog& catalog, Writes& kept) {
  if (!queue.survives_restart()) return;
  broker::QueueDefinition entry = queue;
  broker::VhostDefinition vhost{queue.vhost, catalog.vhost(queue.vhost)->name};
  if (!queue.is_stored_on(self_)) {
    vhost = {kOtherNodesVhost, std::string(kOtherNodesVhostName)};
    entry.vhost = kOtherNodesVhost;
    entry.name = std::to_string(queue.ref.id.value);
    entry.arguments = fixed_arguments(queue.arguments);
    if (queue.has_controls()) entry.controls.edit().former_arguments = {};
    entry.lacks_arguments |= entry.arguments.size() != queue.arguments.size();
  }
  put(broker::vhost_key(vhost.id), broker::encode(vhost), kept);
  put(broker::queue_key(queue.ref.id), broker::encode(entry), kept);
}

void QueueManifest::put(std::string key, std::string value, Writes& kept) {
  const auto [record, is_new] = stored_.try_emplace(key);
  if (!is_new && record->second == value) return;
  record->second = value;
  kept.push_back({std::move(key), std::move(value), false});
}

}  // namespace warren::shard
