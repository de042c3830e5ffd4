// How a node was started, as far as that changes the commands with which operators repair it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/text/json.hpp"

namespace warren::manage {

struct Platform {
  // `process`: started from a shell, or by a supervisor that Warren does not know.
  enum class Kind : std::uint8_t { service, process, container, pod };
  static constexpr std::string_view kPackagedUnit = "warren";

  Kind kind = Kind::service;
  std::string pod_namespace = {};                 // empty: not known
  std::string unit = std::string(kPackagedUnit);  // of a service, without ".service"
  bool is_user_unit = false;                      // the service belongs to a user's instance of systemd
};

// Returns the platform of a systemd service. `cgroups`: the contents of /proc/self/cgroup.
Platform service_platform(std::string_view cgroups);

// Makes a line of ctl_command() act on `node`, wherever it is pasted. A node that the line names already is kept.
std::string command_for_node(const Platform& platform, std::string_view node, std::string_view command);

// Rules write their remedies for the packaged systemd service, and name a node only if it matters which one runs the
// command. This rewrites a remedy for the platform, and gives each command a target. `remedy`: the cells of a Remedy.
// `self`: the node that reports it.
void fit_remedy(const Platform& platform, std::string_view self, JsonMap& remedy);

}  // namespace warren::manage
