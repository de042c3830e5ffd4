#include "tools/ctl/common_options.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

namespace warren::ctl {
namespace {

constexpr double kTimeoutMax_s = 1e9;

std::optional<Format> format_named(std::string_view name) {
  for (const auto& [known, format] :
       {std::pair{"table", Format::table}, std::pair{"pretty_table", Format::pretty_table},
        std::pair{"json", Format::json}, std::pair{"csv", Format::csv}, std::pair{"erlang", Format::erlang}})
    if (name == known) return format;
  return std::nullopt;
}

std::optional<double> seconds(std::string_view text) {
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || !(number >= 0) || number > kTimeoutMax_s)
    return std::nullopt;
  return number;
}

}  // namespace

std::optional<ParsedOption> parse_option(std::string_view word) {
  if (word.size() < 2 || word[0] != '-' || word == "--") return std::nullopt;
  ParsedOption option;
  option.is_short = word[1] != '-';
  word.remove_prefix(option.is_short ? 1 : 2);
  const std::size_t equals = word.find('=');
  option.has_value = equals != std::string_view::npos;
  option.name = std::string(word.substr(0, equals));
  if (option.has_value) option.value = std::string(word.substr(equals + 1));
  if (!option.is_short) std::ranges::replace(option.name, '-', '_');
  return option;
}

const std::vector<manage::Option>& common_options() {
  static const std::vector<manage::Option> kAll{
      {"node", 'n', "node", "the node to connect to"},
      {"url", 0, "url", "connect over HTTP instead: http://USER:PASSWORD@HOST:PORT"},
      {"timeout", 't', "seconds", "how long to wait; 0 does not wait at all"},
      {"quiet", 'q', "", "suppress informational messages"},
      {"silent", 's', "", "suppress informational messages and table headers"},
      {"formatter", 0, "format", "table, pretty_table, json, csv or erlang"},
      {"no_table_headers", 0, "", "omit table headers"},
      {"longnames", 'l', "", "use this machine's fully qualified hostname if the node name has no host"},
      {"printer", 0, "printer", "stdio, or file with --file"},
      {"file", 0, "file", "write the output to this file"},
      {"dry_run", 0, "", "only print what would be done"},
      {"script_name", 0, "name", "ignored; accepted for compatibility"},
      {"erlang_cookie", 0, "secret", "the cluster secret, needed on a machine that is not running a node"},
      {"print_stacktrace", 0, "", "ignored; accepted for compatibility"},
      {"aliases_file", 0, "file", "ignored; accepted for compatibility"},
      {"help", '?', "", "show this help"},
  };
  return kAll;
}

bool is_shown_option(const manage::Option& option) {
  constexpr std::string_view kShown[] = {"node", "url", "timeout", "quiet", "silent", "formatter", "help"};
  return std::ranges::count(kShown, option.name) != 0;
}

std::optional<std::string> set_common(const manage::Option& option, const std::string& value, CommonOptions& common) {
  if (option.name == "node") {
    common.node = value;
  } else if (option.name == "url") {
    common.url = value;
  } else if (option.name == "erlang_cookie") {
    common.cookie = value;
  } else if (option.name == "quiet") {
    common.quiet = true;
  } else if (option.name == "silent") {
    common.quiet = true;
    common.headers = false;
  } else if (option.name == "no_table_headers") {
    common.headers = false;
  } else if (option.name == "longnames") {
    common.has_long_names = true;
  } else if (option.name == "dry_run") {
    common.is_dry_run = true;
  } else if (option.name == "file") {
    common.file = value;
  } else if (option.name == "printer") {
    if (value != "stdio" && value != "file") return fmt::format("--printer takes stdio or file, not '{}'", value);
  } else if (option.name == "timeout") {
    common.timeout_s = seconds(value);
    if (!common.timeout_s) return fmt::format("--timeout takes a number of seconds, not '{}'", value);
  } else if (option.name == "formatter") {
    const std::optional<Format> format = format_named(value);
    if (!format) return fmt::format("--formatter takes table, pretty_table, json, csv or erlang, not '{}'", value);
    common.format = *format;
  }
  return std::nullopt;
}

}  // namespace warren::ctl
