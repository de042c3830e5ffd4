#include "manage/replication/member_rows.hpp"

#include <algorithm>

#include "broker/queue/stream/stream_queue.hpp"
#include "manage/core/columns.hpp"
#include "manage/replication/member_state.hpp"

namespace warren::manage {
namespace {

JsonList sorted_node_names(const broker::Catalog& catalog, std::vector<NodeId> nodes) {
  std::ranges::sort(nodes, {}, [&](NodeId node) { return node_name(catalog, node); });
  JsonList names;
  for (const NodeId node : nodes) names.emplace_back(node_name(catalog, node));
  return names;
}

bool is_online(const MemberListing& member) { return member.catalog.node_reachable(member.node); }
bool is_owner(const MemberListing& member) { return member.queue.owner == member.node; }
bool is_in_sync(const MemberListing& member) { return is_owner(member) || contains(member.queue.in_sync, member.node); }

// A number that the owner has reported. Like RabbitMQ, shows an empty text where it is unknown.
JsonValue reported(const MemberListing& member, const JsonMap& numbers, std::string_view name) {
  const JsonValue* value = is_online(member) && is_in_sync(member) ? numbers.if_contains(name) : nullptr;
  return value == nullptr ? JsonValue("") : *value;
}

const broker::StreamLog* stream_log(const QueueListing& listing) {
  return listing.queue == nullptr || listing.queue->describe().stream_log == nullptr
             ? nullptr
             : listing.queue->describe().stream_log;
}

// -1 before the first message, as in RabbitMQ.
std::int64_t last_before(broker::Offset end) { return static_cast<std::int64_t>(end) - 1; }

}  // namespace

JsonValue member_progress(const QueueListing& listing) {
  if (listing.stats == nullptr) return {};
  JsonMap replicas;
  std::vector<std::uint64_t> durable;  // of the members
  for (const ReplicaProgress& replica : listing.replicas) {
    replicas[node_name(listing.catalog, replica.node)] = {{"received", replica.received}, {"durable", replica.durable}};
    if (is_member(listing.definition, replica.node)) durable.push_back(replica.durable);
  }
  std::ranges::sort(durable);
  const std::size_t majority = broker::majority_of(listing.definition);
  const std::uint64_t committed = durable.size() < majority ? 0 : durable[durable.size() - majority];
  JsonMap progress{{"copies", std::move(replicas)}, {"committed", committed}, {"readers", listing.stats->consumers}};
  if (const broker::StreamLog* log = stream_log(listing))
    progress.insert({{"offset", last_before(log->end())},
                     {"committed_offset", json_of_cell(committed_offset_cell(listing))},
                     {"first_offset", json_of_cell(first_offset_cell(listing))},
                     {"segments", json_of_cell(segments_cell(listing))}});
  return progress;
}

std::string_view leader_cell(const QueueListing& listing) {
  return listing.definition.has_members() ? node_name(listing.catalog, listing.definition.owner) : "";
}

JsonValue members_cell(const QueueListing& listing) {
  if (!listing.definition.has_members()) return "";
  return sorted_node_names(listing.catalog, broker::members_of(listing.definition));
}

JsonValue online_cell(const QueueListing& listing) {
  if (!listing.definition.has_members()) return "";
  return sorted_node_names(listing.catalog, broker::online_members(listing.catalog, listing.definition));
}

std::optional<std::uint64_t> first_offset_cell(const QueueListing& listing) {
  const broker::StreamLog* log = stream_log(listing);
  if (log == nullptr) return {};
  return log->offsets().first();
}

std::optional<std::int64_t> committed_offset_cell(const QueueListing& listing) {
  const broker::StreamLog* log = stream_log(listing);
  if (log == nullptr) return {};
  return last_before(log->offsets().committed());
}

std::optional<std::uint64_t> segments_cell(const QueueListing& listing) {
  const broker::StreamLog* log = stream_log(listing);
  if (log == nullptr) return {};
  return log->chunks()->size() + (log->messages_in_memory() == 0 ? 0 : 1);
}

std::optional<JsonMap> readers_cell(const QueueListing& listing) {
  if (stream_log(listing) == nullptr) return {};
  JsonMap readers;
  for (const NodeId node : broker::members_of(listing.definition))
    readers[node_name(listing.catalog, node)] = node == listing.definition.owner ? listing.queue->stats().consumers : 0;
  return readers;
}

bool is_in_minority(const QueueListing& listing) {
  if (!listing.definition.has_members()) return false;
  const std::size_t online = broker::online_members(listing.catalog, listing.definition).size();
  return online != 0 &&
         (online < broker::majority_of(listing.definition) || broker::are_members_suspended(listing.catalog));
}

JsonMap member_row(const MemberListing& member) {
  const char* state = is_in_sync(member) ? "in sync" : "catching up";
  const char* membership = is_member(member.queue, member.node) ? "member" : "joining";
  return {{"node", node_name(member.catalog, member.node)},
          {"role", is_owner(member) ? "owner" : "mirror"},
          {"membership", contains(member.queue.group->leaving, member.node) ? "leaving" : membership},
          {"state", is_online(member) ? state : "down"}};
}

JsonMap quorum_status_row(const MemberListing& member) {
  constexpr int kMachineVersionOfEmulatedRelease = 3;
  const std::string_view name = node_name(member.catalog, member.node);
  const JsonMap& own = map_of(map_of(member.progress, "copies"), name);
  const char* state = is_owner(member) ? "leader" : "follower";
  return {{"Node Name", name},
          {"Raft State", is_online(member) ? state : "noproc"},
          {"Membership", is_member(member.queue, member.node) ? "voter" : "promotable"},
          {"Last Log Index", reported(member, own, "received")},
          {"Last Written", reported(member, own, "durable")},
          {"Last Applied", reported(member, own, "received")},
          {"Commit Index", reported(member, member.progress, "committed")},
          {"Snapshot Index", "undefined"},
          {"Term", member.queue.ref.epoch.value},
          {"Machine Version", kMachineVersionOfEmulatedRelease}};
}

// An in-sync mirror follows closely, so it shows the committed offset. The owner serves all readers.
JsonMap stream_status_row(const MemberListing& member) {
  return {{"role", is_owner(member) ? "writer" : "replica"},
          {"node", node_name(member.catalog, member.node)},
          {"epoch", member.queue.ref.epoch.value},
          {"offset", reported(member, member.progress, is_owner(member) ? "offset" : "committed_offset")},
          {"committed_offset", reported(member, member.progress, "committed_offset")},
          {"first_offset", reported(member, member.progress, "first_offset")},
          {"readers", is_owner(member) ? reported(member, member.progress, "readers") : JsonValue(0)},
          {"segments", reported(member, member.progress, "segments")}};
}

}  // namespace warren::manage
