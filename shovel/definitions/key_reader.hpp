// Reads the keys of a runtime parameter, and finds those that are invalid or unknown.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "amqp/table.hpp"
#include "base/text/json.hpp"
#include "shovel/definitions/uri.hpp"

namespace warren::shovel {

// Reads typed values from a runtime parameter's JSON object. A key that is missing, null or invalid yields its default.
// Errors never quote a value, which may be a password.
class KeyReader {
 public:
  // Requires: the value outlives the reader.
  explicit KeyReader(const JsonValue& value);

  // Returns the key name to read: `older` if only that is present, otherwise `key`.
  std::string_view either(std::string_view key, std::string_view older);
  const JsonValue* find(std::string_view key);
  // Reads a string of at most 255 bytes.
  std::optional<std::string> name(std::string_view key);
  // Reads an integer from 0 to `most`.
  std::optional<std::int64_t> number(std::string_view key, std::int64_t most);
  bool flag(std::string_view key);
  // Reads one of `words`, and returns its index. The first word is the default.
  std::size_t choice(std::string_view key, std::initializer_list<std::string_view> words);
  JsonMap object(std::string_view key);
  amqp::Table table(std::string_view key);
  // Reads the AMQP URIs of a required key.
  std::vector<Uri> uris(std::string_view key, std::string_view default_vhost);

  // Records an error. Only the first one is kept.
  void fail(std::string error);
  // Returns the first error, or an empty string. A key that was never read is an error.
  std::string finish();

 private:
  const JsonMap* keys_;  // the parameter's JSON object; null if the value is not an object
  std::set<std::string_view> known_;
  std::string error_;
};

}  // namespace warren::shovel
