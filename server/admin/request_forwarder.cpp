#include "server/admin/request_forwarder.hpp"

#include <utility>

#include "manage/core/errors.hpp"
#include "server/admin/offload.hpp"
#include "server/admin/request_failure.hpp"

namespace warren::server {
namespace {

// Shorter than the time after which the other node drops the connection.
constexpr int kForwardTimeout_ms = 115'000;
// A request is JSON. The RPCs between nodes begin with an RpcTag, and no tag has this value.
constexpr char kFirstByte = '{';
// A longer result is read on another thread.
constexpr std::size_t kShortResultBytes = 64 << 10;

manage::AdminResult read_result(const std::string& node, const RpcOutcome& response) {
  if (!response) return manage::not_forwarded(node, response.error().text);
  auto result = manage::decode_result(*response);
  return result ? *std::move(result) : manage::AdminResult(manage::not_forwarded_while_starting(node));
}

}  // namespace

void RequestForwarder::forward(const manage::OperationRequest& request, const cluster::SeedAddress& to,
                               ResultHandler answer) {
  if (to.host.empty()) return answer(manage::not_forwarded(request.node, "its name has no host"));
  peers_.call(to.host, to.port, manage::encode_request(request), kForwardTimeout_ms,
              [this, node = request.node, answer = std::move(answer)](RpcOutcome response) {
                const bool takes_long = response && response->size() > kShortResultBytes;
                offload_if(
                    takes_long, context_.get_executor(),
                    [node, response = std::move(response)] { return read_result(node, response); }, answer,
                    [answer](std::string_view description) { answer(failure_by_exception(description)); });
              });
}

bool RequestForwarder::on_rpc(std::uint64_t rpc_id, const std::string& bytes) {
  if (!bytes.starts_with(kFirstByte)) return false;
  const auto reply = [this, rpc_id](manage::AdminResult result) {
    const bool takes_long = manage::is_long(result);
    offload_if(
        takes_long, context_.get_executor(), [result = std::move(result)] { return manage::encode_result(result); },
        [this, rpc_id](std::string text) { peers_.reply(rpc_id, std::move(text)); },
        [this, rpc_id](std::string_view description) {
          peers_.reply(rpc_id, manage::encode_result(failure_by_exception(description)));
        });
  };
  const auto request = manage::decode_request(bytes);
  if (!request)
    reply(manage::AdminError{request.error(), manage::kUsage, "malformed", {}});
  else if (!run_ || is_restarting_)
    reply(manage::not_forwarded_while_starting(request->node));
  else
    run_(*request, reply);
  return true;
}

}  // namespace warren::server
