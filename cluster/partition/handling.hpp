// The operator's choice for handling network partitions (`cluster_partition_handling`).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace warren::cluster {

enum class PartitionMode : std::uint8_t { automatic, ignore, pause_minority, pause_if_all_down, autoheal };

struct PartitionHandling {
  PartitionMode mode = PartitionMode::automatic;
  std::vector<std::string> preferred = {};  // for pause_if_all_down: a node that reaches one of these does not pause
  bool autoheals_after_pause = false;       // for pause_if_all_down, if both partitions kept running

  // A partition without a majority keeps running, with a forced recovery.
  bool every_partition_runs() const { return mode == PartitionMode::ignore || mode == PartitionMode::autoheal; }
  // Partitions that kept running stay separate until autoheal or an operator decides.
  bool keeps_partitions_separate() const { return every_partition_runs() || mode == PartitionMode::pause_if_all_down; }
  bool uses_autoheal() const {
    return mode == PartitionMode::autoheal || (mode == PartitionMode::pause_if_all_down && autoheals_after_pause);
  }
};

// By their names in rabbitmq.conf.
std::string_view partition_mode_text(PartitionMode mode);
bool parse_partition_mode(std::string_view text, PartitionMode& mode);

}  // namespace warren::cluster
