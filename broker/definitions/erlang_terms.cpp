#include "broker/definitions/erlang_terms.hpp"

namespace warren::broker {

std::string erlang_binary_term(std::string_view text) {
  std::string term = "<<\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') term += '\\';
    term += c;
  }
  return term += "\">>";
}

std::string erlang_term(const amqp::Value& value) {
  if (const std::string* text = value.text()) return erlang_binary_term(*text);
  if (const bool* flag = value.get<bool>()) return *flag ? "true" : "false";
  if (value.get<amqp::Void>() != nullptr) return "null";
  if (const auto* table = value.get<amqp::Table>()) return erlang_term(*table);
  const auto* array = value.get<amqp::Array>();
  if (array == nullptr) return amqp::print(value);
  std::string term = "[";
  for (const amqp::Value& element : *array) {
    if (term.size() > 1) term += ',';
    term += erlang_term(element);
  }
  return term += ']';
}

std::string erlang_term(const amqp::Table& table) {
  std::string term = "[";
  for (const auto& [key, value] : table.entries) {
    if (term.size() > 1) term += ',';
    term += '{' + erlang_binary_term(key) + ',' + erlang_term(value) + '}';
  }
  return term += ']';
}

std::string erlang_term(const amqp::Value* value) { return value == nullptr ? "none" : erlang_term(*value); }

}  // namespace warren::broker
