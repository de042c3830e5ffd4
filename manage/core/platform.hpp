// How a node was started, which determines the commands that doctor suggests to operators.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::manage {

struct Platform {
  // How the node runs. `process` means started from a shell, or by a supervisor that Warren does not know.
  enum class Kind : std::uint8_t { service, process, container, pod };
  static constexpr std::string_view kPackagedUnit = "warren";

  Kind kind = Kind::service;
  std::string pod_namespace = {};                 // the pod's Kubernetes namespace; empty if unknown
  std::string unit = std::string(kPackagedUnit);  // the systemd unit name, without ".service"
  bool is_user_unit = false;                      // the service belongs to a user's instance of systemd
};

// Returns the platform of a systemd service. `cgroups`: the contents of /proc/self/cgroup.
Platform service_platform(std::string_view cgroups);

// Rewrites a warrenctl command line from ctl_command() so that it targets `node`, whichever host it is run on. A line
// that already names a node keeps that node.
std::string command_for_node(const Platform& platform, std::string_view node, std::string_view command);

// Adapts a suggested fix to the platform, and gives each of its commands a target node. Rules write their fixes for the
// packaged systemd service, and name a node only if it matters where the command runs. `remedy`: the cells of a Remedy.
// `self`: the reporting node.
void fit_remedy(const Platform& platform, std::string_view self, JsonMap& remedy);

}  // namespace warren::manage
