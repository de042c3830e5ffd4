// Opens and closes the channels of a session (docs/reference/conformance.md, 8.1).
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

// Lives for one call. A channel that ends cancels its consumers and requeues its unacked deliveries. If a function
// returns an error, the caller must close the connection with it.
class ChannelLifecycle {
 public:
  ChannelLifecycle(SessionState& session, Channels& channels, SessionContext& context)
      : session_(session), channels_(channels), context_(context) {}

  // Handles a frame for a channel that is not open. Only channel.open is valid.
  std::optional<amqp::ProtocolError> open(const amqp::Frame& frame);
  // Handles the client's channel.close, or without a reply the end of its connection. If auto-delete queues must be
  // deleted first, the channel waits; call this again when it has its reply.
  std::optional<amqp::ProtocolError> close(Channel& channel, bool connection_ends);
  // The connection ends: once all channels are idle, closes those with consumers. Returns whether all are idle.
  bool close_consuming();
  // The connection ends, but a channel is not idle yet. See withhold_deliveries().
  void on_close_waiting();
  // Sends channel.close with the error. The channel keeps its number until the client answers.
  void fail(Channel& channel, const ClientError& error);
  // Fails the channels whose consumers have not acked a delivery in time.
  void fail_overdue();
  // Ends all channels without a word to the client.
  void abandon_all();

 private:
  std::optional<amqp::ProtocolError> reopen(Channel& closed, Ring<DeferredItem> later);

  SessionState& session_;
  Channels& channels_;
  SessionContext& context_;
};

}  // namespace warren::broker::session
