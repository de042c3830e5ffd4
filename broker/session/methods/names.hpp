// Queue and exchange names, and reply addresses.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/session/channel/method_context.hpp"

namespace warren::broker::session {

inline constexpr std::string_view kReservedPrefix = "amq.";
inline constexpr std::string_view kReplyQueueName = "amq.rabbitmq.reply-to";

// Removes carriage returns and line feeds, as RabbitMQ does when a name is declared, deleted or bound.
std::string clean_name(std::string_view name);

// Returns `name` or, if it is empty, the name of the channel's last declared queue. Fails with 404 if there is none.
Result<std::string, ClientError> queue_name_or_last(const MethodContext& ctx, std::string_view name);

// Returns the 405 error for a queue that is exclusive to another connection.
ClientError queue_locked_error(std::string_view queue, std::string_view vhost);

// Returns `prefix` followed by 22 random characters of the URL-safe base64 alphabet.
std::string generate_name(std::string_view prefix, SecureRng& secrets);

// The address of a channel's direct reply-to consumer. Clients cannot guess it because of the secret.
struct ReplyAddress {
  SessionRef session;
  ChannelRef channel;
  std::uint64_t secret = 0;
};
std::string print_reply_address(const ReplyAddress& address);
// Parses a direct reply-to address. Returns nullopt if `name` is not such an address.
std::optional<ReplyAddress> read_reply_address(std::string_view name);

// Returns the address of this channel's direct reply-to consumer, or an empty string.
std::string own_reply_address(const MethodContext& ctx);

// Whether a client may reach the channel's direct reply-to consumer. The client must know the secret and be in the same
// vhost. `vhost` is the client's vhost.
bool may_reach_reply_consumer(const MethodContext& ctx, std::uint64_t secret, VhostId vhost);

}  // namespace warren::broker::session
