#include "broker/session/methods/names.hpp"

#include <fmt/core.h>

#include <charconv>

#include "base/base64.hpp"
#include "base/features.hpp"

namespace warren::broker::session {

namespace {

// The URL-safe alphabet.
constexpr std::string_view kBase64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

}  // namespace

std::string clean_name(std::string_view name) {
  std::string clean(name);
  std::erase_if(clean, [](char c) { return c == '\r' || c == '\n'; });
  return clean;
}

Result<std::string, ClientError> queue_name_or_last(const MethodContext& ctx, std::string_view name) {
  if (!name.empty()) return std::string(name);
  if (!ctx.channel.last_queue.empty()) return ctx.channel.last_queue;
  return ClientError{amqp::ReplyCode::not_found, "no previously declared queue"};
}

ClientError queue_locked_error(std::string_view queue, std::string_view vhost) {
  return {
      amqp::ReplyCode::resource_locked,
      "cannot obtain exclusive access to locked " + describe_queue(queue, vhost) +
          ". It could be originally declared on another connection or the exclusive property value does not match that "
          "of the original declaration."};
}

std::string generate_name(std::string_view prefix, SecureRng& secrets) {
  const RandomKey bits = secrets.next();
  return std::string(prefix) + encode_base64url({reinterpret_cast<const char*>(bits.data()), sizeof bits});
}

namespace {

constexpr std::string_view kPadding = "==";
constexpr int kSixBits = 6;
// 66 bits, enough for the secret's 64.
constexpr int kSecretCharacters = 11;

std::string print_secret(std::uint64_t secret) {
  std::string text;
  for (int i = 0; i < kSecretCharacters; ++i, secret >>= kSixBits) text.push_back(kBase64[secret % kBase64.size()]);
  return text.append(kPadding);
}

std::optional<std::uint64_t> read_secret(std::string_view text) {
  if (text.size() != kSecretCharacters + kPadding.size() || !text.ends_with(kPadding)) return std::nullopt;
  std::uint64_t secret = 0;
  for (int i = kSecretCharacters - 1; i >= 0; --i) {
    const std::size_t digit = kBase64.find(text[static_cast<std::size_t>(i)]);
    if (digit == std::string_view::npos) return std::nullopt;
    secret = (secret << kSixBits) | digit;
  }
  return secret;
}

// Parses a number with all its hexadecimal digits.
template <class Number>
bool take_hex(std::string_view& rest, Number& out) {
  constexpr std::size_t kDigits = sizeof(Number) * 2;
  if (rest.size() < kDigits) return false;
  const auto parsed = std::from_chars(rest.data(), rest.data() + kDigits, out, 16);
  if (parsed.ec != std::errc() || parsed.ptr != rest.data() + kDigits) return false;
  rest.remove_prefix(kDigits);
  return true;
}

}  // namespace

std::string print_reply_address(const ReplyAddress& address) {
  return fmt::format("{}.{:08x}{:04x}{:016x}{:04x}{:08x}.{}", kReplyQueueName, address.session.node.value,
                     address.session.shard, address.session.id.value, address.channel.number, address.channel.serial,
                     print_secret(address.secret));
}

std::optional<ReplyAddress> read_reply_address(std::string_view name) {
  if (!name.starts_with(kReplyQueueName)) return std::nullopt;
  std::string_view rest = name.substr(kReplyQueueName.size());
  if (!rest.starts_with('.')) return std::nullopt;
  rest.remove_prefix(1);
  ReplyAddress address;
  if (!take_hex(rest, address.session.node.value) || !take_hex(rest, address.session.shard) ||
      !take_hex(rest, address.session.id.value) || !take_hex(rest, address.channel.number) ||
      !take_hex(rest, address.channel.serial) || !rest.starts_with('.'))
    return std::nullopt;
  const std::optional<std::uint64_t> secret = read_secret(rest.substr(1));
  if (!secret) return std::nullopt;
  address.secret = *secret;
  return address;
}

std::string own_reply_address(const MethodContext& ctx) {
  const Channel& channel = ctx.channel;
  if (!channel.reply_consumer) return {};
  return print_reply_address({ctx.session.self, channel.ref, channel.reply_consumer->secret});
}

bool may_reach_reply_consumer(const MethodContext& ctx, std::uint64_t secret, VhostId vhost) {
  const std::unique_ptr<ReplyConsumer>& consumer = ctx.channel.reply_consumer;
  return consumer != nullptr && consumer->secret == secret && vhost == ctx.session.vhost;
}

}  // namespace warren::broker::session
