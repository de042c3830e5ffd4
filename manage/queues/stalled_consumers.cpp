#include "manage/queues/stalled_consumers.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "manage/core/rules.hpp"
#include "manage/queues/backlog.hpp"

namespace warren::manage {
namespace {

using broker::session::Channel;
using broker::session::UnackedDelivery;

constexpr std::string_view kRowKey = "stalled_consumers";

// False if no history is kept.
bool has_acked_lately(const Channel& channel, broker::StatsInterval now) {
  constexpr auto kIntervals = static_cast<broker::StatsInterval>(kBacklogPatience_s / broker::kStatsInterval_s);
  if (channel.counts == nullptr || now == 0) return false;
  return channel.counts->now.ack != channel.counts->at(now - kIntervals).ack;
}

// The reader of a stream acks only to get more, so it may wait with that until its prefetch is used up.
// `unacked`: the number of its deliveries.
bool may_withhold_acks(const Channel& channel, const UnackedDelivery& delivery, std::size_t unacked) {
  const broker::session::ChannelConsumer* consumer = channel.consumers.find(delivery.consumer);
  return consumer != nullptr && consumer->stream != nullptr && unacked < consumer->prefetch;
}

}  // namespace

StalledConsumers::Finding* StalledConsumers::finding_of(QueueId queue) {
  return by_queue_.size() < kQueuesMax || by_queue_.contains(queue) ? &by_queue_[queue] : nullptr;
}

void StalledConsumers::add_queue(QueueId queue) {
  if (Finding* finding = finding_of(queue)) finding->is_stalled = true;
}

void StalledConsumers::add_holder(QueueId queue, Holder holder) {
  Finding* finding = finding_of(queue);
  if (finding == nullptr) return;
  std::vector<Holder>& holders = finding->holders;
  holders.insert(std::ranges::upper_bound(holders, holder.oldest_s, std::greater(), &Holder::oldest_s),
                 std::move(holder));
  if (holders.size() > kHoldersMax) holders.pop_back();
}

void StalledConsumers::add_session(const SessionListing& listing) {
  std::map<QueueId, Holder> held;
  listing.session.for_each_channel([&](const Channel& channel) {
    WorkBudget::spend_from_all(1);
    if (channel.unacked.empty() || has_acked_lately(channel, listing.now)) return;
    WorkBudget::spend_from_all(2 * channel.unacked.size());
    std::map<broker::ConsumerId, std::size_t> unacked;
    channel.unacked.for_each_unacked([&](const UnackedDelivery& delivery) { ++unacked[delivery.consumer]; });
    channel.unacked.for_each_unacked([&](const UnackedDelivery& delivery) {
      if (delivery.queue_gone || may_withhold_acks(channel, delivery, unacked[delivery.consumer])) return;
      Holder& holder = held[delivery.queue.id];
      ++holder.messages;
      holder.oldest_s = std::max(holder.oldest_s, (listing.now_ms - delivery.delivered_ms) / 1000);
    });
  });
  std::erase_if(held, [](const auto& one) { return one.second.oldest_s < kBacklogPatience_s; });
  if (held.empty()) return;
  const SessionRef& self = listing.session.session_state().self;
  const std::string name = connection_label(listing);
  const std::string pid = session_pid(node_name(listing.catalog, self.node), self.id);
  for (const auto& [queue, holder] : held)
    add_holder(queue, {name, pid, holder.messages, holder.oldest_s, listing.session.session_state().client.name});
}

void StalledConsumers::append_rows(Rows& rows) const {
  if (by_queue_.empty()) return;
  JsonList queues;
  for (const auto& [queue, finding] : by_queue_) {
    JsonList holders;
    for (const Holder& one : finding.holders)
      holders.emplace_back(JsonMap{{"name", one.name},
                                   {"pid", one.pid},
                                   {"messages", one.messages},
                                   {"oldest_s", one.oldest_s},
                                   {"connection", one.connection}});
    queues.emplace_back(
        JsonMap{{"id", queue.value}, {"is_stalled", finding.is_stalled}, {"holders", std::move(holders)}});
  }
  rows.push_back({std::string(kRowKey), {{"queues", std::move(queues)}}});
}

void StalledConsumers::add_rows(const Rows& rows) {
  for (const Row& row : rows) {
    if (row.sort_key != kRowKey) continue;
    for (const JsonValue& value : list_of(row.cells, "queues")) {
      const JsonMap* found = value.if_object();
      if (found == nullptr) continue;
      const QueueId queue(static_cast<std::uint64_t>(integer_of(*found, "id").value_or(0)));
      if (flag_of(*found, "is_stalled")) add_queue(queue);
      for (const JsonValue& holder : list_of(*found, "holders"))
        if (const JsonMap* one = holder.if_object())
          add_holder(queue, {std::string(text_of(*one, "name")), std::string(text_of(*one, "pid")),
                             integer_of(*one, "messages").value_or(0), integer_of(*one, "oldest_s").value_or(0),
                             std::string(text_of(*one, "connection"))});
    }
  }
}

Problem StalledConsumers::describe(const Finding& finding) {
  Problem problem{finding.is_stalled ? fmt::format("has ready messages, but its consumers have taken none for {} s.",
                                                   kBacklogPatience_s)
                                     : "has a consumer that is not acknowledging messages. It is probably stuck, "
                                       "unless a single message takes this long to process.",
                  {{"Restart the consuming application if it is stuck. Its unacked messages will be requeued."}}};
  Remedy close{"Or close its connection, which has the same effect."};
  for (const Holder& one : finding.holders) {
    problem.text += fmt::format(" Connection {} has held {} unacked {} for {}.", one.name, one.messages,
                                one.messages == 1 ? "message" : "messages", duration_text(one.oldest_s));
    problem.objects.push_back({ProblemObject::Type::connection, one.connection});
    close.commands.push_back(ctl_command({"close_connection"}, {one.pid, "consumer is stuck"}));
  }
  if (!close.commands.empty()) problem.remedies.push_back(std::move(close));
  return problem;
}

void StalledConsumers::report(const broker::Catalog& catalog, ProblemList& problems) const {
  for (const auto& entry : by_queue_) {
    const broker::QueueDefinition* queue = catalog.queue(entry.first);
    if (queue == nullptr) continue;
    const auto about_it = [&] { return about_queue(catalog, *queue, describe(entry.second)); };
    if (entry.second.is_stalled)
      problems.add("consumers_stalled", Severity::warning, about_it);
    else
      problems.add("consumer_not_acking", Severity::notice, about_it);
  }
}

}  // namespace warren::manage
