#include "shard/flow/member_publishes.hpp"

#include <utility>
#include <variant>

#include "broker/queue/undeliverable.hpp"

namespace warren::shard {
namespace {

// Clients see the properties, which keep their delivery mode.
broker::MessageRef persistent_copy(const broker::Message& message) {
  broker::MessageTraits traits = message.traits();
  traits.persistent = true;
  return broker::make_message(message.exchange(), message.routing_key(), message.properties(), message.body(), traits);
}

}  // namespace

std::span<broker::AddressedCommand> admit_publishes(std::span<broker::AddressedCommand> commands, bool has_majority,
                                                    std::vector<broker::AddressedEvent>& events) {
  std::size_t kept = 0;
  for (broker::AddressedCommand& addressed : commands) {
    if (auto* publish = std::get_if<broker::Enqueue>(&addressed.command)) {
      if (has_majority) {
        if (!publish->message->traits().persistent) publish->message = persistent_copy(*publish->message);
      } else if (publish->is_numbered()) {
        publish->is_refused = true;
      } else {
        broker::reply_unreachable(addressed.to, addressed.command, events);
        continue;
      }
    }
    if (&addressed != &commands[kept]) commands[kept] = std::move(addressed);
    ++kept;
  }
  return commands.first(kept);
}

}  // namespace warren::shard
