// Features that need the support of other nodes (docs/upgrading.md).
//
// Every node announces its feature level in its heartbeats. A version that sends something which its predecessor cannot
// read raises the level, and sends it only while all running members have that level.
#pragma once

#include <cstdint>
#include <string_view>

namespace warren {

// Version 0.1 announces none, and so has level 0.
using FeatureLevel = std::uint16_t;
inline constexpr FeatureLevel kFeatureLevel = 1;

struct Feature {
  std::string_view name;
  FeatureLevel level;
  std::string_view description;
};

inline constexpr Feature kMessageInspection{"message_inspection", 1,
                                            "messages can be browsed, moved and purged by a filter"};
inline constexpr Feature kClusterDiagnosis{"cluster_diagnosis", 1,
                                           "every node reports its problems to the command doctor"};
inline constexpr Feature kFeatures[] = {kClusterDiagnosis, kMessageInspection};

}  // namespace warren
