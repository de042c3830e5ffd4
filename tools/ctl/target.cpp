#include "tools/ctl/target.hpp"

#include <fmt/core.h>

#include "base/text/url.hpp"
#include "manage/core/problem.hpp"
#include "tools/ctl/node/http_client.hpp"

namespace warren::ctl {
namespace {

// Ends with a space; empty if the operator has named no target.
std::string target_options(const CommonOptions& options) {
  if (options.url.empty()) return options.node.empty() ? "" : fmt::format("-n {} ", manage::shell_word(options.node));
  const Result<NodeUrl, std::string> url = read_url(options.url);
  if (!url) return {};
  const NodeUrl usual;
  const bool is_guest = url->user == usual.user && url->password == usual.password;
  const std::string login = is_guest ? "" : encode_percent(url->user) + ":PASSWORD@";
  const std::string host = url->host.find(':') == std::string::npos ? url->host : '[' + url->host + ']';
  return fmt::format("--url {} ",
                     manage::shell_word(fmt::format("http://{}{}:{}{}", login, host, url->port, url->prefix)));
}

void readdress(JsonValue& value, const std::string& from, const std::string& to) {
  if (!value.is_string()) return;
  std::string text(value.get_string());
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
  value = text;
}

}  // namespace

std::string with_target(std::string text, const CommonOptions& options) {
  const std::string target = target_options(options);
  for (const std::string_view start : {"'warrenctl ", ": warrenctl "})
    for (std::size_t at = 0; (at = text.find(start, at)) != std::string::npos;) {
      at += start.size();
      if (text.compare(at, 1, "-") != 0) text.insert(at, target);
    }
  return text;
}

void add_target(JsonMap& report, const CommonOptions& options) {
  if (options.url.empty()) return;
  const std::string from = fmt::format("warrenctl -n {} ", manage::shell_word(text_of(report, "node")));
  const std::string to = "warrenctl " + target_options(options);
  readdress(report["message"], from, to);
  if (JsonList* problems = report["problems"].if_array())
    for (JsonValue& problem : *problems)
      for (JsonValue& remedy : problem.at("remedies").as_array())
        for (JsonValue& command : remedy.at("commands").as_array()) readdress(command, from, to);
}

}  // namespace warren::ctl
