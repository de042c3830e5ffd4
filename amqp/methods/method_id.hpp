// The identity of a method on the wire.
#pragma once

#include <compare>
#include <cstdint>

namespace warren::amqp {

// Class and method number; 0/0 means "no method" in connection.close and channel.close.
struct MethodId {
  std::uint16_t class_id = 0;
  std::uint16_t method_id = 0;

  // Returns both ids as one number, as encoded in the first four bytes of a method frame's payload.
  constexpr std::uint32_t packed() const { return static_cast<std::uint32_t>(class_id) << 16 | method_id; }
  friend constexpr auto operator<=>(const MethodId&, const MethodId&) = default;
};

}  // namespace warren::amqp
