// The server side of one gRPC connection with the two Nacos methods: converts between bytes and messages (gRPC over
// HTTP/2, RFC 9113).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "registry/nacos/documents.hpp"
#include "registry/nacos/input_budget.hpp"

struct nghttp2_session;

namespace warren::registry::nacos {

// Invalid input within a call ends that call with a gRPC status; any other invalid input ends the connection.
class GrpcStreams {
 public:
  static constexpr std::uint32_t kStreamsMax = 256;
  // The size of the gRPC message prefix: a compression flag and the length.
  static constexpr std::size_t kPrefixBytes = 5;
  using StreamId = std::int32_t;
  struct Message {
    StreamId stream = 0;
    // The message including its prefix; charged to the InputShare until release().
    std::string bytes;

    std::string_view content() const { return std::string_view(bytes).substr(kPrefixBytes); }
  };

  // Requires: the share outlives this.
  explicit GrpcStreams(InputShare& share);
  ~GrpcStreams();

  // Parses bytes from the client, and returns the complete messages.
  std::vector<Message> receive(std::string_view bytes, Instant now);
  void release(std::size_t bytes) { (void)share_.resize(share_.size() - bytes); }
  // The bidirectional stream for pushes; zero: the client has not opened one.
  StreamId push_stream() const { return push_stream_; }
  bool is_open(StreamId id) const { return streams_.contains(id); }

  // Sends the response that ends a unary call, or a push on the push stream. Does nothing if the stream is closed.
  void send(StreamId id, Text message);
  // Ends a unary call with an error instead of a response.
  void refuse(StreamId id, std::string_view why);
  bool has_unsent(StreamId id) const { return is_open(id) && !streams_.at(id).output.empty(); }
  std::size_t unsent_bytes() const { return unsent_bytes_; }
  // The memory held by unsent output; see Text::held_bytes().
  std::size_t held_bytes() const;
  // Appends pending frames to `out`, until none is left or `out` holds about `bytes` bytes.
  void write(std::string& out, std::size_t bytes, Instant now);
  // The time since which a request has been incomplete, or output has made no progress; kNever if neither applies.
  Instant stalled_since() const;

  // Ignores further input, and makes write() send GOAWAY. Termination is deferred because an nghttp2 session that is
  // terminated inside a callback continues to parse, and aborts at the next invalid frame.
  void close() { is_closing_ = true; }
  // Whether the connection must be closed once its output is written.
  bool has_ended() const;

 private:
  struct Callbacks;
  enum class Kind : std::uint8_t { unknown, unary, push, answered };
  struct Stream {
    Kind kind = Kind::unknown;
    Instant waits_since = 0;
    std::string input = {};
    std::vector<Text> output = {};  // unsent messages; only the push stream has more than one
    std::size_t sent = 0;           // bytes of output.front() already sent
  };

  void on_headers(StreamId id, Stream& stream);
  void on_data(StreamId id, Stream& stream, std::string_view bytes);
  void on_end_of_input(StreamId id, Stream& stream);
  void on_closed(StreamId id);
  // Copies up to `bytes` bytes of the stream's output to `to`, and returns how many it copied.
  std::size_t read_output(Stream& stream, char* to, std::size_t bytes);
  void start_response(StreamId id);
  void fail(StreamId id, Stream& stream, int status, std::string_view why);

  InputShare& share_;
  std::map<StreamId, Stream> streams_;
  StreamId push_stream_ = 0;
  std::vector<Message> received_;
  std::size_t unsent_bytes_ = 0;
  int continuations_ = 0;  // consecutive CONTINUATION frames
  bool is_closing_ = false;
  bool has_failed_ = false;
  Instant now_ = 0;
  Instant output_moved_at_ = 0;
  std::unique_ptr<nghttp2_session, void (*)(nghttp2_session*)> session_;
};

}  // namespace warren::registry::nacos
