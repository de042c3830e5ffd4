// warren: runs one node of the broker.
#include <fmt/core.h>
#include <malloc.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <exception>
#include <filesystem>
#include <string>
#include <vector>

#include "base/table_hash.hpp"
#include "manage/local/run_directory.hpp"
#include "manage/local/user_files.hpp"
#include "manage/secret/random.hpp"
#include "server/abort_report.hpp"
#include "server/descriptor_limit.hpp"
#include "server/log/log_outputs.hpp"
#include "server/named_files.hpp"
#include "server/run_node.hpp"
#include "server/settings/settings.hpp"
#include "server/signals.hpp"

namespace {

// Exit codes as in sysexits.h.
constexpr int kUsage = 64;
constexpr int kUnavailable = 69;

warren::FileContent read_file(const std::string& path) {
  return warren::manage::read_file_bytes(path, warren::manage::kSettingsFileBytesMax);
}

std::vector<std::string> list_directory(const std::string& path) {
  std::vector<std::string> files;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path, error), end; !error && at != end; at.increment(error))
    files.push_back(at->path().string());
  return files;
}

const char* environment(const char* name) { return std::getenv(name); }

std::vector<std::string> list_variables() {
  std::vector<std::string> names;
  for (char** at = environ; *at != nullptr; ++at) names.emplace_back(*at, std::strcspn(*at, "="));
  return names;
}

int report_error(const std::string& message, int code) {
  const std::string_view prefix = warren::server::console_prefix(warren::LogLevel::error);
  std::string text = "warren: ";
  for (const char c : message) (text += c) += c == '\n' ? prefix : std::string_view();
  fmt::print(stderr, "{}{}\n", prefix, text);
  return code;
}

// For --check-config. Unusable files are no error: a configuration may be checked on another host, or before its
// certificates are installed.
int report_valid(const warren::server::Settings& settings) {
  if (const std::string missing = warren::server::check_certificate_settings(settings); !missing.empty())
    return report_error(missing, kUsage);
  for (const std::string& notice : settings.notices) fmt::print("{}\n", notice);
  const std::vector<std::string> unusable = warren::server::check_named_files(settings);
  for (const std::string& error : unusable) fmt::print("{}\n", error);
  fmt::print("{}: the configuration is valid{}\n", settings.config_file,
             unusable.empty() ? "" : ", but some of the files that it refers to cannot be used");
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  warren::set_table_hash_key(warren::manage::random_value<warren::RandomKey>());
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  for (const std::string& argument : arguments) {
    if (argument == "--help" || argument == "--help-settings") {
      fmt::print("{}", argument == "--help" ? warren::server::usage() : warren::server::settings_help());
      return 0;
    }
    if (argument == "--version") {
      fmt::print("warren {}\n", WARREN_VERSION);
      return 0;
    }
  }
  const auto read_settings = [&arguments] {
    return warren::server::read_settings(arguments, {read_file, list_directory, environment, list_variables},
                                         warren::manage::default_node_name());
  };
  auto settings = read_settings();
  if (!settings) return report_error(settings.error(), kUsage);
  if (settings->checks_config) return report_valid(*settings);
  // A closed log pipe or terminal must not end the broker.
  std::signal(SIGPIPE, SIG_IGN);
  warren::server::block_signals();
  warren::server::report_aborts();
  warren::server::reserve_descriptors();
  // glibc merges all blocks of its fast bins in one later malloc(). After another thread has freed a long list, that
  // would occupy a shard for more than 100 ms.
  ::mallopt(M_MXFAST, 0);
  int code = 0;
  try {
    warren::server::run_node(*settings, read_settings);
  } catch (const std::exception& error) { code = report_error(error.what(), kUnavailable); }
  warren::manage::remove_own_pid(settings->pid_file);
  return code;
}
