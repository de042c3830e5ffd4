// Opens and closes the channels of a session.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "amqp/wire/frame_rules.hpp"
#include "broker/session/channel/channels.hpp"
#include "broker/session/session_state.hpp"

namespace warren::broker::session {

// Returns the text of a channel.close or connection.close: "NAME - explanation", cut to the size of a short string.
std::string reply_text(amqp::ReplyCode code, std::string_view text);

// Opens and closes channels; the object lives for one call. A channel that closes cancels its consumers and requeues
// its unacked deliveries. If a function returns an error, the caller must close the connection with it.
class ChannelLifecycle {
 public:
  ChannelLifecycle(SessionState& session, Channels& channels, SessionContext& context)
      : session_(session), channels_(channels), context_(context) {}

  // Handles a frame for a channel that is not open. Only channel.open is valid.
  std::optional<amqp::ProtocolError> open(const amqp::Frame& frame);
  // Handles the client's channel.close or, with `connection_ends`, closes the channel without a reply. If auto-delete
  // queues must be deleted first, the channel waits; call this again when the reply has arrived.
  std::optional<amqp::ProtocolError> close(Channel& channel, bool connection_ends);
  // Closes the channels with consumers while the connection is closing, but only if all channels are idle. Returns
  // whether all channels are idle.
  bool close_consuming();
  // Pauses the consumers (withhold_deliveries()) when the connection is closing but a channel is not idle yet.
  void on_close_waiting();
  // Sends channel.close with the error. The channel keeps its number until the client answers.
  void fail(Channel& channel, const ClientError& error);
  // Fails the channels whose consumers have not acked a delivery in time.
  void fail_overdue();
  // Ends all channels without notifying the client.
  void abandon_all();

 private:
  std::optional<amqp::ProtocolError> reopen(Channel& closed, Ring<DeferredItem> later);

  SessionState& session_;
  Channels& channels_;
  SessionContext& context_;
};

}  // namespace warren::broker::session
