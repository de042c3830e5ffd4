// Reads and writes the socket of one client.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

#include "base/ids.hpp"
#include "broker/session/output.hpp"
#include "server/client_pacing.hpp"
#include "server/transport/byte_stream.hpp"
#include "shard/shard_io.hpp"

namespace warren::server {

// The interface through which client connections reach the shard that runs their sessions.
class SessionThread {
 public:
  // Passes an input to the shard and applies the effects. May be called while effects are being applied.
  virtual void run_input(shard::ShardInput input) = 0;
  // Called when this session's connection has closed.
  virtual void on_closed(SessionId session) = 0;
  // Returns a buffer into which the session's next message body bytes can be read directly; empty if there is none.
  virtual std::span<char> body_space(SessionId session) const = 0;
  // Whether the session's client has authenticated.
  virtual bool has_login(SessionId session) const = 0;

  ClientPacing pacing;
  ClientPacing::Work last_work;  // the time that the last input took

 protected:
  ~SessionThread() = default;
};

// The socket of one client. Lives on one shard's thread. Holds no buffer while idle: input goes through a buffer of the
// thread, and output belongs to the session.
class ClientConnection : public std::enable_shared_from_this<ClientConnection> {
 public:
  ClientConnection(SessionThread& thread, SessionId session, ByteStream stream);

  void start() { wait_readable(); }
  // Starts sending the output to the client. Requires: ClientBytesSent was reported for the previous output.
  void write(broker::session::Output output);
  void set_reading(bool on);
  // Reports ClientHungUp if the client has closed or reset the connection. Reads no input.
  void check_hang_up();
  // Closes now or after all output. The session then gets ClientDisconnected.
  void close(bool at_once);
  // Stops using the socket and returns it; see ByteStream::release(). The session gets no ClientDisconnected.
  int release() {
    closed_ = true;
    return stream_.release();
  }

 private:
  void wait_readable();
  void on_readable();
  // Reads once from the socket, and returns whether it may have more input.
  bool read_some(Instant now);
  void wait_writable();
  // Writes pending output to the socket. `resumed`: the socket was full and has become writable.
  void write_some(bool resumed = false);
  void on_written();
  void finish();

  SessionThread& thread_;
  SessionId session_;
  ByteStream stream_;
  broker::session::Output output_;
  ClientPacing::Client pace_;
  std::size_t sent_bytes_ = 0;  // the bytes of output_ sent so far
  bool writing_ = false;        // output_ is being written
  bool reading_ = true;
  bool has_login_ = false;
  bool waiting_readable_ = false;
  bool close_when_written_ = false;
  bool closed_ = false;
};

// The next part of the output after the first `sent` bytes.
WriteBuffers next_buffers(const broker::session::Output& output, std::size_t sent);

}  // namespace warren::server
