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

// Stores the last messages of each x-recent-history exchange, up to the exchange's history length and
// limits::kHistoryBytesMax. Runs on shard 0, which puts publishes and new bindings into one order. Requires: the
// constructor's arguments outlive this object.
//
// No consumer removes these messages, and they cannot be paged out, so all histories together have a limit too. Beyond
// it, the vhost with the most bytes loses its oldest messages. One tenant therefore cannot displace smaller ones.
class ExchangeHistory {
 public:
  ExchangeHistory(const broker::Catalog& catalog, InternalPublisher& publisher,
                  std::vector<broker::AddressedCommand>& queue_commands)
      : catalog_(catalog), publisher_(publisher), queue_commands_(queue_commands) {}

  // Sets the memory limit for all histories together, and drops the messages that exceed it. Initially there is no
  // limit.
  void set_limit(std::size_t bytes_max);
  // Appends a message to its exchange's history. Drops the message if the exchange was deleted.
  void add(broker::HistoryMessage memory);

  // Replays an exchange's history, oldest message first, to each new binding in `applied`, and deletes the histories of
  // deleted exchanges.
  void apply_changes(const broker::CatalogChanges& applied);
  // Deletes the histories of exchanges that no longer exist. Must be called after a snapshot has replaced the catalog.
  void drop_deleted();

 private:
  struct Tenant {
    std::list<ExchangeId> exchanges;  // the exchanges with a history, least recently published to first
    std::size_t bytes = 0;            // the total size of the vhost's histories
  };
  struct History {
    Ring<broker::MessageRef> messages;  // the exchange's recent messages, oldest first; never empty
    std::size_t bytes = 0;
    VhostId vhost;
    std::list<ExchangeId>::iterator place;  // the exchange's entry in Tenant::exchanges
  };

  // Drops the oldest message of the exchange's history, and erases the history and its Tenant if they become empty.
  // Requires: the exchange has a history.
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
  std::map<VhostId, Tenant> tenants_;  // the vhosts with at least one history
  std::size_t bytes_ = 0;              // the total size of all histories; at most bytes_max_
  std::size_t bytes_max_ = std::numeric_limits<std::size_t>::max();
};

}  // namespace warren::shard
