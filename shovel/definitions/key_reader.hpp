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

// A key that is missing, null or invalid has its default. Errors never quote a value, which may be a password.
class KeyReader {
 public:
  // Requires: the value outlives the reader.
  explicit KeyReader(const JsonValue& value);

  // Returns `key`, or its older name if only that is present.
  std::string_view either(std::string_view key, std::string_view older);
  const JsonValue* find(std::string_view key);
  // Has at most 255 bytes.
  std::optional<std::string> name(std::string_view key);
  // Is at least 0.
  std::optional<std::int64_t> number(std::string_view key, std::int64_t most);
  bool flag(std::string_view key);
  // Returns the index of the word. The first one is the default.
  std::size_t choice(std::string_view key, std::initializer_list<std::string_view> words);
  JsonMap object(std::string_view key);
  amqp::Table table(std::string_view key);
  // The key is required.
  std::vector<Uri> uris(std::string_view key, std::string_view default_vhost);

  // Only the first error counts.
  void fail(std::string error);
  // Returns it; empty: none. A key that was not read is an error.
  std::string finish();

 private:
  const JsonMap* keys_;  // null: the value is no object
  std::set<std::string_view> known_;
  std::string error_;
};

}  // namespace warren::shovel
