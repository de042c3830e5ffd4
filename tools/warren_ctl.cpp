// warrenctl: runs operators' commands on a node, through its control socket or over HTTP.
#include <fcntl.h>
#include <fmt/core.h>
#include <sys/stat.h>
#include <termios.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "amqp/emulated_release.hpp"
#include "base/table_hash.hpp"
#include "base/text/utf8.hpp"
#include "manage/local/run_directory.hpp"
#include "manage/local/user_files.hpp"
#include "manage/secret/random.hpp"
#include "persist/disk/guarded_open.hpp"
#include "tools/ctl/hide_secrets.hpp"
#include "tools/ctl/node/find_node.hpp"
#include "tools/ctl/node/http_client.hpp"
#include "tools/ctl/node/socket_client.hpp"
#include "tools/ctl/node/stopped_node.hpp"
#include "tools/ctl/plugins.hpp"
#include "tools/ctl/print/progress_line.hpp"
#include "tools/ctl/rabbitmqadmin/run.hpp"
#include "tools/ctl/run.hpp"

namespace {

constexpr int kCrashed = 1;
constexpr std::chrono::seconds kProgressAfter{2};

const char* environment(const char* name) { return std::getenv(name); }

// A terminal gets a prompt, and does not show the password.
std::optional<std::string> read_password() {
  ::termios usual{};
  const bool is_terminal = ::tcgetattr(STDIN_FILENO, &usual) == 0;
  if (is_terminal) {
    ::termios hidden = usual;
    hidden.c_lflag = (usual.c_lflag & ~static_cast<::tcflag_t>(ECHO)) | ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &hidden);
    fmt::print(stderr, "Password: ");
  }
  std::string line;
  for (char letter = 0; line.size() <= warren::manage::kSettingsFileBytesMax && std::cin.get(letter) && letter != '\n';)
    line += letter;
  if (is_terminal) ::tcsetattr(STDIN_FILENO, TCSANOW, &usual);
  return line.empty() ? std::nullopt : std::optional(std::move(line));
}

// The user may name a pipe or a device, such as /dev/stdout. Root must not follow a node's user to one.
warren::persist::FileDescriptor open_output(const std::string& path, mode_t mode) {
  struct stat name {};
  struct stat target {};
  const bool is_special =
      ::lstat(path.c_str(), &name) == 0 && ::stat(path.c_str(), &target) == 0 && !S_ISREG(target.st_mode);
  if (!is_special || (::geteuid() == 0 && name.st_uid != 0))
    return warren::persist::open_guarded(path, O_WRONLY | O_CREAT, mode);
  return warren::persist::FileDescriptor(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
}

// Definitions contain password hashes and credentials, so only the owner may read the file, also if it existed.
// The list of plugins is no secret, and root writes it for the user of the node.
bool write_file(const std::string& path, std::string_view text) {
  const bool is_plugins_file = path == warren::ctl::plugins_file(environment);
  const mode_t mode = is_plugins_file ? 0644 : 0600;
  const warren::persist::FileDescriptor file = open_output(path, mode);
  struct stat about {};
  if (!file.is_open() || ::fstat(file.number(), &about) != 0) return false;
  if (S_ISREG(about.st_mode) && (::fchmod(file.number(), mode) != 0 || ::ftruncate(file.number(), 0) != 0))
    return false;
  std::FILE* const stream = ::fdopen(::dup(file.number()), "wb");
  if (stream == nullptr) return false;
  const bool is_written = std::fwrite(text.data(), 1, text.size(), stream) == text.size();
  return std::fclose(stream) == 0 && is_written;
}

void print(std::FILE* file, std::string_view text) {
  std::fwrite(text.data(), 1, text.size(), file);
  std::fflush(file);
}

std::unique_ptr<warren::ctl::NodeClient> open_node(const warren::ctl::CommonOptions& options) {
  std::vector<std::string> directories = warren::manage::run_directories(environment);
  std::string node = warren::ctl::resolve_node_name(options.node, options.has_long_names, environment, directories);
  auto port = options.node.empty() && node == warren::manage::default_node_name()
                  ? std::nullopt
                  : warren::ctl::find_cluster_port(node, options.cookie, environment);
  return std::make_unique<warren::ctl::SocketNodeClient>(std::move(node), std::move(directories), std::move(port));
}

std::vector<std::string> local_nodes() { return warren::ctl::all_nodes(warren::manage::run_directories(environment)); }

// In a pipe, another program may write to the terminal at any time.
bool can_draw_progress() {
  const char* terminal = environment("TERM");
  return ::isatty(STDOUT_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1 &&
         (terminal == nullptr || std::string_view(terminal) != "dumb");
}

std::string base_name(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// Scripts compare the version of RabbitMQ's tools.
std::string version_of(const std::string& program) {
  return std::string(program.starts_with("rabbitmq") ? warren::kEmulatedRelease : WARREN_VERSION);
}

}  // namespace

int main(int argc, char** argv) {
  const std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
  warren::ctl::hide_secrets({argv + std::min(argc, 1), argv + argc});
  warren::set_table_hash_key(warren::manage::random_value<warren::RandomKey>());
  const std::string program = argc > 0 ? base_name(argv[0]) : "warrenctl";
  warren::ctl::ProgressLine progress([](std::string_view text) { print(stderr, text); }, kProgressAfter);
  std::function<void(std::string_view)> show_progress;
  if (can_draw_progress()) show_progress = [&progress](std::string_view text) { progress.show(text); };
  const warren::ctl::ToolEnvironment tool_environment{
      .program = program,
      .version = version_of(program),
      .out =
          [&progress](std::string_view text) {
            progress.hide();
            print(stdout, text);
          },
      .err =
          [&progress](std::string_view text) {
            progress.hide();
            print(stderr, warren::printable_lines(text));
          },
      .read_password = read_password,
      .open = open_node,
      .open_url = [](const warren::ctl::NodeUrl& url) { return std::make_unique<warren::ctl::HttpNodeClient>(url); },
      .read_file = warren::manage::read_file_bytes,
      .write_file = write_file,
      .plugins_file = warren::ctl::plugins_file(environment),
      .try_connection = warren::ctl::try_connection,
      .is_terminal = ::isatty(STDOUT_FILENO) == 1,
      .show_progress = show_progress,
      .local_nodes = local_nodes,
      .data_directories = [] { return warren::ctl::possible_data_directories(environment); },
  };
  try {
    if (program == warren::ctl::rabbitmqadmin::kProgram)
      return warren::ctl::rabbitmqadmin::run(words, tool_environment, environment("HOME"));
    return warren::ctl::run(words, tool_environment);
  } catch (const std::exception& error) {
    progress.hide();
    fmt::print(stderr, "Error:\n{}\n", error.what());
    return kCrashed;
  }
}
