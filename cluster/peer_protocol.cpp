#include "cluster/peer_protocol.hpp"

#include <algorithm>
#include <utility>

#include "base/bytes.hpp"
#include "base/check.hpp"
#include "base/records.hpp"

namespace warren::cluster {
namespace {

constexpr std::size_t kPrintedBytesMax = 300;

// These texts are part of the protocol: never change them.
constexpr std::pair<PeerError::Kind, std::string_view> kRejections[] = {
    {PeerError::Kind::tls_required, "it requires TLS, which this node does not use (cluster.ssl_options)"},
    {PeerError::Kind::secrets_differ, "the cluster secrets differ"},
    {PeerError::Kind::second_process, "a node of this name is already connected from another host"},
};

bool is_printable(char letter) { return letter >= ' ' && letter <= '~'; }

}  // namespace

std::string preamble() {
  std::string bytes(kPeerMagic);
  bytes.resize(kPreambleBytes);
  store_big(bytes.data() + kPeerMagic.size(), kPeerProtocolVersion);
  return bytes;
}

std::uint16_t version_of(std::string_view preamble) {
  if (!preamble.starts_with(kPeerMagic)) return 0;
  return load_big<std::uint16_t>(preamble.data() + kPeerMagic.size());
}

bool is_tls_record(std::string_view bytes) {
  constexpr char kHandshakeRecord = 0x16;
  constexpr char kMajorVersion = 3;
  return bytes.size() >= 2 && bytes[0] == kHandshakeRecord && bytes[1] == kMajorVersion;
}

void append_frame_header(std::string& out, PeerFrame kind, std::size_t payload_bytes) {
  const std::size_t at = out.size();
  out.resize(at + kPeerFrameHeaderBytes);
  store_big(out.data() + at, static_cast<std::uint32_t>(payload_bytes));
  out.back() = static_cast<char>(kind);
}

void append_frame(std::string& out, PeerFrame kind, std::string_view payload) {
  append_frame_header(out, kind, payload.size());
  out.append(payload);
}

FrameView next_frame(std::string_view bytes, std::size_t payload_bytes_max) {
  FrameView frame;
  if (bytes.size() < kPeerFrameHeaderBytes) return frame;
  const std::size_t length = load_big<std::uint32_t>(bytes.data());
  frame.kind = static_cast<PeerFrame>(bytes[kPeerFrameHeaderBytes - 1]);
  frame.size_bytes = kPeerFrameHeaderBytes + length;
  if (length > payload_bytes_max) {
    frame.state = FrameView::State::too_long;
  } else if (frame.size_bytes <= bytes.size()) {
    frame.state = FrameView::State::complete;
    frame.payload = bytes.substr(kPeerFrameHeaderBytes, length);
  }
  return frame;
}

std::string encode(const Hello& hello) { return write_record(hello); }
std::string encode(const HandshakeTranscript& transcript) { return write_record(transcript); }
std::string encode(const StreamState& state) { return write_record(state); }

bool decode(std::string_view bytes, Hello& hello) {
  if (bytes.size() > kHandshakeBytesMax || !read_record(bytes, hello)) return false;
  const bool named = !hello.name.empty() && hello.name.size() <= kNodeNameBytesMax;
  return named && hello.purpose != ConnectionPurpose::none && hello.nonce.size() == kNonceBytes;
}

bool decode(std::string_view bytes, StreamState& state) {
  if (bytes.size() > kHandshakeBytesMax || !read_record(bytes, state)) return false;
  return state.node && state.incarnation != 0 && state.shards >= 1 && state.shards <= kShardsMax;
}

PeerError rejection_of(PeerError::Kind kind) {
  const auto* found = std::ranges::find(kRejections, kind, [](const auto& one) { return one.first; });
  WARREN_CHECK(found != std::end(kRejections), "this kind of error has no rejection");
  return {std::string(found->second), kind};
}

PeerError decode_rejection(std::string_view payload) {
  for (const auto& [kind, text] : kRejections)
    if (payload == text) return {std::string(text), kind};
  return {payload.empty() ? "the peer rejected the connection" : printable(payload)};
}

std::string printable(std::string_view text) {
  std::string printed(text.substr(0, kPrintedBytesMax));
  for (char& letter : printed)
    if (!is_printable(letter)) letter = '?';
  return printed;
}

}  // namespace warren::cluster
