// The cells of queues with members, and the rows of their members.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "manage/queues/queue_rows.hpp"

namespace warren::manage {

// An internal queue column with the replicas' progress, which only the owner knows. The member rows below use it.
inline constexpr std::string_view kMemberProgress = "member_progress";
JsonValue member_progress(const QueueListing& listing);

// The columns leader, members and online. As in rabbitmqctl, they are empty strings for a classic queue.
std::string_view leader_cell(const QueueListing& listing);
JsonValue members_cell(const QueueListing& listing);
JsonValue online_cell(const QueueListing& listing);
// These compute the stream columns, and return nullopt unless the queue is a stream whose owner has answered. Each
// chunk counts as one segment, and the messages in memory count as another.
std::optional<std::uint64_t> first_offset_cell(const QueueListing& listing);
std::optional<std::int64_t> committed_offset_cell(const QueueListing& listing);
std::optional<std::uint64_t> segments_cell(const QueueListing& listing);
std::optional<JsonMap> readers_cell(const QueueListing& listing);
// Whether the queue's state is "minority": some members are online, but they lack a majority or are suspended.
bool is_in_minority(const QueueListing& listing);

// One node that holds a replica of a queue or partition.
struct MemberListing {
  const broker::Catalog& catalog;
  const broker::QueueDefinition& queue;
  NodeId node;
  // The replicas' progress (the cell kMemberProgress); empty if the owner was not asked or did not answer.
  const JsonMap& progress;
};

// The rows of list_members, quorum_status and stream_status.
JsonMap member_row(const MemberListing& member);
JsonMap quorum_status_row(const MemberListing& member);
JsonMap stream_status_row(const MemberListing& member);

}  // namespace warren::manage
