// The RabbitMQ release whose behaviour clients and operators can expect.
#pragma once

#include <string_view>

namespace warren {

inline constexpr std::string_view kEmulatedRelease = "3.13.7";

}  // namespace warren
