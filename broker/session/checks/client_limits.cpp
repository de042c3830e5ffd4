#include "broker/session/checks/client_limits.hpp"

#include <fmt/core.h>

#include <utility>
#include "broker/catalog/footprints.hpp"

namespace warren::broker::session {
namespace {

constexpr std::size_t kChannelFootprintBytes = 1024;
constexpr std::size_t kConsumerFootprintBytes = 448;

std::size_t channel_bytes(const SessionState& session, std::size_t channels) {
  return channels * kChannelFootprintBytes + session.consumer_bytes;
}

bool is_counted(const SessionState& session, const SessionContext& context) {
  return context.connections != nullptr && session.client.counts_towards_limits();
}

}  // namespace

std::optional<std::string> check_node_connections(const SessionState& session, const SessionContext& context) {
  const std::optional<std::uint32_t> limit = context.settings.connection_max;
  // Operators must be able to work on a node that is at its limit.
  if (!limit || session.client.internal || !is_counted(session, context)) return std::nullopt;
  if (context.connections->node().connections < *limit) return std::nullopt;
  return fmt::format("connection refused: node connection limit ({}) is reached", *limit);
}

std::optional<std::string> check_connections(const SessionState& session, const VhostDefinition& vhost,
                                             const SessionContext& context) {
  if (!is_counted(session, context)) return std::nullopt;
  if (const auto limit = vhost.limits.connections; limit && context.connections->vhost(vhost.id).connections >= *limit)
    return fmt::format("access to vhost '{}' refused for user '{}': connection limit ({}) is reached", vhost.name,
                       session.user(), *limit);
  const UserDefinition* user = context.catalog.find_user(session.account());
  if (user == nullptr || !user->limits.connections) return std::nullopt;
  if (context.connections->user(session.account()).connections < *user->limits.connections) return std::nullopt;
  return fmt::format("connection refused for user '{}': user connection limit ({}) is reached", session.user(),
                     *user->limits.connections);
}

std::optional<std::string> check_channels(const SessionState& session, const SessionContext& context) {
  if (!is_counted(session, context)) return std::nullopt;
  if (const auto limit = context.settings.channel_max_per_node;
      limit && !session.client.internal && context.connections->node().channels >= *limit)
    return fmt::format("number of channels opened on node '{}' has reached the maximum allowed limit of {}",
                       context.settings.node_name, *limit);
  if (auto reason = check_channel_memory(session, kChannelFootprintBytes, context)) return reason;
  const UserDefinition* user = context.catalog.find_user(session.account());
  if (user == nullptr || !user->limits.channels) return std::nullopt;
  if (context.connections->user(session.account()).channels < *user->limits.channels) return std::nullopt;
  return fmt::format("number of channels opened for user '{}' has reached the maximum allowed user limit of ({})",
                     session.user(), *user->limits.channels);
}

std::optional<std::string> check_channel_memory(const SessionState& session, std::size_t more_bytes,
                                                const SessionContext& context) {
  const std::size_t own = channel_bytes(session, session.counted_channels) + more_bytes;
  if (own <= limits::kOwnChannelBytes || !is_counted(session, context)) return std::nullopt;
  const std::size_t others = context.connections->local_channel_bytes(session.vhost) - session.counted_channel_bytes;
  if (own + others <= context.settings.vhost_channel_bytes_max) return std::nullopt;
  return fmt::format(
      "the channels and consumers of vhost '{}' would exceed their share of the memory watermark ({} bytes)",
      session.vhost_name, context.settings.vhost_channel_bytes_max);
}

std::size_t consumer_footprint_bytes(std::string_view tag, const amqp::Table& arguments) {
  return kConsumerFootprintBytes + 2 * (tag.size() + footprint_bytes(arguments));
}

void count_channels(SessionState& session, std::size_t channels, const SessionContext& context) {
  if (!session.client.counts_towards_limits()) return;
  const std::size_t bytes = channel_bytes(session, channels);
  const std::size_t former_bytes = std::exchange(session.counted_channel_bytes, bytes);
  if (context.connections != nullptr) context.connections->change_channel_bytes(session.vhost, former_bytes, bytes);
  if (channels == session.counted_channels) return;
  const std::size_t before = std::exchange(session.counted_channels, static_cast<std::uint32_t>(channels));
  if (context.connections != nullptr) context.connections->change_channels(session.account(), before, channels);
}

}  // namespace warren::broker::session
