#include "manage/definitions/object_reader.hpp"

#include <fmt/core.h>

#include <charconv>
#include <limits>

#include "amqp/json_values.hpp"
#include "base/regex.hpp"

namespace warren::manage {
namespace {

// RabbitMQ writes some empty objects like this.
bool is_empty_list(const JsonValue& value) {
  const JsonList* list = value.if_array();
  return list != nullptr && list->empty();
}

}  // namespace

ObjectReader::ObjectReader(const JsonValue& value, std::string_view kind) : fields_(value.if_object()), kind_(kind) {
  if (fields_ == nullptr && !is_empty_list(value)) fail("must be a JSON object");
}

const JsonValue* ObjectReader::find(std::string_view name) const {
  const JsonValue* value = fields_ == nullptr ? nullptr : fields_->if_contains(name);
  return value == nullptr || value->is_null() ? nullptr : value;
}

void ObjectReader::fail(std::string_view reason) {
  if (!error_.empty()) return;
  error_ = kind_;
  if (fields_ != nullptr) {
    for (const std::string_view name : {"name", "user", "source"})
      if (const std::string_view text = text_of(*fields_, name); !text.empty()) {
        error_ += fmt::format(" '{}'", text);
        break;
      }
    if (const std::string_view vhost = text_of(*fields_, "vhost"); !vhost.empty())
      error_ += fmt::format(" in vhost '{}'", vhost);
  }
  error_ += fmt::format(": {}", reason);
}

void ObjectReader::fail_type(std::string_view name, std::string_view expected) {
  fail(fmt::format("'{}' must be {}", name, expected));
}

std::string ObjectReader::text(std::string_view name) {
  if (!has(name)) {
    fail(fmt::format("'{}' is missing", name));
    return std::string();
  }
  return text(name, {});
}

std::string ObjectReader::text(std::string_view name, std::string_view fallback) {
  const JsonValue* value = find(name);
  if (value == nullptr) return std::string(fallback);
  if (const auto* text = value->if_string()) return std::string(*text);
  fail_type(name, "a string");
  return std::string();
}

bool ObjectReader::flag(std::string_view name, bool fallback) {
  const JsonValue* value = find(name);
  if (value == nullptr) return fallback;
  if (const bool* flag = value->if_bool()) return *flag;
  const auto* text = value->if_string();
  if (text == nullptr || (*text != "true" && *text != "false")) {
    fail_type(name, "true or false");
    return false;
  }
  return *text == "true";
}

std::int64_t ObjectReader::number(std::string_view name, std::int64_t fallback) {
  const JsonValue* value = find(name);
  if (value == nullptr) return fallback;
  if (const auto number = integer_in(*value)) return *number;
  std::int64_t parsed = 0;
  if (const auto* text = value->if_string()) {
    const char* end = text->data() + text->size();
    const auto read = std::from_chars(text->data(), end, parsed);
    if (read.ec == std::errc() && read.ptr == end) return parsed;
  }
  fail_type(name, "an integer");
  return 0;
}

amqp::Table ObjectReader::table(std::string_view name) {
  amqp::Table table = amqp_table(map(name));
  if (!amqp::is_encodable(table)) fail_type(name, "a table with names of at most 255 bytes");
  return table;
}

const JsonMap& ObjectReader::map(std::string_view name) {
  static const JsonMap kNone;
  const JsonValue* value = find(name);
  if (value == nullptr) return kNone;
  if (const JsonMap* map = value->if_object()) return *map;
  if (!is_empty_list(*value)) fail_type(name, "a JSON object");
  return kNone;
}

std::vector<std::string> ObjectReader::words(std::string_view name) {
  std::vector<std::string> words;
  const JsonValue* value = find(name);
  if (value == nullptr) return words;
  const auto add = [&](std::string_view word) {
    const std::size_t begin = word.find_first_not_of(' ');
    if (begin != word.npos) words.emplace_back(word.substr(begin, word.find_last_not_of(' ') + 1 - begin));
  };
  if (const JsonList* list = value->if_array()) {
    for (const JsonValue& element : *list) {
      const auto* word = element.if_string();
      if (word == nullptr) {
        fail_type(name, "a list of strings");
        return words;
      }
      add(*word);
    }
  } else if (const auto* text = value->if_string()) {
    std::string_view left = *text;
    for (std::size_t comma = 0; comma != left.npos; left.remove_prefix(comma == left.npos ? 0 : comma + 1)) {
      comma = left.find(',');
      add(left.substr(0, comma));
    }
  } else {
    fail_type(name, "a list of strings");
  }
  return words;
}

const JsonValue& ObjectReader::value(std::string_view name) const {
  static const JsonValue kNull;
  const JsonValue* value = find(name);
  return value == nullptr ? kNull : *value;
}

std::string read_name(ObjectReader& object, std::string_view field, std::size_t bytes_max) {
  std::string name = object.text(field);
  if (name.empty() || name.size() > bytes_max)
    object.fail(fmt::format("'{}' must be 1 to {} bytes long", field, bytes_max));
  return name;
}

// AMQP methods remove line breaks from a name, so a deletion of "orders\n" would delete "orders".
std::string read_resource_name(ObjectReader& object) {
  std::string name = read_name(object, "name");
  if (name.find_first_of("\r\n") != std::string::npos) object.fail("'name' must not contain a line break");
  return name;
}

std::string read_pattern(ObjectReader& object, std::string_view field) {
  std::string pattern = object.text(field);
  if (const auto parsed = Regex::parse(pattern); !parsed)
    object.fail(fmt::format("'{}' is not a valid regular expression: {}", field, parsed.error()));
  return pattern;
}

std::optional<std::uint32_t> read_limit(ObjectReader& limits, std::string_view name) {
  const std::int64_t limit = limits.number(name, -1);
  if (limit > std::numeric_limits<std::uint32_t>::max())
    limits.fail(fmt::format("'{}' is too large: the maximum is {}", name, std::numeric_limits<std::uint32_t>::max()));
  return limit < 0 ? std::nullopt : std::optional(static_cast<std::uint32_t>(limit));
}

broker::PolicyDefinition read_policy_fields(ObjectReader& fields, broker::PolicyKind kind, std::string name) {
  broker::PolicyDefinition policy;
  policy.kind = kind;
  policy.name = std::move(name);
  policy.pattern = fields.text("pattern");
  policy.priority = fields.number("priority", 0);
  policy.definition = fields.table("definition");
  if (!broker::parse_apply_to(fields.text("apply-to", "all"), policy.apply_to))
    fields.fail("'apply-to' is not valid: use all, exchanges, queues, classic_queues, quorum_queues or streams");
  fail_if(fields, broker::check_new_policy(policy));
  return policy;
}

}  // namespace warren::manage
