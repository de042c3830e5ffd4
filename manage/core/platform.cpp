#include "manage/core/platform.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "cluster/controller/identity.hpp"
#include "manage/core/problem.hpp"

namespace warren::manage {
namespace {

constexpr std::string_view kTool = "warrenctl ";

struct ServiceCommand {
  std::string_view of_rule;
  std::string_view verb;  // of systemctl
  std::string_view in_container;
  std::string_view for_pod;  // follows "kubectl"; "{}" stands for the pod
};

constexpr ServiceCommand kServiceCommands[] = {
    {"systemctl start warren", "start", "docker start CONTAINER", "describe pod {}"},
    {"systemctl restart warren", "restart", "docker restart CONTAINER", "delete pod {}"},
};

// The pod of "rabbit@mq-0.mq-nodes" is mq-0. Returns a placeholder if the text names no single node.
std::string_view pod_of(std::string_view node) {
  if (node.find('@') == std::string_view::npos) return "POD";
  node.remove_prefix(node.find('@') + 1);
  return node.substr(0, node.find('.'));
}

std::string kubectl(const Platform& platform) {
  return platform.pod_namespace.empty() ? "kubectl" : "kubectl -n " + platform.pod_namespace;
}

// Returns nullopt if it is unknown how `node` is started. A guess could restart another node on the same host.
std::optional<std::string> service_command(const Platform& platform, std::string_view self, std::string_view node,
                                           const ServiceCommand& command) {
  switch (platform.kind) {
    case Platform::Kind::container: return std::string(command.in_container);
    case Platform::Kind::pod: return kubectl(platform) + ' ' + fmt::format(fmt::runtime(command.for_pod), pod_of(node));
    case Platform::Kind::process: return std::nullopt;
    case Platform::Kind::service: break;
  }
  const bool is_alike =
      platform.unit == Platform::kPackagedUnit && cluster::host_of_node(node) != cluster::host_of_node(self);
  if (node != self && !is_alike) return std::nullopt;
  return fmt::format("systemctl {}{} {}", platform.is_user_unit ? "--user " : "", command.verb,
                     shell_word(platform.unit));
}

}  // namespace

Platform service_platform(std::string_view cgroups) {
  Platform platform;
  const std::size_t end = cgroups.find(".service\n");
  if (end == std::string_view::npos) return platform;
  const std::size_t begin = cgroups.rfind('/', end) + 1;
  platform.unit = cgroups.substr(begin, end - begin);
  platform.is_user_unit = cgroups.find("/user@") < begin;
  return platform;
}

std::string command_for_node(const Platform& platform, std::string_view node, std::string_view command) {
  if (platform.kind == Platform::Kind::pod)
    return fmt::format("{} exec {} -- {}", kubectl(platform), pod_of(node), command);
  if (!command.starts_with(kTool) || command.substr(kTool.size()).starts_with("-n ")) return std::string(command);
  return fmt::format("{}-n {} {}", kTool, shell_word(node), command.substr(kTool.size()));
}

void fit_remedy(const Platform& platform, std::string_view self, JsonMap& remedy) {
  const std::string pod_text(text_of(remedy, "pod_text"));
  remedy.erase("pod_text");
  const std::string node(text_of(remedy, "node").empty() ? self : text_of(remedy, "node"));
  const bool is_pod = platform.kind == Platform::Kind::pod;
  const bool is_replaced = is_pod && !pod_text.empty();
  std::string text(is_replaced ? std::string_view(pod_text) : text_of(remedy, "text"));
  JsonList commands;
  for (const JsonValue& value : list_of(remedy, "commands")) {
    const std::string_view command = value.is_string() ? std::string_view(value.get_string()) : std::string_view();
    const auto* const service = std::ranges::find(kServiceCommands, command, &ServiceCommand::of_rule);
    if (service == std::end(kServiceCommands)) {
      if (!is_replaced) commands.emplace_back(command_for_node(platform, node, command));
    } else if (const std::optional<std::string> fitted = service_command(platform, self, node, *service)) {
      commands.emplace_back(*fitted);
    } else {
      text += fmt::format(" To {} it, use the command or supervisor that originally started it.", service->verb);
    }
  }
  // kubectl runs anywhere.
  if (is_pod) remedy["node"] = "";
  remedy["text"] = text;
  remedy["commands"] = std::move(commands);
}

}  // namespace warren::manage
