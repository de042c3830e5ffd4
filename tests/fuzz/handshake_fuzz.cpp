// Fuzzes the protocol between nodes. Frames have the announced size, decoded records encode to the same bytes, and no
// handshake succeeds without the cluster secret.
#include <cstdint>
#include <string_view>

#include "base/check.hpp"
#include "cluster/peer_protocol.hpp"
#include "manage/secret/handshake.hpp"

using namespace warren;
using namespace warren::cluster;

namespace {

template <class Record>
void check_record(std::string_view bytes) {
  Record record;
  if (!decode(bytes, record)) return;
  Record back;
  WARREN_CHECK(decode(encode(record), back), "an encoded batch can be decoded");
  WARREN_CHECK(encode(record) == encode(back), "what is written is written the same again");
}

// Returns whether the handshake continues.
bool continue_handshake(manage::PeerHandshake& acceptor, const FrameView& frame) {
  const manage::PeerHandshake::Step step = acceptor.on_frame(frame.kind, frame.payload);
  WARREN_CHECK(!step.done, "no input contains a valid proof");
  if (!step.error) return true;
  WARREN_CHECK(printable(step.error->text) == step.error->text, "an error text is printable");
  return false;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (bytes.size() >= kPreambleBytes) (void)version_of(bytes);
  manage::PeerHandshake acceptor({"node", [] { return manage::ClusterSecrets{"secret"}; }});
  for (bool open = true;;) {
    const FrameView frame = next_frame(bytes, kHandshakeBytesMax);
    if (frame.state != FrameView::State::complete) return 0;
    WARREN_CHECK(frame.size_bytes == frame.payload.size() + kPeerFrameHeaderBytes, "a frame is header and payload");
    check_record<Hello>(frame.payload);
    check_record<StreamState>(frame.payload);
    open = open && continue_handshake(acceptor, frame);
    bytes.remove_prefix(frame.size_bytes);
  }
}
