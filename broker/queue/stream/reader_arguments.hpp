// The arguments of basic.consume on a stream: where a reader starts, and which messages it wants.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "base/result.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/stream/offset_map.hpp"

namespace warren::broker {

inline constexpr std::string_view kStreamOffsetArgument = "x-stream-offset";

// Parses an interval such as "7D" into milliseconds: a positive number with one of the units Y, M, D, h, m and s.
// Returns nothing for any other form.
std::optional<std::int64_t> parse_interval_ms(std::string_view text);

struct ReaderStart {
  enum class Kind : std::uint8_t { next, last, offset, time };
  Kind kind = Kind::next;
  Offset offset = 0;
  WallSeconds time_s = 0;  // for Kind::time: start at the messages that arrived at this time or later
};

// Selects messages by their header x-stream-filter-value.
struct ReaderFilter {
  std::vector<std::string> values = {};  // the accepted header values, sorted; if empty, all messages match
  bool matches_unfiltered = false;       // messages without the header match too

  bool matches(const Message& message) const;
};

struct ReaderArguments {
  ReaderStart start = {};
  ReaderFilter filter = {};
};

struct InvalidReaderArgument {
  std::string_view name;
  std::string detail;
};

// Parses the arguments of a stream consumer. An interval in x-stream-offset counts back from `now_s`.
Result<ReaderArguments, InvalidReaderArgument> parse_reader_arguments(const amqp::Table& arguments, WallSeconds now_s);

}  // namespace warren::broker
