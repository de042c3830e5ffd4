#include "shard/events/exchange_history.hpp"

#include <utility>
#include <variant>

#include "base/limits.hpp"
#include "broker/exchange/exchange_type.hpp"
#include "broker/queue/dead_letter.hpp"

namespace warren::shard {

void ExchangeHistory::add(broker::HistoryMessage memory) {
  const broker::Exchange* exchange = catalog_.exchange(memory.exchange);
  if (exchange == nullptr) return;
  History& history = histories_[memory.exchange];
  history.bytes += memory.message->footprint_bytes();
  history.messages.push_back(std::move(memory.message));
  const auto is_over = [&] { return history.bytes > limits::kHistoryBytesMax && history.messages.size() > 1; };
  while (history.messages.size() > exchange->type->history_size() || is_over())
    history.bytes -= history.messages.pop_front()->footprint_bytes();
}

void ExchangeHistory::apply_changes(const broker::CatalogChanges& applied) {
  if (histories_.empty()) return;
  for (const broker::Change& change : applied.changes) {
    if (const auto* created = std::get_if<broker::BindingCreated>(&change))
      replay(created->binding);
    else if (const auto* deleted = std::get_if<broker::ExchangeDeleted>(&change))
      histories_.erase(deleted->exchange.id);
  }
}

void ExchangeHistory::replay(const broker::BindingDefinition& binding) {
  const History* history = histories_.find(binding.source);
  if (history == nullptr) return;
  if (binding.kind == broker::DestinationKind::queue) {
    if (const auto* queue = catalog_.queue(QueueId(binding.destination))) replay(*history, queue->ref);
  } else if (const auto* exchange = catalog_.exchange(ExchangeId(binding.destination))) {
    replay(*history, *exchange);
  }
}

void ExchangeHistory::replay(const History& history, const QueueRef& destination) {
  for (std::size_t i = 0; i < history.messages.size(); ++i)
    queue_commands_.push_back({destination, broker::Enqueue{history.messages[i], {}, {}, 0}});
}

void ExchangeHistory::replay(const History& history, const broker::Exchange& destination) {
  for (std::size_t i = 0; i < history.messages.size(); ++i)
    publisher_.publish(destination, broker::last_routing_keys(*history.messages[i]), history.messages[i]);
}

}  // namespace warren::shard
