// The operator's choice for handling netsplits (`cluster_partition_handling`).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace warren::cluster {

// When a node pauses, that is, stops serving its clients, during a netsplit. In a cluster of three or more nodes, no
// mode lets a minority continue as a cluster of its own (docs/internals/two-node-split.md).
// - automatic: a node never pauses. In a two-node cluster, a node continues alone (docs/internals/two-node-split.md).
// - pause_minority: a node pauses unless it reaches more than half of the nodes.
// - pause_if_all_down: a node pauses if it reaches none of the listed nodes.
enum class NetsplitMode : std::uint8_t { automatic, pause_minority, pause_if_all_down };

struct NetsplitHandling {
  NetsplitMode mode = NetsplitMode::automatic;
  // Node names for pause_if_all_down: a node does not pause while it reaches one of the listed nodes.
  std::vector<std::string> preferred = {};
};

// Convert a mode to and from its name in rabbitmq.conf.
std::string_view netsplit_mode_text(NetsplitMode mode);
bool parse_netsplit_mode(std::string_view text, NetsplitMode& mode);
// Whether `text` names a RabbitMQ mode in which a minority keeps serving. Warren treats such modes as `auto`.
bool is_alias_of_auto(std::string_view text);

}  // namespace warren::cluster
