#include "manage/queues/settings_change.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <optional>

#include "base/text/words.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/storage/delivery_counts.hpp"
#include "broker/queue/stream/retention.hpp"

namespace warren::manage {
namespace {

using broker::QueueDefinition;
using broker::QueueSettings;

// Longer lists of bindings are not searched to their end.
constexpr std::size_t kSearchedBindingsMax = 1000;

// Whether a binding is known to route every dead letter to another queue.
bool has_certain_binding(const broker::Exchange& exchange, const broker::DeadLetterTarget& target,
                         const QueueDefinition& queue) {
  const std::string& type = exchange.definition.type;
  std::size_t searched = 0;
  for (const broker::Binding& binding : exchange.outgoing) {
    if (++searched > kSearchedBindingsMax) break;
    const broker::BindingDefinition& bound = binding.definition;
    if (bound.kind != broker::DestinationKind::queue || bound.destination == queue.whole_id().value) continue;
    const bool has_key = bound.routing_key == target.routing_key;
    if (type == "fanout" || (type == "direct" && has_key) || (type == "topic" && (has_key || bound.routing_key == "#")))
      return true;
  }
  return false;
}

// Whether some dead letters may reach another queue.
bool has_destination(const broker::DeadLetterTarget& target, const QueueDefinition& queue,
                     const broker::Catalog& catalog) {
  const broker::Exchange* exchange = catalog.find_exchange(queue.vhost, target.exchange);
  if (exchange == nullptr) return false;
  if (exchange->is_default())
    return !target.routing_key ||
           (*target.routing_key != queue.name && catalog.find_queue(queue.vhost, *target.routing_key) != nullptr);
  if (catalog.alternate_of(*exchange) != nullptr) return true;
  if (exchange->definition.type != "direct" || !target.routing_key || exchange->outgoing_count > kSearchedBindingsMax)
    return exchange->outgoing_count != 0;
  return std::ranges::any_of(exchange->outgoing, [&](const broker::Binding& binding) {
    return binding.definition.routing_key == *target.routing_key;
  });
}

bool is_lower(const std::optional<std::int64_t>& after, const std::optional<std::int64_t>& before) {
  return after && (!before || *after < *before);
}

bool drops_head(const QueueSettings& settings) {
  return settings.overflow == broker::Overflow::drop_head && (settings.max_length || settings.max_length_bytes);
}

bool loses_to_length(const SettingsChange& change) {
  const bool is_shorter = is_lower(change.after.max_length, change.before.max_length) ||
                          is_lower(change.after.max_length_bytes, change.before.max_length_bytes) ||
                          !drops_head(change.before);
  return drops_head(change.after) && is_shorter && (change.is_strict || !change.after.dead_letter);
}

bool loses_to_delivery_limit(const SettingsChange& change) {
  const std::int64_t before = change.before.delivery_limit;
  const std::int64_t after = change.after.delivery_limit;
  return after >= 0 && (before < 0 || after < before) && !change.keeps_dead_letters;
}

// Messages keep their deadlines, so they can expire even if the queue has no TTL.
bool loses_to_ttl(const SettingsChange& change) {
  return change.is_strict && change.before.dead_letter && !change.after.dead_letter;
}

bool loses_waiting_dead_letters(const SettingsChange& change) {
  const QueueSettings& before = change.before;
  const QueueSettings& after = change.after;
  if (!before.dead_letter) return false;
  return !after.dead_letter || (before.dead_letter->is_mandatory && !after.dead_letter->is_mandatory) ||
         (after.dead_letters_at_most_once && !before.dead_letters_at_most_once);
}

// What a queue holds.
struct Contents {
  std::int64_t ready = 0;
  std::int64_t unacked = 0;  // by clients; they become ready if they are requeued
  std::int64_t dead = 0;
  std::int64_t body_bytes = 0;  // of all three

  std::int64_t live() const { return ready + unacked; }
};

// In a request of the HTTP API, a length is a list of samples that begins with the present value.
std::optional<std::int64_t> present_value(const JsonMap& row, std::string_view column) {
  const JsonValue* cell = row.if_contains(column);
  if (cell == nullptr) return std::nullopt;
  return integer_in(cell->is_array() && !cell->get_array().empty() ? cell->get_array().front() : *cell);
}

std::optional<Contents> contents_in(const JsonMap* row) {
  const std::optional<std::int64_t> ready = row == nullptr ? std::nullopt : present_value(*row, "messages_ready");
  if (!ready) return std::nullopt;
  const std::int64_t dead = present_value(*row, "messages_dlx").value_or(0);
  return Contents{*ready, present_value(*row, "messages_unacknowledged").value_or(0) - dead, dead,
                  present_value(*row, "message_bytes").value_or(0)};
}

// Returns an empty string if the messages fit. Requires: some are live.
std::string overflow_phrase(const SettingsChange& change, const Contents& contents) {
  const QueueSettings& after = change.after;
  const std::int64_t live = contents.live();
  const bool is_stream = after.has_members && !after.is_quorum;
  const std::int64_t bytes =
      contents.body_bytes + (is_stream ? live * static_cast<std::int64_t>(broker::kRetainedOverheadBytes) : 0);
  const std::int64_t over_length = live - after.max_length.value_or(live);
  const std::int64_t excess_bytes = bytes - after.max_length_bytes.value_or(bytes);
  const std::int64_t average_bytes = std::max<std::int64_t>(bytes / live, 1);
  const std::int64_t over_bytes = excess_bytes <= 0 ? 0 : std::min((excess_bytes - 1) / average_bytes + 1, live);
  if (over_length <= 0 && over_bytes == 0) return {};
  const bool is_by_length = over_length >= over_bytes;
  // A partition goes on using the limit of the whole queue until its messages fit into its share.
  const bool may_be_fewer = change.is_partitioned || contents.unacked != 0;
  const std::string_view accuracy = may_be_fewer ? "up to " : is_by_length ? "" : "about ";
  return fmt::format("{} {}{} of its {} because of {}", after.dead_letter ? "dead-letters" : "loses", accuracy,
                     std::max(over_length, over_bytes), counted(live, "message"),
                     is_by_length ? "max-length" : "max-length-bytes");
}

std::int64_t count_beyond_limit(const JsonMap& delivery_counts, std::int64_t limit) {
  std::int64_t messages = 0;
  for (const auto& [count, number] : delivery_counts)
    if (std::strtoll(count.data(), nullptr, 10) > limit) messages += integer_in(number).value_or(0);
  return messages;
}

}  // namespace

QueueSettings settings_under(const QueueDefinition& queue, const broker::PolicyList::EffectivePolicyPtr& policy,
                             const broker::Catalog& catalog) {
  QueueSettings settings = broker::settings_of(queue, policy == nullptr ? nullptr : &policy->settings);
  if (settings.dead_letter && !settings.dead_letter->is_mandatory &&
      !has_destination(*settings.dead_letter, queue, catalog))
    settings.dead_letter.reset();
  return settings;
}

bool may_route_to_itself(const broker::DeadLetterTarget& target) {
  return target.exchange.empty() && !target.routing_key;
}

bool keeps_dead_letters(const QueueDefinition& queue, const QueueSettings& settings, const broker::Catalog& catalog) {
  if (!settings.dead_letter || may_route_to_itself(*settings.dead_letter)) return false;
  const broker::DeadLetterTarget& target = *settings.dead_letter;
  if (target.exchange.empty()) return target.routing_key != queue.name;
  const broker::Exchange* exchange = catalog.find_exchange(queue.vhost, target.exchange);
  return target.is_mandatory || (exchange != nullptr && has_certain_binding(*exchange, target, queue));
}

SettingsChange settings_change(const QueueDefinition& queue, const broker::PolicyList::EffectivePolicyPtr& policy,
                               const QueueDefinition& next, const broker::PolicyList::EffectivePolicyPtr& next_policy,
                               const broker::Catalog& catalog) {
  SettingsChange change{settings_under(queue, policy, catalog), settings_under(next, next_policy, catalog),
                        queue.is_partition()};
  change.keeps_dead_letters = keeps_dead_letters(next, change.after, catalog);
  return change;
}

std::vector<std::string> SettingsChange::lost_protections() const {
  std::vector<std::string> phrases;
  if (before.dead_letter && !after.dead_letter)
    phrases.emplace_back("loses its dead letter exchange, and drops rejected and expired messages");
  if (before.overflow != broker::Overflow::drop_head && drops_head(after))
    phrases.emplace_back("drops its oldest messages when it is full, instead of rejecting new ones");
  return phrases;
}

bool SettingsChange::may_lose_messages() const {
  return loses_to_length(*this) || loses_to_delivery_limit(*this) || loses_to_ttl(*this) ||
         loses_waiting_dead_letters(*this) || is_lower(after.expires_ms, before.expires_ms) ||
         is_lower(after.max_age_ms, before.max_age_ms);
}

std::vector<std::string> SettingsChange::lost_messages(const JsonMap* row) const {
  std::vector<std::string> phrases;
  if (!may_lose_messages()) return phrases;
  const std::optional<Contents> contents = contents_in(row);
  if (!contents) return {"may lose messages; its length is unknown"};
  if (contents->dead != 0 && loses_waiting_dead_letters(*this))
    phrases.push_back(fmt::format("may lose its {}", counted(contents->dead, "waiting dead letter")));
  if (contents->live() <= 0) return phrases;
  const std::string messages = counted(contents->live(), "message");
  if (std::string phrase = loses_to_length(*this) ? overflow_phrase(*this, *contents) : ""; !phrase.empty())
    phrases.push_back(std::move(phrase));
  if (loses_to_delivery_limit(*this))
    if (const std::int64_t spent = count_beyond_limit(map_of(*row, kDeliveryCounts), after.delivery_limit))
      phrases.push_back(fmt::format("loses {} that exceeded the new delivery limit", counted(spent, "message")));
  if (loses_to_ttl(*this)) phrases.push_back(fmt::format("loses its {} if they expire or are rejected", messages));
  if (is_lower(after.max_age_ms, before.max_age_ms))
    phrases.push_back(fmt::format("may lose some of its {} because of max-age", messages));
  if (is_lower(after.expires_ms, before.expires_ms))
    phrases.push_back(fmt::format("is deleted with its {} if it is unused for {} ms", messages, *after.expires_ms));
  return phrases;
}

ShardQuery contents_query(const std::string& vhost) {
  return {QueryKind::queues,
          vhost,
          {"name", "messages_ready", "messages_unacknowledged", "messages_dlx", "message_bytes",
           std::string(kDeliveryCounts)}};
}

JsonValue delivery_counts_cell(const QueueListing& listing) {
  const broker::DeliveryCounts* counts = listing.queue == nullptr ? nullptr : listing.queue->describe().delivery_counts;
  JsonMap cell;
  if (counts == nullptr) return cell;
  std::map<std::uint32_t, std::uint64_t> messages_by_count;
  for (const broker::CountRun& run : counts->snapshot())
    if (run.count != broker::DeliveryCounts::kRejected) messages_by_count[run.count] += run.last - run.first + 1;
  for (const auto& [count, messages] : messages_by_count) cell[std::to_string(count)] = messages;
  return cell;
}

}  // namespace warren::manage
