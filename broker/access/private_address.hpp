// Recognizes the addresses that are not routed on the internet.
#pragma once

#include <string_view>

namespace warren::access {

// Whether this is a loopback, link-local or private address (RFC 1918, 4193 and 6598). False for any other text.
// Requires: an IPv4 address is not mapped to IPv6.
bool is_private_address(std::string_view address);

}  // namespace warren::access
