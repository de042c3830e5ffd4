// Two connections with a relay between them. A link opens them, closes them cleanly, and reopens them after a failure.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/rng.hpp"
#include "base/vhost_shares.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/catalog/cluster_name.hpp"
#include "shovel/effects.hpp"
#include "shovel/relay.hpp"
#include "shovel/status.hpp"

namespace warren::shovel {

// State and settings shared by the links of a node.
struct Environment {
  const broker::Catalog& catalog;
  std::string node_name;
  std::string default_cluster_name;  // the cluster name from the node's configuration; may be empty
  std::uint64_t cluster_id = 0;      // identifies this cluster; the same on all its nodes
  Rng rng;
  // The size limit for message bodies from other brokers.
  std::uint64_t max_message_size = limits::kBodyBytesMaxDefault;
  // The limit for binding_bytes; above it, the links of the vhosts that use the most memory fail.
  std::size_t binding_bytes_max = SIZE_MAX;
  VhostShares binding_bytes = {};  // the memory of the links' copies of bindings, by vhost
  Now now = {};
  std::size_t held_bytes_max = 0;  // a link that holds more message bytes than this stops reading its source
  Effects effects = {};

  std::string_view cluster_name() const { return broker::cluster_name_of(catalog, default_cluster_name); }
};

// The base class of shovel, federation and migration links: a source and a destination connection with a Relay between
// them. Subclasses decide what is declared and consumed. step() must be called after every other call.
class Link {
 public:
  // Requires: the plan has settings, and the environment outlives the link.
  Link(Plan plan, std::uint32_t number, Environment& environment);
  virtual ~Link() = default;

  // These three functions handle socket events. Events of the link's earlier sockets are ignored.
  void on_bytes(SocketId socket, std::string_view bytes);
  void on_written(SocketId socket, ByteBuffer buffer);
  void on_closed(SocketId socket, std::string reason);
  // Called when the catalog has changed but the plan's version has not.
  virtual void on_planned(const Plan&) {}
  virtual void restart();
  // Stops the link, after a brief wait for outstanding confirms.
  void stop();
  void step();

  Instant deadline() const;
  bool is_stopping() const { return is_stopping_; }
  bool has_stopped() const { return is_stopping_ && phase_ == Phase::waiting; }
  const Plan& plan() const { return plan_; }
  LinkStatus status() const;
  bool has_failed() const { return status_.failures != 0; }
  // Returns the queue's migration state, or null if this link does not migrate it.
  virtual const MigratedQueue* migrated(QueueId) const { return nullptr; }

 protected:
  using Then = std::function<void()>;

  // Called when both connections are open. Must eventually lead to set_running().
  virtual void start() = 0;
  // Called before each retry of refused messages.
  virtual void prepare_destination(Then then) { then(); }
  // Passes a message delivered by the source to the relay, which publishes it.
  virtual void forward(Delivered delivered) = 0;
  // Called when the destination has confirmed messages, including any that it dropped as unroutable.
  virtual void on_confirmed(std::uint64_t /*messages*/) {}
  // Called in each step between start() and a failure or stop. Returns when it must be called again.
  virtual Instant poll() { return kNever; }
  // Called when the source connection fails. Returns true if the next attempt will differ, and so can begin at once.
  virtual bool learn_from(const Failure& /*of_source*/) { return false; }
  // Whether the consumer must stay subscribed until the connection closes. That shows other connections that this one
  // may still hold unacked messages.
  virtual bool keeps_consumer() const { return false; }

  Client& source() { return *ends_[0].client; }
  Client& destination() { return *ends_[1].client; }
  Relay& relay() { return *relay_; }
  Environment& environment() const { return environment_; }
  Instant now() const { return environment_.now.instant_ms; }
  // Returns the link's vhost, or an unset id if the vhost was deleted.
  VhostId vhost() const;
  void set_running();
  void fail(std::string reason);
  // Logs a problem, at most once a minute.
  void log_problem(const std::string& text);
  // Declares the queue unless it exists, in which case it is used as it is. `then` receives its number of ready
  // messages. Requires: the name outlives the connection.
  static void ensure_queue(Client& client, amqp::QueueDeclare wanted, std::function<void(std::uint32_t)> then);
  // Starts consuming at the source. Requires: !is_consuming(), and `method` contains a consumer tag.
  void consume(amqp::BasicConsume method, std::uint64_t prefetch_max, Then then = {},
               Client::ErrorHandler on_error = {});
  // Stops consuming at the source. If keeps_consumer() is true, further deliveries are only ignored, and are requeued
  // when the connection closes.
  void cancel();
  bool is_consuming() const { return !consumer_tag_.empty(); }

  // Read and write the link's named progress marks. They reach the catalog within a second, and when the link stops.
  std::optional<std::uint64_t> mark(const std::string& name) const;
  void set_mark(const std::string& name, std::uint64_t value);
  // Closes the link's connections permanently, and deletes the runtime parameter that defines the link.
  void finish();
  void finish_at(Instant time) { finish_at_ = time; }

 private:
  enum class Phase : std::uint8_t { waiting, connecting, started, draining, closing };
  struct End {
    std::unique_ptr<Client> client;  // this end's connection; null while waiting to reconnect
    SocketId socket = 0;
    std::size_t uri = 0;
    std::optional<ByteBuffer> spare;  // the buffer for the next output; nullopt while a write is in progress
  };

  const LinkSettings& settings() const { return *plan_.settings(); }
  const std::vector<Uri>& uris_of(const End& end) const {
    return &end == &ends_[0] ? settings().sources : settings().destinations;
  }
  std::string local_name(const End& end) const;
  End* find(SocketId socket);
  void connect();
  void on_source_event(const Received& event);
  void on_destination_event(const Received& event);
  void fail_at(const End& end, std::string_view reason);
  void check_connections();
  void move_messages();
  void drain();
  void close_when_drained();
  void flush_sockets();
  void disconnect();
  std::string_view component() const {
    return plan_.key.kind == LinkKind::shovel ? kShovelComponent : kMigrationComponent;
  }
  std::optional<std::uint64_t> committed_mark(const std::string& name) const;
  void report_progress();

  const Plan plan_;
  Environment& environment_;
  LinkStatus status_;
  Phase phase_ = Phase::waiting;
  Instant phase_ends_at_ = 0;  // the end of the waiting or draining phase
  Instant next_delay_ms_ = 0;  // the delay before the next reconnect, or kNever
  Instant poll_at_ = kNever;
  bool is_stopping_ = false;
  std::array<End, 2> ends_;
  SocketId last_socket_;
  std::optional<Relay> relay_;  // moves messages between the two connections; nullopt while waiting to reconnect
  bool is_reading_ = true;      // whether the source is being read
  std::uint64_t prefetch_max_ = UINT16_MAX;
  std::string consumer_tag_;
  bool ignores_deliveries_ = false;  // cancel() has kept the consumer, so this connection's deliveries are ignored
  std::map<std::string, std::uint64_t> marks_;  // progress marks that may not be in the catalog yet
  Instant report_at_ = kNever;
  Instant finish_at_ = kNever;
  bool is_finished_ = false;
  Instant quiet_until_ = 0;  // log_problem() logs nothing until this time
};

}  // namespace warren::shovel
