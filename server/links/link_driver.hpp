// Runs shovel::Supervisor with sockets and a timer, on the thread of the first shard, and answers queries about its
// links.
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <map>
#include <memory>
#include <unordered_map>

#include "cluster/controller/identity.hpp"
#include "manage/core/metric_samples.hpp"
#include "manage/core/shard_query.hpp"
#include "server/links/link_socket.hpp"
#include "shovel/supervisor.hpp"

namespace warren::server {

class LinkDriver final : private LinkSocket::Owner {
 public:
  // `tls_defaults` are the default TLS options for amqps:// URIs. Requires: `thread` outlives the driver.
  LinkDriver(ShardThread& thread, const cluster::NodeIdentity& identity, std::string default_cluster_name,
             std::uint64_t max_message_size, shovel::TlsOptions tls_defaults);
  ~LinkDriver();

  // Must be called after each step of the shard.
  void on_shard_stepped(bool has_serving_changed);
  // Answers a management query about shovels and federation links: QueryKind::problems, or QueryKind::shovels and the
  // kinds declared after it.
  void run(manage::ShardQuery query, std::function<void(manage::Rows)> done);
  // Adds the links' metrics. Requires: `samples` stays valid until `done` is called.
  void sample(manage::MetricSamples& samples, std::function<void()> done);

 private:
  // Visits all links in steps, once the supervisor has completed planning pass number `pass`.
  void visit(std::uint64_t pass, shovel::LinkKey cursor, shovel::Supervisor::Visitor visitor,
             std::function<void()> done);
  void tick();
  void wake_at(Instant at_ms);
  void on_bytes(shovel::SocketId socket, std::string_view bytes) override;
  void on_written(shovel::SocketId socket, ByteBuffer buffer) override;
  void on_closed(shovel::SocketId socket, std::string reason) override;
  void apply_effects();
  void apply(shovel::Connect& connect);
  void apply(shovel::Write& write) { sockets_.at(write.socket)->write(std::move(write.bytes)); }
  void apply(const shovel::SetReading& reading) { sockets_.at(reading.socket)->set_reading(reading.on); }
  void apply(const shovel::Close& close);
  void apply(broker::Command& command);
  void apply(const LogLine& line);

  ShardThread& thread_;
  const std::string node_;
  const std::size_t sockets_max_;  // the socket limit; leaves half of the file descriptors to clients
  const shovel::TlsOptions tls_defaults_;
  shovel::Supervisor supervisor_;
  std::unordered_map<shovel::SocketId, std::shared_ptr<LinkSocket>> sockets_;
  // The vhost of each socket that was admitted under the socket limits. A socket that is missing here is about to
  // report its failure.
  std::unordered_map<shovel::SocketId, std::string> vhost_by_socket_;
  std::map<std::string, std::size_t> sockets_by_vhost_;  // counts the admitted sockets; no entry is zero
  boost::asio::steady_timer timer_;
  Instant wakeup_at_ms_ = kNever;
};

}  // namespace warren::server
