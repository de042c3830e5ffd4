// Reads the fields of one object in a definitions file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "base/limits.hpp"
#include "base/text/json.hpp"
#include "broker/catalog/policies/policy_checks.hpp"
#include "broker/client_error.hpp"

namespace warren::manage {

// Reads fields leniently, as RabbitMQ does: a boolean may be the string "true", and a number may be a string. After the
// first error, the returned values are meaningless. Requires: the JSON value outlives the reader.
class ObjectReader {
 public:
  // `kind` names the object's type in error messages, such as "queue".
  ObjectReader(const JsonValue& value, std::string_view kind);

  bool has(std::string_view name) const { return find(name) != nullptr; }
  // Returns a string field. Fails if the field is missing or not a string.
  std::string text(std::string_view name);
  // These three return a field's value, or `fallback` if the field is missing or null.
  std::string text(std::string_view name, std::string_view fallback);
  bool flag(std::string_view name, bool fallback);
  std::int64_t number(std::string_view name, std::int64_t fallback);
  // Returns a field as an AMQP table, which is empty if the field is missing.
  amqp::Table table(std::string_view name);
  const JsonMap& map(std::string_view name);
  // Reads a list of strings or one comma-separated string. Returns an empty list if the field is missing.
  std::vector<std::string> words(std::string_view name);
  // Returns a field's raw JSON value, or a null value if the field is missing.
  const JsonValue& value(std::string_view name) const;

  // Records an error. Only the first one is kept.
  void fail(std::string_view reason);
  // The first error, such as "queue 'q' in vhost 'v': reason". Empty if there was none.
  const std::string& error() const { return error_; }

 private:
  // Returns the field, or null if it is missing or its value is null.
  const JsonValue* find(std::string_view name) const;
  void fail_type(std::string_view name, std::string_view expected);

  const JsonMap* fields_;  // the object's fields; null if the JSON value has none
  std::string_view kind_;
  std::string error_;
};

// Reads a field that must be a non-empty string of at most `bytes_max` bytes.
std::string read_name(ObjectReader& object, std::string_view field,
                      std::size_t bytes_max = warren::limits::kShortStringBytesMax);
// Reads the "name" field of a queue or exchange, which must not contain a line break.
std::string read_resource_name(ObjectReader& object);
// Reads a field that must be a valid regular expression.
std::string read_pattern(ObjectReader& object, std::string_view field);
// Reads a numeric limit. Returns nullopt if it is absent or negative.
std::optional<std::uint32_t> read_limit(ObjectReader& limits, std::string_view name);
broker::PolicyDefinition read_policy_fields(ObjectReader& fields, broker::PolicyKind kind, std::string name);

// Records the error of a broker check, if there is one, as the object's error.
inline void fail_if(ObjectReader& object, const std::optional<broker::ClientError>& error) {
  if (error) object.fail(error->text);
}

}  // namespace warren::manage
