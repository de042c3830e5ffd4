#include "tools/ctl/rabbitmqadmin/plan.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/base64.hpp"
#include "base/text/url.hpp"
#include "base/text/utf8.hpp"

namespace warren::ctl::rabbitmqadmin {
namespace {

Result<const CommandRow*, std::string> find_row(std::span<const std::string> words) {
  if (words.empty()) return std::string("the command is missing");
  std::string kinds;
  for (const CommandRow& row : command_rows()) {
    if (row.verb != words[0]) continue;
    if (row.kind.empty() || (words.size() > 1 && row.kind == words[1])) return &row;
    kinds += fmt::format("{}{}", kinds.empty() ? "" : ", ", row.kind);
  }
  if (kinds.empty()) return fmt::format("unknown command '{}'", words[0]);
  return fmt::format("'{}' must be followed by one of: {}", words[0], kinds);
}

Result<Done, std::string> set_field(const Key& key, std::string_view value, JsonMap& fields) {
  if (!key.is_json) {
    fields[key.name] = value;
    return Done{};
  }
  auto parsed = read_json(value);
  if (!parsed) return fmt::format("key '{}': {}", key.name, parsed.error());
  fields[key.name] = std::move(*parsed);
  return Done{};
}

Result<JsonMap, std::string> read_fields(const CommandRow& command, std::span<const std::string> words) {
  JsonMap fields;
  for (const std::string_view word : words) {
    const std::size_t equals = word.find('=');
    if (equals == word.npos) return fmt::format("expected KEY=VALUE, not '{}'", word);
    const auto key = std::ranges::find(command.keys, word.substr(0, equals), &Key::name);
    if (key == command.keys.end()) return fmt::format("unknown key '{}'", word.substr(0, equals));
    if (const auto set = set_field(*key, word.substr(equals + 1), fields); !set) return set.error();
  }
  for (const Key& key : command.keys) {
    if (fields.contains(key.name) || fields.contains(key.alternative)) continue;
    if (key.is_required && key.alternative.empty()) return fmt::format("key '{}' is missing", key.name);
    if (key.is_required) return fmt::format("key '{}' or '{}' is missing", key.name, key.alternative);
    if (!key.usual) continue;
    if (const auto set = set_field(key, *key.usual, fields); !set) return set.error();
  }
  return fields;
}

// An empty value is rejected, because the shorter path would name something else.
Result<Done, std::string> append_path(std::string_view pattern, const JsonMap& fields, std::string& path) {
  for (std::size_t open = pattern.find('{'); open != pattern.npos; open = pattern.find('{')) {
    const std::size_t close = pattern.find('}');
    const std::string_view place = pattern.substr(open + 1, close - open - 1);
    const std::string_view name = place.substr(0, place.find(':'));
    const std::string_view value = text_of(fields, name);
    if (value.empty()) return fmt::format("key '{}' must not be empty", name);
    path += pattern.substr(0, open);
    path += encode_percent(place.ends_with(":1") ? value.substr(0, 1) : value);
    pattern.remove_prefix(close + 1);
  }
  path += pattern;
  return Done{};
}

// Handles the keys that are more than a field of the body.
Result<Done, std::string> apply_special_keys(Plan& plan) {
  if (plan.fields.contains("queue_type")) {
    JsonMap* arguments = plan.fields["arguments"].if_object();
    if (arguments == nullptr) return std::string("key 'arguments' takes a JSON object");
    (*arguments)["x-queue-type"] = text_of(plan.fields, "queue_type");
  }
  if (const std::string payload(text_of(plan.fields, "payload"));
      !is_utf8(payload) && text_of(plan.fields, "payload_encoding") == "string")
    set_payload(plan, payload);
  plan.file = text_of(plan.fields, "payload_file");
  if (plan.file.empty()) return Done{};
  if (text_of(plan.fields, "count") != "1") return std::string("key 'payload_file' needs count=1");
  plan.columns = {"routing_key", "exchange", "message_count", "payload_bytes", "redelivered"};
  return Done{};
}

Result<Done, std::string> plan_keys(std::span<const std::string> words, const Options& options, Plan& plan) {
  auto fields = read_fields(*plan.command, words);
  if (!fields) return fields.error();
  plan.fields = std::move(*fields);
  if (!plan.fields.contains("vhost")) plan.fields["vhost"] = options.default_vhost;
  return apply_special_keys(plan);
}

void plan_listing(std::span<const std::string> columns, const Options& options, Plan& plan) {
  const bool is_json = options.format == Format::raw_json || options.format == Format::pretty_json;
  plan.columns.assign(columns.begin(), columns.end());
  if (columns.empty() && !options.depth && !is_json) plan.columns = plan.command->columns;
  std::string query;
  for (const std::string& column : plan.columns) query += (query.empty() ? "&columns=" : ",") + encode_percent(column);
  if (!options.sort.empty()) query += "&sort=" + encode_percent(options.sort);
  if (options.is_reversed) query += "&sort_reverse=true";
  if (!query.empty()) plan.path += "?" + query.substr(1);
}

}  // namespace

Result<Plan, std::string> plan_request(std::span<const std::string> words, const Options& options) {
  const auto found = find_row(words);
  if (!found) return found.error();
  const CommandRow& command = **found;
  const auto rest = words.subspan(command.kind.empty() ? 1 : 2);
  Plan plan;
  plan.command = &command;
  if (command.action == Action::export_file || command.action == Action::import_file) {
    if (rest.size() != 1) return fmt::format("'{}' takes one file", command.verb);
    plan.file = rest.front();
  } else if (command.action != Action::list) {
    if (const auto planned = plan_keys(rest, options, plan); !planned) return planned.error();
  }
  plan.path = "/api";
  if (const auto appended = append_path(command.path, plan.fields, plan.path); !appended) return appended.error();
  if (command.is_per_vhost && !options.vhost.empty()) plan.path += "/" + encode_percent(options.vhost);
  if (command.action == Action::list) plan_listing(rest, options, plan);
  return plan;
}

void set_payload(Plan& plan, std::string_view bytes) {
  plan.fields["payload"] = encode_base64(bytes);
  plan.fields["payload_encoding"] = "base64";
}

}  // namespace warren::ctl::rabbitmqadmin
