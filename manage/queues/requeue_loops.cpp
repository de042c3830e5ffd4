#include "manage/queues/requeue_loops.hpp"

#include <fmt/core.h>

#include <utility>

#include "base/limits.hpp"
#include "base/text/utf8.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/control_arguments.hpp"
#include "manage/protocol/names.hpp"
#include "manage/queues/settings_change.hpp"

namespace warren::manage {
namespace {

constexpr std::string_view kLoopsRowKey = "requeue_loops";
constexpr std::uint64_t kLoopRequeuesMin = 10;
// RabbitMQ 4 gives its quorum queues this limit by default.
constexpr std::int64_t kSuggestedDeliveryLimit = 20;

QueueId queue_of(const JsonMap& cells) {
  return QueueId(static_cast<std::uint64_t>(integer_of(cells, "id").value_or(0)));
}

std::string parking_queue_for(const broker::QueueDefinition& queue) {
  const std::string name = queue.name + ".parked";
  return names::is_reserved(name) || name.size() > warren::limits::kShortStringBytesMax ? "parked" : name;
}

// Sets a delivery limit, and makes sure that the message is kept. It replaces the queue's dead letter exchange only if
// there is no other way, because the application may rely on that.
Remedy park_message(const broker::QueueDefinition& queue, const broker::Catalog& catalog) {
  const std::string_view vhost = vhost_name(catalog, queue.vhost);
  const broker::QueueSettings settings = settings_under(queue, catalog.policy_of(queue.ref.id), catalog);
  const bool is_limited = settings.max_length || settings.max_length_bytes;
  Remedy remedy{"Set a delivery limit, so that the message goes to the queue's dead letter exchange."};
  JsonMap changes{{broker::kDeliveryLimitArgument, kSuggestedDeliveryLimit}};
  const bool is_kept = keeps_dead_letters(queue, settings, catalog);
  if (!is_kept && settings.dead_letter && !settings.dead_letter->exchange.empty() && !is_limited) {
    remedy.text += " If no queue there receives it, it waits as a dead letter.";
    changes["x-dead-letter-strategy"] = "at-least-once";
    changes["x-overflow"] = "reject-publish";
  } else if (!is_kept) {
    const std::string parking = parking_queue_for(queue);
    remedy.text = fmt::format("Set a delivery limit, so that the message is parked in queue '{}'.", parking);
    if (catalog.find_queue(queue.vhost, parking) == nullptr)
      remedy.commands.push_back(
          queue.has_members()
              ? ctl_command({"declare_queue", "-p", vhost, "--arguments", R"({"x-queue-type":"quorum"})"}, {parking})
              : ctl_command({"declare_queue", "-p", vhost}, {parking}));
    changes[broker::kDeadLetterExchangeArgument] = "";
    changes["x-dead-letter-routing-key"] = parking;
  }
  remedy.commands.push_back(ctl_command({"update_queue", "-p", vhost}, {queue.name, to_json(changes)}));
  return remedy;
}

}  // namespace

// A consumer that fails twice also requeues redelivered messages, but each once and all at one time.
bool is_in_requeue_loop(const ExaminedQueue& examined) {
  const std::uint64_t recent = examined.count_since(1, &broker::MessageCounts::requeued_again);
  if (recent == 0) return false;
  const auto policy = examined.catalog.policy_of(examined.definition.ref.id);
  if (broker::settings_of(examined.definition, policy ? &policy->settings : nullptr).delivery_limit >= 0) return false;
  const std::uint64_t all = examined.count_since(kRecentIntervals, &broker::MessageCounts::requeued_again);
  const broker::QueueDepth depth = examined.queue.depth();
  const std::uint64_t messages = depth.ready + depth.unacked + examined.count_since(1, &broker::MessageCounts::ack);
  return all >= kLoopRequeuesMin && (all > recent || recent >= kLoopRequeuesMin * messages);
}

void RequeueLoops::add_queue(const ExaminedQueue& examined) {
  if (message_ids_.size() < kQueuesMax && is_in_requeue_loop(examined))
    message_ids_[examined.definition.ref.id] = printable_text(examined.queue.describe().repeated_message_id);
}

void RequeueLoops::add_consumer(QueueId queue, Consumer consumer) {
  if (consumers_.size() == kQueuesMax && !consumers_.contains(queue)) return;
  std::vector<Consumer>& known = consumers_[queue];
  if (known.size() < kConsumersMax) known.push_back(std::move(consumer));
}

void RequeueLoops::add_session(const SessionListing& listing) {
  listing.session.for_each_channel([&](const broker::session::Channel& channel) {
    const broker::session::LastRequeue& last = channel.last_requeue;
    if (!last.queue || listing.now_ms - last.at_ms > kBacklogPatience_s * 1000) return;
    const broker::session::ChannelConsumer* consumer = channel.consumers.find(last.consumer);
    const std::string who = consumer == nullptr ? fmt::format("Channel {}", channel.ref.number)
                                                : fmt::format("Consumer '{}'", printable_text(consumer->tag));
    add_consumer(last.queue, {fmt::format("{} of connection {}", who, connection_label(listing)),
                              listing.session.session_state().client.name});
  });
}

void RequeueLoops::append_rows(Rows& rows) const {
  if (message_ids_.empty() && consumers_.empty()) return;
  JsonList loops;
  for (const auto& [queue, message_id] : message_ids_)
    loops.emplace_back(JsonMap{{"id", queue.value}, {"message_id", message_id}});
  JsonList consumers;
  for (const auto& [queue, known] : consumers_)
    for (const Consumer& one : known)
      consumers.emplace_back(JsonMap{{"id", queue.value}, {"label", one.label}, {"connection", one.connection}});
  rows.push_back({std::string(kLoopsRowKey), {{"loops", std::move(loops)}, {"consumers", std::move(consumers)}}});
}

void RequeueLoops::add_rows(const Rows& rows) {
  for (const Row& row : rows) {
    if (row.sort_key != kLoopsRowKey) continue;
    for (const JsonValue& value : list_of(row.cells, "loops"))
      if (const JsonMap* loop = value.if_object()) message_ids_[queue_of(*loop)] = text_of(*loop, "message_id");
    for (const JsonValue& value : list_of(row.cells, "consumers"))
      if (const JsonMap* one = value.if_object())
        add_consumer(queue_of(*one), {std::string(text_of(*one, "label")), std::string(text_of(*one, "connection"))});
  }
}

Problem RequeueLoops::describe(const broker::QueueDefinition& queue, const std::string& message_id,
                               const broker::Catalog& catalog) const {
  Problem problem{fmt::format("is in a redelivery loop: its consumers keep requeuing {}.",
                              message_id.empty() ? "the same messages" : fmt::format("message '{}'", message_id)),
                  {park_message(queue, catalog),
                   {"Or change the consumers to reject messages that they cannot process with requeue=false. Set a "
                    "dead-letter exchange to keep those messages."}}};
  const auto found = consumers_.find(queue.ref.id);
  if (found == consumers_.end()) {
    problem.text += " A consumer that crashes on a message requeues it too.";
    return problem;
  }
  for (const Consumer& one : found->second) {
    problem.text += fmt::format(" {} has just requeued a message.", one.label);
    problem.objects.push_back({ProblemObject::Type::connection, one.connection});
  }
  return problem;
}

void RequeueLoops::report(const broker::Catalog& catalog, ProblemList& problems) const {
  for (const auto& loop : message_ids_)
    if (const broker::QueueDefinition* queue = catalog.queue(loop.first))
      problems.add("requeue_loop", Severity::warning,
                   [&] { return about_queue(catalog, *queue, describe(*queue, loop.second, catalog)); });
}

}  // namespace warren::manage
