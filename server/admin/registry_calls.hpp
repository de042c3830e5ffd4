// Sends the registry calls of administrative requests to the node's registry, as client number zero.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "registry/requests.hpp"

namespace warren::server {

// Makes registry calls for administrative requests. Runs on the thread of the first shard, where it also calls its
// handlers.
class RegistryCalls {
 public:
  // `submit` passes the request on to the registry in a later turn of the thread.
  explicit RegistryCalls(std::function<void(registry::Request)> submit) : submit_(std::move(submit)) {}

  // Runs the call with the permissions of the user.
  void run(registry::Call call, access::PrincipalPtr user, std::function<void(registry::Outcome)> done);
  // Runs the calls as an operator, in order and several at a time. Starts no more after an error, and passes the first
  // error to done().
  void run_all(std::deque<registry::Call> calls, std::function<void(registry::MaybeError)> done);
  // Removes the responses to these calls from the registry's outputs, and handles them.
  void take_responses(std::vector<registry::Output>& outputs);

 private:
  struct Series;
  void continue_series(const std::shared_ptr<Series>& series);

  const std::function<void(registry::Request)> submit_;
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, std::function<void(registry::Outcome)>> pending_;
};

}  // namespace warren::server
