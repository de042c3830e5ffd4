#include "registry/nacos/grpc_streams.hpp"

#include <doctest/doctest.h>

#include "tests/registry/nacos/frames.hpp"

namespace warren::registry::nacos {

using namespace testing;

namespace {

struct OpenStreams {
  OpenStreams() { streams.receive(preface(), 0); }

  // Returns the number of messages.
  std::size_t receive(const std::string& bytes) {
    const std::size_t messages = streams.receive(bytes, 0).size();
    std::string ignored;
    streams.write(ignored, 1 << 20, 0);
    return messages;
  }

  InputBudget budget;
  InputShare share{budget};
  GrpcStreams streams{share};
};

}  // namespace

TEST_CASE("messages of gRPC need not line up with frames, and a call waits for its end") {
  OpenStreams open;
  const std::string message = grpc_message("T", "{}");
  CHECK(open.receive(open_push_stream(1) + frame(kData, 0, 1, message + message + message.substr(0, 3))) == 2);
  CHECK(open.streams.stalled_since() == 0);
  CHECK(open.receive(frame(kData, 0, 1, message.substr(3))) == 1);
  CHECK(open.streams.stalled_since() == kNever);
  CHECK(open.receive(open_call(3) + frame(kData, 0, 3, message)) == 0);
  CHECK(open.receive(frame(kData, kEndStream, 3, "")) == 1);
}

TEST_CASE("an invalid call of gRPC ends alone, and frees its memory") {
  const std::string message = grpc_message("T", "{}");
  for (const std::string& invalid_call :
       {open_call(3) + frame(kData, 0, 3, '\0' + four_bytes(0xffffffff)),
        open_call(3) + frame(kData, kEndStream, 3, '\1' + message.substr(1)),
        open_call(3) + frame(kData, kEndStream, 3, message + message), open_call(3, "/other"), open_push_stream(3),
        open_call(3) + frame(kData, 0, 3, "\0") + frame(kReset, 0, 3, four_bytes(8)) +
            frame(kData, kEndStream, 3, message)}) {
    OpenStreams open;
    CHECK(open.receive(open_push_stream(1) + invalid_call) == 0);
    CHECK_FALSE(open.streams.is_open(3));
    CHECK(open.share.size() == 0);
    CHECK(open.receive(unary_call(5, "T", "{}")) == 1);
  }
}

TEST_CASE("endless CONTINUATION frames and the end of the push stream end the connection") {
  OpenStreams open;
  std::string bytes = frame(kHeaders, 0, 1, "\x83");
  for (int i = 0; i < 10; ++i) bytes += frame(kContinuation, 0, 1, "");
  SUBCASE("the push stream") { bytes = open_push_stream(1) + frame(kData, kEndStream, 1, ""); }
  SUBCASE("the frames") {}
  open.receive(bytes);
  CHECK(open.streams.has_ended());
}

TEST_CASE("an invalid frame behind the end of the push stream only ends the connection") {
  OpenStreams open;
  open.receive(open_push_stream(1) + frame(kData, kEndStream, 1, "") + frame(kReset, 0, 1, "x"));
  CHECK(open.streams.has_ended());
}

}  // namespace warren::registry::nacos
