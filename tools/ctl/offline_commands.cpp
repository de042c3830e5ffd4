#include "tools/ctl/offline_commands.hpp"

#include <arpa/inet.h>
#include <fmt/core.h>
#include <netdb.h>

#include <array>
#include <memory>
#include <string>
#include <string_view>

#include "base/password.hpp"
#include "manage/secret/random.hpp"
#include "persist/disk/backup.hpp"
#include "tools/ctl/banner.hpp"
#include "tools/ctl/completion.hpp"
#include "tools/ctl/help/candidates.hpp"
#include "tools/ctl/plugins.hpp"
#include "tools/ctl/usage.hpp"

namespace warren::ctl {
namespace {

using TextOrError = Result<std::string, UsageError>;

UsageError bad_argument(std::string_view why) { return {fmt::format("Error:\n{}\n", why), manage::kDataError}; }

TextOrError hashed_password(const Invocation& invocation) {
  const std::string_view algorithm = text_of(invocation.arguments, "hashing_algorithm");
  const bool is_slow = algorithm == "pbkdf2_sha256" || algorithm == kPasswordPbkdf2;
  if (!is_slow && !algorithm.empty() && algorithm != "sha256" && algorithm != kPasswordSha256)
    return bad_argument(fmt::format("unknown hashing algorithm '{}': use sha256 or pbkdf2_sha256", algorithm));
  const std::string_view password = text_of(invocation.arguments, "password");
  if (password.empty()) return bad_argument("the password must not be empty");
  const std::string hash = hash_password(password, manage::random_value<std::uint32_t>());
  return is_slow ? slow_hash_of(hash, manage::random_value<SlowHashSalt>()) : hash;
}

TextOrError addresses(const Invocation& invocation) {
  const std::string_view family = text_of(invocation.arguments, "address_family");
  if (!family.empty() && family != "ipv4" && family != "ipv6")
    return bad_argument(fmt::format("unknown address family '{}': use ipv4 or ipv6", family));
  addrinfo wanted{};
  wanted.ai_family = family == "ipv4" ? AF_INET : family == "ipv6" ? AF_INET6 : AF_UNSPEC;
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string host(text_of(invocation.arguments, "hostname"));
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &wanted, &found); error != 0)
    return UsageError{fmt::format("Error:\n{}: {}\n", host, ::gai_strerror(error)), manage::kUnavailable};
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  std::string text;
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    std::array<char, NI_MAXHOST> address{};
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, address.data(), address.size(), nullptr, 0, NI_NUMERICHOST) == 0)
      (text += text.empty() ? "" : "\n") += address.data();
  }
  return text;
}

// Returns the part of a backup's description that names the queues omitted by --skip-unavailable, or an empty string.
std::string_view skipped_queues(std::string_view contents) {
  contents = contents.substr(0, contents.find("\nvhost\tname\t"));
  const std::size_t start = contents.find("\nThe messages of the following queues were skipped:");
  return start == contents.npos ? std::string_view() : contents.substr(start);
}

TextOrError restore(const Invocation& invocation) {
  const std::string directory(text_of(invocation.arguments, "directory"));
  const std::string data_dir(text_of(invocation.arguments, "data_directory"));
  const bool only_checks = data_dir.empty() || invocation.common.is_dry_run;
  const auto backup = only_checks ? persist::check_backup(directory) : persist::restore_backup(directory, data_dir);
  if (!backup) return bad_argument(backup.error().message);
  if (only_checks)
    return fmt::format("The backup in {} is intact. Nothing was restored.\n{}", directory, backup->contents);
  if (backup->kind == persist::BackupKind::node)
    return fmt::format("The single-node backup was restored to {}. Start the node under its original name.", data_dir);
  return fmt::format(
      "The backup was restored to {}. Start one node on that directory, under any name: it forms a new cluster with "
      "all queues. Then join the other nodes to it.{}",
      data_dir, skipped_queues(backup->contents));
}

TextOrError completion(const Invocation& invocation) {
  const std::string_view script = completion_script(text_of(invocation.arguments, "shell"));
  if (script.empty()) return bad_argument("completion is available only for bash, zsh and fish");
  return std::string(script);
}

std::string autocomplete(const Invocation& invocation, const ToolEnvironment& environment) {
  if (flag_of(invocation.arguments, "line")) {
    const FileContent line = environment.read_text(std::string(kStandardInput));
    return completion_candidates(line ? *line : "", environment);
  }
  return commands_with_prefix(environment.program, text_of(invocation.arguments, "prefix"));
}

}  // namespace

std::optional<int> run_offline(const Invocation& invocation, const ToolEnvironment& environment) {
  const std::string_view name = invocation.operation->name;
  TextOrError text = std::string();
  if (name == "hash_password") {
    text = hashed_password(invocation);
  } else if (name == "resolve_hostname") {
    text = addresses(invocation);
  } else if (name == "list_hashes") {
    text = fmt::format("{}\n{}\n{}\n{}", kPasswordSha256, kPasswordSha512, kPasswordMd5, kPasswordPbkdf2);
  } else if (name == "erlang_version") {
    text = std::string("none: Warren does not run on Erlang");
  } else if (name == "autocomplete") {
    text = autocomplete(invocation, environment);
  } else if (name == "restore") {
    text = restore(invocation);
  } else if (name == "manual") {
    text = manual_page(environment.program, environment.version);
  } else if (name == "completion") {
    text = completion(invocation);
  } else {
    for (const manage::Operation& command : plugin_commands())
      if (command.name == name) return run_plugin_command(invocation, environment);
    return std::nullopt;
  }
  if (!text) {
    environment.err(text.error().text);
    return text.error().code;
  }
  const bool has_banner = !invocation.operation->banner.empty() && !invocation.common.quiet;
  if (has_banner && invocation.common.format != Format::json) environment.out(banner(invocation, {}) + '\n');
  if (!text->empty() && !text->ends_with('\n')) *text += '\n';
  environment.out(*text);
  return manage::kOk;
}

}  // namespace warren::ctl
