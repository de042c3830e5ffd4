#include "broker/queue/dead_letter.hpp"

#include <algorithm>
#include <cstring>
#include <span>
#include <utility>

#include "amqp/properties.hpp"
#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/limits.hpp"

namespace warren::broker {
namespace {

using amqp::Array;
using amqp::Table;
using amqp::Value;

constexpr std::string_view kDeaths = "x-death";
constexpr std::string_view kRoutingKeys = "routing-keys";
constexpr std::size_t kDeathFieldsMax = 7;
// The keys in one x-death entry. Every entry repeats those of CC, so all of them would multiply the header.
constexpr std::size_t kRecordedKeysBytesMax = limits::kAddedListBytesMax / 8;

std::string_view name_of(DeathReason reason) {
  switch (reason) {
    case DeathReason::rejected: return "rejected";
    case DeathReason::expired: return "expired";
    case DeathReason::maxlen: return "maxlen";
    case DeathReason::delivery_limit: return "delivery_limit";
  }
  return "";
}

bool names_text(const Table& table, std::string_view name) {
  const Value* value = table.find(name);
  return value != nullptr && value->text() != nullptr;
}

bool has_text(const Table& table, std::string_view name, std::string_view text) {
  const Value* value = table.find(name);
  return value != nullptr && value->text() != nullptr && *value->text() == text;
}

bool is_valid_death(const Value& entry) {
  const Table* death = entry.get<Table>();
  return death != nullptr && names_text(*death, "queue") && names_text(*death, "reason");
}

// Returns the valid entries of an x-death header, newest first. If a client republishes a dead letter with its headers,
// the history continues, as in RabbitMQ 3.x: many applications count attempts with it.
Array valid_deaths(Value header) {
  Array* deaths = header.get<Array>();
  if (deaths == nullptr) return {};
  std::erase_if(*deaths, [](const Value& one) { return !is_valid_death(one); });
  return std::move(*deaths);
}

// Moves the valid entries out of the x-death header.
Array take_deaths(Table& headers) {
  const auto found =
      std::ranges::find(headers.entries, kDeaths, [](const auto& entry) -> std::string_view { return entry.first; });
  return found == headers.entries.end() ? Array() : valid_deaths(std::move(found->second));
}

// Decodes only the x-death header.
Array deaths_of(const Message& message) {
  amqp::PropertiesView properties;
  amqp::scan_properties(message.properties(), properties);
  std::optional<Value> header = amqp::find_in_table(properties.headers, kDeaths);
  return header ? valid_deaths(*std::move(header)) : Array();
}

// Null: the headers have no valid x-death entry.
const Table* find_newest_death(const Table& headers) {
  const Value* value = headers.find(kDeaths);
  const Array* deaths = value == nullptr ? nullptr : value->get<Array>();
  if (deaths == nullptr) return nullptr;
  const auto newest = std::ranges::find_if(*deaths, is_valid_death);
  return newest == deaths->end() ? nullptr : newest->get<Table>();
}

void add_texts(const Value* value, std::vector<std::string>& keys) {
  if (value == nullptr || value->get<Array>() == nullptr) return;
  for (const Value& element : *value->get<Array>())
    if (element.text() != nullptr) keys.push_back(*element.text());
}

// Headers, and the arguments stored by version 0.4.0, may be longer than the names in a message can be.
std::string_view as_short_string(std::string_view text) { return text.substr(0, limits::kShortStringBytesMax); }

// Whether the message was last routed by its CC keys too. The routing key of a dead-letter target replaces them for
// good, although the header stays. So they count if the newest x-death entry lists the current routing key and others.
bool was_routed_by_copies(const Message& message, const Table& newest_death) {
  std::vector<std::string> recorded;
  add_texts(newest_death.find(kRoutingKeys), recorded);
  return recorded.size() > 1 && recorded.front() == message.routing_key();
}

// Returns the keys by which the message was last routed.
std::vector<std::string> keys_of(const Message& message, const Table& headers, bool with_bcc) {
  std::vector<std::string> keys{std::string(message.routing_key())};
  // Only a history written by this broker shows how the message was routed; a client may send any.
  const Table* newest = message.traits().dead_lettered ? find_newest_death(headers) : nullptr;
  if (newest == nullptr || was_routed_by_copies(message, *newest)) add_texts(headers.find("CC"), keys);
  if (newest == nullptr && with_bcc) add_texts(headers.find("BCC"), keys);
  return keys;
}

// Returns as many of the keys as one x-death entry may list.
Array recorded_keys(std::span<const std::string> keys) {
  Array recorded;
  std::size_t bytes = 0;
  for (const std::string& key : keys) {
    const std::string_view text = as_short_string(key);
    bytes += amqp::kLongStrOverheadBytes + text.size();
    if (bytes > kRecordedKeysBytesMax) break;
    recorded.emplace_back(text);
  }
  return recorded;
}

Table new_death(const Message& message, std::span<const std::string> keys, std::string_view queue, DeathReason reason,
                WallSeconds now_s) {
  Table death;
  death.entries.reserve(kDeathFieldsMax);
  if (message.traits().expiration_ms >= 0)
    death.set("original-expiration", std::string_view(std::to_string(message.traits().expiration_ms)));
  death.set("count", std::int64_t{1});
  death.set("reason", name_of(reason));
  death.set("queue", queue);
  death.set("time", amqp::Timestamp{static_cast<std::uint64_t>(now_s)});
  death.set("exchange", message.exchange());
  death.set(kRoutingKeys, recorded_keys(keys));
  return death;
}

// Returns the entry for this queue and reason, of which there is at most one.
Array::iterator find_death(Array& deaths, std::string_view queue, DeathReason reason) {
  return std::ranges::find_if(deaths, [&](const Value& one) {
    return has_text(*one.get<Table>(), "queue", queue) && has_text(*one.get<Table>(), "reason", name_of(reason));
  });
}

// A repeated death only increments the count of its entry, and moves that to the front.
void repeat_death(Array& deaths, Array::iterator known) {
  Table& table = *known->get<Table>();
  const Value* count = table.find("count");
  table.set("count", (count == nullptr ? 0 : amqp::as_integer(*count).value_or(0)) + 1);
  std::rotate(deaths.begin(), known, known + 1);
}

struct SummaryHeaders {
  std::string_view exchange, queue, reason;
};
constexpr SummaryHeaders kFirstDeath{"x-first-death-exchange", "x-first-death-queue", "x-first-death-reason"};
constexpr SummaryHeaders kLastDeath{"x-last-death-exchange", "x-last-death-queue", "x-last-death-reason"};

void record_death_summary(Table& headers, const SummaryHeaders& names, const Message& message, std::string_view queue,
                          DeathReason reason) {
  headers.set(names.exchange, message.exchange());
  headers.set(names.queue, queue);
  headers.set(names.reason, name_of(reason));
}

// Returns the entries that can make a cycle: the `recent` ones, up to the newest rejection.
std::span<const Value> unattended_deaths(const Array& deaths, std::size_t recent) {
  const std::size_t count = recent == MessageTraits::kAllDeaths ? deaths.size() : std::min(recent, deaths.size());
  const std::span<const Value> newest = std::span(deaths).first(count);
  const auto is_rejection = [](const Value& death) {
    return has_text(*death.get<Table>(), "reason", name_of(DeathReason::rejected));
  };
  return {newest.begin(), std::ranges::find_if(newest, is_rejection)};
}

std::size_t history_bytes(const Array& deaths) {
  std::size_t bytes = 0;
  for (const Value& death : deaths) bytes += amqp::encoded_size(*death.get<Table>());
  return bytes;
}

// Keeps the routing key and the first key of CC, which tells keys_of() that CC is still in effect.
void drop_further_keys(Table& death) {
  constexpr std::size_t kKeptKeys = 2;
  std::vector<std::string> keys;
  add_texts(death.find(kRoutingKeys), keys);
  keys.resize(std::min(keys.size(), kKeptKeys));
  death.set(kRoutingKeys, recorded_keys(keys));
}

// Shortens the history to limits::kAddedListBytesMax, from its oldest entry on: first by the keys of CC, then by whole
// entries. The newest entry stays, and so do those that cycle detection needs; see has_overlong_history().
void shorten_history(Array& deaths, std::size_t recent) {
  std::size_t bytes = history_bytes(deaths);
  for (auto death = deaths.rbegin(); death != deaths.rend() && bytes > limits::kAddedListBytesMax; ++death) {
    Table& table = *death->get<Table>();
    bytes -= amqp::encoded_size(table);
    drop_further_keys(table);
    bytes += amqp::encoded_size(table);
  }
  const std::size_t needed = std::max<std::size_t>(unattended_deaths(deaths, recent).size(), 1);
  while (bytes > limits::kAddedListBytesMax && deaths.size() > needed) {
    bytes -= amqp::encoded_size(*deaths.back().get<Table>());
    deaths.pop_back();
  }
}

}  // namespace

amqp::Properties properties_of(const Message& message) {
  Result<amqp::Properties, amqp::DecodeError> properties = amqp::decode_properties(message.properties());
  WARREN_CHECK(properties.ok(), "the properties of a message were checked when it was published");
  return std::move(*properties);
}

std::vector<std::string> last_routing_keys(const Message& message) {
  return keys_of(message, properties_of(message).headers, true);
}

std::vector<std::string> dead_letter_keys(const Message& message, const DeadLetterTarget& target) {
  if (target.routing_key) return {*target.routing_key};
  return last_routing_keys(message);
}

MessageRef make_dead_letter(const Message& message, std::string_view queue, DeathReason reason,
                            const DeadLetterTarget& target, WallSeconds now_s) {
  amqp::Properties properties = properties_of(message);
  Table& headers = properties.headers;
  const std::vector<std::string> keys = keys_of(message, headers, false);
  Array deaths = take_deaths(headers);
  MessageTraits traits = message.traits();
  const auto known = find_death(deaths, queue, reason);
  const bool was_recent = known != deaths.end() && known - deaths.begin() < traits.recent_deaths;
  if (known != deaths.end())
    repeat_death(deaths, known);
  else
    deaths.insert(deaths.begin(), Value(new_death(message, keys, queue, reason, now_s)));
  if (!was_recent && traits.recent_deaths != MessageTraits::kAllDeaths) ++traits.recent_deaths;
  // One entry is far smaller than half of the limit.
  if (message.properties().size() > limits::kAddedListBytesMax / 2) shorten_history(deaths, traits.recent_deaths);
  if (headers.find(kFirstDeath.reason) == nullptr) record_death_summary(headers, kFirstDeath, message, queue, reason);
  record_death_summary(headers, kLastDeath, message, queue, reason);
  headers.set(kDeaths, std::move(deaths));
  headers.sort_and_dedupe();
  properties.has_headers = true;
  properties.expiration.reset();

  traits.expiration_ms = MessageTraits::kNoExpiration;
  traits.dead_lettered = true;
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  const std::string_view key = target.routing_key ? std::string_view(*target.routing_key) : message.routing_key();
  return derive_message(as_short_string(target.exchange), as_short_string(key), encoded.view(), message, traits);
}

std::set<std::string> cycle_queues(const Message& dead_letter) {
  const Array deaths = deaths_of(dead_letter);
  std::set<std::string> queues;
  for (const Value& death : unattended_deaths(deaths, dead_letter.traits().recent_deaths))
    queues.insert(*death.get<Table>()->find("queue")->text());
  return queues;
}

bool has_overlong_history(const Message& dead_letter) {
  if (dead_letter.properties().size() <= limits::kAddedListBytesMax) return false;
  const Array deaths = deaths_of(dead_letter);
  return deaths.size() > 1 && history_bytes(deaths) > limits::kAddedListBytesMax;
}

MessageRef without_recent_deaths(MessageRef message) {
  MessageTraits traits = message->traits();
  if (std::exchange(traits.recent_deaths, 0) == 0) return message;
  return with_traits(*message, traits);
}

MessageRef with_new_attempts(MessageRef message, std::string_view queue) {
  constexpr std::string_view kDeliveryCount = "x-delivery-count";
  amqp::PropertiesView view;
  amqp::scan_properties(message->properties(), view);
  Array deaths = deaths_of(*message);
  const auto is_in_queue = [queue](const Value& death) { return has_text(*death.get<Table>(), "queue", queue); };
  // If the broker's only entry has parked the message, no application has counted attempts with it.
  const bool is_only_parked = deaths.size() == 1 && message->traits().dead_lettered;
  const bool was_retried = !is_only_parked && std::ranges::any_of(deaths, is_in_queue);
  if (!was_retried && !amqp::find_in_table(view.headers, kDeliveryCount)) return message;
  amqp::Properties properties = properties_of(*message);
  properties.headers.erase(kDeliveryCount);
  if (was_retried) {
    for (Value& death : deaths) death.get<Table>()->set("count", std::int64_t{0});
    properties.headers.set(kDeaths, std::move(deaths));
  }
  ByteBuffer encoded;
  amqp::encode_properties(properties, encoded);
  return derive_message(message->exchange(), message->routing_key(), encoded.view(), *message, message->traits());
}

std::optional<RedrivenMessage> make_redriven(const MessageRef& message) {
  const Message& dead_letter = *message;
  // A client could name any queue.
  if (!dead_letter.traits().dead_lettered) return std::nullopt;
  const Array deaths = deaths_of(dead_letter);
  if (deaths.empty()) return std::nullopt;
  const Table& death = *deaths.front().get<Table>();
  std::vector<std::string> keys;
  add_texts(death.find(kRoutingKeys), keys);
  const std::string_view key = keys.empty() ? dead_letter.routing_key() : keys.front();
  const std::string_view exchange =
      names_text(death, "exchange") ? *death.find("exchange")->text() : dead_letter.exchange();
  MessageTraits traits = dead_letter.traits();
  traits.dead_lettered = false;
  traits.recent_deaths = 0;
  const std::string& queue = *death.find("queue")->text();
  const MessageRef renewed = with_new_attempts(message, queue);
  return RedrivenMessage{
      queue, derive_message(as_short_string(exchange), as_short_string(key), renewed->properties(), *renewed, traits)};
}

}  // namespace warren::broker
