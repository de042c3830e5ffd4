#include "broker/session/channel/publish_properties.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>
#include <utility>

#include "amqp/properties.hpp"
#include "base/limits.hpp"
#include "broker/session/context.hpp"

namespace warren::broker::session {
namespace {

using amqp::Property;
using amqp::ReplyCode;

constexpr std::string_view kReplyQueue = "amq.rabbitmq.reply-to";
constexpr std::string_view kCarbonCopy = "CC";
constexpr std::string_view kBlindCarbonCopy = "BCC";

void store_error(PublishExtras& extras, std::string text) {
  if (!extras.error) extras.error = ClientError{ReplyCode::precondition_failed, std::move(text)};
}

// Parses an expiration like Erlang's string:to_integer. Returns milliseconds, or kNoExpiration after it has stored the
// error.
std::int64_t read_expiration(std::string_view text, PublishExtras& extras) {
  const auto refuse = [&](std::string why) {
    store_error(extras, fmt::format("invalid expiration '{}': {}", text, why));
    return MessageTraits::kNoExpiration;
  };
  std::string_view rest = text;
  const bool negative = rest.starts_with('-');
  if (negative || rest.starts_with('+')) rest.remove_prefix(1);
  const std::size_t digits = std::min(rest.find_first_not_of("0123456789"), rest.size());
  if (digits == 0) return refuse("no_integer");
  if (digits != rest.size()) return refuse(fmt::format("{{leftover_string,\"{}\"}}", rest.substr(digits)));
  std::string_view number = rest;
  number.remove_prefix(std::min(number.find_first_not_of('0'), number.size() - 1));
  if (negative && number != "0") return refuse(fmt::format("{{value_negative,-{}}}", number));
  std::int64_t value = 0;
  const auto parsed = std::from_chars(number.data(), number.data() + number.size(), value);
  if (parsed.ec != std::errc() || value > limits::kExpiryMsMax)
    return refuse(fmt::format("{{value_too_large,{}}}", number));
  return value;
}

// Collects the routing keys of CC or BCC.
void collect_keys(const amqp::Table& headers, std::string_view name, PublishExtras& extras) {
  const amqp::Value* header = headers.find(name);
  if (header == nullptr) return;
  const amqp::Array* keys = header->get<amqp::Array>();
  if (keys == nullptr) {
    store_error(extras, fmt::format("invalid message: {{unacceptable_type_in_header,\"{}\",{}}}", name,
                                    amqp::type_name(*header)));
    return;
  }
  for (const amqp::Value& key : *keys)
    if (const std::string* text = key.text()) extras.extra_keys.push_back(*text);
}

// Whether the headers table may need changes: it has carbon copies, or an integer with the tag 'L', which is sent as
// 'l'. Searches the encoded bytes; a match inside a value only costs the slow path.
bool may_need_changes(std::string_view headers) {
  constexpr std::string_view kNames[] = {
      "\x02"
      "CC",
      "\x03"
      "BCC",
      "L"};
  return std::any_of(std::begin(kNames), std::end(kNames),
                     [&](std::string_view name) { return headers.find(name) != headers.npos; });
}

void add_arrival_headers(const SessionSettings& settings, WallMs now_ms, amqp::Properties& properties) {
  using Mode = ArrivalHeaders::Mode;
  const auto applies = [](Mode mode, bool is_present) {
    return mode == Mode::overwrite || (mode == Mode::unless_present && !is_present);
  };
  const auto add_header = [&](Mode mode, std::string_view name, amqp::Value value) {
    if (applies(mode, properties.headers.find(name) != nullptr)) properties.headers.set(name, std::move(value));
  };
  const ArrivalHeaders& wanted = settings.arrival_headers;
  if (applies(wanted.timestamp, properties.timestamp.has_value()))
    properties.timestamp = static_cast<std::uint64_t>(now_ms / 1000);
  add_header(wanted.timestamp, "timestamp_in_ms", std::int64_t{now_ms});
  add_header(wanted.routing_node, "x-routed-by", amqp::LongStr{settings.node_name});
  properties.has_headers = true;
}

// The slow path: decodes, checks and rewrites the properties.
void rewrite(const PropertyRules& rules, const amqp::PropertiesView& view, ByteBuffer& scratch,
             PreparedProperties& result) {
  Result<amqp::Properties, amqp::DecodeError> decoded = amqp::decode_properties(result.raw);
  PublishExtras& extras = *(result.extras = std::make_unique<PublishExtras>());
  if (!decoded) {
    extras.is_undecodable = true;
    return;
  }
  amqp::Properties& properties = *decoded;
  if (properties.reply_to == kReplyQueue) {
    if (rules.reply_address.empty()) store_error(extras, "fast reply consumer does not exist");
    properties.reply_to = std::string(rules.reply_address);
  }
  if (view.has(Property::user_id) && view.user_id != rules.user && !rules.impersonator)
    store_error(extras,
                fmt::format("user_id property set to '{}' but authenticated user was '{}'", view.user_id, rules.user));
  if (view.has(Property::expiration)) {
    result.traits.expiration_ms = read_expiration(view.expiration, extras);
    properties.expiration = std::to_string(result.traits.expiration_ms);
  }
  collect_keys(properties.headers, kCarbonCopy, extras);
  collect_keys(properties.headers, kBlindCarbonCopy, extras);
  properties.headers.erase(kBlindCarbonCopy);
  if (rules.adds_headers != nullptr) add_arrival_headers(*rules.adds_headers, rules.now_ms, properties);
  scratch.clear();
  amqp::encode_properties(properties, scratch);
  result.raw = scratch.view();
  if (extras.extra_keys.empty() && !extras.error) result.extras.reset();
}

}  // namespace

PreparedProperties prepare_properties(std::string_view raw, const PropertyRules& rules, ByteBuffer& scratch) {
  PreparedProperties result{raw, {}, nullptr};
  // Clearing a view costs more than the rest of this function.
  if (raw == amqp::kNoProperties && rules.adds_headers == nullptr) return result;
  amqp::PropertiesView view;
  if (!amqp::scan_properties(raw, view)) {
    result.extras = std::make_unique<PublishExtras>();
    const auto decoded = amqp::decode_properties(raw);
    if (!decoded && decoded.error() == amqp::DecodeError::too_deep)
      store_error(*result.extras, amqp::too_deep_text("headers"));
    else
      result.extras->is_undecodable = true;
    result.raw = amqp::kNoProperties;
    return result;
  }
  result.traits.persistent = view.persistent();
  result.traits.priority = view.priority;
  const bool plain = !may_need_changes(view.headers) && !view.has(Property::expiration) &&
                     !view.has(Property::user_id) && view.reply_to != kReplyQueue &&
                     (view.flags & amqp::kReservedPropertyBits) == 0 && rules.adds_headers == nullptr;
  if (!plain) rewrite(rules, view, scratch, result);
  return result;
}

}  // namespace warren::broker::session
