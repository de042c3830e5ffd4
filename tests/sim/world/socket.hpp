// A simulated TCP connection with the bytes on their way in both directions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "broker/session/output.hpp"
#include "shard/shard_io.hpp"
#include "tests/sim/sim_context.hpp"

namespace warren::sim {

// A client of the simulated network. Called from World::step() only.
class Endpoint {
 public:
  virtual ~Endpoint() = default;
  virtual void on_bytes(std::uint32_t socket, std::string_view bytes) = 0;
  // The server closed the connection, or it was reset.
  virtual void on_ended(std::uint32_t socket, bool reset) = 0;
  virtual void on_wake() = 0;
};

// A queue of bytes.
class Stream {
 public:
  std::size_t size() const { return bytes_.size() - at_; }
  bool empty() const { return size() == 0; }
  std::string_view front(std::size_t bytes) const { return std::string_view(bytes_).substr(at_, bytes); }
  void append(std::string_view bytes) { bytes_.append(bytes); }
  void drop(std::size_t bytes) {
    at_ += bytes;
    if (at_ == bytes_.size()) clear();
  }
  void clear() {
    bytes_.clear();
    at_ = 0;
  }

 private:
  std::string bytes_;
  std::size_t at_ = 0;
};

struct Socket {
  SessionId session;
  std::uint32_t shard = 0;                 // index in the world
  std::uint32_t endpoint = 0;              // index in the world
  std::optional<shard::MoveSession> move;  // its session is on the way to another shard

  Stream up;
  bool up_planned = false;
  bool server_reads = true;

  std::optional<broker::session::Output> writing;  // the server's current write
  Stream written;                                  // its bytes that the socket has not accepted
  bool take_planned = false;
  Stream down;
  bool down_planned = false;
  bool client_reads = true;

  bool is_protected = false;  // excluded from random resets
  bool closing = false;       // the server closes it after the current write
  bool server_done = false;   // the server knows that it is closed
  bool client_done = false;   // the client knows that it is closed, or has dropped it
};

}  // namespace warren::sim
