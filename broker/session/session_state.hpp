// The state that all parts of a session share: the client's identity, the negotiated parameters and the output.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/codec.hpp"
#include "amqp/wire/frame_rules.hpp"
#include "base/ids.hpp"
#include "base/time.hpp"
#include "broker/access/remembered_grants.hpp"
#include "broker/access/rights.hpp"
#include "broker/session/client_address.hpp"
#include "broker/session/client_counts.hpp"
#include "broker/session/context.hpp"
#include "broker/session/output.hpp"

namespace warren::broker::session {

// The capabilities that the client declared.
struct ClientCapabilities {
  bool authentication_failure_close = false;
  bool consumer_cancel_notify = false;
  bool connection_blocked = false;
};

enum class ConnectionState : std::uint8_t {
  awaiting_header,
  handshake,
  running,
  finishing_methods,  // connection.close was received; pending methods are finished first
  deleting_queues,    // connection.close was received; exclusive queues are deleted first
  close_ok_sent,      // close-ok was sent; the client closes the socket
  close_sent,         // connection.close was sent; only close-ok and close are processed
  discarding_input,   // input is ignored; the socket is closed at the deadline
};

// The authorization state of a user whose permissions come from a remote backend. Allocated at the first access check.
struct RemoteAccess {
  struct OpenQuestion {
    access::Question question;
    ChannelRef channel;  // the channel that waits for the answer; none if the question refreshes a grant
  };

  access::RememberedGrants grants;
  // The unanswered questions to the backend: at most one per channel, and one per grant within its retry interval.
  std::map<access::RequestId, OpenQuestion> open;
};

struct SessionState {
  SessionRef self;
  ClientAddress client;
  std::string provided_name;  // connection_name of the client properties
  // The client properties, as an encoded amqp::Table without its length. Null before connection.start-ok.
  std::shared_ptr<const std::string> client_properties;
  access::Rights rights;  // the user's rights in the vhost; changed by set_user()
  std::unique_ptr<RemoteAccess> remote_access;
  access::RequestId last_request_id = 0;
  std::string mechanism;  // the SASL mechanism of the login
  bool impersonator = false;
  // Whether this connection's activity helps to choose the winner of a split brain. False for the broker's own links
  // and health checks.
  bool is_user = true;
  bool owns_exclusive_queues = false;
  bool may_move = true;  // the session may move to another shard; see shard_choice.hpp
  VhostId vhost;
  std::string vhost_name;
  ClientCapabilities capabilities;
  std::uint32_t frame_max = limits::kFrameBytesMin;
  std::uint16_t channel_max = 0;
  std::uint16_t heartbeat_s = 0;

  Output output;
  std::size_t reply_bytes = 0;  // the size of the direct reply-to messages in the output; all sent bytes are subtracted
  std::size_t delivery_bytes = 0;  // the bodies of all basic.deliver methods in the output, counted like `reply_bytes`
  std::size_t unsent_bytes = 0;    // output that the driver has taken, but the socket has not accepted yet

  WallMs connected_at_ms = 0;
  Tracked<SocketCounts> sockets;
  std::shared_ptr<VhostTraffic> vhost_traffic;  // the vhost's traffic counters; null until the client opens the vhost

  std::optional<ShardIndex> wanted_shard;  // the shard to which the session must move; input is paused until then
  std::uint32_t channels_opened = 0;       // serial number of the last channel
  std::uint32_t consumers_opened = 0;      // last consumer id
  std::uint32_t shortest_ack_limit_ms = UINT32_MAX;  // shortest x-consumer-timeout of any consumer so far
  Instant poll_partitions_at = kNever;               // when methods that wait for a partition run again
  // The number of subscriptions to partitions: one per partition for each consumer of a partitioned queue. Null before
  // the first one.
  std::shared_ptr<std::size_t> partition_subscriptions;
  std::uint32_t counted_channels = 0;     // the channel count that count_channels() last reported
  std::size_t counted_channel_bytes = 0;  // the channel and consumer memory that count_channels() last reported
  std::size_t counted_unacked_bytes = 0;  // the memory of unacked deliveries that count_held_memory() last reported
  std::size_t counted_output_bytes = 0;   // the memory of unsent output that count_held_memory() last reported
  std::size_t consumer_bytes = 0;         // the sum of Channel::consumer_bytes
  std::size_t unacked = 0;                // unacked deliveries of all channels
  bool is_over_limit = false;             // the error that is about to close the connection is due to a limit
  // The socket is closed, but earlier methods are finishing; the session must get no more messages.
  bool has_lost_socket = false;
  bool is_closed_by_broker = false;  // Session::force_close() was called, so no method waits for the cluster any more
  bool waits_for_disk = false;  // the connection is blocked because it has published to a queue whose disk has failed
  std::size_t deferred_bytes = 0;  // size of the deferred methods of all channels
  std::vector<ChannelNumber>
      unflushed_channels;  // channels with confirms or window updates to send at the end of the step
  std::vector<ChannelRef> unfinished_channels;  // channels that continue in the session's next turn

  // The user's display name and unique identifier (access::Principal::account()). Both are empty before the login.
  std::string_view user() const { return rights.user() == nullptr ? std::string_view() : rights.user()->name(); }
  std::string_view account() const { return rights.user() == nullptr ? std::string_view() : rights.user()->account(); }

  // Sets the authenticated user. Requires: if the session already has a user, the new one has the same account.
  void set_user(access::PrincipalPtr principal, const Catalog& catalog) {
    // A link of a user who could grant the impersonator tag may forward messages without that tag.
    const bool forwards =
        client.link != LinkRole::none && (principal->is_operator() || principal->has_tag(catalog, "administrator"));
    impersonator = forwards || principal->has_tag(catalog, "impersonator");
    rights = access::Rights(std::move(principal));
  }

  // Sends a question to the backend of the user. Requires: the user has remote permissions.
  access::RequestId ask_backend(access::Question question, SessionContext& context) {
    context.backend_requests.push_back(
        {self.id,
         access::BackendRequest::for_access(++last_request_id, rights.user(), std::move(question), client.address)});
    return last_request_id;
  }

  void finish_later(ChannelRef channel) {
    if (unfinished_channels.empty() || unfinished_channels.back() != channel) unfinished_channels.push_back(channel);
  }

  std::size_t pending_output_bytes() const { return output.size() + unsent_bytes; }
  // An upper bound on the bytes of direct reply-to messages in the pending output. No flow-control window limits them.
  std::size_t unread_reply_bytes() const { return std::min(reply_bytes, pending_output_bytes()); }

  // Maximum body bytes per frame.
  std::uint32_t body_frame_bytes() const {
    constexpr std::uint32_t kFrameOverhead = 8;
    return frame_max == 0 ? ~0u : frame_max - kFrameOverhead;
  }

  template <class Method>
  void send(ChannelNumber channel, const Method& method) {
    amqp::append_method_frame(output.bytes(), channel, method);
  }
};

}  // namespace warren::broker::session
