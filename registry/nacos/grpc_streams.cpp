#include "registry/nacos/grpc_streams.hpp"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "base/bytes.hpp"
#include "base/check.hpp"

namespace warren::registry::nacos {
namespace {

constexpr int kContinuationsMax = 4;
constexpr std::int32_t kWindowBytes = 1 << 20;
// Status codes of gRPC.
constexpr int kExhausted = 8, kUnimplemented = 12, kInternal = 13, kUnavailable = 14;

// nghttp2 copies both texts.
nghttp2_nv header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string_view as_text(const std::uint8_t* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

}  // namespace

// The functions that nghttp2 calls. Their last parameter is the GrpcStreams.
struct GrpcStreams::Callbacks {
  static GrpcStreams& of(void* self) { return *static_cast<GrpcStreams*>(self); }
  static Stream* find(void* self, StreamId id) {
    const auto found = of(self).streams_.find(id);
    return found == of(self).streams_.end() ? nullptr : &found->second;
  }

  static int on_begin_frame(nghttp2_session*, const nghttp2_frame_hd* frame, void* self) {
    int& count = of(self).continuations_;
    count = frame->type == NGHTTP2_CONTINUATION ? count + 1 : 0;
    return count > kContinuationsMax ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
  }
  static int on_begin_headers(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    of(self).streams_.try_emplace(frame->hd.stream_id, Stream{.waits_since = of(self).now_});
    return 0;
  }
  static int on_header(nghttp2_session*, const nghttp2_frame* frame, const std::uint8_t* name, std::size_t name_size,
                       const std::uint8_t* value, std::size_t value_size, std::uint8_t, void* self) {
    Stream* stream = find(self, frame->hd.stream_id);
    if (stream == nullptr || as_text(name, name_size) != ":path" || stream->kind != Kind::unknown) return 0;
    if (as_text(value, value_size) == "/Request/request") stream->kind = Kind::unary;
    if (as_text(value, value_size) == "/BiRequestStream/requestBiStream") stream->kind = Kind::push;
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, StreamId id, const std::uint8_t* data, std::size_t size,
                     void* self) {
    if (Stream* stream = find(self, id)) of(self).on_data(id, *stream, as_text(data, size));
    return 0;
  }
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    const auto& [length, id, type, flags, reserved] = frame->hd;
    Stream* stream = type == NGHTTP2_HEADERS || type == NGHTTP2_DATA ? find(self, id) : nullptr;
    if (stream == nullptr) return 0;
    if (type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST) of(self).on_headers(id, *stream);
    if ((flags & NGHTTP2_FLAG_END_STREAM) != 0) of(self).on_end_of_input(id, *stream);
    return 0;
  }
  // A call that has failed before the end of its request is reset, so that the client stops sending (RFC 9113, 8.1).
  static int on_sent(nghttp2_session* session, const nghttp2_frame* frame, void*) {
    if (frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0 &&
        nghttp2_session_get_stream_remote_close(session, frame->hd.stream_id) == 0)
      nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, frame->hd.stream_id, NGHTTP2_NO_ERROR);
    return 0;
  }
  static int on_close(nghttp2_session*, StreamId id, std::uint32_t, void* self) {
    of(self).on_closed(id);
    return 0;
  }

  static ssize_t read(nghttp2_session* session, StreamId id, std::uint8_t* to, std::size_t bytes, std::uint32_t* flags,
                      nghttp2_data_source*, void* self) {
    Stream* stream = find(self, id);
    if (stream == nullptr || stream->output.empty()) return NGHTTP2_ERR_DEFERRED;
    const std::size_t copied = of(self).read_output(*stream, reinterpret_cast<char*>(to), bytes);
    if (stream->output.empty() && id != of(self).push_stream_) {
      *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
      const nghttp2_nv trailer = header("grpc-status", "0");
      nghttp2_submit_trailer(session, id, &trailer, 1);
    }
    return static_cast<ssize_t>(copied);
  }

  static nghttp2_session* make_session(GrpcStreams& self) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_option* options = nullptr;
    WARREN_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&options) == 0,
                 "there is memory");
    nghttp2_session_callbacks_set_on_begin_frame_callback(callbacks, on_begin_frame);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    // Otherwise DATA after the client's own RST_STREAM ends the connection, and with it the client's registrations.
    nghttp2_option_set_no_closed_streams(options, 1);
    nghttp2_session* session = nullptr;
    WARREN_CHECK(nghttp2_session_server_new2(&session, callbacks, &self, options) == 0, "there is memory");
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_option_del(options);
    return session;
  }
};

GrpcStreams::GrpcStreams(InputShare& share)
    : share_(share), session_(Callbacks::make_session(*this), nghttp2_session_del) {
  const std::array<nghttp2_settings_entry, 2> settings{
      {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kStreamsMax}, {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kWindowBytes}}};
  nghttp2_submit_settings(session_.get(), NGHTTP2_FLAG_NONE, settings.data(), settings.size());
  nghttp2_session_set_local_window_size(session_.get(), NGHTTP2_FLAG_NONE, 0, kWindowBytes);
}

GrpcStreams::~GrpcStreams() = default;

// ---- input ----

std::vector<GrpcStreams::Message> GrpcStreams::receive(std::string_view bytes, Instant now) {
  // Each refused stream leaves a frame here, which a client that does not read would let grow.
  constexpr std::size_t kQueuedFramesMax = 16 * kStreamsMax;
  now_ = now;
  if (is_closing_) return {};
  has_failed_ =
      has_failed_ || nghttp2_session_get_outbound_queue_size(session_.get()) > kQueuedFramesMax ||
      nghttp2_session_mem_recv(session_.get(), reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()) < 0;
  return std::exchange(received_, {});
}

void GrpcStreams::on_headers(StreamId id, Stream& stream) {
  if (stream.kind == Kind::unknown) return fail(id, stream, kUnimplemented, "unknown method");
  if (stream.kind != Kind::push) return;
  if (push_stream_ != 0) return fail(id, stream, kInternal, "the connection already has a bidirectional stream");
  push_stream_ = id;
  stream.waits_since = kNever;
  start_response(id);
}

void GrpcStreams::on_data(StreamId id, Stream& stream, std::string_view bytes) {
  if (stream.kind == Kind::answered || is_closing_) return;
  if (!share_.resize(share_.size() + bytes.size()))
    return fail(id, stream, kUnavailable, "too many large requests are in progress; try again");
  if (stream.input.empty() && stream.kind == Kind::push) stream.waits_since = now_;
  stream.input += bytes;
  std::string_view rest = stream.input;
  while (rest.size() >= kPrefixBytes) {
    const std::size_t length = load_big<std::uint32_t>(rest.data() + 1);
    if (rest.front() != 0) return fail(id, stream, kUnimplemented, "compression is not supported");
    if (length > kMessageBytesMax) return fail(id, stream, kExhausted, "the message is too long");
    if (stream.kind != Kind::push || rest.size() < kPrefixBytes + length) break;
    received_.push_back({id, std::string(rest.substr(0, kPrefixBytes + length))});
    rest.remove_prefix(kPrefixBytes + length);
  }
  if (rest.size() == stream.input.size()) return;
  std::string(rest).swap(stream.input);
  stream.waits_since = stream.input.empty() ? kNever : now_;
}

void GrpcStreams::on_end_of_input(StreamId id, Stream& stream) {
  if (id == push_stream_) return close();
  if (stream.kind != Kind::unary) return;
  const std::string& input = stream.input;
  if (input.size() < kPrefixBytes || input.size() - kPrefixBytes != load_big<std::uint32_t>(input.data() + 1))
    return fail(id, stream, kInternal, "the call must contain exactly one message");
  stream.waits_since = kNever;
  received_.push_back({id, std::exchange(stream.input, {})});
}

void GrpcStreams::on_closed(StreamId id) {
  const auto closed = streams_.extract(id);
  if (!closed) return;
  release(closed.mapped().input.size());
  for (const Text& message : closed.mapped().output) unsent_bytes_ -= message.size();
  if (id == push_stream_) close();
}

// ---- output ----

void GrpcStreams::fail(StreamId id, Stream& stream, int status, std::string_view why) {
  release(std::exchange(stream.input, {}).size());
  stream.kind = Kind::answered;
  if (id == push_stream_) return close();
  const std::string code = std::to_string(status);
  const std::array headers{header(":status", "200"), header("content-type", "application/grpc"),
                           header("grpc-status", code), header("grpc-message", why)};
  nghttp2_submit_response(session_.get(), id, headers.data(), headers.size(), nullptr);
}

void GrpcStreams::refuse(StreamId id, std::string_view why) {
  if (is_open(id)) fail(id, streams_.at(id), kInternal, why);
}

void GrpcStreams::start_response(StreamId id) {
  const std::array headers{header(":status", "200"), header("content-type", "application/grpc")};
  const nghttp2_data_provider provider{{}, Callbacks::read};
  nghttp2_submit_response(session_.get(), id, headers.data(), headers.size(), &provider);
}

void GrpcStreams::send(StreamId id, Text message) {
  if (!is_open(id)) return;
  std::array<char, kPrefixBytes> prefix{};
  store_big(prefix.data() + 1, static_cast<std::uint32_t>(message.size()));
  message.head.insert(0, prefix.data(), prefix.size());
  if (unsent_bytes_ == 0) output_moved_at_ = kNever;  // until write()
  unsent_bytes_ += message.size();
  streams_.at(id).output.push_back(std::move(message));
  if (id != push_stream_) return start_response(id);
  nghttp2_session_resume_data(session_.get(), id);
}

std::size_t GrpcStreams::read_output(Stream& stream, char* to, std::size_t bytes) {
  const Text& message = stream.output.front();
  std::size_t copied = 0;
  while (copied < bytes && stream.sent < message.size()) {
    const std::string_view part = message.from(stream.sent).substr(0, bytes - copied);
    std::memcpy(to + copied, part.data(), part.size());
    copied += part.size();
    stream.sent += part.size();
  }
  output_moved_at_ = now_;
  if (stream.sent < message.size()) return copied;
  unsent_bytes_ -= message.size();
  stream.output.erase(stream.output.begin());
  stream.sent = 0;
  return copied;
}

void GrpcStreams::write(std::string& out, std::size_t bytes, Instant now) {
  now_ = now;
  output_moved_at_ = std::min(output_moved_at_, now);
  while (out.size() < bytes && !has_failed_) {
    // A repeated call has no effect.
    if (is_closing_) nghttp2_session_terminate_session(session_.get(), NGHTTP2_NO_ERROR);
    const std::uint8_t* frame = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_.get(), &frame);
    has_failed_ = size < 0;
    if (size <= 0) return;
    out += as_text(frame, static_cast<std::size_t>(size));
  }
}

std::size_t GrpcStreams::held_bytes() const {
  std::size_t bytes = 0;
  for (auto at = streams_.begin(); at != streams_.end() && unsent_bytes_ != 0; ++at)
    for (const Text& message : at->second.output) bytes += message.held_bytes();
  return bytes;
}

Instant GrpcStreams::stalled_since() const {
  Instant since = unsent_bytes_ == 0 ? kNever : output_moved_at_;
  for (const auto& [id, stream] : streams_) since = std::min(since, stream.waits_since);
  return since;
}

bool GrpcStreams::has_ended() const {
  return has_failed_ ||
         (nghttp2_session_want_read(session_.get()) == 0 && nghttp2_session_want_write(session_.get()) == 0);
}

}  // namespace warren::registry::nacos
