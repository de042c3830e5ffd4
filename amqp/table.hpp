// Field tables and their values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/limits.hpp"
#include "base/result.hpp"

namespace warren::amqp {

struct Value;
using Array = std::vector<Value>;

// Name-value pairs in wire order. A name may occur more than once. An empty table allocates nothing.
struct Table {
  std::vector<std::pair<std::string, Value>> entries;

  // Returns the first value of that name, or null. Valid until the table changes.
  const Value* find(std::string_view name) const;
  // Replaces the first value of that name, or appends it.
  void set(std::string_view name, Value value);
  // Removes every value of that name. Returns whether there was one.
  bool erase(std::string_view name);
  bool empty() const;
  std::size_t size() const;
  // Sorts by the bytes of the names and keeps the first of equal names, as in delivered headers.
  void sort_and_dedupe();
};

// The field value types that have no C++ equivalent follow. Each wire tag gets its own type, so that a value is encoded
// with the tag from which it was decoded.
struct Void {
  friend bool operator==(Void, Void) = default;
};
struct Decimal {
  std::uint8_t scale = 0;
  std::uint32_t value = 0;
  friend bool operator==(Decimal, Decimal) = default;
};
struct LongStr {
  std::string bytes;
  friend bool operator==(const LongStr&, const LongStr&) = default;
};
struct ByteArray {
  std::string bytes;
  friend bool operator==(const ByteArray&, const ByteArray&) = default;
};
struct Timestamp {
  std::uint64_t seconds = 0;
  friend bool operator==(Timestamp, Timestamp) = default;
};

struct Value {
  // The types of field values, in the order of their tags in wire/value_tags.hpp.
  using Variant =
      std::variant<Void, bool, std::int8_t, std::uint8_t, std::int16_t, std::uint16_t, std::int32_t, std::uint32_t,
                   std::int64_t, float, double, Decimal, LongStr, ByteArray, Timestamp, Array, Table>;
  Variant data;

  // The special members are defined out of line, because otherwise every source file that includes this header would
  // instantiate the variant's functions.
  Value();
  Value(const Value& other);
  Value(Value&& other) noexcept;
  Value& operator=(const Value& other);
  Value& operator=(Value&& other) noexcept;
  ~Value();

  // Constructs a number or boolean of exactly the argument's type, so that no integer changes its width.
  template <class T>
  requires(std::is_same_v<T, bool> || std::is_arithmetic_v<T>) Value(T number)
      : data(std::in_place_type<T>, number) {}  // NOLINT(google-explicit-constructor)
  Value(Void v);                                // NOLINT(google-explicit-constructor)
  Value(Decimal v);                             // NOLINT(google-explicit-constructor)
  Value(Timestamp v);                           // NOLINT(google-explicit-constructor)
  Value(LongStr v);                             // NOLINT(google-explicit-constructor)
  Value(ByteArray v);                           // NOLINT(google-explicit-constructor)
  Value(Array v);                               // NOLINT(google-explicit-constructor)
  Value(Table v);                               // NOLINT(google-explicit-constructor)
  // Text becomes a long string, as in RabbitMQ.
  Value(std::string_view text);  // NOLINT(google-explicit-constructor)
  Value(const char* text);       // NOLINT(google-explicit-constructor)

  // Returns the value if it has exactly this type, else null.
  template <class T>
  const T* get() const {
    return std::get_if<T>(&data);
  }
  template <class T>
  T* get() {
    return std::get_if<T>(&data);
  }
  // Returns the bytes of a long string, else null.
  const std::string* text() const {
    const LongStr* string = get<LongStr>();
    return string == nullptr ? nullptr : &string->bytes;
  }
};

inline bool Table::empty() const { return entries.empty(); }
inline std::size_t Table::size() const { return entries.size(); }

// Compares type and content, and the order of table entries. See is_equivalent() for a comparison by meaning.
bool operator==(const Value& a, const Value& b);
bool operator==(const Table& a, const Table& b);

enum class DecodeError : std::uint8_t {
  truncated,    // a value or a name extends beyond the input
  trailing,     // bytes remain after the last value
  unknown_tag,  // unknown type tag
  not_finite,   // NaN or infinity
  too_deep,     // deeper than limits::kTableDepthMax
};

// Returns the error message for DecodeError::too_deep. `what` is a plural noun, such as "headers".
std::string too_deep_text(std::string_view what);

// Decodes the body of a table, without its u32 length. `depth` counts the enclosing tables and arrays.
Result<Table, DecodeError> decode_table(std::string_view body, int depth = 0);

// Returns the first value with this name in an encoded table, without decoding the other values. Returns nullopt if the
// name is missing or the table is invalid.
std::optional<Value> find_in_table(std::string_view body, std::string_view name);
// Like find_in_table(), but returns a view of a long string. Also returns nullopt if the value has another type.
std::optional<std::string_view> find_text_in_table(std::string_view body, std::string_view name);

// Appends all entries of the encoded table `body` to `out`, except those called `name`. Requires: a valid table.
void copy_entries_except(std::string_view body, std::string_view name, ByteBuffer& out);

// Returns whether decode_table() would succeed. Does not allocate.
bool validate_table(std::string_view body, int depth = 0);

// Returns whether the table can be encoded: names of at most 255 bytes, finite numbers, nesting within the limit, less
// than 4 GiB.
bool is_encodable(const Table& table);

// The size of the type tag and the length that precede the bytes of a long string.
inline constexpr std::size_t kLongStrOverheadBytes = 5;

// Returns the number of bytes that encode_table() would append.
std::size_t encoded_size(const Table& table);

// Appends the encoded table, preceded by its u32 length. Requires: is_encodable(table).
void encode_table(const Table& table, ByteBuffer& out);

// Writes the encoded table, preceded by its u32 length, and returns a pointer past it. Requires: is_encodable(table),
// and room for encoded_size() bytes at `to`.
char* write_table(const Table& table, char* to);

// RabbitMQ's internal type name, which its error texts contain: "signedint", "longstr".
std::string_view type_name(const Value& value);

// Returns the value of an integer of any width. Bool, decimal and timestamp are not integers here.
std::optional<std::int64_t> as_integer(const Value& value);

// Compares by meaning: integers by value whatever their width, floats with floats, long strings and byte arrays by
// bytes, arrays in order, tables in any order of names.
bool is_equivalent(const Value& a, const Value& b);
bool is_equivalent(const Table& a, const Table& b);

// Prints an argument value for error texts: numbers in decimal, doubles as in Erlang ("1.0e3"), long strings without
// quotes, tables as {a=1, b=2}, arrays as [1, 2]. The text is cut off after a few KiB.
std::string print(const Value& value);
std::string print(const Table& table);

}  // namespace warren::amqp
