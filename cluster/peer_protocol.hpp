// The protocol between two nodes: handshake and frames.
//
//   connection   preamble, frames        in both directions
//   preamble     "WARREN", version u16
//   frame        length of the payload u32, kind u8, payload
//
// The connector sends `hello`, and the acceptor answers with its own. Then each side proves that it knows the cluster
// secret, the connector first. The connector's `proof` frame contains one proof for each of its secrets, and the
// acceptor answers with a proof for the first of those secrets that it shares. If they have agreed on encryption
// (manage/secret/handshake.hpp), TLS begins here, and each side sends an empty `proof` over it, the connector first.
// The rest depends on the connection's purpose:
//
//   control  stream states, then control messages, and further stream states after a reset
//   lane     stream states, then batches, parts of their bodies, and acknowledgements (docs/internals/lanes.md)
//   rpc      one request and its response
//
// Either side may send `rejection` instead of any frame, which ends the connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "cluster/peer_error.hpp"
#include "cluster/raft/limits.hpp"

namespace warren::cluster {

inline constexpr std::string_view kPeerMagic = "WARREN";
inline constexpr std::uint16_t kPeerProtocolVersion = 7;
inline constexpr std::uint16_t kUsualClusterPort = 25672;
inline constexpr std::size_t kPreambleBytes = 8;
inline constexpr std::size_t kPeerFrameHeaderBytes = 5;
inline constexpr std::size_t kNonceBytes = 32;
inline constexpr std::size_t kProofBytes = 32;
// A node accepts two cluster secrets during rotation: the old and the new one.
inline constexpr std::size_t kSecretsMax = 2;
inline constexpr std::size_t kNodeNameBytesMax = 255;
inline constexpr ShardIndex kShardsMax = 256;  // shards per node, and therefore lanes between two nodes

// Payload size limits. Until both sides have proven that they know the cluster secret, no frame larger than
// kHandshakeBytesMax is read.
inline constexpr std::size_t kHandshakeBytesMax = 1024;
inline constexpr std::size_t kControlBytesMax = 16 << 20;
inline constexpr std::size_t kRpcBytesMax = 16 << 20;
inline constexpr std::size_t kBatchBytesMax = 1u << 30;

static_assert(limits::kRaftMessageBytesMax < kControlBytesMax);
static_assert(kNodeNameBytesMax + kNonceBytes + 64 < kHandshakeBytesMax);

// The kinds of frames between nodes. The numbers are part of the protocol: never change them.
enum class PeerFrame : std::uint8_t {
  none = 0,
  hello = 1,
  proof = 2,
  rejection = 3,  // ends the connection; the payload is an error message
  stream_state = 4,
  control = 5,
  batch = 6,
  acknowledgement = 7,
  rpc_request = 8,
  rpc_response = 9,
  body_part = 10,  // a piece of a batch's message bodies, sent in a separate frame (shard/wire/body_parts.hpp)
};

enum class ConnectionPurpose : std::uint8_t { none = 0, control = 1, lane = 2, rpc = 3 };

struct Hello {
  ConnectionPurpose purpose = ConnectionPurpose::none;  // chosen by the connector, repeated by the acceptor
  std::string name;
  std::string nonce;
  ShardIndex lane = 0;  // the lane's index, if `purpose` is `lane`; chosen by the connector

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.choice(1, self.purpose, ConnectionPurpose::rpc);
    visit.text(2, self.name);
    visit.text(3, self.nonce);
    visit.number(4, self.lane);
  }
};

// The handshake data that a node signs to authenticate: its proof is the HMAC of this record under the cluster secret.
struct HandshakeTranscript {
  bool by_acceptor = false;
  Hello connector;
  Hello acceptor;

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.flag(1, self.by_acceptor);
    visit.record(2, self.connector);
    visit.record(3, self.acceptor);
  }
};

// Identifies the sender and its batch stream with the receiver. On the control connection, two nodes exchange this
// record to agree on a stream (server/peers/stream_agreement.hpp). On a lane, they use it to verify that both refer to
// that stream, and to resume it. The sender has an established stream while `peer_incarnation` is not zero.
struct StreamState {
  NodeId node;
  std::uint64_t incarnation = 0;       // identifies the sending process
  std::uint64_t stream_id = 0;         // the id of the last established stream, even if that stream was reset since
  std::uint64_t peer_incarnation = 0;  // the receiver's incarnation in the established stream
  // On a lane, the number of batches and body parts that the sender has received in this stream.
  std::uint64_t received = 0;
  std::uint64_t cluster = 0;  // identifies the sender's cluster: the generation that its founder chose
  std::uint64_t round = 0;    // on the control connection, the current round of the stream negotiation
  ShardIndex shards = 1;      // the sender's shard count; 1 to kShardsMax

  template <class Self, class Visitor>
  static void fields(Self& self, Visitor& visit) {
    visit.number(1, self.node.value);
    visit.number(2, self.incarnation);
    // Field 3 is reserved.
    visit.number(4, self.stream_id);
    visit.number(5, self.peer_incarnation);
    visit.number(6, self.received);
    visit.number(7, self.cluster);
    visit.number(8, self.round);
    visit.number(9, self.shards);
  }
};

std::string preamble();
// Returns the protocol version, or zero if the bytes are not a preamble. Requires: at least kPreambleBytes bytes.
std::uint16_t version_of(std::string_view preamble);

// Returns whether these are the first bytes of a TLS connection.
bool is_tls_record(std::string_view bytes);

void append_frame_header(std::string& out, PeerFrame kind, std::size_t payload_bytes);
void append_frame(std::string& out, PeerFrame kind, std::string_view payload);

// The first frame in a receive buffer.
struct FrameView {
  enum class State : std::uint8_t { incomplete, complete, too_long };
  State state = State::incomplete;
  PeerFrame kind = PeerFrame::none;
  std::string_view payload = {};
  std::size_t size_bytes = 0;  // header and payload; zero until the header is complete
};
FrameView next_frame(std::string_view bytes, std::size_t payload_bytes_max);

std::string encode(const Hello& hello);
std::string encode(const HandshakeTranscript& transcript);
std::string encode(const StreamState& state);
// Both overloads return false for malformed input: a name or nonce of the wrong length, or a stream state that lacks
// the node or the incarnation, or has an invalid shard count.
bool decode(std::string_view bytes, Hello& hello);
bool decode(std::string_view bytes, StreamState& state);

// Returns the error that a `rejection` frame carries for this kind. Requires: the kind is not `other`.
PeerError rejection_of(PeerError::Kind kind);
// Decodes the payload of a `rejection` frame. The frame has no field for a kind, because nodes exchange it before they
// know each other's version. Instead, the protocol fixes the text of each kind.
PeerError decode_rejection(std::string_view payload);

// A suffix for messages that quote a peer which has not proven that it knows the cluster secret.
inline constexpr std::string_view kUnverified = " (unverified)";

// Returns a peer's text shortened and without control characters, so that it is safe to log.
std::string printable(std::string_view text);

}  // namespace warren::cluster
