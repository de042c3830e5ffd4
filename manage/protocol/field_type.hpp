// The types of the values in requests and responses of the HTTP API, as the references describe them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::manage {

enum class FieldKind : std::uint8_t {
  text,
  boolean,
  integer,
  number,
  integer_or_text,  // a number, or a string if the number is unknown, as in RabbitMQ
  texts,            // a list of strings
  object,
  json,  // any value
};

struct FieldType {
  FieldKind kind = FieldKind::text;
  bool is_nullable = false;

  bool operator==(const FieldType&) const = default;
};

// Documents the values that an argument accepts, if they are fewer than its ValueType allows. The operation's handler
// checks the values itself, so that its errors can use RabbitMQ's wording.
struct AcceptedValues {
  std::optional<FieldKind> kind = {};  // the argument's documented type; if unset, it is derived from the ValueType
  std::string_view words = {};         // the accepted strings, separated by commas; empty for any string
  std::optional<std::int64_t> least = {};
  std::optional<std::int64_t> most = {};
};

// Accepts only the comma-separated `words`, such as "auto, base64".
constexpr AcceptedValues one_of(std::string_view words) { return {.words = words}; }
// Accepts integers from `least` to `most`, inclusive. Without `most`, there is no upper limit.
constexpr AcceptedValues integers_from(std::int64_t least, std::optional<std::int64_t> most = {}) {
  return {.kind = FieldKind::integer, .least = least, .most = most};
}

inline constexpr AcceptedValues kOnlyObjects{.kind = FieldKind::object};
inline constexpr AcceptedValues kPortNumbers = integers_from(0, UINT16_MAX);

}  // namespace warren::manage
