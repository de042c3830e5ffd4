// Decodes and validates field tables. Both share one parser; without an output it only validates and does not allocate.
#include <bit>
#include <cmath>
#include <utility>

#include "amqp/table.hpp"
#include "amqp/wire/value_tags.hpp"
#include "base/work_budget.hpp"

namespace warren::amqp {

namespace {

class TableParser {
 public:
  explicit TableParser(std::string_view bytes) : left_(bytes) {}
  TableParser(const TableParser&) = delete;
  TableParser& operator=(const TableParser&) = delete;
  // The price of a message covers ordinary headers, but a frame can contain 130,000 values.
  ~TableParser() {
    if (units_ > kOrdinaryUnits) WorkBudget::spend_from_all(units_);
  }

  // Parses entries up to the end of the input. `depth` counts the enclosing tables and arrays. `out` may be null.
  bool table(Table* out, int depth) {
    if (depth >= limits::kTableDepthMax) return fail(DecodeError::too_deep);
    while (!left_.empty()) {
      std::string_view name;
      if (!short_bytes(name)) return false;
      Value* value = nullptr;
      if (out != nullptr) value = &out->entries.emplace_back(std::string(name), Value{}).second;
      if (!any_value(value, depth)) return false;
    }
    return true;
  }

  bool array(Array* out, int depth) {
    if (depth >= limits::kTableDepthMax) return fail(DecodeError::too_deep);
    while (!left_.empty()) {
      Value* value = out == nullptr ? nullptr : &out->emplace_back();
      if (!any_value(value, depth)) return false;
    }
    return true;
  }

  std::optional<Value> find(std::string_view wanted) {
    if (!skip_to(wanted)) return std::nullopt;
    Value value;
    return any_value(&value, 0) ? std::optional(std::move(value)) : std::nullopt;
  }

  std::optional<std::string_view> find_text(std::string_view wanted) {
    char tag = 0;
    std::string_view text;
    return skip_to(wanted) && integer(tag) && tag == 'S' && long_bytes(text) ? std::optional(text) : std::nullopt;
  }

  void copy_except(std::string_view unwanted, ByteBuffer& out) {
    for (std::string_view name, rest = left_; short_bytes(name) && any_value(nullptr, 0); rest = left_)
      if (name != unwanted) out.append(rest.substr(0, rest.size() - left_.size()));
  }

  DecodeError error() const { return error_; }

 private:
  static constexpr std::uint64_t kOrdinaryUnits = 256;
  static constexpr std::uint64_t kSkippedUnits = 1;
  static constexpr std::uint64_t kDecodedUnits = 4;

  // Stops before the value of the first entry with this name.
  bool skip_to(std::string_view wanted) {
    for (std::string_view name; short_bytes(name);) {
      if (name == wanted) return true;
      if (!any_value(nullptr, 0)) break;
    }
    return false;
  }

  bool fail(DecodeError error) {
    error_ = error;
    return false;
  }

  bool take(std::size_t size, std::string_view& bytes) {
    if (left_.size() < size) return fail(DecodeError::truncated);
    bytes = left_.substr(0, size);
    left_.remove_prefix(size);
    return true;
  }

  template <class Number>
  bool integer(Number& number) {
    std::string_view bytes;
    if (!take(sizeof number, bytes)) return false;
    number = load_big<Number>(bytes.data());
    return true;
  }

  bool short_bytes(std::string_view& bytes) {
    std::uint8_t size = 0;
    return integer(size) && take(size, bytes);
  }

  bool long_bytes(std::string_view& bytes) {
    std::uint32_t size = 0;
    return integer(size) && take(size, bytes);
  }

  template <class Number>
  bool integer_value(Value* out) {
    Number number{};
    if (!integer(number)) return false;
    if (out != nullptr) *out = Value(number);
    return true;
  }

  template <class Float, class Bits>
  bool float_value(Value* out) {
    Bits bits{};
    if (!integer(bits)) return false;
    const Float number = std::bit_cast<Float>(bits);
    if (!std::isfinite(number)) return fail(DecodeError::not_finite);
    if (out != nullptr) *out = Value(number);
    return true;
  }

  bool bool_value(Value* out) {
    std::uint8_t octet = 0;
    if (!integer(octet)) return false;
    if (out != nullptr) *out = Value(octet != 0);
    return true;
  }

  bool decimal_value(Value* out) {
    Decimal decimal;
    if (!integer(decimal.scale) || !integer(decimal.value)) return false;
    if (out != nullptr) *out = Value(decimal);
    return true;
  }

  bool timestamp_value(Value* out) {
    Timestamp timestamp;
    if (!integer(timestamp.seconds)) return false;
    if (out != nullptr) *out = Value(timestamp);
    return true;
  }

  template <class Text>
  bool text_value(Value* out) {
    std::string_view bytes;
    if (!long_bytes(bytes)) return false;
    if (out != nullptr) *out = Value(Text{std::string(bytes)});
    return true;
  }

  template <class Nested, class Read>
  bool nested_value(Value* out, Read read, int depth) {
    std::string_view body;
    if (!long_bytes(body)) return false;
    TableParser inside(body);
    Nested* nested = out == nullptr ? nullptr : &out->data.emplace<Nested>();
    const bool is_valid = (inside.*read)(nested, depth);
    units_ += std::exchange(inside.units_, 0);
    return is_valid || fail(inside.error());
  }

  // Parses a tag and its value. `depth` is that of the enclosing table or array.
  bool any_value(Value* out, int depth) {
    char tag = 0;
    if (!integer(tag)) return false;
    units_ += out == nullptr ? kSkippedUnits : kDecodedUnits;
    switch (tag) {
      case 'V': return true;
      case 't': return bool_value(out);
      case 'b': return integer_value<std::int8_t>(out);
      case 'B': return integer_value<std::uint8_t>(out);
      case 's': return integer_value<std::int16_t>(out);
      case 'u': return integer_value<std::uint16_t>(out);
      case 'I': return integer_value<std::int32_t>(out);
      case 'i': return integer_value<std::uint32_t>(out);
      case 'l':
      case kOtherLongTag: return integer_value<std::int64_t>(out);
      case 'f': return float_value<float, std::uint32_t>(out);
      case 'd': return float_value<double, std::uint64_t>(out);
      case 'D': return decimal_value(out);
      case 'S': return text_value<LongStr>(out);
      case 'x': return text_value<ByteArray>(out);
      case 'T': return timestamp_value(out);
      case 'A': return nested_value<Array>(out, &TableParser::array, depth + 1);
      case 'F': return nested_value<Table>(out, &TableParser::table, depth + 1);
      default: return fail(DecodeError::unknown_tag);
    }
  }

  std::string_view left_;
  DecodeError error_ = DecodeError::truncated;
  std::uint64_t units_ = 0;  // of WorkBudget
};

}  // namespace

std::string too_deep_text(std::string_view what) {
  return std::string(what) + " are nested deeper than the limit of " + std::to_string(limits::kTableDepthMax) +
         " levels";
}

Result<Table, DecodeError> decode_table(std::string_view body, int depth) {
  Table table;
  TableParser parser(body);
  if (!parser.table(&table, depth)) return parser.error();
  return table;
}

bool validate_table(std::string_view body, int depth) { return TableParser(body).table(nullptr, depth); }

std::optional<Value> find_in_table(std::string_view body, std::string_view name) {
  return TableParser(body).find(name);
}

void copy_entries_except(std::string_view body, std::string_view name, ByteBuffer& out) {
  TableParser(body).copy_except(name, out);
}

std::optional<std::string_view> find_text_in_table(std::string_view body, std::string_view name) {
  return TableParser(body).find_text(name);
}

}  // namespace warren::amqp
