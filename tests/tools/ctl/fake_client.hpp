// A node whose responses the test sets, and functions that run the tool on it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tools/ctl/run.hpp"

namespace warren::ctl::testing {

using manage::AdminError;
using manage::AdminResult;
using manage::OperationRequest;
using Response = Result<AdminResult, ConnectError>;

struct FakeNode {
  std::string name = "a@h";
  std::string program = "warrenctl";
  std::string url = {};                                      // "USER at HOST:PORT", if the node was reached by URL
  std::function<Response(const OperationRequest&)> respond;  // if null, `responses` are used in order
  std::deque<Response> responses;
  std::vector<OperationRequest> requests;
  std::optional<std::int64_t> pid = 4242;
  std::int64_t exits_at_ms = 0;                   // when the simulated process exits
  std::int64_t now_ms = 0;                        // advanced by pauses
  std::map<std::string, std::string> files = {};  // the tool's files, by path; "-" is standard input
  std::vector<std::string> connections = {};      // "HOST:PORT" of tested listeners
  std::uint16_t closed_port = 0;                  // refuses connections
  std::vector<std::string> progress = {};         // what a terminal would have shown
};

class FakeNodeClient : public NodeClient {
 public:
  explicit FakeNodeClient(FakeNode& node) : node_(node) {}

  const std::string& name() const override { return node_.name; }
  Response send_request(const OperationRequest& request, std::int64_t) override {
    node_.requests.push_back(request);
    if (node_.respond) return node_.respond(request);
    if (node_.responses.empty()) return ConnectError{ConnectError::Kind::unreachable, "DIAGNOSTICS\n"};
    Response response = std::move(node_.responses.front());
    node_.responses.pop_front();
    return response;
  }
  std::optional<std::int64_t> pid() override { return node_.pid; }
  std::optional<std::int64_t> read_pid(const std::string& file) override {
    return file == "good.pid" ? node_.pid : std::nullopt;
  }
  bool is_running(std::int64_t) override { return node_.now_ms < node_.exits_at_ms; }
  std::int64_t now_ms() override { return node_.now_ms; }
  void pause_ms(std::int64_t time_ms) override { node_.now_ms += time_ms; }

 private:
  FakeNode& node_;
};

struct ToolOutput {
  int code = 0;
  std::string out;
  std::string err;
};

// Requires: no word contains a blank.
inline std::vector<std::string> split(std::string_view line) {
  std::vector<std::string> words;
  while (!line.empty()) {
    const std::size_t end = std::min(line.find(' '), line.size());
    if (end > 0) words.emplace_back(line.substr(0, end));
    line.remove_prefix(std::min(end + 1, line.size()));
  }
  return words;
}

inline ToolOutput run_arguments(FakeNode& node, const std::vector<std::string>& words,
                                std::optional<std::string> password = std::nullopt) {
  ToolOutput printed;
  const ToolEnvironment environment{
      .program = node.program,
      .version = "0.1.0",
      .out = [&](std::string_view text) { printed.out += text; },
      .err = [&](std::string_view text) { printed.err += text; },
      .read_password = [&] { return password; },
      .open =
          [&](const CommonOptions& options) {
            if (!options.node.empty()) node.name = options.node;
            return std::make_unique<FakeNodeClient>(node);
          },
      .open_url =
          [&](const NodeUrl& url) {
            node.url = url.user + " at " + url.host + ":" + std::to_string(url.port);
            return std::make_unique<FakeNodeClient>(node);
          },
      .read_file = [&](const std::string& path, std::size_t) -> FileContent {
        const auto found = node.files.find(path);
        if (found == node.files.end()) return FileError{FileError::Kind::missing, "cannot read " + path};
        return found->second;
      },
      .write_file =
          [&](const std::string& path, std::string_view text) {
            if (path.starts_with("/missing/")) return false;
            node.files[path] = text;
            return true;
          },
      .plugins_file = "plugins",
      .try_connection = [&](const std::string& host, std::uint16_t port, std::int64_t) -> std::string {
        node.connections.push_back(host + ":" + std::to_string(port));
        return port == node.closed_port ? "refused" : "";
      },
      .show_progress = [&](std::string_view text) { node.progress.emplace_back(text); },
      .local_nodes = [&] { return std::vector<std::string>{node.name}; },
  };
  printed.code = run(words, environment);
  return printed;
}

inline ToolOutput run_line(FakeNode& node, std::string_view line, std::optional<std::string> password = std::nullopt) {
  return run_arguments(node, split(line), std::move(password));
}

}  // namespace warren::ctl::testing
