// Keeps the last messages of `x-recent-history` exchanges for new bindings.
#pragma once

#include <cstddef>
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
class ExchangeHistory {
 public:
  ExchangeHistory(const broker::Catalog& catalog, InternalPublisher& publisher,
                  std::vector<broker::AddressedCommand>& queue_commands)
      : catalog_(catalog), publisher_(publisher), queue_commands_(queue_commands) {}

  // Drops the message if its exchange was deleted.
  void add(broker::HistoryMessage memory);

  // Sends the history of an exchange to its new bindings, oldest message first, and deletes it with the exchange.
  void apply_changes(const broker::CatalogChanges& applied);

 private:
  struct History {
    Ring<broker::MessageRef> messages;
    std::size_t bytes = 0;
  };

  void replay(const broker::BindingDefinition& binding);
  void replay(const History& history, const broker::Exchange& destination);
  void replay(const History& history, const QueueRef& destination);

  const broker::Catalog& catalog_;
  InternalPublisher& publisher_;
  std::vector<broker::AddressedCommand>& queue_commands_;
  FlatMap<ExchangeId, History> histories_;
};

}  // namespace warren::shard
