#include "shard/events/exchange_history.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/limits.hpp"
#include "broker/exchange/exchange_type.hpp"
#include "broker/queue/dead_letter.hpp"

namespace warren::shard {
namespace {

// A replay is not divided into steps, and cannot wait for its queues, so the commands of its step are bounded.
constexpr std::size_t kReplayedCommandsMax = 65'536;
// The default length of a history. This many messages cost no more than a few publishes, and are always replayed.
constexpr std::size_t kAlwaysReplayed = 20;

// Returns the index of the next message of a replay: `next`, or a later one if the rest does not fit into the step.
// `commands_each`: that one message causes.
std::size_t skip_surplus(std::size_t next, std::size_t messages, std::size_t commands_each, std::size_t commands) {
  const std::size_t room = kReplayedCommandsMax - std::min(commands, kReplayedCommandsMax);
  const std::size_t fitting = std::max(room / std::max<std::size_t>(commands_each, 1), kAlwaysReplayed);
  return std::max(next, messages - std::min(messages, fitting));
}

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
  for (std::size_t i = skip_surplus(0, count, 1, queue_commands_.size()); i < count; ++i)
    queue_commands_.push_back({destination, broker::Enqueue{history.messages[i], {}, {}, 0}});
}

void ExchangeHistory::replay(const History& history, const broker::Exchange& destination) {
  const std::size_t count = history.messages.size();
  for (std::size_t i = skip_surplus(0, count, 1, queue_commands_.size()); i < count;) {
    const std::size_t before = queue_commands_.size();
    publisher_.publish(destination, broker::last_routing_keys(*history.messages[i]), history.messages[i]);
    i = skip_surplus(i + 1, count, queue_commands_.size() - before, queue_commands_.size());
  }
}

}  // namespace warren::shard
