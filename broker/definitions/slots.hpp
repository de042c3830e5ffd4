// Maps keys and messages to hash slots, exactly as Redis Cluster maps keys (docs/guides/partitioned-queues.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace warren::amqp {
struct PropertiesView;
}

namespace warren::broker {

class Message;

// A hash slot, below kSlots.
using Slot = std::uint16_t;
inline constexpr std::size_t kSlots = 16'384;
inline constexpr std::string_view kPartitionKeyHeader = "x-partition-key";

// Returns the key's slot: its CRC-16/XMODEM modulo kSlots. If there is text between the first '{' and the next '}',
// only that text is hashed.
Slot key_slot(std::string_view key);

// Returns the slot of the key in the x-partition-key header, or nullopt without that header. `properties` is null for a
// message without properties.
std::optional<Slot> header_slot(const amqp::PropertiesView* properties);

// Returns the slot of a message in the named queue: the slot of its x-partition-key header (`of_header`), or else the
// slot of its routing key. Returns nullopt if there is no such header and the routing key is empty or equals `queue`.
std::optional<Slot> message_slot(std::string_view queue, std::string_view routing_key, std::optional<Slot> of_header);
std::optional<Slot> message_slot(std::string_view queue, const Message& message);

}  // namespace warren::broker
