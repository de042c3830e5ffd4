#include "tools/ctl/node/cluster_port.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <charconv>
#include <iterator>
#include <utility>

#include "cluster/controller/identity.hpp"
#include "manage/core/errors.hpp"
#include "manage/secret/cookie.hpp"
#include "manage/secret/handshake.hpp"
#include "manage/secret/psk.hpp"
#include "persist/disk/guarded_open.hpp"
#include "tools/ctl/node/blocking_connection.hpp"

namespace warren::ctl {
namespace {

using cluster::PeerError;
using cluster::PeerFrame;
using Stream = BlockingConnection;

constexpr std::int64_t kHandshakeTimeout_ms = 10'000;
// The node closes the connection after two minutes.
constexpr std::int64_t kResponseTimeout_ms = 125'000;

std::string variable(manage::GetEnv environment, std::string_view name) {
  const char* value = environment(fmt::format("RABBITMQ_{}", name).c_str());
  return value == nullptr ? "" : value;
}

// Empty: there is none.
std::string find_secret_text(manage::GetEnv environment) {
  for (const std::string_view name : manage::kCookieVariables)
    if (std::string text = variable(environment, name); !text.empty()) return text;
  std::string arguments = variable(environment, "CTL_ERL_ARGS");
  for (const std::string_view name : manage::kErlangArgumentVariables) arguments += ' ' + variable(environment, name);
  if (std::string text = manage::erlang_argument(arguments, "-setcookie"); !text.empty()) return text;
  const char* home = environment("HOME");
  for (const char* name : {".warren_secret", ".erlang.cookie"}) {
    const std::string path = fmt::format("{}/{}", home == nullptr ? "" : home, name);
    constexpr std::size_t kReadBytesMax = 4096;
    if (const auto text = persist::read_guarded(path, kReadBytesMax)) return text->substr(0, text->find('\n'));
  }
  return {};
}

bool read_more(Stream& stream, std::size_t count, std::string& bytes) {
  const std::size_t had = bytes.size();
  bytes.resize(had + count);
  const auto space = boost::asio::buffer(bytes.data() + had, count);
  return !stream.transfer([&](auto& from, auto done) { boost::asio::async_read(from, space, done); });
}

// The next read reports an error.
void send_all(Stream& stream, std::string_view bytes) {
  stream.transfer([&](auto& to, auto done) { boost::asio::async_write(to, boost::asio::buffer(bytes), done); });
}

bool start_encryption(Stream& stream, const Secret& key) {
  boost::asio::ssl::context settings(manage::new_psk_context());
  stream.start_tls(settings, [&key](Stream::TlsStream& tls) { manage::set_psk(tls.native_handle(), key); });
  return !stream.error();
}

// The frame refers to `bytes`. Returns none if the connection ends, or the frame is too long.
std::optional<cluster::FrameView> read_frame(Stream& stream, std::size_t payload_bytes_max, std::string& bytes) {
  bytes.clear();
  if (!read_more(stream, cluster::kPeerFrameHeaderBytes, bytes)) return std::nullopt;
  const cluster::FrameView header = cluster::next_frame(bytes, payload_bytes_max);
  if (header.state == cluster::FrameView::State::too_long) return std::nullopt;
  if (!read_more(stream, header.size_bytes - bytes.size(), bytes)) return std::nullopt;
  return cluster::next_frame(bytes, payload_bytes_max);
}

std::string why_ended(const Stream& stream) { return stream.error() ? stream.error().message() : "invalid response"; }

// Returns none once both sides have proven the secret.
std::optional<PeerError> shake_hands(Stream& stream, const ClusterPort& to, const std::string& node) {
  manage::PeerHandshake handshake({"warrenctl", [&to] { return to.secrets; }}, cluster::ConnectionPurpose::rpc, node);
  std::string bytes;
  send_all(stream, handshake.first_bytes());
  if (!read_more(stream, cluster::kPreambleBytes, bytes)) return PeerError{why_ended(stream)};
  manage::PeerHandshake::Step step = handshake.on_preamble(bytes);
  while (!step.error && !step.done) {
    send_all(stream, step.send);
    if (!step.tls_key.empty() && !start_encryption(stream, step.tls_key)) return PeerError{why_ended(stream)};
    send_all(stream, step.send_encrypted);
    const std::optional<cluster::FrameView> frame = read_frame(stream, cluster::kHandshakeBytesMax, bytes);
    if (!frame) return PeerError{why_ended(stream)};
    step = handshake.on_frame(frame->kind, frame->payload);
  }
  if (step.error && step.error->kind == PeerError::Kind::tls_required)
    step.error->text = "it requires a TLS certificate; use --url";
  return step.error;
}

}  // namespace

std::optional<ClusterPort> find_cluster_port(std::string_view node, const std::string& cookie,
                                             manage::GetEnv environment) {
  auto secrets = manage::parse_secrets("the cookie", cookie.empty() ? find_secret_text(environment) : cookie);
  if (!secrets) return std::nullopt;
  ClusterPort found{cluster::host_of_node(node), cluster::kUsualClusterPort, *std::move(secrets)};
  const std::string port = variable(environment, "DIST_PORT");
  // Nodes with this host are several ones of one machine, each with a port of its own and a control socket.
  if (port.empty() && found.host == "localhost") return std::nullopt;
  std::from_chars(port.data(), port.data() + port.size(), found.port);
  return found;
}

Result<manage::AdminResult, ConnectError> call_cluster_port(const ClusterPort& to,
                                                            const manage::OperationRequest& request,
                                                            std::int64_t timeout_ms) {
  const std::string encoded = manage::encode_request(request);
  if (encoded.size() > cluster::kRpcBytesMax)
    return manage::AdminResult(manage::AdminError{
        "the request is too long for the cluster port; use --url", manage::kDataError, "too_long", {}});
  const auto at_most = [timeout_ms](std::int64_t most_ms) {
    return timeout_ms < 0 ? most_ms : std::min(most_ms, timeout_ms);
  };
  Stream stream(to.host, to.port, at_most(kHandshakeTimeout_ms));
  if (stream.error()) return ConnectError{ConnectError::Kind::unreachable, why_ended(stream)};
  if (const std::optional<PeerError> error = shake_hands(stream, to, request.node)) {
    const bool is_denied = error->kind == PeerError::Kind::secrets_differ;
    return ConnectError{is_denied ? ConnectError::Kind::denied : ConnectError::Kind::unreachable, error->text};
  }

  stream.expire_after(at_most(kResponseTimeout_ms));
  std::string bytes;
  cluster::append_frame(bytes, PeerFrame::rpc_request, encoded);
  send_all(stream, bytes);
  const std::optional<cluster::FrameView> frame = read_frame(stream, cluster::kRpcBytesMax, bytes);
  if (!frame && stream.error() == boost::beast::error::timeout) return ConnectError{ConnectError::Kind::timed_out, {}};
  if (!frame || frame->kind != PeerFrame::rpc_response)
    return ConnectError{ConnectError::Kind::broken,
                        "the connection to the node broke before it answered: " +
                            (frame ? cluster::printable(frame->payload) : why_ended(stream))};
  // A node that is still looking for its cluster takes every request for one of another node.
  auto result = manage::decode_result(frame->payload);
  if (!result) return ConnectError{ConnectError::Kind::unreachable, "it is starting", true};
  if (!*result && result->error().kind == manage::kNotForwarded)
    return ConnectError{ConnectError::Kind::unreachable, result->error().message,
                        manage::is_target_starting(result->error())};
  return *std::move(result);
}

}  // namespace warren::ctl
