// Fields of commands with limits on lengths and counts, which the reader enforces.
#pragma once

#include <fmt/core.h>

#include <optional>
#include <string>
#include <vector>

#include "base/limits.hpp"
#include "broker/catalog/codec/catalog_fields.hpp"
#include "broker/catalog/codec/definition_records.hpp"

namespace warren::broker {

class BoundedWriter : public CatalogFieldWriter {
 public:
  using CatalogFieldWriter::CatalogFieldWriter;

  // Describes a value or list that exceeds its limit; empty if there is none.
  const std::string& exceeded_limit() const { return exceeded_limit_; }

  void name(FieldNumber field, std::string_view value, std::size_t bytes_max = limits::kShortStringBytesMax) {
    check_length("a name or value", value, bytes_max);
    text(field, value);
  }
  void tags(FieldNumber field, const std::vector<std::string>& values, std::size_t count_max) {
    if (values.size() > count_max)
      exceeded_limit_ = fmt::format("there are {} tags, but at most {} are allowed", values.size(), count_max);
    for (const std::string& value : values) check_length("a tag", value, limits::kShortStringBytesMax);
    texts(field, values);
  }
  // Writes an optional limit as its value plus one, so that zero means no limit.
  void limit(FieldNumber field, const std::optional<std::uint32_t>& value) {
    number(field, value ? std::uint64_t{*value} + 1 : std::uint64_t{0});
  }
  // Writes an optional version as its value plus one, so that zero means no version.
  void version(FieldNumber field, const std::optional<std::uint64_t>& value) {
    number(field, value ? *value + 1 : std::uint64_t{0});
  }
  template <class Definition>
  void definition(FieldNumber field, const Definition& value) {
    text(field, encode(value));
  }

 private:
  void check_length(std::string_view what, std::string_view value, std::size_t bytes_max) {
    if (value.size() <= bytes_max) return;
    exceeded_limit_ = fmt::format("{} is {} bytes long, but at most {} are allowed", what, value.size(), bytes_max);
  }

  std::string exceeded_limit_;
};

class BoundedReader : public CatalogFieldReader {
 public:
  using CatalogFieldReader::CatalogFieldReader;

  // Reads a string of at most `bytes_max` bytes.
  void name(FieldNumber field, std::string& value, std::size_t bytes_max = limits::kShortStringBytesMax) {
    if (!seek(field)) return;
    if (bytes().size() > bytes_max) return fail();
    text(field, value);
  }
  // Reads tags, and accepts them beyond their limits, because version 0.5.0 could commit them and its log must stay
  // readable. The size of the log entry bounds them, and the catalog refuses to apply too many.
  void tags(FieldNumber field, std::vector<std::string>& values, std::size_t /*count_max*/) { texts(field, values); }
  void limit(FieldNumber field, std::optional<std::uint32_t>& value) {
    std::uint64_t plus_one = 0;
    number(field, plus_one);
    if (plus_one > std::uint64_t{1} << 32) return fail();
    if (plus_one != 0) value = static_cast<std::uint32_t>(plus_one - 1);
  }
  void version(FieldNumber field, std::optional<std::uint64_t>& value) {
    std::uint64_t plus_one = 0;
    number(field, plus_one);
    if (plus_one != 0) value = plus_one - 1;
  }
  // Reads a definition in its stored encoding.
  template <class Definition>
  void definition(FieldNumber field, Definition& value) {
    if (!seek(field)) return;
    if (!decode(bytes(), value)) return fail();
    advance_past(field);
  }
};

}  // namespace warren::broker
