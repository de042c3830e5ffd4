// The registry's ports and clients, on a thread of their own: their protocols delay no AMQP client.
#pragma once

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <set>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

#include "base/crowd.hpp"
#include "cluster/controller/status/node_status.hpp"
#include "manage/protocol/status.hpp"
#include "server/descriptor_limit.hpp"
#include "server/registry/registry_client.hpp"
#include "server/transport/tls_server.hpp"

namespace warren::server {

// Serves the service registry's HTTP and gRPC ports. Public functions are callable from any thread.
class RegistryServer {
 public:
  // The gRPC port is the HTTP port plus this offset.
  static constexpr std::uint16_t kGrpcOffset = 1000;
  // Passes inputs on to the node's registry, in order.
  using Submit = std::function<void(std::vector<registry::Input>)>;

  RegistryServer(const RegistryListenerSettings& settings, std::string node_host, Submit submit,
                 CheckRegistryLogin check_login, RunAdminTask run_admin_task);
  ~RegistryServer();

  // Opens the ports. Returns an error message for the operator, or an empty string on success. Must be called first.
  std::string open();
  void start();
  // Ends the thread. No callback is called afterwards.
  void join();
  void deliver(std::vector<registry::Output> outputs);
  // Turns serving on or off. While it is off, clients are redirected to other nodes.
  void set_serving(bool on);
  void reload_certificates();
  std::vector<cluster::ListenerInfo> listeners() const;
  // Returns the TLS server of the listener on this port, or null if it does not use TLS.
  const TlsServer* tls_at(std::uint16_t port) const;
  // Adds the number of registry connections, and their limit, to `status`.
  void describe(manage::ProcessStatus& status) const {
    status.registry_connections = connection_count_;
    status.registry_connection_limit = connections_max_;
  }

 private:
  struct Listener {
    ListenerSettings where;
    bool is_grpc = false;
    boost::asio::ip::tcp::acceptor acceptor;
    std::shared_ptr<TlsServer> tls = nullptr;
    bool is_paused = false;  // after an error, the listener accepts no clients until the next tick
  };

  std::string open(ListenerSettings where, bool is_grpc);
  void accept(Listener& listener);
  void add_client(const Listener& listener, boost::asio::ip::tcp::socket socket);
  void submit(registry::Input input);
  void on_closed(registry::ClientGone gone);
  void on_output_held(std::ptrdiff_t bytes);
  void deliver_some();
  void tick();
  // Returns the client with this id, or null if it has disconnected.
  RegistryClient* find(registry::ClientId id) const;
  // Calls work(client) if the client is still connected. If that throws, logs the exception and closes the connection.
  template <class Work>
  void serve(registry::ClientId id, Work&& work);
  void on(registry::Response& response);
  void on(const registry::ListPush& push);
  void on(const registry::ValuePush& push);
  void on(const registry::Evict& evict);
  void on(const registry::Probe& probe);

  const std::size_t connections_max_;
  const Submit submit_;
  // State shared by all connections. Declared before context_, whose handlers own connections.
  RegistryContext shared_;
  boost::asio::io_context context_{1};
  boost::asio::steady_timer timer_{context_};
  std::list<Listener> listeners_;
  DescriptorLimit descriptors_;
  std::unordered_map<registry::ClientId, std::shared_ptr<RegistryClient>> clients_;
  const std::size_t strangers_max_;
  Crowd strangers_;  // clients that had not authenticated when last checked
  std::atomic<std::size_t> connection_count_ = 0;
  registry::ClientId last_client_ = 0;
  std::vector<registry::Input> inputs_;  // the inputs collected in this event loop turn
  std::size_t held_output_bytes_ = 0;    // the unsent output of all clients together
  // Outputs that have not reached their clients yet. While there are any, a call of deliver_some() is scheduled.
  std::deque<registry::Output> undelivered_;
  Instant ticked_at_ = 0;
  std::thread thread_;
};

}  // namespace warren::server
