// Accepts AMQP clients at all configured addresses, and distributes them over the shards.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "server/amqp_listener.hpp"
#include "server/client_handshakes.hpp"
#include "server/descriptor_limit.hpp"
#include "server/settings/settings.hpp"
#include "server/transport/tls_server.hpp"

namespace warren::server {

class ShardThread;

// The node's AMQP listeners. Functions run on the thread of the io_context, unless noted otherwise. Requires: the
// constructor's references outlive this object.
class AmqpListeners {
 public:
  // Binds the ports and reads the TLS files, but does not listen yet. Throws std::runtime_error with a message for the
  // operator. `on_change` is called when addresses() has changed.
  AmqpListeners(
      boost::asio::io_context& context, const Settings& settings,
      const std::vector<std::unique_ptr<ShardThread>>& threads, std::function<void()> on_change = [] {});

  // Start and stop accepting clients.
  void open();
  void close();
  // While suspended, an open listener rejects new clients. Existing connections stay.
  void suspend();
  void resume();
  // Why one of the open listeners is not listening. Empty if all are.
  std::string error() const;
  // Whether suspend() is in effect. Callable from any thread.
  bool is_suspended() const { return is_suspended_; }
  // Reads the TLS files again, for new connections.
  void reload_certificates();
  // Whether clients are being rejected for lack of file descriptors.
  bool lacks_descriptors() { return descriptors_.exhausted(lowest_free_descriptor()); }

  // The addresses that accept clients, with the ports that are in use. Callable from any thread.
  std::vector<ListenerSettings> addresses() const;
  // Returns the listeners' TLS server, or null if no listener uses TLS. Callable from any thread.
  const TlsServer* tls() const { return tls_.get(); }

 private:
  void add_listener(boost::asio::io_context& context, const AmqpListener::ListenerOptions& options);
  void on_listening(const AmqpListener& listener) const;
  bool has_handshake(const ListenerSettings& where) const { return where.tls || settings_.amqp.proxy_protocol; }
  // Accept a client, and pass it to a shard. If no handshake is needed, both functions run on the first shard's thread,
  // which saves a wake-up per client.
  void on_accepted(const AmqpListener& listener, boost::asio::ip::tcp::socket socket);
  void pass_to_shard(AcceptedClient client);

  const Settings& settings_;
  const std::vector<std::unique_ptr<ShardThread>>& threads_;
  const std::function<void()> on_change_;
  DescriptorLimit descriptors_{raise_descriptor_limit()};
  std::shared_ptr<TlsServer> tls_;  // shared by the TLS listeners; null if there are none
  ClientHandshakes handshakes_;
  std::vector<std::unique_ptr<AmqpListener>> listeners_;
  std::atomic<std::size_t> next_shard_ = 0;
  bool is_open_ = false;  // open() is in effect; stays true while the listeners are suspended
  std::atomic<bool> is_suspended_ = false;
};

}  // namespace warren::server
