// Two connections with a relay between them: opens them, closes them in order, and opens them again after a failure.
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

// Shared by the links of a node.
struct Environment {
  const broker::Catalog& catalog;
  std::string node_name;
  std::string default_cluster_name;  // the node's setting, which may be empty
  std::uint64_t cluster_id = 0;      // the same on all nodes of this cluster, and in no other one
  Rng rng;
  std::uint64_t max_message_size = limits::kBodyBytesMaxDefault;  // of bodies from other brokers
  std::size_t binding_bytes_max = SIZE_MAX;                       // beyond it, links of the vhosts with the most fail
  VhostShares binding_bytes = {};                                 // of the copies that links keep of bindings
  Now now = {};
  std::size_t held_bytes_max = 0;  // a link that holds more does not read its source
  Effects effects = {};

  std::string_view cluster_name() const { return broker::cluster_name_of(catalog, default_cluster_name); }
};

// The classes in links/ decide what is declared and consumed. step() must follow every other call.
class Link {
 public:
  // Requires: the plan has settings, and the environment outlives the link.
  Link(Plan plan, std::uint32_t number, Environment& environment);
  virtual ~Link() = default;

  // These ignore former sockets.
  void on_bytes(SocketId socket, std::string_view bytes);
  void on_written(SocketId socket, ByteBuffer buffer);
  void on_closed(SocketId socket, std::string reason);
  // The catalog has changed, but not the version of the plan.
  virtual void on_planned(const Plan&) {}
  virtual void restart();
  // Waits briefly for the open confirms.
  void stop();
  void step();

  Instant deadline() const;
  bool is_stopping() const { return is_stopping_; }
  bool has_stopped() const { return is_stopping_ && phase_ == Phase::waiting; }
  const Plan& plan() const { return plan_; }
  LinkStatus status() const;
  bool has_failed() const { return status_.failures != 0; }
  // Null: it does not migrate this queue.
  virtual const MigratedQueue* migrated(QueueId) const { return nullptr; }

 protected:
  using Then = std::function<void()>;

  // Both connections have opened. Leads to set_running().
  virtual void start() = 0;
  // Precedes each repetition of refused messages.
  virtual void prepare_destination(Then then) { then(); }
  // Gives the delivery to the relay.
  virtual void forward(Delivered delivered) = 0;
  // The destination has confirmed these messages, including those that it has dropped as unroutable.
  virtual void on_confirmed(std::uint64_t /*messages*/) {}
  // Called in each step between start() and a failure or stop. Returns when it must be called again.
  virtual Instant poll() { return kNever; }
  // Returns true if the next attempt will be different, and so begins at once.
  virtual bool learn_from(const Failure& /*of_source*/) { return false; }
  // Whether the consumer must last as long as the connection, to show others that it may hold unacked messages.
  virtual bool keeps_consumer() const { return false; }

  Client& source() { return *ends_[0].client; }
  Client& destination() { return *ends_[1].client; }
  Relay& relay() { return *relay_; }
  Environment& environment() const { return environment_; }
  Instant now() const { return environment_.now.instant_ms; }
  // None: it was deleted.
  VhostId vhost() const;
  void set_running();
  void fail(std::string reason);
  // At most one per minute.
  void log_problem(const std::string& text);
  // Takes an existing queue as it is. `then` gets its ready messages. Requires: the name outlives the connection.
  static void ensure_queue(Client& client, amqp::QueueDeclare wanted, std::function<void(std::uint32_t)> then);
  // Requires: !is_consuming(), and the method has a tag.
  void consume(amqp::BasicConsume method, std::uint64_t prefetch_max, Then then = {},
               Client::ErrorHandler on_error = {});
  // Ends the deliveries. Those of a consumer that is kept are ignored, and return when the connection closes.
  void cancel();
  bool is_consuming() const { return !consumer_tag_.empty(); }

  // Marks reach the catalog within a second, and when the link stops.
  std::optional<std::uint64_t> mark(const std::string& name) const;
  void set_mark(const std::string& name, std::uint64_t value);
  // Closes the connections for good, and deletes the parameter.
  void finish();
  void finish_at(Instant time) { finish_at_ = time; }

 private:
  enum class Phase : std::uint8_t { waiting, connecting, started, draining, closing };
  struct End {
    std::unique_ptr<Client> client;  // null while waiting
    SocketId socket = 0;
    std::size_t uri = 0;
    std::optional<ByteBuffer> spare;  // none: a write is in progress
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
  Instant phase_ends_at_ = 0;  // of waiting and draining
  Instant next_delay_ms_ = 0;  // of the next waiting; kNever: it has no end
  Instant poll_at_ = kNever;
  bool is_stopping_ = false;
  std::array<End, 2> ends_;
  SocketId last_socket_;
  std::optional<Relay> relay_;  // none while waiting
  bool is_reading_ = true;      // the source
  std::uint64_t prefetch_max_ = UINT16_MAX;
  std::string consumer_tag_;
  bool ignores_deliveries_ = false;             // for the rest of this connection; see cancel()
  std::map<std::string, std::uint64_t> marks_;  // that the catalog may lack
  Instant report_at_ = kNever;
  Instant finish_at_ = kNever;
  bool is_finished_ = false;
  Instant quiet_until_ = 0;  // no further problem is logged
};

}  // namespace warren::shovel
