#include "shard/events/exchange_history.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/limits.hpp"
#include "broker/exchange/exchange_type.hpp"

namespace warren::shard {
namespace {

// A replay to a queue is not divided into steps, because new messages would overtake it. So the commands of its step
// are bounded.
constexpr std::size_t kReplayedCommandsMax = 65'536;
// The default length of a history. This many messages cost no more than a few publishes, and are always replayed.
constexpr std::size_t kAlwaysReplayed = 20;

}  // namespace

void ExchangeHistory::set_limit(std::size_t bytes_max) {
  bytes_max_ = bytes_max;
  enforce_limit();
}

void ExchangeHistory::add(broker::HistoryMessage memory) {
  const broker::Exchange* exchange = catalog_.exchange(memory.exchange);
  const std::size_t bytes = memory.message->footprint_bytes();
  // A message that can never be kept must not displace all other ones first.
  if (exchange == nullptr || bytes > bytes_max_) return;
  History& history = histories_[memory.exchange];
  if (history.messages.empty()) {
    history.vhost = exchange->definition.vhost;
    std::list<ExchangeId>& exchanges = tenants_[history.vhost].exchanges;
    history.place = exchanges.insert(exchanges.end(), memory.exchange);
  }
  Tenant& tenant = tenants_.at(history.vhost);
  tenant.exchanges.splice(tenant.exchanges.end(), tenant.exchanges, history.place);
  history.messages.push_back(std::move(memory.message));
  history.bytes += bytes;
  tenant.bytes += bytes;
  bytes_ += bytes;
  const auto is_over = [&] {
    return history.bytes > limits::kHistoryBytesMax || history.messages.size() > exchange->type->history_size();
  };
  while (history.messages.size() > 1 && is_over()) drop_oldest(memory.exchange);
  enforce_limit();
}

void ExchangeHistory::drop_oldest(ExchangeId exchange) {
  History& history = *histories_.find(exchange);
  Tenant& tenant = tenants_.at(history.vhost);
  const std::size_t bytes = history.messages.pop_front()->footprint_bytes();
  history.bytes -= bytes;
  tenant.bytes -= bytes;
  bytes_ -= bytes;
  if (!history.messages.empty()) return;
  tenant.exchanges.erase(history.place);
  if (tenant.exchanges.empty()) tenants_.erase(history.vhost);
  histories_.erase(exchange);
}

void ExchangeHistory::drop(ExchangeId exchange) {
  while (histories_.contains(exchange)) drop_oldest(exchange);
}

void ExchangeHistory::enforce_limit() {
  while (bytes_ > bytes_max_) {
    const VhostId largest =
        std::ranges::max_element(tenants_, {}, [](const auto& entry) { return entry.second.bytes; })->first;
    while (bytes_ > bytes_max_ && tenants_.contains(largest)) drop_oldest(tenants_.at(largest).exchanges.front());
  }
}

void ExchangeHistory::drop_deleted() {
  std::vector<ExchangeId> deleted;
  histories_.for_each([&](ExchangeId id, const History&) {
    if (catalog_.exchange(id) == nullptr) deleted.push_back(id);
  });
  for (const ExchangeId id : deleted) drop(id);
}

void ExchangeHistory::apply_changes(const broker::CatalogChanges& applied) {
  if (histories_.empty()) return;
  for (const broker::Change& change : applied.changes) {
    if (const auto* created = std::get_if<broker::BindingCreated>(&change))
      replay(created->binding);
    else if (const auto* deleted = std::get_if<broker::ExchangeDeleted>(&change))
      drop(deleted->exchange.id);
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
  const std::size_t count = history.messages.size();
  const std::size_t room = kReplayedCommandsMax - std::min(queue_commands_.size(), kReplayedCommandsMax);
  constexpr broker::PublishOrigin origin = broker::PublishOrigin::broker;
  for (std::size_t i = count - std::min(count, std::max(room, kAlwaysReplayed)); i < count; ++i)
    queue_commands_.push_back({destination, broker::Enqueue{history.messages[i], {}, {}, 0, false, origin}});
}

void ExchangeHistory::replay(const History& history, const broker::Exchange& destination) {
  for (std::size_t i = 0; i < history.messages.size(); ++i) publisher_.publish(destination, history.messages[i]);
}

}  // namespace warren::shard
