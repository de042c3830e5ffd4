#include "cluster/controller/status/alarm_text.hpp"

#include <fmt/core.h>

#include <array>

#include "broker/session/context.hpp"

namespace warren::cluster {
namespace {

struct AlarmText {
  std::uint8_t alarm;
  std::string_view name;
  std::string_view title;
  std::string_view consequence;
};
constexpr std::array<AlarmText, 4> kAlarmTexts{{
    {broker::session::kMemoryAlarm, "memory", "memory resource limit", "publishers are blocked"},
    {broker::session::kDiskAlarm, "disk", "disk resource limit", "publishers are blocked"},
    {broker::session::kDescriptorAlarm, "file_descriptor_limit", "file descriptor limit", "new clients are refused"},
    {broker::session::kDiskFailureAlarm, "disk_failure", "disk failure", "publishers that need this disk are blocked"},
}};

}  // namespace

std::vector<std::string> alarm_names(std::uint8_t alarms) {
  std::vector<std::string> names;
  for (const AlarmText& text : kAlarmTexts)
    if ((alarms & text.alarm) != 0) names.emplace_back(text.name);
  return names;
}

std::vector<std::string> alarm_log_lines(std::string_view node, std::uint8_t changed, std::uint8_t alarms) {
  std::vector<std::string> lines;
  for (const AlarmText& text : kAlarmTexts)
    if ((changed & alarms & text.alarm) != 0)
      lines.push_back(fmt::format("{} alarm set on node {}: {} until it clears", text.title, node, text.consequence));
    else if ((changed & text.alarm) != 0)
      lines.push_back(fmt::format("{} alarm cleared on node {}", text.title, node));
  return lines;
}

std::vector<std::string> alarm_cleared_lines(std::uint8_t before, std::uint8_t now) {
  std::vector<std::string> lines;
  for (const std::string& name : alarm_names(before & ~now))
    lines.push_back(fmt::format("{} resource limit alarm cleared across the cluster", name));
  return lines;
}

}  // namespace warren::cluster
