// Problems of one process.
#include <fmt/format.h>

#include <algorithm>

#include "manage/core/rules.hpp"

namespace warren::manage {
namespace {

constexpr std::int64_t kCertificateWarning_s = 14 * 24 * 3600;
constexpr std::uint64_t kMegabyte = 1'000'000;

void examine_service(const ProcessStatus& process, const NodeProblems& problems) {
  const auto fixed_by = [&](std::string_view text, const char* advice, std::string_view command) {
    return [=, &node = process.node] {
      return Problem{fmt::format("Node {} {}.", node, text), {{advice, {ctl_command({"-n", node, command})}}}};
    };
  };
  if (!process.app_running && process.waits_for.empty())
    problems.add("app_stopped", Severity::critical,
                 fixed_by("is running, but an operator has stopped its broker", "Start the broker.", "start_app"));
  if (!process.waits_for.empty())
    problems.add("node_waiting", Severity::critical, [&] {
      return Problem{
          fmt::format("Node {} is not serving clients. It is waiting for {}.", process.node, process.waits_for),
          {{"Resolve what the node is waiting for, and any other reported problem. The node then continues "
            "automatically."}}};
    });
  if (process.draining)
    problems.add("node_draining", Severity::warning,
                 fixed_by("is in maintenance mode and is not serving clients", "Take the node out of maintenance mode.",
                          "revive"));
  if (process.app_running && process.has_suspended_listeners)
    problems.add("listeners_suspended", Severity::warning,
                 fixed_by("is not accepting new client connections", "Resume its listeners.", "resume_listeners"));
}

void examine_alarms(const ProcessStatus& process, const NodeProblems& problems) {
  const std::string& node = process.node;
  if (std::ranges::count(process.alarms, "memory") != 0)
    problems.add("memory_alarm", Severity::critical, [&] {
      const std::string limit = fmt::format("{}MB", process.memory_resident_bytes * 5 / 4 / kMegabyte + 64);
      return Problem{
          fmt::format("Node {} has reached its memory limit of {} MB. It uses {} MB, of which {} MB are messages. "
                      "Publishers are blocked on all nodes.",
                      node, process.memory_limit_bytes / kMegabyte, process.memory_resident_bytes / kMegabyte,
                      process.memory_used_bytes / kMegabyte),
          {{"If the host has free memory, raise the limit. Also set vm_memory_high_watermark in the configuration.",
            {ctl_command({"-n", node, "set_vm_memory_high_watermark", "absolute", limit})},
            {},
            {},
            "Raise resources.limits.memory in the Helm values. The node derives its memory limit from the pod's."},
           {"Or delete unneeded queues and close unneeded connections. Any that use more than 2% of the limit have a "
            "memory_holder notice."}}};
    });
  if (std::ranges::count(process.alarms, "disk") != 0)
    problems.add("disk_alarm", Severity::critical, [&] {
      const std::uint64_t free = process.disk_free_bytes / kMegabyte;
      Problem problem{
          fmt::format(
              "Node {} has a disk alarm: {} MB are free, and the limit is {} MB. Publishers are blocked on all nodes.",
              node, free, process.disk_free_limit_bytes / kMegabyte),
          {{.text =
                fmt::format("Consume messages, or free up space on the disk that contains {}.", process.data_directory),
            .pod_text = "Consume messages, or expand the pod's persistent volume claim "
                        "(docs/guides/kubernetes-recovery.md)."}}};
      if (free >= 100 && process.disk_free_bytes < process.disk_free_limit_bytes)
        problem.remedies.push_back({"Or lower the limit. Also set disk_free_limit in the configuration.",
                                    {ctl_command({"-n", node, "set_disk_free_limit", fmt::format("{}MB", free / 2)})}});
      return problem;
    });
}

void examine_limits(const ProcessStatus& process, const NodeProblems& problems) {
  if (is_near_limit(process.connections, process.connection_limit.value_or(0)))
    problems.add("connection_limit", Severity::warning, [&] {
      return Problem{fmt::format("Node {} has {} connections, and its limit is {}.", process.node, process.connections,
                                 *process.connection_limit),
                     {{"Close unneeded connections, or raise connection_max and restart the node."}}};
    });
  // The node keeps up to a quarter for its peers and files.
  if (is_near_limit(process.descriptors_used * 4 / 3, process.descriptors_limit))
    problems.add("descriptor_limit", Severity::warning, [&] {
      return Problem{
          fmt::format("Node {} uses {} of {} file descriptors.", process.node, process.descriptors_used,
                      process.descriptors_limit),
          {{.text = "Close unneeded connections, or raise LimitNOFILE in the systemd unit and restart the node.",
            .pod_text = "Close unneeded connections, or add more pods."}}};
    });
}

void examine_certificates(const ProcessStatus& process, const NodeProblems& problems) {
  std::map<std::string, std::string> expiring;  // dates by file
  const auto check = [&](const std::string& file, const std::vector<CertificateExpiry>& expiries) {
    for (const CertificateExpiry& expiry : expiries)
      if (expiry.time_s < process.time_s + kCertificateWarning_s) expiring[file] = expiry.date;
  };
  for (const ListenerCertificates& one : process.certificates) {
    check(one.certificate_file, one.certificate_expiries);
    check(one.ca_file, one.ca_expiries);
  }
  for (const auto& file : expiring)
    problems.add("certificate_expiring", Severity::warning, [&] {
      return Problem{fmt::format("A certificate in {} on node {} is valid only until {} UTC.", file.first, process.node,
                                 file.second),
                     {{"Replace the file and reload the node. Connections stay open.",
                       {ctl_command({"reload_configuration"})},
                       {},
                       process.node}}};
    });
}

// Only a notice, because the stall is over. Its consequences have rules of their own.
void examine_stalls(const ProcessStatus& process, const NodeProblems& problems) {
  const std::optional<StallTimes>& stall = process.stalls.last_long;
  if (!stall) return;
  problems.add("shard_stalled", Severity::notice, [&] {
    return Problem{
        fmt::format("A worker thread on node {} stalled for {} ms within the last five minutes: it was {}.",
                    process.node, stall->total_ms(), stall->cause()),
        {{"If it was not scheduled, look for a CPU limit, an overloaded host or a paused machine. If it was in a file "
          "operation, look for a busy disk or swapping. Any other stall is a bug in Warren; please report it."}}};
  });
}

// One problem names all settings, so that the limit per rule hides none.
void examine_settings(const ProcessStatus& process, const NodeProblems& problems) {
  if (process.forces_boot)
    problems.add("force_boot_set", Severity::warning, [&] {
      return Problem{fmt::format("Node {} has RABBITMQ_FORCE_BOOT set. If it restarts while it is cut off, it starts "
                                 "alone, which causes a split brain.",
                                 process.node),
                     {{"Remove the variable before the node's next start."}}};
    });
  if (process.setting_notices.empty()) return;
  problems.add("setting_without_effect", Severity::notice, [&] {
    return Problem{fmt::format("Node {} has settings that have no effect: {}.", process.node,
                               fmt::join(process.setting_notices, "; ")),
                   {{"Remove or replace them, and restart the node.", {"systemctl restart warren"}, {}, process.node}}};
  });
}

}  // namespace

void find_node_problems(const ProcessStatus& process, ProblemList& all) {
  const NodeProblems problems(process.node, all);
  examine_service(process, problems);
  examine_alarms(process, problems);
  examine_limits(process, problems);
  examine_certificates(process, problems);
  examine_stalls(process, problems);
  examine_settings(process, problems);
}

}  // namespace warren::manage
