#include "tools/ctl/banner.hpp"

#include <fmt/core.h>

#include "tools/ctl/print/cells.hpp"

namespace warren::ctl {
namespace {

// "0.4", "1GB bytes", "1.5 times the total RAM"
std::string limit_text(const Invocation& invocation) {
  const std::string limit(text_of(invocation.arguments, "limit"));
  const std::string amount(text_of(invocation.arguments, "amount"));
  if (limit == "mem_relative") return amount + " times the total RAM";
  if (limit == "absolute") return amount + " bytes";
  return invocation.operation->name == "set_disk_free_limit" ? limit + " bytes" : limit;
}

std::string placeholder_value(std::string_view name, const Invocation& invocation, const BannerValues& values) {
  constexpr std::int64_t kMillisecondsPerSecond = 1000;
  if (name == "node") return values.node;
  if (name == "pid") return values.pid ? fmt::format("{}", *values.pid) : "(unknown)";
  if (name == "timeout") return fmt::format("{}", values.timeout_ms);
  if (name == "timeout_s") return fmt::format("{}", values.timeout_ms / kMillisecondsPerSecond);
  if (name == "limit_in_words") return limit_text(invocation);
  const JsonValue* value = invocation.arguments.if_contains(name);
  if (value != nullptr) return cell(*value);
  if (name == "vhost") return flag_of(invocation.arguments, "global") ? "(all)" : "/";
  return "[]";
}

}  // namespace

std::string banner(const Invocation& invocation, const BannerValues& values) {
  std::string out;
  std::string_view left = invocation.operation->banner;
  for (;;) {
    const std::size_t open = left.find('{');
    out += left.substr(0, open);
    if (open == std::string_view::npos) return out;
    left.remove_prefix(open + 1);
    const std::size_t close = left.find('}');
    out += placeholder_value(left.substr(0, close), invocation, values);
    left.remove_prefix(close + 1);
  }
}

}  // namespace warren::ctl
