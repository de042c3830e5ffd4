// check_port_connectivity: connects to all listeners of a node.
#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/text/json.hpp"
#include "tools/ctl/command.hpp"

namespace warren::ctl {
namespace {

// Without the brackets of an IPv6 address; empty: all addresses of the node.
std::string address_of(std::string_view interface) {
  if (interface.starts_with('[') && interface.ends_with(']')) interface = interface.substr(1, interface.size() - 2);
  return interface == "::" || interface == "0.0.0.0" ? std::string() : std::string(interface);
}

std::string describe(const JsonMap& listener) {
  return fmt::format("\nInterface: {}, port: {}, protocol: {}, purpose: {}", text_of(listener, "interface"),
                     integer_of(listener, "port").value_or(0), text_of(listener, "protocol"),
                     text_of(listener, "purpose"));
}

}  // namespace

int CommandRun::check_port_connectivity() {
  auto answer = client_.send_request({"status", {}}, timeout_ms());
  if (!answer) return print_error(answer.error());
  if (!*answer) return print_error(answer->error());
  const JsonMap* status = (**answer).if_object();
  const JsonList none;
  const JsonList& listeners = status == nullptr ? none : list_of(*status, "listeners");
  std::string host(text_of(invocation_.arguments, "address"));
  if (host.empty() && !invocation_.common.url.empty()) host = read_url(invocation_.common.url)->host;
  std::vector<std::int64_t> ports;
  std::string failed_text;
  JsonList failures;
  for (const JsonValue& listener : listeners) {
    const JsonMap& map = *listener.if_object();
    const std::int64_t port = integer_of(map, "port").value_or(0);
    const std::string own = address_of(text_of(map, "interface"));
    const std::string& target = !host.empty() ? host : own;
    const std::string error = environment_.try_connection(target.empty() ? "localhost" : target,
                                                          static_cast<std::uint16_t>(port), remaining_ms());
    ports.push_back(port);
    if (error.empty()) continue;
    failed_text += fmt::format("{} ({})", describe(map), error);
    failures.push_back(listener);
  }
  if (!failures.empty())
    return print_error(manage::AdminError{
        fmt::format("Connection to ports of the following listeners on node {} failed:{}", client_.name(), failed_text),
        manage::kUnavailable, "not_reachable", JsonMap{{"failures", std::move(failures)}}});
  std::ranges::sort(ports);
  std::string text;
  for (const std::int64_t port : ports) text += fmt::format("{}{}", text.empty() ? "" : ", ", port);
  print(JsonValue(fmt::format("Successfully connected to ports {} on node {}.", text, client_.name())));
  return manage::kOk;
}

}  // namespace warren::ctl
