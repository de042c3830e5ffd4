// Builds dead letters and detects cycles.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/properties.hpp"
#include "base/time.hpp"
#include "broker/message.hpp"
#include "broker/queue/effects.hpp"
#include "broker/queue/settings.hpp"

namespace warren::broker {

// Decodes the message's AMQP properties. Requires: the properties were validated when the message was published.
amqp::Properties properties_of(const Message& message);

// Returns the routing keys with which the message was last routed, including its CC and BCC keys.
std::vector<std::string> last_routing_keys(const Message& message);

// Returns the keys by which to route a dead letter: the target's key, or else last_routing_keys().
std::vector<std::string> dead_letter_keys(const Message& message, const DeadLetterTarget& target);

// Builds the dead letter for a message of `queue`. The result uses the target's exchange and routing key, has no
// expiration, and extends the message's x-death history, even if a client supplied that history. A history longer than
// limits::kAddedListBytesMax loses its oldest parts. Requires: the properties were checked when the message was
// published.
MessageRef make_dead_letter(const Message& message, std::string_view queue, DeathReason reason,
                            const DeadLetterTarget& target, WallSeconds now_s);

// The work of building a dead letter, in units of WorkBudget. Decoding and encoding the properties takes about 10
// microseconds, and more for many headers.
inline std::uint64_t dead_letter_units(const Message& message) { return 1000 + 2 * message.properties().size(); }

// Returns the names of the queues at which a dead letter would close a cycle: the message has died there before, and no
// client has rejected or published it since. So a client that retries a task by publishing it with its old headers
// makes no cycle, as in RabbitMQ 4.
std::set<std::string> cycle_queues(const Message& dead_letter);

// Whether the dead letter has passed through so many queues, without any client rejecting or publishing it, that its
// history cannot be shortened to limits::kAddedListBytesMax. Forgetting those queues could hide a cycle, so the caller
// must treat the dead letter as part of a cycle.
bool has_overlong_history(const Message& dead_letter);

// Returns the message as if a client had republished it, so that cycle detection ignores its earlier x-death entries.
MessageRef without_recent_deaths(MessageRef message);

// Returns the message with its retry counters reset, so that it gets a full new round of attempts in `queue`. Removes
// any x-delivery-count header that a client has copied into it. If the message has died in that queue before and has
// been through a retry loop, also zeroes its x-death counts, because applications count attempts with them.
MessageRef with_new_attempts(MessageRef message, std::string_view queue);

// A dead letter that is being sent back (redriven) to the queue that dead-lettered it.
struct RedrivenMessage {
  std::string queue;  // the queue that dead-lettered the message most recently
  // The message, with the exchange and routing key that it had in `queue`. See also with_new_attempts().
  MessageRef message;
};

// Prepares a dead letter for its return to the queue that dead-lettered it. Returns none if the message has no x-death
// entry, or if it was not the broker that dead-lettered it.
std::optional<RedrivenMessage> make_redriven(const MessageRef& message);

}  // namespace warren::broker
