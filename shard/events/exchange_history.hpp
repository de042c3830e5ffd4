// Keeps the last messages of `x-recent-history` exchanges for new bindings.
#pragma once

#include <cstddef>
#include <limits>
#include <list>
#include <map>
#include <vector>

#include "base/flat_map.hpp"
#include "base/ids.hpp"
#include "base/ring.hpp"
#include "broker/catalog/catalog.hpp"
#include "broker/message.hpp"
#include "broker/session/session_messages.hpp"
#include "shard/events/internal_publisher.hpp"

namespace warren::shard {

// It runs on the controller's shard, which orders publishes and new bindings. Keeps the last messages of each exchange,
// up to the size of its type and to limits::kHistoryBytesMax. Requires: the constructor's arguments outlive it.
//
// No consumer removes these messages, and they cannot be paged out, so all histories together have a limit too. Beyond
// it, the vhost with the most bytes loses its oldest messages. One tenant therefore cannot displace smaller ones.
class ExchangeHistory {
 public:
  ExchangeHistory(const broker::Catalog& catalog, InternalPublisher& publisher,
                  std::vector<broker::AddressedCommand>& queue_commands)
      : catalog_(catalog), publisher_(publisher), queue_commands_(queue_commands) {}

  // Sets the limit for the footprints of all messages, and drops what exceeds it. At first there is none.
  void set_limit(std::size_t bytes_max);
  // Drops the message if its exchange was deleted.
  void add(broker::HistoryMessage memory);

  // Sends the history of an exchange to its new bindings, oldest message first, and deletes it with the exchange.
  void apply_changes(const broker::CatalogChanges& applied);
  // Deletes the histories of exchanges that the catalog lacks. Must be called after a snapshot has replaced it.
  void drop_deleted();

 private:
  struct Tenant {
    std::list<ExchangeId> exchanges;  // that have a history; the one whose last message is the oldest comes first
    std::size_t bytes = 0;            // of their histories
  };
  struct History {
    Ring<broker::MessageRef> messages;  // not empty
    std::size_t bytes = 0;
    VhostId vhost;
    std::list<ExchangeId>::iterator place;  // in Tenant::exchanges
  };

  // Also erases the history and the tenant if they are empty then. Requires: the exchange has a history.
  void drop_oldest(ExchangeId exchange);
  void drop(ExchangeId exchange);
  void enforce_limit();
  void replay(const broker::BindingDefinition& binding);
  void replay(const History& history, const broker::Exchange& destination);
  void replay(const History& history, const QueueRef& destination);

  const broker::Catalog& catalog_;
  InternalPublisher& publisher_;
  std::vector<broker::AddressedCommand>& queue_commands_;
  FlatMap<ExchangeId, History> histories_;
  std::map<VhostId, Tenant> tenants_;  // that have a history
  std::size_t bytes_ = 0;              // of all tenants; at most bytes_max_
  std::size_t bytes_max_ = std::numeric_limits<std::size_t>::max();
};

}  // namespace warren::shard
