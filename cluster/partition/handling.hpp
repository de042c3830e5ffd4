// The operator's choice for handling network partitions (`cluster_partition_handling`).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace warren::cluster {

// In no mode does a minority of three or more nodes continue as a cluster of its own (decision 19).
enum class PartitionMode : std::uint8_t { automatic, pause_minority, pause_if_all_down };

struct PartitionHandling {
  PartitionMode mode = PartitionMode::automatic;
  std::vector<std::string> preferred = {};  // for pause_if_all_down: a node that reaches one of these does not pause
};

// By their names in rabbitmq.conf.
std::string_view partition_mode_text(PartitionMode mode);
bool parse_partition_mode(std::string_view text, PartitionMode& mode);
// Whether the text names a mode of RabbitMQ in which a minority continues. Warren reads these as `auto`.
bool is_alias_of_auto(std::string_view text);

}  // namespace warren::cluster
