// Counters of the clients of one shard: in total, per vhost and per exchange.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/counts/counts.hpp"
#include "broker/counts/history.hpp"

namespace warren::broker {

struct VhostTraffic {
  explicit VhostTraffic(StatsInterval now) : messages(now), sockets(now) {}

  Tracked<MessageCounts> messages;
  Tracked<SocketCounts> sockets;
};

// The traffic counters of a shard's clients. Sessions keep references to the counters that they need, so counting takes
// no lookup.
class ClientCounts {
 public:
  MessageSizes sizes;

  // Sets the current statistics interval, which is 0 if no history is kept. Must be called at the start of a step.
  void begin_step(StatsInterval interval, std::size_t sessions) {
    if (interval == interval_) return;
    interval_ = interval;
    retention_ = object_retention(sessions);
  }
  StatsInterval interval() const { return interval_; }
  // The history retention for the counters of channels and connections.
  const Retention& retention() const { return retention_; }
  // The history retention for the counters of exchanges. It depends on the number of exchanges, not of connections.
  Retention exchange_retention() const { return object_retention(exchanges_.size()); }
  void drop_exchange_histories() {
    exchanges_.for_each([](ExchangeId, const auto& counts) { counts->drop_history(); });
  }

  ChurnCounts& churn() {
    churn_.enter(interval_, {});
    return churn_.now;
  }
  void add(const SocketCounts& more, VhostTraffic* vhost);

  // Returns the counters of a vhost. If the vhost is deleted, they stay valid while they are referenced.
  std::shared_ptr<VhostTraffic> vhost(VhostId id, const Catalog& catalog);
  // The counters of an exchange, valid until a command deletes it. `publish` counts the messages from publishers, and
  // `routed` the copies sent to queues.
  Tracked<MessageCounts>& exchange(ExchangeId id, const Catalog& catalog);

  // ---- for listings ----

  const Tracked<ChurnCounts>& all_churn() const { return churn_; }
  // The socket counters of all connections, including those that have not opened a vhost.
  const Tracked<SocketCounts>& all_sockets() const { return sockets_; }
  // The message totals of all vhosts, including deleted ones: the current values, followed by the samples.
  std::vector<MessageCounts> messages(const SampleTimes& times = {}) const;
  // Returns the vhost's counters, or null if it has had no traffic.
  const VhostTraffic* find(VhostId id) const;
  const Tracked<MessageCounts>* find(ExchangeId id) const;
  // Calls visit(id, counts) for each exchange with traffic. Some of these exchanges may already be deleted.
  template <class Visit>
  void for_each_exchange(const Visit& visit) const {
    exchanges_.for_each([&](ExchangeId id, const auto& counts) { visit(id, std::as_const(*counts)); });
  }

 private:
  static constexpr std::size_t kFirstCleanup = 64;

  StatsInterval interval_ = 0;
  Retention retention_;
  Tracked<ChurnCounts> churn_;
  Tracked<SocketCounts> sockets_;
  FlatMap<VhostId, std::shared_ptr<VhostTraffic>> vhosts_;
  FlatMap<ExchangeId, std::unique_ptr<Tracked<MessageCounts>>> exchanges_;
  MessageCounts deleted_;  // the message totals of deleted vhosts
  // The map sizes at which the entries of deleted objects are next removed.
  std::size_t vhosts_cleanup_ = kFirstCleanup;
  std::size_t exchanges_cleanup_ = kFirstCleanup;
};

}  // namespace warren::broker
