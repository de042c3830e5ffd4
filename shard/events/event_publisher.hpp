// Publishes changes of definitions and node events to the event exchange.
#pragma once

#include <string_view>
#include <utility>

#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "cluster/controller/status/node_event.hpp"
#include "shard/events/internal_publisher.hpp"

namespace warren::shard {

// Publishes broker events to the event exchange. While that exchange has no binding, an event costs only one lookup.
// Requires: the catalog and the publisher outlive this object.
class EventPublisher {
 public:
  EventPublisher(const broker::Catalog& catalog, InternalPublisher& publisher)
      : catalog_(catalog), publisher_(publisher) {}

  // Publishes the events of each change in order. `user` requested the command, and is empty if the broker itself did.
  // Requires: called right after the command was applied, because it looks up names in the catalog.
  void emit(const broker::CatalogChanges& applied, std::string_view user, const Now& now);
  // Publishes an event about a node. `self` is the name of the node that noticed the event.
  void emit(const cluster::NodeEvent& node_event, std::string_view self, const Now& now);
  bool has_subscribers() const { return subscribed_exchange() != nullptr; }
  // Publishes the event on behalf of `user`. Requires: has_subscribers().
  void emit(cluster::EventMessage event, std::string_view user, const Now& now) {
    publish(*subscribed_exchange(), std::move(event), user, now);
  }

 private:
  const broker::Exchange* subscribed_exchange() const { return broker::subscribed_event_exchange(catalog_); }
  void publish(const broker::Exchange& exchange, cluster::EventMessage event, std::string_view user, const Now& now);

  const broker::Catalog& catalog_;
  InternalPublisher& publisher_;
};

}  // namespace warren::shard
