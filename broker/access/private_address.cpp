#include "broker/access/private_address.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdint>
#include <string>

namespace warren::access {
namespace {

// No private network has a longer prefix than 16 bits.
struct Network {
  std::uint16_t prefix;
  int bits;
};

constexpr Network kPrivateIpv4[] = {{10 << 8, 8},         {127 << 8, 8},        {172 << 8 | 16, 12},
                                    {192 << 8 | 168, 16}, {169 << 8 | 254, 16}, {100 << 8 | 64, 10}};
constexpr Network kPrivateIpv6[] = {{0xfc00, 7}, {0xfe80, 10}};

}  // namespace

bool is_private_address(std::string_view address) {
  const std::string without_zone(address.substr(0, address.find('%')));
  std::uint8_t bytes[sizeof(::in6_addr)] = {};
  const auto contains = [&bytes](const Network& network) {
    return ((bytes[0] << 8 | bytes[1]) ^ network.prefix) >> (16 - network.bits) == 0;
  };
  if (::inet_pton(AF_INET, without_zone.c_str(), bytes) == 1) return std::ranges::any_of(kPrivateIpv4, contains);
  if (::inet_pton(AF_INET6, without_zone.c_str(), bytes) != 1) return false;
  return without_zone == "::1" || std::ranges::any_of(kPrivateIpv6, contains);
}

}  // namespace warren::access
