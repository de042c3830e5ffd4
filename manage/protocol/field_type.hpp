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
  integer_or_text,  // the text stands for a number that is unknown, as in RabbitMQ
  texts,            // a list of them
  object,
  json,  // any value
};

struct FieldType {
  FieldKind kind = FieldKind::text;
  bool is_nullable = false;

  bool operator==(const FieldType&) const = default;
};

// The values of an argument that its handler accepts, if they are fewer than those of its ValueType. The handler checks
// them itself, because its errors have the words of RabbitMQ.
struct AcceptedValues {
  std::optional<FieldKind> kind = {};  // none: that of the ValueType
  std::string_view words = {};         // separated by commas; empty: any text
  std::optional<std::int64_t> least = {};
  std::optional<std::int64_t> most = {};
};

// `words`: "auto, base64"
constexpr AcceptedValues one_of(std::string_view words) { return {.words = words}; }
// Both limits are accepted. Without `most`, there is no upper limit.
constexpr AcceptedValues integers_from(std::int64_t least, std::optional<std::int64_t> most = {}) {
  return {.kind = FieldKind::integer, .least = least, .most = most};
}

inline constexpr AcceptedValues kOnlyObjects{.kind = FieldKind::object};
inline constexpr AcceptedValues kPortNumbers = integers_from(0, UINT16_MAX);

}  // namespace warren::manage
