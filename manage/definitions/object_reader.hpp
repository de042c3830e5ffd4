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

// Reads leniently, as RabbitMQ does: a flag may be the text "true", and a number may be text. After the first error the
// values that it returns have no meaning. Requires: the value outlives it.
class ObjectReader {
 public:
  // `kind` is what the object is: "queue".
  ObjectReader(const JsonValue& value, std::string_view kind);

  bool has(std::string_view name) const { return find(name) != nullptr; }
  // Fails if the field is missing or no text.
  std::string text(std::string_view name);
  // The fallback for a missing field, and for null.
  std::string text(std::string_view name, std::string_view fallback);
  bool flag(std::string_view name, bool fallback);
  std::int64_t number(std::string_view name, std::int64_t fallback);
  // Empty for a missing field.
  amqp::Table table(std::string_view name);
  const JsonMap& map(std::string_view name);
  // A list of texts, or one text with commas in between. Empty for a missing field.
  std::vector<std::string> words(std::string_view name);
  // Null for a missing field.
  const JsonValue& value(std::string_view name) const;

  // Only the first error counts.
  void fail(std::string_view reason);
  // "queue 'q' in vhost 'v': reason"; empty: no error yet.
  const std::string& error() const { return error_; }

 private:
  // Null if the field is missing or null.
  const JsonValue* find(std::string_view name) const;
  void fail_type(std::string_view name, std::string_view expected);

  const JsonMap* fields_;  // null: there are none
  std::string_view kind_;
  std::string error_;
};

// A text of at least one byte.
std::string read_name(ObjectReader& object, std::string_view field,
                      std::size_t bytes_max = warren::limits::kShortStringBytesMax);
// The field "name" of a queue or exchange, which must have no line break.
std::string read_resource_name(ObjectReader& object);
// A valid regular expression.
std::string read_pattern(ObjectReader& object, std::string_view field);
// None: it is absent or negative.
std::optional<std::uint32_t> read_limit(ObjectReader& limits, std::string_view name);
broker::PolicyDefinition read_policy_fields(ObjectReader& fields, broker::PolicyKind kind, std::string name);

// Records the result of a check of the broker.
inline void fail_if(ObjectReader& object, const std::optional<broker::ClientError>& error) {
  if (error) object.fail(error->text);
}

}  // namespace warren::manage
