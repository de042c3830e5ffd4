// The text of commands and events in transcripts.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "broker/definitions/commands.hpp"
#include "broker/queue/queue_protocol.hpp"

namespace warren::broker::session::testing {

std::string print(const QueueCommand& command);
std::string print(const Command& command);

// Parses an event of the queue for the channel, such as "delivery 1 of consumer 1 'body'". Returns nothing if the text
// is invalid.
std::optional<QueueEvent> parse_event(QueueRef queue, ChannelRef channel, std::string_view text);

}  // namespace warren::broker::session::testing
