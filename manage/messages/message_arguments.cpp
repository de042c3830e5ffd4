#include "manage/messages/message_arguments.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "amqp/json_values.hpp"
#include "base/limits.hpp"
#include "manage/core/errors.hpp"

namespace warren::manage {
namespace {

constexpr std::uint32_t kShownPayloadBytes = 4096;
constexpr std::size_t kFilterBytesMax = 16 << 10;

template <class Number>
bool parse_whole(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size();
}

// Reads an age, and returns the time that long ago.
bool parse_age(std::string_view text, WallSeconds now_s, std::uint64_t& time_s) {
  constexpr std::string_view kUnits = "smhd";
  constexpr WallSeconds kUnit_s[] = {1, 60, 3600, 86400};
  const std::size_t unit = text.empty() ? kUnits.npos : kUnits.find(text.back());
  if (unit != kUnits.npos) text.remove_suffix(1);
  std::uint32_t number = 0;
  if (!parse_whole(text, number)) return false;
  time_s =
      static_cast<std::uint64_t>(std::max<WallSeconds>(now_s - number * (unit == kUnits.npos ? 1 : kUnit_s[unit]), 1));
  return true;
}

// Parses a cursor of the form "priority.position".
bool parse_cursor(std::string_view text, MessageQuery& query) {
  const std::size_t dot = text.find('.');
  return dot != text.npos && parse_whole(text.substr(0, dot), query.after_priority) &&
         parse_whole(text.substr(dot + 1), query.after_position) && query.after_position != 0;
}

bool parse_conditions(const JsonMap& arguments, std::vector<broker::HeaderCondition>& conditions) {
  const Result<amqp::Table, AdminError> headers = read_headers(arguments);
  if (!headers || to_json(arguments.at("headers")).size() > kFilterBytesMax) return false;
  if (headers->empty() || headers->size() > broker::MessageFilter::kHeadersMax) return false;
  for (const auto& [name, value] : headers->entries)
    conditions.push_back({name, value.text() != nullptr ? *value.text() : amqp::print(value)});
  return true;
}

}  // namespace

Result<amqp::Table, AdminError> read_headers(const JsonMap& arguments) {
  amqp::Table headers;
  const JsonValue* given = arguments.if_contains("headers");
  const std::string_view text = text_of(arguments, "headers");
  const std::size_t equals = text.find('=');
  if (given != nullptr && given->is_object()) {
    headers = amqp_table(given->get_object());
  } else if (text.starts_with('{')) {
    const Result<JsonValue, std::string> value = read_json(text);
    if (!value) return invalid_argument("'headers' is not valid JSON: " + value.error());
    headers = amqp_table(*value->if_object());
  } else if (equals != text.npos) {
    headers.set(text.substr(0, equals), text.substr(equals + 1));
  } else if (given != nullptr && *given != JsonValue("")) {
    return invalid_argument("'headers' must be name=value or a JSON object");
  }
  if (!amqp::is_encodable(headers))
    return invalid_argument(
        fmt::format("the headers are nested more than {} levels deep, or a name is longer than {} bytes",
                    warren::limits::kTableDepthMax, warren::limits::kShortStringBytesMax));
  return headers;
}

Result<MessageQuery, AdminError> read_message_query(const JsonMap& arguments, WallSeconds now_s) {
  MessageQuery query{.payload_bytes = kShownPayloadBytes, .is_dry_run = flag_of(arguments, "dry_run")};
  broker::MessageFilter& filter = query.filter;
  std::string error;
  // An empty value is an error: an unset variable in a script must not select all messages.
  const auto read = [&](std::string_view name, std::string_view expected, const auto& parse) {
    const std::string_view text = text_of(arguments, name);
    if (arguments.contains(name) && (text.empty() || text.size() > kFilterBytesMax || !parse(text)))
      error = fmt::format("'{}' must be {}", name, expected);
  };
  constexpr std::string_view kAge = "an age such as 90s, 15m, 2h or 7d";
  const auto read_number = [&](std::string_view name, std::string_view expected, std::int64_t min, std::int64_t max,
                               auto& out) {
    const std::optional<std::int64_t> number = integer_of(arguments, name);
    if (!number) return;
    if (*number < min || *number > max) error = fmt::format("'{}' must be {}", name, expected);
    out = static_cast<std::remove_reference_t<decltype(out)>>(*number);
  };
  if (arguments.contains("headers") && !parse_conditions(arguments, filter.headers))
    error = "'headers' must be name=value, or a JSON object with 1 to 16 names";
  read("routing_key", "a string of 1 to 16384 bytes", [&](auto text) {
    filter.routing_key = text;
    return true;
  });
  read("body", "a string of 1 to 16384 bytes", [&](auto text) {
    filter.body_text = text;
    return true;
  });
  read("older_than", kAge, [&](auto text) { return parse_age(text, now_s, filter.before_s); });
  read("newer_than", kAge, [&](auto text) { return parse_age(text, now_s, filter.since_s); });
  read_number("count", "a positive number", 1, INT64_MAX, query.count);
  read_number("rate", "a positive number", 1, UINT32_MAX, query.rate);
  read("after", "the cursor of a message", [&](auto text) { return parse_cursor(text, query); });
  read("cursor", "the cursor of a message", [&](auto text) {
    if (!parse_cursor(text, query)) return false;
    filter.only_position = query.after_position--;
    query.count = 1;
    return true;
  });
  read_number("offset", "a number of at least 0", 0, INT64_MAX, query.from_offset);
  read("since", "an age such as 15m, or a Unix timestamp in seconds", [&](auto text) {
    std::uint32_t time_s = 0;
    if (!parse_whole(text, time_s)) return parse_age(text, now_s, query.arrived_since_s);
    query.arrived_since_s = time_s;
    return true;
  });
  read_number("truncate", "a number from 0 to 1048576", 0, kShownPayloadBytesMax, query.payload_bytes);
  if (!error.empty()) return invalid_argument(std::move(error));
  return query;
}

}  // namespace warren::manage
