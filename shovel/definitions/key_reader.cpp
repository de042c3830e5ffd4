#include "shovel/definitions/key_reader.hpp"

#include <fmt/format.h>

#include <span>

#include "amqp/json_values.hpp"
#include "base/limits.hpp"

namespace warren::shovel {

KeyReader::KeyReader(const JsonValue& value) : keys_(value.if_object()) {
  if (keys_ == nullptr) fail("the definition must be a JSON object");
}

std::string_view KeyReader::either(std::string_view key, std::string_view older) {
  const bool has_older = find(older) != nullptr;
  return find(key) == nullptr && has_older ? older : key;
}

const JsonValue* KeyReader::find(std::string_view key) {
  if (keys_ == nullptr) return nullptr;
  const auto found = keys_->find(key);
  if (found == keys_->end()) return nullptr;
  known_.insert(found->key());
  return found->value().is_null() ? nullptr : &found->value();
}

std::optional<std::string> KeyReader::name(std::string_view key) {
  const JsonValue* value = find(key);
  if (value == nullptr) return std::nullopt;
  if (value->is_string() && value->get_string().size() <= limits::kShortStringBytesMax)
    return std::string(value->get_string());
  fail(fmt::format("{} should be a string of at most 255 bytes", key));
  return std::nullopt;
}

std::optional<std::int64_t> KeyReader::number(std::string_view key, std::int64_t most) {
  const JsonValue* value = find(key);
  if (value == nullptr) return std::nullopt;
  if (const auto number = integer_in(*value); number >= 0 && number <= most) return number;
  fail(fmt::format("{} should be an integer from 0 to {}", key, most));
  return std::nullopt;
}

bool KeyReader::flag(std::string_view key) {
  const JsonValue* value = find(key);
  if (value != nullptr && !value->is_bool()) fail(fmt::format("{} should be true or false", key));
  return value != nullptr && *value == true;
}

std::size_t KeyReader::choice(std::string_view key, std::initializer_list<std::string_view> words) {
  const JsonValue* value = find(key);
  if (value == nullptr) return 0;
  for (std::size_t index = 0; index < words.size(); ++index)
    if (*value == JsonValue(words.begin()[index])) return index;
  fail(fmt::format("{} should be one of {}", key, fmt::join(words, ", ")));
  return 0;
}

JsonMap KeyReader::object(std::string_view key) {
  const JsonValue* value = find(key);
  if (value != nullptr && value->is_object()) return value->get_object();
  // RabbitMQ exports an empty object as a list.
  if (value != nullptr && *value != JsonList()) fail(fmt::format("{} should be an object", key));
  return {};
}

amqp::Table KeyReader::table(std::string_view key) {
  amqp::Table table = amqp_table(object(key));
  if (!amqp::is_encodable(table))
    fail(fmt::format("{} is nested too deeply, or contains a key longer than 255 bytes", key));
  return table;
}

std::vector<Uri> KeyReader::uris(std::string_view key, std::string_view default_vhost) {
  constexpr std::size_t kUrisMax = 64;
  const JsonValue* value = find(key);
  std::span<const JsonValue> texts(value, value == nullptr ? 0 : 1);
  if (value != nullptr && value->is_array()) texts = {value->get_array().data(), value->get_array().size()};
  std::vector<Uri> uris;
  if (texts.empty() || texts.size() > kUrisMax) {
    fail(fmt::format("{} is required: a URI, or a list of up to {}", key, kUrisMax));
    return uris;
  }
  for (const JsonValue& text : texts) {
    Result<Uri, std::string> uri = read_uri(text.is_string() ? std::string_view(text.get_string()) : "", default_vhost);
    if (uri)
      uris.push_back(std::move(*uri));
    else
      fail(fmt::format("{} is not a valid URI: {}", key, uri.error()));
  }
  return uris;
}

void KeyReader::fail(std::string error) {
  if (error_.empty()) error_ = std::move(error);
}

std::string KeyReader::finish() {
  if (!error_.empty()) return error_;
  for (const auto& entry : *keys_)
    if (const std::string_view key = entry.key(); !known_.contains(key))
      return fmt::format("unrecognised key {:.100}", key);
  return {};
}

}  // namespace warren::shovel
