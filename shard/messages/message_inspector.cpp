#include "shard/messages/message_inspector.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/queue/stream/stream_queue.hpp"
#include "manage/core/columns.hpp"
#include "manage/messages/message_rows.hpp"

namespace warren::shard {
namespace {

constexpr std::int64_t kInspectionUnits = 30'000;
constexpr std::uint64_t kBrowsedMessageUnits = 300;
// Even with six bytes for each one in JSON, a result fits into an RPC.
constexpr std::size_t kBrowsedBytesMax = 1 << 20;
constexpr std::size_t kJobsPerUserMax = 8;
constexpr std::size_t kEndedJobsMax = broker::kPartitionsMax;

JsonMap query_error(std::string_view text) { return {{manage::kQueryError, text}}; }

const broker::Queue* queue_in_epoch(const QueueHost& queues, QueueRef ref) {
  return queues.has(ref.id) && queues.queue(ref.id).messages().ref() == ref ? &queues.queue(ref.id) : nullptr;
}

WallMs arrived_since(const manage::MessageQuery& query) { return static_cast<WallMs>(query.arrived_since_s * 1000); }

broker::ScanCursor browsing_start(const manage::MessageQuery& query, const broker::Queue& queue, const Now& now) {
  if (query.after_position != 0) return {query.after_priority, query.after_position};
  if (queue.describe().stream_log == nullptr) return {};
  const broker::StreamLog& log = *queue.describe().stream_log;
  return {0, std::max(log.offsets().position_of(query.from_offset), log.seek(arrived_since(query), now)) - 1};
}

// The offset and arrival of a stream's message; empty for other queues. None: the query does not want the message.
std::optional<JsonMap> stream_cells(const manage::MessageQuery& query, const broker::Queue& queue,
                                    const broker::FoundMessage& found, const Now& now) {
  if (queue.describe().stream_log == nullptr) return JsonMap();
  const std::optional<broker::Offset> offset = queue.describe().stream_log->offsets().offset_of(found.place.position);
  const WallMs arrival = broker::arrival_of(std::min(to_wall(found.deadline, now), found.stored_deadline));
  if (!offset || arrival < arrived_since(query)) return std::nullopt;
  return JsonMap{{"offset", *offset}, {"arrived_ms", arrival}};
}

WallMs due_time(const broker::FoundMessage& found, const broker::Queue& delayed, const Now& now) {
  return to_wall(std::min(found.deadline, to_instant(found.stored_deadline, delayed.messages().stored_time(now))), now);
}

auto is_job_of(QueueId queue) {
  return [queue](const MessageJob& job) { return job.queue().id == queue; };
}

// Calls has_ended(entry, work) for one entry after the other until the budget is spent; the next call continues there.
template <class Entry, class HasEnded>
void take_turns(std::list<Entry>& entries, std::list<Entry>& ended, const HasEnded& has_ended) {
  WorkBudget work;
  work.refill(kInspectionUnits);
  for (std::size_t left = entries.size(); left > 0 && !work.spent(); --left) {
    std::list<Entry>& to = has_ended(entries.front(), work) ? ended : entries;
    to.splice(to.end(), entries, entries.begin());
  }
}

}  // namespace

// Begins with the time, so that a confirm for a job of a former process finds no job.
std::uint64_t MessageInspector::next_id(const Now& now) {
  return last_id_ = std::max(last_id_ + 1, static_cast<std::uint64_t>(now.wall_ms()));
}

void MessageInspector::start(const RunQuery& input, const broker::Catalog& catalog, const QueueHost& queues,
                             const Now& now) {
  using manage::QueryKind;
  const manage::ShardQuery& query = input.query;
  if (query.kind == QueryKind::jobs) return results_.push_back({input.query_id, job_rows(query, catalog)});
  if (query.kind == QueryKind::browsing && queues.has(query.queue))
    return start_browsing(input, queues.queue(query.queue), now);
  // The partitions of a queue start together or not at all.
  const bool has_room = std::cmp_less(std::ranges::count(running_, query.user, &MessageJob::user), kJobsPerUserMax);
  manage::Rows rows;
  // A node of a version without partitions names only the queue.
  for (const QueueId id : query.only.empty() ? std::vector{query.queue} : query.only) {
    const broker::QueueDefinition* definition = catalog.queue(id);
    if (query.kind == QueryKind::browsing || definition == nullptr || !queues.has(id)) continue;
    if (query.kind == QueryKind::job_cancel)
      rows.push_back({{}, cancel_job(id, definition->name)});
    else if (has_room)
      rows.push_back({{}, start_job(query, definition->name, queues.queue(id), now)});
    else
      rows.push_back(
          {{},
           query_error(fmt::format("this user already has {} running jobs, which is the limit; try again later",
                                   kJobsPerUserMax))});
  }
  results_.push_back({input.query_id, std::move(rows)});
}

void MessageInspector::step(const JobContext& context) {
  std::list<Browsing> answered;
  take_turns(browsings_, answered, [&](Browsing& browsing, WorkBudget& work) {
    std::optional<JsonMap> result = step(browsing, context, work);
    if (result) results_.push_back({browsing.query_id, {{{}, *std::move(result)}}});
    return result.has_value();
  });
  take_turns(running_, ended_, [&](MessageJob& job, WorkBudget& work) {
    job.step(context, work);
    return !job.is_running();
  });
  while (ended_.size() > kEndedJobsMax) ended_.pop_front();
}

void MessageInspector::on_chunk_loaded(const ChunkReply& read, const QueueHost& queues) {
  const broker::Queue* queue = queue_in_epoch(queues, read.load.queue);
  const std::uint64_t scan_id = std::get<broker::ForScan>(read.load.purpose).id;
  for (Browsing& browsing : browsings_) {
    if (browsing.scan_id != scan_id) continue;
    if (queue == nullptr)
      browsing.deadline_ms = 0;
    else
      browsing.scan.on_chunk_loaded(*queue, read.load, read.messages);
  }
  for (MessageJob& job : running_)
    if (job.id() == scan_id && queue != nullptr) job.scan().on_chunk_loaded(*queue, read.load, read.messages);
}

void MessageInspector::on_reply(const broker::QueueEvent& event) {
  for (MessageJob& job : running_) job.on_reply(event);
}

Instant MessageInspector::deadline() const {
  Instant next = kNever;
  for (const Browsing& browsing : browsings_)
    next = std::min(next, browsing.scan.is_waiting() ? browsing.deadline_ms : 0);
  for (const MessageJob& job : running_) next = std::min(next, job.deadline());
  return next;
}

void MessageInspector::take_results(std::vector<QueryResult>& results) {
  std::ranges::move(results_, std::back_inserter(results));
  results_.clear();
}

// ---- browsing ----

void MessageInspector::start_browsing(const RunQuery& input, const broker::Queue& queue, const Now& now) {
  const manage::MessageQuery& query = input.query.messages;
  const broker::ScanCursor after = browsing_start(query, queue, now);
  const std::uint64_t id = next_id(now);
  browsings_.push_back({input.query_id,
                        id,
                        queue.messages().ref(),
                        query,
                        now.instant_ms + input.query.timeout_ms,
                        {id, queue, query.filter, after}});
}

std::optional<JsonMap> MessageInspector::step(Browsing& browsing, const JobContext& context, WorkBudget& work) {
  const broker::Queue* queue = queue_in_epoch(context.queues, browsing.queue);
  if (queue == nullptr) return query_error("the queue was deleted or has a new owner; try again");
  const broker::QueueDefinition* definition = context.catalog.queue(browsing.queue.id);
  broker::MessageScan& scan = browsing.scan;
  if (context.now.instant_ms >= browsing.deadline_ms)
    return query_error(fmt::format("the search timed out after {} messages", scan.scanned()));
  const auto result = [&](const JsonValue& next) {
    return JsonMap{{"messages", std::move(browsing.messages)}, {"scanned", scan.scanned()}, {"next", next}};
  };
  for (std::optional<broker::FoundMessage> found; !work.spent() && (found = scan.take());) {
    const std::optional<JsonMap> of_stream = stream_cells(browsing.query, *queue, *found, context.now);
    if (!of_stream) continue;
    const broker::Message& message = *found->message;
    const JsonValue cursor(fmt::format("{}.{}", found->place.priority, found->place.position));
    JsonMap cells = manage::message_cells(message, found->redelivered, browsing.query.payload_bytes);
    cells.insert(of_stream->begin(), of_stream->end());
    cells["cursor"] = cursor;
    if (definition != nullptr && definition->is_delayed()) cells["due_at_ms"] = due_time(*found, *queue, context.now);
    browsing.messages.emplace_back(std::move(cells));
    browsing.bytes += message.properties().size() + std::min(message.body_bytes(), browsing.query.payload_bytes);
    work.spend(kBrowsedMessageUnits);
    if (browsing.messages.size() >= browsing.query.count || browsing.bytes >= kBrowsedBytesMax)
      return result(scan.is_finished() ? nullptr : cursor);
  }
  scan.step(*queue, work, context.effects.loads);
  return scan.is_finished() ? std::optional(result(nullptr)) : std::nullopt;
}

// ---- jobs ----

JsonMap MessageInspector::start_job(const manage::ShardQuery& query, std::string_view name, const broker::Queue& queue,
                                    const Now& now) {
  const auto is_same_queue = is_job_of(queue.messages().ref().id);
  if (std::ranges::any_of(running_, is_same_queue))
    return query_error("a job is already running on this queue; use cancel_message_job to stop it");
  ended_.remove_if(is_same_queue);
  return running_.emplace_back(next_id(now), queue, query.messages, query.user, now.instant_ms).cells(name);
}

JsonMap MessageInspector::cancel_job(QueueId queue, std::string_view name) {
  const auto job = std::ranges::find_if(running_, is_job_of(queue));
  if (job == running_.end()) return query_error("no job is running on this queue");
  job->cancel();
  return job->cells(name);
}

manage::Rows MessageInspector::job_rows(const manage::ShardQuery& query, const broker::Catalog& catalog) const {
  manage::Rows rows;
  for (const std::list<MessageJob>* jobs : {&running_, &ended_})
    for (const MessageJob& job : *jobs) {
      const broker::QueueDefinition* queue = catalog.queue(job.queue().id);
      if (queue == nullptr || manage::vhost_name(catalog, queue->vhost) != query.vhost) continue;
      if (query.name.empty() || query.name == queue->name)
        rows.push_back({fmt::format("{} {}", queue->name, job.shown_id()), job.cells(queue->name)});
    }
  return rows;
}

}  // namespace warren::shard
