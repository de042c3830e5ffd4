#include "tools/ctl/node/find_node.hpp"

#include <fmt/core.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace warren::ctl {
namespace {

bool exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

std::string joined(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) (out += out.empty() ? "" : ", ") += text;
  return out.empty() ? "none" : out;
}

std::string process_text(std::string_view node, const std::string& directory) {
  const std::string path = manage::pid_path(directory, node);
  const auto pid = manage::read_pid(path);
  if (!pid) return fmt::format("  * process: no pid in {}\n", path);
  return fmt::format("  * process {} (from {}): {}\n", *pid, path,
                     manage::is_process_running(*pid) ? "running" : "not running at all");
}

std::string with_host(const std::string& named, bool long_names, const std::vector<std::string>& directories) {
  if (named.find('@') != std::string::npos) return named;
  const std::string default_name = manage::default_node_name();
  const std::string host = default_name.substr(default_name.find('@') + 1);
  const std::string as_long = fmt::format("{}@{}", named, host);
  const std::string as_short = fmt::format("{}@{}", named, host.substr(0, host.find('.')));
  for (const std::string& name : {long_names ? as_long : as_short, as_long, as_short, named})
    if (!find_run_directory(name, directories).empty()) return name;
  if (named == "rabbit" && !find_run_directory(default_name, directories).empty()) return default_name;
  return long_names ? as_long : as_short;
}

std::string owner_of_file(const std::string& path) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return "another user";
  const passwd* user = ::getpwuid(status.st_uid);
  return user == nullptr ? fmt::format("user {}", status.st_uid) : fmt::format("user '{}'", user->pw_name);
}

}  // namespace

std::vector<std::string> all_nodes(const std::vector<std::string>& directories) {
  std::vector<std::string> nodes;
  for (const std::string& directory : directories)
    for (std::string& node : manage::nodes_in(directory)) nodes.push_back(std::move(node));
  return nodes;
}

std::string resolve_node_name(const std::string& named, bool long_names, manage::GetEnv environment,
                              const std::vector<std::string>& directories) {
  const char* setting = environment("RABBITMQ_USE_LONGNAME");
  long_names |= setting != nullptr && std::string_view(setting) == "true";
  if (!named.empty()) return with_host(named, long_names, directories);
  for (const char* variable : {"WARREN_NODENAME", "RABBITMQ_NODE_NAME", "RABBITMQ_NODENAME"})
    if (const char* name = environment(variable); name != nullptr && *name != 0)
      return with_host(name, long_names, directories);
  const std::vector<std::string> nodes = all_nodes(directories);
  return nodes.size() == 1 ? nodes.front() : manage::default_node_name();
}

std::string find_run_directory(std::string_view node, const std::vector<std::string>& directories) {
  for (const std::string& directory : directories)
    if (manage::is_private(directory) &&
        (exists(manage::socket_path(directory, node)) || exists(manage::pid_path(directory, node))))
      return directory;
  return {};
}

std::string diagnostics(std::string_view node, std::string_view why, const std::vector<std::string>& directories) {
  const std::string directory = find_run_directory(node, directories);
  std::string text = fmt::format(
      "Error: unable to perform an operation on node '{}'. Please see diagnostics information and suggestions "
      "below.\n\n"
      "Most common reasons for this are:\n\n"
      " * The node is not running\n"
      " * The node is running under a different name, or on another machine and this machine lacks the cluster secret\n"
      " * The node's control socket belongs to another user, or is in a directory that was not searched\n\n"
      "DIAGNOSTICS\n===========\n\n"
      "attempted to contact: [{}]\n\n{}:\n",
      node, node, node);
  if (directory.empty())
    text += "  * not running at all, apparently: no control socket or pid file was found\n";
  else
    text +=
        fmt::format("  * socket {}: {}\n", manage::socket_path(directory, node), why) + process_text(node, directory);
  text += fmt::format("  * nodes with a control socket on this machine: {}\n\n", joined(all_nodes(directories)));
  text += fmt::format("suggestion: start the node, or select another node with -n\n\n");
  return text + fmt::format("Current node details:\n * user: {}\n * directories searched: {}\n", ::getuid(),
                            joined(directories));
}

std::string find_closed_directory(const std::vector<std::string>& directories) {
  for (const std::string& directory : directories)
    if (manage::is_private(directory) && ::access(directory.c_str(), X_OK) != 0 && errno == EACCES) return directory;
  return {};
}

std::string permission_error(std::string_view node, const std::string& path) {
  return fmt::format(
      "Error: unable to perform an operation on node '{}': permission denied.\n\n"
      "The current user cannot open {}, which belongs to {}.\n"
      "Run the command as that user or with sudo, or use --url with an administrator's credentials.\n",
      node, path, owner_of_file(path));
}

}  // namespace warren::ctl
