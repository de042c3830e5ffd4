#include "tools/ctl/print/erlang.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <vector>

#include "base/text/utf8.hpp"

namespace warren::ctl {
namespace {

using Terms = std::vector<std::string>;

std::string term_list(const Terms& terms) { return fmt::format("[{}]", fmt::join(terms, ",")); }

std::string term_pair(std::string_view name, std::string_view term) {
  return fmt::format("{{{},{}}}", erlang_atom(name), term);
}

std::string in_erlang_quotes(std::string_view text, char quote) {
  std::string out(1, quote);
  while (!text.empty()) {
    const std::size_t bytes = control_character_bytes(text);
    if (text.front() == quote || text.front() == '\\') out += '\\';
    if (bytes == 0) out += text.front();
    for (const char c : text.substr(0, bytes)) out += fmt::format("\\{:03o}", static_cast<unsigned char>(c));
    text.remove_prefix(std::max<std::size_t>(bytes, 1));
  }
  return out += quote;
}

std::string alarms_of_node(const JsonMap& status, std::string_view node) {
  Terms resources;
  for (const JsonValue& alarm : list_of(status, "alarms"))
    if (const JsonMap* map = alarm.if_object(); map != nullptr && text_of(*map, "node") == node)
      resources.push_back(erlang_atom(text_of(*map, "resource")));
  return term_pair(node, term_list(resources));
}

bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// Consumes the rest of an Erlang binary, after its opening <<", and returns its content in double quotes.
std::string take_binary(std::string_view& text) {
  std::string quoted = "\"";
  while (!text.empty() && !take_prefix(text, "\">>")) {
    const std::string_view character = text.substr(0, text.front() == '\\' ? 2 : 1);
    quoted += character;
    text.remove_prefix(character.size());
  }
  return quoted += '"';
}

// Turns <<"a">> into "a", and [{<<"a">>,1},{<<"b">>,2}] into {"a": 1, "b": 2}.
std::string with_json_values(std::string_view text) {
  std::string json;
  while (!text.empty()) {
    const bool is_first_key = take_prefix(text, "[{<<\"");
    if (is_first_key || take_prefix(text, "},{<<\"")) {
      json += fmt::format("{}{}: ", is_first_key ? "{" : ", ", take_binary(text));
      take_prefix(text, ",");
    } else if (take_prefix(text, "<<\"")) {
      json += take_binary(text);
    } else if (take_prefix(text, "}]")) {
      json += '}';
    } else {
      json += text.front();
      text.remove_prefix(1);
    }
  }
  return json;
}

}  // namespace

std::string erlang_atom(std::string_view name) {
  const auto is_plain = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '@'; };
  const bool is_bare =
      !name.empty() && name.front() >= 'a' && name.front() <= 'z' && std::ranges::all_of(name, is_plain);
  return is_bare ? std::string(name) : in_erlang_quotes(name, '\'');
}

std::string erlang_atoms(const JsonList& names) {
  Terms atoms;
  for (const JsonValue& name : names)
    if (const auto* text = name.if_string()) atoms.push_back(erlang_atom(*text));
  return term_list(atoms);
}

std::string erlang_term(const JsonValue& value) {
  if (value.is_null()) return "undefined";
  if (const auto* text = value.if_string())
    return text->empty() ? "<<>>" : fmt::format("<<{}>>", in_erlang_quotes(*text, '"'));
  Terms terms;
  if (const JsonList* list = value.if_array())
    for (const JsonValue& element : *list) terms.push_back(erlang_term(element));
  else if (const JsonMap* map = value.if_object())
    for (const auto& [name, element] : *map) terms.push_back(term_pair(name, erlang_term(element)));
  else
    return to_json(value);
  return term_list(terms);
}

std::string erlang_cluster_status(const JsonMap& status) {
  // RabbitMQ's tools do not know witnesses, so they are listed as ram nodes: neither stores definitions on disk.
  JsonList in_memory = list_of(status, "ram_nodes");
  for (const JsonValue& witness : list_of(status, "witness_nodes")) in_memory.push_back(witness);
  Terms by_type{term_pair("disc", erlang_atoms(list_of(status, "disk_nodes")))};
  if (!in_memory.empty()) by_type.push_back(term_pair("ram", erlang_atoms(in_memory)));
  Terms partitions;
  for (const auto& [node, others] : map_of(status, "partitions"))
    if (const JsonList* names = others.if_array()) partitions.push_back(term_pair(node, erlang_atoms(*names)));
  const JsonList& running = list_of(status, "running_nodes");
  Terms alarms;
  for (const JsonValue& node : running)
    if (const auto* name = node.if_string()) alarms.push_back(alarms_of_node(status, *name));
  const Terms parts{term_pair("nodes", term_list(by_type)), term_pair("running_nodes", erlang_atoms(running)),
                    term_pair("cluster_name", erlang_term(JsonValue(text_of(status, "cluster_name")))),
                    term_pair("partitions", term_list(partitions)), term_pair("alarms", term_list(alarms))};
  return fmt::format("[{}]", fmt::join(parts, ",\n "));
}

std::string without_error_term(std::string_view message) {
  if (message == "not_found") return "the object does not exist (not_found)";
  if (message == "not_mirrored") return "the queue is not mirrored (not_mirrored)";
  if (message.find("<<\"") != std::string_view::npos) return with_json_values(message);
  const std::size_t begin = message.find("{:");
  const std::size_t tag_end = message.find(", '", begin);
  if (tag_end == std::string_view::npos || !message.ends_with("'}") || tag_end + 5 > message.size())
    return std::string(message);
  const std::string_view tag = message.substr(begin + 2, tag_end - begin - 2);
  if (tag.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") != std::string_view::npos) return std::string(message);
  std::string text(message.substr(tag_end + 3, message.size() - tag_end - 5));
  // If the term contains two strings, the first is the offending value and the second says what is wrong with it.
  if (const std::size_t between = text.rfind("', '"); between != std::string::npos)
    text = fmt::format("'{}': {}", text.substr(0, between), text.substr(between + 4));
  else
    std::erase(text, '\\');
  return fmt::format("{}{} ({})", message.substr(0, begin), text, tag);
}

}  // namespace warren::ctl
