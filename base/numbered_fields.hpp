// Records of numbered fields, and the visitors that write and read them from one field list (base/fields).
//
//   record = field*        field = u8 number, u32 length, bytes        numbers ascend; a list repeats its number
//   message = u8 tag, record
//
// Integers are big-endian. They are written as wide as their type and read at any width that holds the value; a list of
// integers is one field and has no other width. Fields with their default, zero or empty, are not written. Different
// versions read each other's records: a reader skips unknown fields, and missing fields keep their defaults. A field
// number is never reused.
//
// A message is a variant of structs. Each of them has its tag (base/record_tags) as the constant kTag.
#pragma once

#include <concepts>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/fields.hpp"
#include "base/ids.hpp"

namespace warren {

using FieldNumber = std::uint8_t;
inline constexpr std::size_t kFieldHeaderBytes = sizeof(FieldNumber) + sizeof(std::uint32_t);

// Returns the integer value of a number or an id.
template <std::unsigned_integral Number>
constexpr Number plain_number(Number number) {
  return number;
}
template <class Kind, class Number>
constexpr Number plain_number(Id<Kind, Number> id) {
  return id.value;
}

// Decodes a tagged message. Returns false for an unknown tag or an invalid record.
template <class... Contents>
bool read_message(std::string_view bytes, std::variant<Contents...>& message);

// Appends fields to a string. Requires: fields come in order of their numbers, each shorter than 4 GiB.
class NumberedWriter {
 public:
  explicit NumberedWriter(std::string& out) : out_(out) {}

  template <std::unsigned_integral Number>
  void number(FieldNumber field, Number value) {
    if (value != 0) store_big(begin(field, sizeof value), value);
  }
  void flag(FieldNumber field, bool value) { number(field, static_cast<std::uint8_t>(value ? 1 : 0)); }
  // Writes a value of a one-byte enumeration whose highest value is `last`.
  template <class Choice>
  void choice(FieldNumber field, Choice value, Choice /*last*/) {
    number(field, static_cast<std::uint8_t>(value));
  }
  void text(FieldNumber field, std::string_view value) {
    if (!value.empty()) std::memcpy(begin(field, value.size()), value.data(), value.size());
  }
  void texts(FieldNumber field, const std::vector<std::string>& values) {
    for (const std::string& value : values) {
      char* to = begin(field, value.size());
      if (!value.empty()) std::memcpy(to, value.data(), value.size());
    }
  }
  // Writes a list of integers or ids as one field.
  template <class Number>
  void numbers(FieldNumber field, const std::vector<Number>& values, std::size_t /*count_max*/) {
    constexpr std::size_t kBytes = sizeof(plain_number(Number()));
    if (values.empty()) return;
    char* to = begin(field, values.size() * kBytes);
    for (const Number value : values) {
      store_big(to, plain_number(value));
      to += kBytes;
    }
  }
  // Writes each nested record as a field of its own.
  template <class Record>
  void records(FieldNumber field, const std::vector<Record>& values, std::size_t /*count_max*/) {
    for (const Record& value : values) record(field, value);
  }
  // Writes the record even when all its fields have their defaults.
  template <class Record>
  void record(FieldNumber field, const Record& value) {
    nest(field, [&] { visit_fields(value, *this); });
  }
  template <class... Contents>
  void message(FieldNumber field, const std::variant<Contents...>& value) {
    nest(field, [&] { message(value); });
  }
  // Writes the message without a field around it.
  template <class... Contents>
  void message(const std::variant<Contents...>& value) {
    const auto write = [&]<class Content>(const Content& content) {
      out_.push_back(static_cast<char>(Content::kTag));
      visit_fields(content, *this);
    };
    std::visit(write, value);
  }

 protected:
  // Makes the string longer and returns the start of the new part.
  char* extend(std::size_t bytes) {
    const std::size_t at = out_.size();
    out_.resize(at + bytes);
    return out_.data() + at;
  }
  char* begin(FieldNumber field, std::size_t bytes) {
    char* to = extend(kFieldHeaderBytes + bytes);
    store_big(to, field);
    store_big(to + sizeof field, static_cast<std::uint32_t>(bytes));
    return to + kFieldHeaderBytes;
  }

 private:
  // Writes a field whose content `write` appends.
  template <class Write>
  void nest(FieldNumber field, const Write& write) {
    begin(field, 0);
    const std::size_t at = out_.size();
    write();
    store_big(out_.data() + at - sizeof(std::uint32_t), static_cast<std::uint32_t>(out_.size() - at));
  }

  std::string& out_;
};

// Reads fields. After the first error it reads nothing more; fields read before keep their values.
class NumberedReader {
 public:
  explicit NumberedReader(std::string_view record) : left_(record) { advance(); }

  template <std::unsigned_integral Number>
  void number(FieldNumber field, Number& value) {
    if (!seek(field)) return;
    std::uint64_t wide = 0;
    if (bytes_.empty() || bytes_.size() > sizeof wide) return fail();
    for (const char byte : bytes_) wide = wide << 8 | static_cast<std::uint8_t>(byte);
    value = static_cast<Number>(wide);
    if (value != wide) return fail();
    advance_past(field);
  }
  void flag(FieldNumber field, bool& value) {
    std::uint8_t byte = value ? 1 : 0;
    number(field, byte);
    value = byte != 0;
  }
  // Reads a one-byte enumeration. Fails for values above `last`.
  template <class Choice>
  void choice(FieldNumber field, Choice& value, Choice last) {
    auto byte = static_cast<std::uint8_t>(value);
    number(field, byte);
    if (byte > static_cast<std::uint8_t>(last)) return fail();
    value = static_cast<Choice>(byte);
  }
  void text(FieldNumber field, std::string& value) {
    if (!seek(field)) return;
    value = bytes_;
    advance_past(field);
  }
  void texts(FieldNumber field, std::vector<std::string>& values) {
    for (; seek(field); advance()) values.emplace_back(bytes_);
  }
  // Reads integers or ids. Fails for more than `count_max` of them, and for an id that is zero.
  template <class Number>
  void numbers(FieldNumber field, std::vector<Number>& values, std::size_t count_max) {
    using Integer = decltype(plain_number(Number()));
    if (!seek(field)) return;
    const std::size_t count = bytes_.size() / sizeof(Integer);
    if (count == 0 || count > count_max || bytes_.size() % sizeof(Integer) != 0) return fail();
    values.reserve(values.size() + count);
    for (std::size_t i = 0; i < count; ++i) {
      values.push_back(Number(load_big<Integer>(bytes_.data() + i * sizeof(Integer))));
      if (!std::is_integral_v<Number> && values.back() == Number()) return fail();
    }
    advance_past(field);
  }
  // Reads nested records. Fails at an invalid record, and if there are more than `count_max`.
  template <class Record>
  void records(FieldNumber field, std::vector<Record>& values, std::size_t count_max) {
    for (; seek(field); advance()) {
      if (values.size() >= count_max) return fail();
      NumberedReader inner(bytes_);
      visit_fields(values.emplace_back(), inner);
      if (!inner.finish()) return fail();
    }
  }
  template <class Record>
  void record(FieldNumber field, Record& value) {
    if (!seek(field)) return;
    NumberedReader inner(bytes_);
    visit_fields(value, inner);
    if (!inner.finish()) return fail();
    advance_past(field);
  }
  // Reads a tagged message. Fails if the field is missing, because no alternative is the default.
  template <class... Contents>
  void message(FieldNumber field, std::variant<Contents...>& value) {
    if (!seek(field) || !read_message(bytes_, value)) return fail();
    advance_past(field);
  }

  // Returns whether the whole record is valid. Must be the last call.
  bool finish() {
    while (has_field_) advance();
    return valid_;
  }

 protected:
  // Skips fields before `field`. Returns whether `field` is the current one.
  bool seek(FieldNumber field) {
    while (has_field_ && number_ < field) advance();
    return has_field_ && number_ == field;
  }

  // Moves to the next field.
  void advance() {
    has_field_ = false;
    if (left_.empty()) return;
    if (left_.size() < kFieldHeaderBytes) return fail();
    const FieldNumber number = load_big<FieldNumber>(left_.data());
    const std::uint32_t size = load_big<std::uint32_t>(left_.data() + sizeof number);
    left_.remove_prefix(kFieldHeaderBytes);
    if (number < number_ || size > left_.size()) return fail();
    number_ = number;
    bytes_ = left_.substr(0, size);
    left_.remove_prefix(size);
    has_field_ = true;
  }

  // Moves to the next field, and fails if `field` occurs a second time.
  void advance_past(FieldNumber field) {
    advance();
    if (has_field_ && number_ == field) fail();
  }

  void fail() {
    valid_ = has_field_ = false;
    left_ = {};
  }
  // Content of the current field.
  std::string_view bytes() const { return bytes_; }

 private:
  std::string_view left_;
  std::string_view bytes_;  // content of the current field
  FieldNumber number_ = 0;  // number of the current field, or of the last one
  bool has_field_ = false;
  bool valid_ = true;
};

template <class... Contents>
bool read_message(std::string_view bytes, std::variant<Contents...>& message) {
  if (bytes.empty()) return false;
  bool valid = false;
  // Returns whether this alternative has the tag.
  const auto read = [&]<class Content>(std::type_identity<Content>) {
    if (static_cast<std::uint8_t>(bytes.front()) != static_cast<std::uint8_t>(Content::kTag)) return false;
    NumberedReader reader(bytes.substr(1));
    visit_fields(message.template emplace<Content>(), reader);
    valid = reader.finish();
    return true;
  };
  return (read(std::type_identity<Contents>()) || ...) && valid;
}

}  // namespace warren
