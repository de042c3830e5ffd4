// Publishes the messages of the broker itself: events, and the history of exchanges.
#pragma once

#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "broker/session/context.hpp"
#include "shard/events/event_publisher.hpp"
#include "shard/events/exchange_history.hpp"
#include "shard/events/internal_publisher.hpp"
#include "shard/pending_messages.hpp"

namespace warren::shard {

// The controller shard publishes catalog changes and stores history; every shard publishes the events that it detects.
// Requires: the constructor's arguments outlive this.
class InternalPublishers {
 public:
  InternalPublishers(const broker::Catalog& catalog, broker::Router& router, Rng& rng, PendingMessages& pending)
      : publisher_(catalog, router, rng, pending.outgoing_commands, pending.history),
        history_(catalog, publisher_, pending.outgoing_commands),
        events_(catalog, publisher_) {}

  // Sets the memory limit for the exchange histories and, separately, for the messages waiting in InternalPublisher.
  void set_limit(std::size_t bytes_max) {
    history_.set_limit(bytes_max);
    publisher_.set_limit(bytes_max);
  }

  InternalPublisher& publisher() { return publisher_; }
  const InternalPublisher& publisher() const { return publisher_; }
  ExchangeHistory& history() { return history_; }
  EventPublisher& events() { return events_; }

  // Buffers a node event until this node's queues are running. Events beyond kNodeEventsMax are dropped, and appear
  // only in the server log.
  void add(cluster::NodeEvent event) {
    if (node_events_.size() < kNodeEventsMax) node_events_.push_back(std::move(event));
  }
  // Publishes the buffered node events, and returns whether there were any. The node that detects an event publishes
  // it, so no majority is needed. `busy`: client publishes take priority, so DefinitionRejected events are dropped;
  // they can be frequent while a queue is unreachable.
  bool publish_node_events(std::string_view self, const Now& now, bool busy) {
    if (node_events_.empty()) return false;
    for (const cluster::NodeEvent& event : std::exchange(node_events_, {}))
      if (!busy || !std::holds_alternative<cluster::DefinitionRejected>(event)) events_.emit(event, self, now);
    return true;
  }
  // Publishes and clears `events`, and returns whether there were any. If `busy`, the events are dropped instead,
  // because clients can cause any number of them.
  bool publish_client_events(std::vector<broker::session::ClientEvent>& events, const Now& now, bool busy) {
    if (events.empty()) return false;
    for (broker::session::ClientEvent& event : std::exchange(events, {}))
      if (!busy && events_.has_subscribers()) events_.emit({event.key, std::move(event.headers)}, event.user, now);
    return true;
  }

 private:
  // Enough for one event of every kind about every other node.
  static constexpr std::size_t kNodeEventsMax = 512;
  static_assert(kNodeEventsMax > 6 * limits::kNodesMax);

  InternalPublisher publisher_;
  ExchangeHistory history_;
  EventPublisher events_;
  std::vector<cluster::NodeEvent> node_events_;
};

}  // namespace warren::shard
