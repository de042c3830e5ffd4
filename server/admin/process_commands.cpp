#include "server/admin/process_commands.hpp"

#include <fmt/core.h>
#include <malloc.h>
#include <openssl/ssl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fstream>
#include <iterator>
#include <memory>
#include <variant>

#include "manage/core/errors.hpp"
#include "server/amqp_listeners.hpp"
#include "server/log/log_writer.hpp"
#include "server/settings/effective_settings.hpp"
#include "server/settings/values.hpp"
#include "server/shard_thread.hpp"

namespace warren::server {
namespace {

JsonMap named_value(std::string_view name, std::string_view value) { return {{"name", name}, {"value", value}}; }

JsonValue settings_rows(const Settings& settings) {
  JsonList rows;
  for (const auto& [name, value] : effective_settings(settings)) rows.emplace_back(named_value(name, value));
  return rows;
}

bool is_secret(std::string_view variable) {
  return std::ranges::any_of(std::initializer_list<std::string_view>{"PASS", "COOKIE", "SECRET", "pass", "cookie"},
                             [variable](std::string_view part) { return variable.find(part) != variable.npos; });
}

JsonValue environment_rows() {
  JsonList rows;
  for (char** at = environ; at != nullptr && *at != nullptr; ++at) {
    const std::string_view variable = *at;
    if (!variable.starts_with("RABBITMQ_") && !variable.starts_with("WARREN_")) continue;
    const std::size_t equals = std::min(variable.find('='), variable.size());
    const std::string_view name = variable.substr(0, equals);
    // Arguments for Erlang may have the cookie and passwords.
    rows.emplace_back(named_value(name, is_secret(name.ends_with("_ARGS") ? variable : name)
                                            ? "(hidden)"
                                            : variable.substr(std::min(equals + 1, variable.size()))));
  }
  std::ranges::sort(rows, {}, [](const JsonValue& row) { return row.at("name").as_string(); });
  return rows;
}

JsonValue command_line() {
  std::ifstream file("/proc/self/cmdline", std::ios::binary);
  std::string text{std::istreambuf_iterator<char>(file), {}};
  if (text.ends_with('\0')) text.pop_back();
  std::ranges::replace(text, '\0', ' ');
  return JsonValue(text);
}

JsonValue cipher_suites() {
  const std::unique_ptr<SSL_CTX, void (*)(SSL_CTX*)> context(SSL_CTX_new(TLS_server_method()), SSL_CTX_free);
  const STACK_OF(SSL_CIPHER)* ciphers = context ? SSL_CTX_get_ciphers(context.get()) : nullptr;
  std::string text;
  for (int at = 0; ciphers != nullptr && at < sk_SSL_CIPHER_num(ciphers); ++at)
    (text += at == 0 ? "" : "\n") += SSL_CIPHER_get_name(sk_SSL_CIPHER_value(ciphers, at));
  return JsonValue(text);
}

// Returns where the last lines begin.
std::size_t start_of_lines(std::string_view text, std::size_t lines) {
  std::size_t at = text.ends_with('\n') ? text.size() - 1 : text.size();
  for (; lines > 0; --lines) {
    const std::size_t end = at == 0 ? std::string_view::npos : text.rfind('\n', at - 1);
    if (end == std::string_view::npos) return 0;
    at = end;
  }
  return at + 1;
}

// `begin`: the position of the text in the log.
JsonMap complete_lines(std::string text, std::uint64_t begin, const manage::ReadLog& wanted) {
  // The last line may not be complete yet.
  text.resize(text.rfind('\n') + 1);
  const std::uint64_t offset = begin + text.size();
  if (!wanted.offset) text.erase(0, start_of_lines(text, wanted.lines));
  if (text.ends_with('\n')) text.pop_back();
  return JsonMap{{"message", text}, {"offset", offset}};
}

}  // namespace

Result<JsonMap, std::string> read_log(const std::string& path, const manage::ReadLog& wanted) {
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  if (!file) return fmt::format("cannot read the log file {}: {}", path, std::strerror(errno));
  const auto size = static_cast<std::uint64_t>(file.tellg());
  constexpr std::uint64_t kPart = manage::ReadLog::kBytesMax;
  const std::uint64_t before_end = size - std::min(size, kPart);
  // A shorter file than before is a new one.
  const std::uint64_t begin = !wanted.offset ? before_end : *wanted.offset > size ? 0 : *wanted.offset;
  std::string text(std::min(kPart, size - begin), '\0');
  file.seekg(static_cast<std::streamoff>(begin));
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  return complete_lines(std::move(text), begin, wanted);
}

manage::NodeReply ProcessCommands::run(const manage::ProcessCommand& command) {
  return std::visit([this](const auto& any) { return on(any); }, command);
}

manage::NodeReply ProcessCommands::on(const manage::RotateLogs&) {
  log_.configure(log_.settings());
  return Done{};
}

manage::NodeReply ProcessCommands::on(const manage::SetLogLevel& command) {
  LogSettings settings = log_.settings();
  LogLevel level{};
  if (!parse_log_level(command.level, level))
    return manage::invalid_argument(fmt::format(
        "unknown log level '{}': use debug, info, notice, warning, error, critical or none", command.level));
  if (command.category.empty() || command.category == "default") {
    settings.level = level;
    if (command.category.empty()) settings.categories.clear();
  } else {
    settings.categories[command.category] = level;
  }
  // Otherwise the limits of the outputs could leave the lines out.
  settings.console_level = std::min(settings.console_level, level);
  settings.file_level = std::min(settings.file_level, level);
  log_.configure(settings);
  return Done{};
}

manage::NodeReply ProcessCommands::on(const manage::SetConsumerTimeout& command) {
  Settings settings = settings_;
  if (const auto applied = apply_setting(settings, "consumer_timeout", command.value); !applied)
    return manage::invalid_argument(applied.error());
  consumer_timeout_ms_ = settings.session.consumer_timeout_ms;
  for (const std::unique_ptr<ShardThread>& thread : threads_)
    thread->post_input(shard::SetConsumerTimeout{consumer_timeout_ms_});
  return Done{};
}

manage::NodeReply ProcessCommands::on(const manage::ReloadConfiguration&) {
  ::kill(::getpid(), SIGHUP);
  return Done{};
}

manage::NodeReply ProcessCommands::on(const manage::ReadLog& command) {
  const std::string& path = log_.settings().file;
  if (path.empty() && !log_.settings().console)
    return manage::AdminError{
        "the node is not logging to a file or to the console", manage::kUnavailable, "no_log_file", {}};
  if (path.empty()) {
    RecentLog recent = log_.recent();
    recent.skip_to(command.offset.value_or(0));
    return manage::JsonReply{complete_lines(std::move(recent.text), recent.begin, command)};
  }
  auto text = read_log(path, command);
  if (!text) return manage::AdminError{text.error(), manage::kUnavailable, "no_log_file", {}};
  return manage::JsonReply{*std::move(text)};
}

manage::NodeReply ProcessCommands::on(const manage::ReleaseMemory&) {
  ::malloc_trim(0);
  return Done{};
}

manage::NodeReply ProcessCommands::on(const manage::AcceptClients& command) {
  if (command.on)
    listeners_.resume();
  else
    listeners_.suspend();
  if (std::string why = listeners_.error(); !why.empty())
    return manage::AdminError{std::move(why), manage::kUnavailable, "listener_failed", {}};
  return Done{};
}

manage::NodeReply ProcessCommands::on(const manage::GetProcessInfo& command) {
  switch (command.info) {
    case manage::ProcessInfo::settings: {
      Settings settings = settings_;
      settings.log = log_.settings();
      settings.session.consumer_timeout_ms = consumer_timeout_ms_;
      return manage::JsonReply{settings_rows(settings)};
    }
    case manage::ProcessInfo::environment: return manage::JsonReply{environment_rows()};
    case manage::ProcessInfo::command_line: return manage::JsonReply{command_line()};
    case manage::ProcessInfo::cipher_suites: return manage::JsonReply{cipher_suites()};
    case manage::ProcessInfo::tls_versions: return manage::JsonReply{JsonValue("tlsv1.3\ntlsv1.2")};
  }
  return Done{};
}

}  // namespace warren::server
