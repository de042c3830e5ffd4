#include "server/peers/rpc.hpp"

#include <algorithm>
#include <boost/asio/post.hpp>
#include <utility>
#include <vector>

namespace warren::server {

namespace asio = boost::asio;
using boost::system::error_code;
using cluster::ConnectionPurpose;
using cluster::PeerError;
using cluster::PeerFrame;

namespace {

constexpr std::size_t kInboundCallsMax = 256;
constexpr std::chrono::seconds kRpcConnectTimeout{10};
// Time for a request to arrive and to be answered.
constexpr std::chrono::seconds kInboundCallTimeout{120};

}  // namespace

// A request of this node in flight.
struct RpcEndpoint::OutboundCall : std::enable_shared_from_this<OutboundCall> {
  OutboundCall(RpcEndpoint& its_endpoint, std::uint64_t number, std::string request, RpcHandler then)
      : endpoint(its_endpoint),
        id(number),
        request(std::move(request)),
        handler(std::move(then)),
        deadline(endpoint.context_.io) {}

  void start(const ConnectTarget& to) {
    deadline.expires_after(to.timeout);
    deadline.async_wait([self = shared_from_this()](error_code error) {
      if (!error) self->finish(PeerError{"request timed out"});
    });
    ConnectTarget target = to;
    target.timeout = std::min<std::chrono::milliseconds>(to.timeout, kRpcConnectTimeout);
    connector =
        Connector::start(endpoint.context_.io, endpoint.context_.identity, ConnectionPurpose::rpc, std::move(target),
                         [this](std::shared_ptr<FrameSocket> created, const PeerError& error) {
                           if (!created) return finish(error);
                           socket = std::move(created);
                           send();
                         });
  }
  void send() {
    socket->set_handler({{},
                         [self = shared_from_this()](PeerFrame kind, std::string_view payload) {
                           if (kind == PeerFrame::rpc_response) return self->finish(std::string(payload));
                           if (kind == PeerFrame::rejection) return self->finish(cluster::decode_rejection(payload));
                           self->finish(PeerError{"unexpected frame instead of a response"});
                         },
                         [self = shared_from_this()](const std::string& why) { self->finish(PeerError{why}); }},
                        cluster::kRpcBytesMax);
    socket->send(make_frame(PeerFrame::rpc_request, request));
  }
  void finish(RpcOutcome outcome) {
    if (closed) return;
    // The endpoint drops its reference.
    const std::shared_ptr<OutboundCall> self = shared_from_this();
    const RpcHandler then = std::move(handler);
    close();
    endpoint.outbound_calls_.erase(id);
    then(std::move(outcome));
  }
  void close() {
    closed = true;
    deadline.cancel();
    if (connector) connector->cancel();
    if (socket) socket->close();
  }

  RpcEndpoint& endpoint;
  const std::uint64_t id;
  const std::string request;
  RpcHandler handler;
  asio::steady_timer deadline;
  std::shared_ptr<Connector> connector;
  std::shared_ptr<FrameSocket> socket;
  bool closed = false;
};

void RpcEndpoint::call(ConnectTarget to, std::string request, RpcHandler outcome) {
  const std::uint64_t id = ++last_id_;
  const auto call = std::make_shared<OutboundCall>(*this, id, std::move(request), std::move(outcome));
  outbound_calls_.emplace(id, call);
  if (call->request.size() <= cluster::kRpcBytesMax) return call->start(to);
  asio::post(context_.io, [call] { call->finish(PeerError{"the request is too long"}); });
}

void RpcEndpoint::accept(std::shared_ptr<FrameSocket> socket) {
  if (inbound_calls_.size() >= kInboundCallsMax) {
    socket->send(make_frame(PeerFrame::rejection, "too many pending requests"));
    return socket->close_when_written();
  }
  const std::uint64_t id = ++last_id_;
  const auto deadline = std::make_shared<asio::steady_timer>(context_.io, kInboundCallTimeout);
  deadline->async_wait([this, id, weak = std::weak_ptr(deadline)](error_code error) {
    if (!error && !weak.expired()) drop_call(id);
  });
  socket->set_handler({{},
                       [this, id](PeerFrame kind, std::string_view payload) { on_request(id, kind, payload); },
                       [this, id](const std::string&) { drop_call(id); }},
                      cluster::kRpcBytesMax);
  inbound_calls_.emplace(id, InboundCall{std::move(socket), deadline});
}

void RpcEndpoint::on_request(std::uint64_t rpc_id, PeerFrame kind, std::string_view payload) {
  const auto found = inbound_calls_.find(rpc_id);
  if (found == inbound_calls_.end()) return;
  if (kind != PeerFrame::rpc_request || std::exchange(found->second.has_request, true)) return drop_call(rpc_id);
  context_.events.on_rpc(rpc_id, std::string(payload));
}

void RpcEndpoint::reply(std::uint64_t rpc_id, std::string_view response) {
  const auto found = inbound_calls_.find(rpc_id);
  if (found == inbound_calls_.end() || !found->second.has_request) return;
  const std::shared_ptr<FrameSocket> socket = found->second.socket;
  const bool fits = response.size() <= cluster::kRpcBytesMax;
  // At once, because the request may have made the node restart, which ends this thread's event loop.
  socket->send_now(fits ? make_frame(PeerFrame::rpc_response, response)
                        : make_frame(PeerFrame::rejection, "the response is too long"));
  socket->close_when_written();
  found->second.deadline->cancel();
  inbound_calls_.erase(found);
}

void RpcEndpoint::drop_call(std::uint64_t rpc_id) {
  const auto found = inbound_calls_.find(rpc_id);
  if (found == inbound_calls_.end()) return;
  found->second.deadline->cancel();
  found->second.socket->close();
  inbound_calls_.erase(found);
}

void RpcEndpoint::on_secrets_changed() {
  const manage::ClusterSecrets secrets = context_.identity.secrets();
  std::vector<std::uint64_t> outdated;
  for (const auto& [id, call] : inbound_calls_)
    if (!call.has_request && !call.socket->has_proven_one_of(secrets)) outdated.push_back(id);
  for (const std::uint64_t id : outdated) drop_call(id);
}

void RpcEndpoint::close() {
  for (const auto& [id, request] : std::exchange(outbound_calls_, {})) request->close();
  for (const auto& [id, waiting] : std::exchange(inbound_calls_, {})) {
    waiting.deadline->cancel();
    waiting.socket->close();
  }
}

}  // namespace warren::server
