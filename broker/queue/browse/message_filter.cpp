#include "broker/queue/browse/message_filter.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>
#include <utility>

#include "amqp/properties.hpp"

namespace warren::broker {
namespace {

using amqp::PropertiesView;

constexpr std::pair<std::string_view, std::string_view PropertiesView::*> kSearchedProperties[] = {
    {"message_id", &PropertiesView::message_id},
    {"correlation_id", &PropertiesView::correlation_id},
    {"type", &PropertiesView::type},
    {"app_id", &PropertiesView::app_id},
    {"user_id", &PropertiesView::user_id},
    {"content_type", &PropertiesView::content_type}};

// Whether a flag, a fraction, an array or a table is printed like this.
bool may_be_of_other_type(std::string_view text) {
  if (text.empty() || text == "true" || text == "false" || text.front() == '[' || text.front() == '{') return true;
  return text.front() <= '9' && text.find('.') != text.npos;
}

bool is_printed_as(const amqp::Value& value, std::string_view text) {
  if (const std::string* bytes = value.text()) return *bytes == text;
  if (const auto* array = value.get<amqp::ByteArray>()) return array->bytes == text;
  if (const auto number = amqp::as_integer(value)) return fmt::format_int(*number).c_str() == text;
  if (const auto* time = value.get<amqp::Timestamp>()) return fmt::format_int(time->seconds).c_str() == text;
  return may_be_of_other_type(text) && amqp::print(value) == text;
}

bool meets(const PropertiesView& properties, const HeaderCondition& wanted) {
  for (const auto& [name, member] : kSearchedProperties)
    if (name == wanted.name && !wanted.value.empty() && properties.*member == wanted.value) return true;
  const std::optional<amqp::Value> value = amqp::find_in_table(properties.headers, wanted.name);
  return value && is_printed_as(*value, wanted.value);
}

// memmem takes linear time for every input, but first builds a table that costs more than the search of a short text.
bool has_part(std::string_view text, std::string_view part) {
  constexpr std::size_t kShortTextBytes = 256;
  if (text.size() <= kShortTextBytes) return text.find(part) != text.npos;
  return part.empty() || ::memmem(text.data(), text.size(), part.data(), part.size()) != nullptr;
}

// Excludes most messages without decoding: the value must occur as a text, or as the last bytes of an integer.
bool may_have(std::string_view properties, std::string_view value) {
  if (has_part(properties, value) || may_be_of_other_type(value)) return true;
  std::int64_t number = 0;
  const char* end = value.data() + value.size();
  if (std::from_chars(value.data(), end, number).ptr != end) return false;
  const char last_bytes[] = {static_cast<char>(number >> 8), static_cast<char>(number)};
  return properties.find(std::string_view(last_bytes, 2).substr(number < 256 ? 1 : 0)) != properties.npos;
}

}  // namespace

bool MessageFilter::matches(Position position, std::string_view key, std::string_view properties,
                            std::string_view body) const {
  if (only_position != 0 && position != only_position) return false;
  if (!routing_key.empty() && key != routing_key) return false;
  if (!std::ranges::all_of(headers, [&](const HeaderCondition& wanted) { return may_have(properties, wanted.value); }))
    return false;
  PropertiesView view;
  if (!headers.empty() && !amqp::scan_properties(properties, view)) return false;
  if (!std::ranges::all_of(headers, [&](const HeaderCondition& wanted) { return meets(view, wanted); })) return false;
  if (before_s != 0 || since_s != 0) {
    const std::optional<WallSeconds> arrived_s = arrivals.time_of(position);
    if (!arrived_s || std::cmp_less(*arrived_s, since_s)) return false;
    if (before_s != 0 && std::cmp_greater_equal(*arrived_s, before_s)) return false;
  }
  return has_part(body, body_text);
}

}  // namespace warren::broker
