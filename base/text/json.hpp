// The values in requests and results, and their text (RFC 8259). Objects keep the order of their names.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"

namespace warren {

using JsonValue = boost::json::value;
using JsonList = boost::json::array;
using JsonMap = boost::json::object;

// Deeper nesting is rejected. Results wrap AMQP tables, which have up to 64 levels themselves.
inline constexpr std::size_t kJsonDepthMax = 80;

// The members of one object in JSON from a client. Boost.JSON's hash has a weak key, so crafted names make building an
// object quadratic in their number.
inline constexpr std::size_t kJsonMembersMax = 2000;

// Appends the value on one line. Invalid UTF-8 becomes U+FFFD, because names may have any bytes and JSON may not.
void write_json(const JsonValue& value, std::string& out);
std::string to_json(const JsonValue& value);

// Returns whether copying or writing the value takes more than about a millisecond. Takes less itself.
bool is_long_json(const JsonValue& value);

// Reads one value, which only white space may surround and a byte order mark precede. The last of several equal names
// wins. An object with more than kJsonMembersMax members is an error. The error is text for people.
Result<JsonValue, std::string> read_json(std::string_view text);
// Like read_json(), without the limit on members. Only for JSON that a broker has written, such as rows and exported
// definitions: it can contain AMQP tables, which the size of a frame bounds instead.
Result<JsonValue, std::string> read_trusted_json(std::string_view text);

// The value if it is a whole number of this range.
std::optional<std::int64_t> integer_in(const JsonValue& value);

// The value of a name if it has the expected type, else none, or an empty or false one.
std::optional<std::int64_t> integer_of(const JsonMap& map, std::string_view name);
std::string_view text_of(const JsonMap& map, std::string_view name);
bool flag_of(const JsonMap& map, std::string_view name);
const JsonList& list_of(const JsonMap& map, std::string_view name);
const JsonMap& map_of(const JsonMap& map, std::string_view name);

}  // namespace warren
