// The hash slot of a key, exactly as in Redis Cluster, and the key of a message (docs/guides/partitioned-queues.md).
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

// CRC-16/XMODEM of the key modulo kSlots. If there is text between the first '{' and the next '}', only that counts.
Slot key_slot(std::string_view key);

// The slot of the header kPartitionKeyHeader, if there is one. `properties`: null if the message has none.
std::optional<Slot> header_slot(const amqp::PropertiesView* properties);

// The slot of a message for the queue with this name: that of its header, or else of its routing key. Returns nullopt
// if the message has no key, because the routing key is empty or the queue's name.
std::optional<Slot> message_slot(std::string_view queue, std::string_view routing_key, std::optional<Slot> of_header);
std::optional<Slot> message_slot(std::string_view queue, const Message& message);

}  // namespace warren::broker
