// One connection of a shovel or link: to another broker, or over a socket pair to a shard of this node.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <optional>
#include <string>

#include "server/transport/byte_stream.hpp"
#include "server/transport/lookup.hpp"
#include "shovel/effects.hpp"

namespace warren::server {

class ShardThread;

// The socket of a shovel or federation link. It never blocks: names are resolved, and certificates are read, on other
// threads.
class LinkSocket : public std::enable_shared_from_this<LinkSocket> {
 public:
  // Receives the socket's events. Never called from within a LinkSocket function, or after close().
  class Owner {
   public:
    virtual void on_bytes(shovel::SocketId socket, std::string_view bytes) = 0;
    virtual void on_written(shovel::SocketId socket, ByteBuffer buffer) = 0;
    virtual void on_closed(shovel::SocketId socket, std::string reason) = 0;

   protected:
    ~Owner() = default;
  };

  LinkSocket(boost::asio::io_context& context, shovel::SocketId id, Owner& owner)
      : id_(id), owner_(&owner), socket_(context) {}

  // Connects to the broker at `uri`. `vhost` is the local vhost to which the link belongs.
  void connect(shovel::Uri uri, std::string vhost);
  void connect(ShardThread& thread, broker::session::ClientAddress client);
  // Sends the bytes, then returns the buffer through Owner::on_written(). Only one write may be in progress at a time.
  void write(ByteBuffer bytes);
  void set_reading(bool on);
  void fail(std::string reason);
  void close();

 private:
  void resolve();
  void connect(const Lookup::Results& addresses);
  void start();
  void wait_for_input();
  void read();
  void fail_after_exception(std::string_view description);
  void send();
  void fail(ByteStream::Error error);

  const shovel::SocketId id_;
  Owner* owner_;  // null once the socket is closed
  shovel::Uri uri_;
  std::string vhost_;
  std::shared_ptr<const TlsContext> tls_;
  std::shared_ptr<Lookup> lookup_;
  boost::asio::ip::tcp::socket socket_;  // used only until the connection is established
  std::optional<ByteStream> stream_;
  ByteBuffer output_;
  std::size_t sent_bytes_ = 0;  // the bytes of the output sent so far
  bool is_reading_ = true;
  bool waits_for_input_ = false;
};

}  // namespace warren::server
