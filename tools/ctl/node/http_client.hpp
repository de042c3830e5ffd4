// Connects to a node over HTTP, also on another machine.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "base/text/url.hpp"
#include "tools/ctl/node/node_client.hpp"

namespace warren::ctl {

struct NodeUrl {
  std::string host;
  std::uint16_t port = 15672;
  std::string user = "guest";
  std::string password = "guest";
  bool has_tls = false;
  std::string ca_file = {};  // if empty, the system's certificate authorities are used
  std::string prefix = {};   // the URL path prefix of all requests
};

// Extracts the address and credentials from the URL. Returns nullopt if its host or user is empty.
std::optional<NodeUrl> node_at(const Url& url);
// Parses http://[USER:PASSWORD@]HOST[:PORT][/]; user and password may contain %XX.
Result<NodeUrl, std::string> read_url(const std::string& text);

struct ReceivedResponse {
  unsigned status = 0;
  std::string body;
};
enum class HttpMethod : std::uint8_t { get, put, post, remove };
// Sends a request whose body is JSON or empty. Any HTTP status counts as a response. Errors carry the system's message.
Result<ReceivedResponse, ConnectError> send_http(const NodeUrl& url, HttpMethod method, std::string_view path,
                                                 std::string body, std::int64_t timeout_ms);
// Sends a GET, or a POST if there is a body.
Result<ReceivedResponse, ConnectError> send_http(const NodeUrl& url, std::string_view path, std::string body,
                                                 std::int64_t timeout_ms);

class HttpNodeClient : public NodeClient {
 public:
  explicit HttpNodeClient(NodeUrl url);

  // Returns HOST:PORT.
  const std::string& name() const override { return name_; }
  Result<manage::AdminResult, ConnectError> send_request(const manage::OperationRequest& request,
                                                         std::int64_t timeout_ms) override;
  // Always returns nullopt: the node may be on another machine, so its pid is of no use.
  std::optional<std::int64_t> pid() override { return std::nullopt; }
  std::optional<std::int64_t> read_pid(const std::string&) override { return std::nullopt; }
  bool is_running(std::int64_t) override { return false; }
  std::int64_t now_ms() override;
  void pause_ms(std::int64_t time_ms) override;

 private:
  NodeUrl url_;
  std::string name_;
};

// Tests whether a TCP connection can be opened. Returns the error, or an empty string on success. A negative timeout
// disables the time limit.
std::string try_connection(const std::string& host, std::uint16_t port, std::int64_t timeout_ms);

}  // namespace warren::ctl
