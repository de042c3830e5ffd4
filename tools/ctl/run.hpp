// Runs the tool once.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "manage/local/user_files.hpp"
#include "tools/ctl/invocation.hpp"
#include "tools/ctl/node/http_client.hpp"
#include "tools/ctl/node/node_client.hpp"

namespace warren::ctl {

// Input and output of the tool, which tests replace.
struct ToolEnvironment {
  std::string program;  // name by which the tool was called
  std::string version;
  std::function<void(std::string_view)> out;
  std::function<void(std::string_view)> err;
  PasswordReader read_password;
  std::function<std::unique_ptr<NodeClient>(const CommonOptions&)> open;
  std::function<std::unique_ptr<NodeClient>(const NodeUrl&)> open_url;
  // Reads a binary file, like read_file_bytes(). For text files, use read_text().
  std::function<FileContent(const std::string& path, std::size_t bytes_max)> read_file = {};
  // Replaces a file. Returns false if that fails.
  std::function<bool(const std::string& path, std::string_view text)> write_file = {};
  std::string plugins_file = {};  // the path of the file that lists the enabled plugins
  // Opens a TCP connection and closes it. Returns the error, or an empty string on success.
  std::function<std::string(const std::string& host, std::uint16_t port, std::int64_t timeout_ms)> try_connection = {};
  bool is_terminal = false;  // whether `out` is a terminal
  // Shows what a long command waits for, until the next output. Null if there is no terminal.
  std::function<void(std::string_view)> show_progress = {};
  // Returns the names of the nodes with a control socket on this machine.
  std::function<std::vector<std::string>()> local_nodes = {};
  // Returns the directories in which this machine's nodes may keep their data; see possible_data_directories().
  std::function<std::vector<std::string>()> data_directories = {};

  FileContent read_text(const std::string& path, std::size_t bytes_max = manage::kSettingsFileBytesMax) const {
    return to_user_text(read_file(path, bytes_max), path);
  }
};

// Runs the command in the words after the program's name. Returns the exit code.
int run(const std::vector<std::string>& words, const ToolEnvironment& environment);

}  // namespace warren::ctl
