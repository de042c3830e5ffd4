// The names of the deduplication settings. As in RabbitMQ's plugin, a policy key has the same name as its argument.
#pragma once

#include <string_view>

namespace warren::broker {

inline constexpr std::string_view kDeduplicationSwitch = "x-message-deduplication";
inline constexpr std::string_view kCacheTtl = "x-cache-ttl";
inline constexpr std::string_view kCacheSize = "x-cache-size";
// This argument's name is also the default name of the header that contains the key.
inline constexpr std::string_view kDeduplicationHeader = "x-deduplication-header";
inline constexpr std::string_view kDeduplicationProperty = "x-deduplication-property";

inline constexpr std::string_view kDeduplicationNames[] = {kDeduplicationSwitch, kCacheTtl, kCacheSize,
                                                           kDeduplicationHeader, kDeduplicationProperty};

}  // namespace warren::broker
