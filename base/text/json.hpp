// JSON values for requests and results, with a parser and a writer (RFC 8259). Objects keep the order of their members.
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

// The maximum nesting depth of JSON. It leaves room for results that wrap AMQP tables of up to 64 levels.
inline constexpr std::size_t kJsonDepthMax = 80;

// The maximum number of members of one object in JSON from a client. Boost.JSON's hash has a weak key, so crafted names
// would make building an object take quadratic time.
inline constexpr std::size_t kJsonMembersMax = 2000;

// Appends the value on one line. Invalid UTF-8 becomes U+FFFD, because names may contain arbitrary bytes and JSON may
// not.
void write_json(const JsonValue& value, std::string& out);
std::string to_json(const JsonValue& value);

// Returns whether copying or writing the value would take more than about a millisecond. The check itself takes less.
bool is_long_json(const JsonValue& value);

// Parses one JSON value. Surrounding white space and a leading byte order mark are allowed. The last of several equal
// names wins. An object with more than kJsonMembersMax members is an error. Errors are human-readable.
Result<JsonValue, std::string> read_json(std::string_view text);
// Like read_json(), without the limit on members. Only for JSON that a broker has written, such as rows and exported
// definitions: it can contain AMQP tables, which the size of a frame bounds instead.
Result<JsonValue, std::string> read_trusted_json(std::string_view text);

// Returns the value if it is a whole number that fits the result type, and otherwise nullopt.
std::optional<std::int64_t> integer_in(const JsonValue& value);

// These functions return the member `name` if it has the expected type, and otherwise nullopt, an empty value or false.
std::optional<std::int64_t> integer_of(const JsonMap& map, std::string_view name);
std::string_view text_of(const JsonMap& map, std::string_view name);
bool flag_of(const JsonMap& map, std::string_view name);
const JsonList& list_of(const JsonMap& map, std::string_view name);
const JsonMap& map_of(const JsonMap& map, std::string_view name);

}  // namespace warren
