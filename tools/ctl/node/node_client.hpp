// The tool's connection to a node. Tests replace it with a simulated node.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "manage/protocol/request.hpp"

namespace warren::ctl {

struct ConnectError {
  enum class Kind : std::uint8_t {
    unreachable,  // the request was not sent; `why` contains the diagnostics
    denied,       // the request was not sent, because this user may not access the node
    timed_out,
    broken,  // the connection closed before the response
  };
  Kind kind = Kind::unreachable;
  std::string why;
  bool is_starting = false;  // with `unreachable`: the node answered, but does not accept requests yet
};

class NodeClient {
 public:
  virtual ~NodeClient() = default;

  virtual const std::string& name() const = 0;
  // Sends a request to the node and waits for the result. A negative timeout disables the time limit.
  virtual Result<manage::AdminResult, ConnectError> send_request(const manage::OperationRequest& request,
                                                                 std::int64_t timeout_ms) = 0;
  // Returns the node's pid, or nullopt if it is unknown.
  virtual std::optional<std::int64_t> pid() = 0;
  virtual std::optional<std::int64_t> read_pid(const std::string& file) = 0;
  virtual bool is_running(std::int64_t process) = 0;
  virtual std::int64_t now_ms() = 0;
  virtual void pause_ms(std::int64_t time_ms) = 0;
};

}  // namespace warren::ctl
