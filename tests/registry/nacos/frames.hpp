// Frames of HTTP/2 as a gRPC client writes and reads them.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "registry/nacos/payload.hpp"

namespace warren::registry::testing {

enum FrameType : char { kData = 0, kHeaders = 1, kReset = 3, kSettings = 4, kContinuation = 9 };
inline constexpr char kEndStream = 1, kEndHeaders = 4;

inline std::string four_bytes(std::size_t number) {
  std::string bytes(4, '\0');
  store_big(bytes.data(), static_cast<std::uint32_t>(number));
  return bytes;
}

inline std::string frame(FrameType type, char flags, int stream, const std::string& content) {
  return four_bytes(content.size()).substr(1) + static_cast<char>(type) + flags + four_bytes(stream) + content;
}

inline std::string preface() { return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(kSettings, 0, 0, ""); }

// Sends POST, http, an authority and the path (RFC 7541).
inline std::string open_call(int stream, const std::string& path = "/Request/request") {
  return frame(kHeaders, kEndHeaders, stream,
               std::string("\x83\x86\x01\x01h\x04") + static_cast<char>(path.size()) + path);
}
inline std::string open_push_stream(int stream) { return open_call(stream, "/BiRequestStream/requestBiStream"); }

inline std::string grpc_message(std::string_view type, std::string json) {
  const std::string payload = nacos::write_payload(type, {std::move(json)}).head;
  return '\0' + four_bytes(payload.size()) + payload;
}

inline std::string unary_call(int stream, std::string_view type, std::string json) {
  return open_call(stream) + frame(kData, kEndStream, stream, grpc_message(type, std::move(json)));
}

// The content of the DATA frames, by stream.
inline std::map<int, std::string> data_of(std::string_view frames) {
  constexpr std::size_t kHeaderBytes = 9;
  std::map<int, std::string> data;
  while (frames.size() >= kHeaderBytes) {
    const std::size_t bytes = load_big<std::uint32_t>(frames.data()) >> 8;
    if (frames[3] == kData)
      data[static_cast<int>(load_big<std::uint32_t>(frames.data() + 5))] += frames.substr(kHeaderBytes, bytes);
    frames.remove_prefix(kHeaderBytes + bytes);
  }
  return data;
}

}  // namespace warren::registry::testing
