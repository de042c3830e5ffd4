#include "manage/topology/binding_keys.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <cstdint>

#include "amqp/wire/erlang_hash.hpp"
#include "base/base64.hpp"
#include "base/text/url.hpp"

namespace warren::manage {
namespace {

// As in an HTML form, and also for '~', which has a meaning here.
std::string quote(std::string_view text) {
  std::string quoted;
  for (const char c : text) {
    const bool plain = std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
    quoted += plain ? std::string(1, c) : c == ' ' ? "+" : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  }
  return quoted;
}

// Equal to RabbitMQ's, because tools such as Terraform store the key as the identity of a binding.
std::string hash_of(amqp::Table arguments) {
  arguments.sort_and_dedupe();
  const std::uint32_t hash = amqp::erlang_hash(arguments);
  std::string bytes;
  for (const int shift : {24, 16, 8, 0}) bytes += static_cast<char>(hash >> shift);
  std::string text = encode_base64(bytes);
  std::erase(text, '=');
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

}  // namespace

std::string properties_key(std::string_view routing_key, const amqp::Table& arguments) {
  if (arguments.empty()) return routing_key.empty() ? "~" : quote(routing_key);
  return fmt::format("{}~{}", quote(routing_key), hash_of(arguments));
}

bool is_same_key(std::string_view key, std::string_view wanted) {
  // It stands for the empty routing key, not for the routing key "~".
  if (key == "~" || wanted == "~") return key == wanted;
  std::string with_plus(wanted);
  for (std::size_t at = 0; (at = with_plus.find("%20", at)) != std::string::npos;) with_plus.replace(at, 3, "+");
  return key == with_plus || decode_form(key) == wanted;
}

}  // namespace warren::manage
