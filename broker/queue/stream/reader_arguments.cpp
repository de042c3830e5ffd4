#include "broker/queue/stream/reader_arguments.hpp"

#include <algorithm>
#include <charconv>
#include <span>

#include "amqp/properties.hpp"
#include "broker/queue/argument_table.hpp"

namespace warren::broker {
namespace {

constexpr std::string_view kStreamFilterArgument = "x-stream-filter";
constexpr std::string_view kMatchUnfilteredArgument = "x-stream-match-unfiltered";
constexpr std::string_view kFilterValueHeader = "x-stream-filter-value";
// Longer intervals and later times are clamped, so that their milliseconds can be added.
constexpr std::uint64_t kStreamSecondsMax = std::uint64_t{1} << 40;

std::optional<ReaderStart> parse_reader_start(const amqp::Value& value, WallSeconds now_s) {
  using enum ReaderStart::Kind;
  if (const auto* timestamp = value.get<amqp::Timestamp>())
    return ReaderStart{time, 0, static_cast<WallSeconds>(std::min(timestamp->seconds, kStreamSecondsMax))};
  if (const std::optional<std::int64_t> number = amqp::as_integer(value))
    return ReaderStart{offset, static_cast<Offset>(std::max<std::int64_t>(*number, 0))};
  if (value.text() == nullptr) return std::nullopt;
  if (*value.text() == "first") return ReaderStart{offset};
  if (*value.text() == "last") return ReaderStart{last};
  if (*value.text() == "next") return ReaderStart{next};
  const std::optional<std::int64_t> interval_ms = parse_interval_ms(*value.text());
  if (!interval_ms) return std::nullopt;
  return ReaderStart{time, 0, std::max<WallSeconds>(now_s - *interval_ms / 1000, 0)};
}

bool parse_filter_values(const amqp::Value& value, std::vector<std::string>& values) {
  const auto* array = value.get<amqp::Array>();
  for (const amqp::Value& one : array == nullptr ? std::span(&value, 1) : std::span(*array)) {
    if (one.text() == nullptr) return false;
    values.push_back(*one.text());
  }
  std::ranges::sort(values);
  return true;
}

}  // namespace

std::optional<std::int64_t> parse_interval_ms(std::string_view text) {
  constexpr std::string_view kUnits = "smhDMY";
  constexpr std::uint64_t kUnit_s[] = {1, 60, 3600, 86400, 30 * 86400, 365 * 86400};
  const std::size_t unit = text.empty() ? kUnits.npos : kUnits.find(text.back());
  if (unit == kUnits.npos) return std::nullopt;
  std::uint64_t number = 0;
  if (std::from_chars(text.data(), &text.back(), number).ptr != &text.back() || number == 0) return std::nullopt;
  return static_cast<std::int64_t>(std::min(number, kStreamSecondsMax / kUnit_s[unit]) * kUnit_s[unit] * 1000);
}

bool ReaderFilter::matches(const Message& message) const {
  if (values.empty()) return true;
  amqp::PropertiesView properties;
  if (!amqp::scan_properties(message.properties(), properties)) return matches_unfiltered;
  const std::optional<std::string_view> value = amqp::find_text_in_table(properties.headers, kFilterValueHeader);
  return value ? std::binary_search(values.begin(), values.end(), *value) : matches_unfiltered;
}

Result<ReaderArguments, InvalidReaderArgument> parse_reader_arguments(const amqp::Table& arguments, WallSeconds now_s) {
  ReaderArguments parsed;
  if (const amqp::Value* value = arguments.find(kStreamOffsetArgument)) {
    const std::optional<ReaderStart> start = parse_reader_start(*value, now_s);
    if (!start)
      return InvalidReaderArgument{kStreamOffsetArgument, "{invalid_stream_offset_arg," + amqp::print(*value) + '}'};
    parsed.start = *start;
  }
  if (const amqp::Value* value = arguments.find(kStreamFilterArgument))
    if (!parse_filter_values(*value, parsed.filter.values))
      return InvalidReaderArgument{kStreamFilterArgument, "\"expected a string or an array of strings\""};
  if (const amqp::Value* value = arguments.find(kMatchUnfilteredArgument)) {
    if (ArgumentError error = check_bool(*value)) return InvalidReaderArgument{kMatchUnfilteredArgument, *error};
    parsed.filter.matches_unfiltered = *value->get<bool>();
  }
  return parsed;
}

}  // namespace warren::broker
