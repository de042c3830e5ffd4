#include "broker/catalog/topology.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/hash.hpp"
#include "base/limits.hpp"
#include "base/table_hash.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/binding_identity.hpp"
#include "broker/catalog/checks.hpp"
#include "broker/catalog/footprints.hpp"
#include "broker/exchange/types.hpp"
#include "broker/exchange/types/delayed_exchange.hpp"

namespace warren::broker {
namespace {

std::uint64_t hash_session(const SessionRef& session) {
  return hash_number(session.id.value ^ hash_number((std::uint64_t{session.node.value} << 16) | session.shard));
}

// Returns the `count` records with the lowest identities for which matches(record) is true, in that order.
template <class Index, class Matches, class Identity>
auto choose(const Index& index, const Matches& matches, Identity identity, std::size_t count = SIZE_MAX) {
  using Record = typename Index::Record;
  constexpr std::uint64_t kRecordUnits = 5;
  WorkBudget::spend_from_all(kRecordUnits * index.size());
  std::vector<std::pair<std::uint64_t, Record*>> found;
  index.for_each([&](Record& record) {
    if (matches(record)) found.emplace_back(identity(record).value, &record);
  });
  if (found.size() > count) {
    std::nth_element(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(count), found.end());
    found.resize(count);
  }
  std::sort(found.begin(), found.end());
  std::vector<Record*> records;
  for (const auto& [id, record] : found) records.push_back(record);
  return records;
}

ExchangeId exchange_id(const Exchange& exchange) { return exchange.definition.id; }
QueueId queue_id(const QueueRecord& queue) { return queue.definition.ref.id; }

Topology::QueueFilter unless_hidden(const Topology::QueueFilter& matches) {
  return [&matches](const QueueRecord& queue) { return !queue.definition.is_hidden() && matches(queue); };
}

std::size_t records_of(const QueueRecord& queue) {
  return std::max<std::size_t>(1, queue.definition.partitioning->partitions.size());
}

}  // namespace

Exchange::Exchange() = default;
Exchange::~Exchange() = default;

// ---- lookups ----

Topology::Names* Topology::names_of(VhostId vhost) const {
  return names_.find(hash_number(vhost.value), [&](const Names& held) { return held.vhost == vhost; });
}

Exchange* Topology::exchange(ExchangeId id) const {
  return exchanges_.find(hash_number(id.value), [&](const Exchange& held) { return held.definition.id == id; });
}

Exchange* Topology::exchange(VhostId vhost, std::string_view name) const {
  const Names* names = names_of(vhost);
  if (names == nullptr) return nullptr;
  return names->exchanges.find(table_hash(name), [&](const Exchange& held) { return held.definition.name == name; });
}

QueueRecord* Topology::queue(QueueId id) const {
  return queues_.find(hash_number(id.value), [&](const QueueRecord& held) { return held.definition.ref.id == id; });
}

QueueRecord* Topology::queue(VhostId vhost, std::string_view name) const {
  const Names* names = names_of(vhost);
  if (names == nullptr) return nullptr;
  return names->queues.find(table_hash(name), [&](const QueueRecord& held) { return held.definition.name == name; });
}

Topology::Endpoints Topology::endpoints_of(const Bind& bind) const {
  Endpoints ends{.source = exchange(bind.vhost, bind.source)};
  if (bind.kind == DestinationKind::queue)
    ends.queue = queue(bind.vhost, bind.destination);
  else
    ends.exchange = exchange(bind.vhost, bind.destination);
  return ends;
}

Topology::Endpoints Topology::endpoints_of(const BindingDefinition& binding) const {
  Endpoints ends{.source = exchange(binding.source)};
  if (binding.kind == DestinationKind::queue)
    ends.queue = queue(QueueId(binding.destination));
  else
    ends.exchange = exchange(ExchangeId(binding.destination));
  return ends;
}

BindingDefinition Topology::Endpoints::define(const Bind& bind) const {
  return {source->definition.id, bind.kind,
          queue != nullptr ? queue->definition.ref.id.value : exchange->definition.id.value, bind.routing_key,
          bind.arguments};
}

Binding* Topology::binding(const BindingDefinition& definition) const {
  return bindings_.find(hash_binding(definition),
                        [&](const Binding& held) { return is_same_binding(held.definition, definition); });
}

Binding* Topology::binding(const Bind& bind) const {
  const Endpoints ends = endpoints_of(bind);
  return ends.complete() ? binding(ends.define(bind)) : nullptr;
}

std::size_t Topology::queue_count(VhostId vhost) const {
  const Names* names = names_of(vhost);
  return names == nullptr ? 0 : names->queues.size();
}

std::size_t Topology::record_count(VhostId vhost) const {
  const Names* names = names_of(vhost);
  return names == nullptr ? 0 : names->queues.size() + names->hidden.size();
}

std::size_t Topology::footprint_bytes(VhostId vhost) const {
  const Names* names = names_of(vhost);
  return names == nullptr ? 0 : names->footprint_bytes;
}

std::size_t Topology::queue_count(NodeId owner) const {
  const auto found = queue_counts_.find(owner);
  return found == queue_counts_.end() ? 0 : found->second;
}

std::vector<QueueRecord*> Topology::oldest_queues(std::size_t count, const QueueFilter& matches) const {
  return choose(queues_, matches, queue_id, count);
}

std::vector<QueueRecord*> Topology::oldest_queues(VhostId vhost, QueueId from, std::size_t count) const {
  const Names* names = names_of(vhost);
  if (names == nullptr) return {};
  const auto matches = [from](const QueueRecord& queue) { return queue_id(queue) >= from; };
  std::vector<QueueRecord*> oldest;
  std::ranges::merge(choose(names->queues, matches, queue_id, count), choose(names->hidden, matches, queue_id, count),
                     std::back_inserter(oldest), [](auto* a, auto* b) { return queue_id(*a) < queue_id(*b); });
  oldest.resize(std::min(oldest.size(), count));
  return oldest;
}

// ---- exchanges ----

Topology::Names& Topology::add_names(VhostId vhost) {
  if (Names* known = names_of(vhost)) return *known;
  auto added = std::make_unique<Names>();
  Names& names = *added;
  names.vhost = vhost;
  names_.insert(hash_number(vhost.value), std::move(added));
  return names;
}

void Topology::insert(ExchangeDefinition definition) {
  auto exchange = std::make_unique<Exchange>();
  exchange->definition = std::move(definition);
  const amqp::Table& arguments = exchange->definition.arguments;
  const ExchangeTypeInfo& declared = *find_exchange_type(exchange->definition.type);
  // Stored arguments may be invalid by today's rules.
  const bool valid = arguments.empty() || !declared.check_arguments(arguments);
  exchange->type_info = valid ? routing_type_of(exchange->definition) : &declared;
  exchange->type = declared.make(valid ? arguments : amqp::Table{});
  Names& names = add_names(exchange->definition.vhost);
  names.footprint_bytes += broker::footprint_bytes(exchange->definition);
  names.exchanges.insert(table_hash(exchange->definition.name), exchange.get());
  const std::uint64_t hash = hash_number(exchange->definition.id.value);
  exchanges_.insert(hash, std::move(exchange));
}

// Removes incoming bindings first, because an auto-delete exchange is deleted with its last outgoing one.
void Topology::remove_some_bindings(Exchange& exchange, Changes& changes) {
  for (std::size_t i = 0; i < limits::kRemovedPerCommandMax; ++i)
    remove(exchange.incoming.empty() ? exchange.outgoing.front() : exchange.incoming.front(), changes);
}

void Topology::remove(Exchange& exchange, Changes& changes) {
  // Free the type first. It then need not remove each binding, and the exchange is not marked for auto-delete.
  exchange.type.reset();
  while (!exchange.outgoing.empty()) remove(exchange.outgoing.front(), changes);
  while (!exchange.incoming.empty()) remove(exchange.incoming.front(), changes);
  if (exchange.delayed_queue != nullptr) remove(*exchange.delayed_queue, changes);
  Names& names = *names_of(exchange.definition.vhost);
  names.footprint_bytes -= broker::footprint_bytes(exchange.definition);
  names.exchanges.erase(table_hash(exchange.definition.name), exchange);
  const auto last_hold = exchanges_.erase(hash_number(exchange.definition.id.value), exchange);
  changes.push_back(ExchangeDeleted{std::move(exchange.definition)});
}

// An exchange without a type is not marked for auto-delete, so each exchange is deleted once.
void Topology::remove_all(const std::vector<Exchange*>& exchanges, Changes& changes) {
  for (Exchange* exchange : exchanges) exchange->type.reset();
  for (Exchange* exchange : exchanges) remove(*exchange, changes);
}

void Topology::remove_transient_exchanges(Changes& changes) {
  remove_all(choose(
                 exchanges_, [](const Exchange& held) { return !held.definition.durable; }, exchange_id),
             changes);
  keep_unused();
}

// Iterates instead of recursing: clients can create arbitrarily long chains of auto-delete exchanges.
void Topology::delete_unused(Changes& changes) {
  for (std::size_t i = 0; i < unused_.size(); ++i) remove(*unused_[i], changes);
  unused_.clear();
}

bool Topology::remove_part_of_vhost(VhostId vhost, Changes& changes) {
  const Names& names = *names_of(vhost);
  std::size_t objects = names.queues.size() + names.hidden.size();
  names.exchanges.for_each([&](const Exchange& exchange) { objects += 1 + exchange.outgoing_count; });
  if (objects <= limits::kRemovedPerCommandMax) return false;
  std::size_t budget =
      remove_some_queues([vhost](const QueueRecord& queue) { return queue.definition.vhost == vhost; }, changes);
  const auto is_predeclared = [](const Exchange& held) {
    return held.is_default() || held.definition.name.starts_with("amq.");
  };
  const auto has_work = [&](const Exchange& held) { return !is_predeclared(held) || held.outgoing_count != 0; };
  for (Exchange* exchange : choose(names.exchanges, has_work, exchange_id, budget)) {
    for (; budget > 0 && !exchange->outgoing.empty(); --budget) remove(exchange->outgoing.front(), changes);
    for (; budget > 0 && !exchange->incoming.empty(); --budget) remove(exchange->incoming.front(), changes);
    if (budget == 0) break;
    --budget;
    if (!is_predeclared(*exchange)) remove(*exchange, changes);
  }
  keep_unused();
  return true;
}

void Topology::remove_vhost(VhostId vhost, Changes& changes) {
  Names* names = names_of(vhost);
  if (names == nullptr) return;
  const auto all = [](const auto&) { return true; };
  const std::vector<Exchange*> exchanges = choose(names->exchanges, all, exchange_id);
  for (Exchange* exchange : exchanges) exchange->type.reset();  // as in remove_all()
  for (QueueRecord* queue : choose(names->queues, all, queue_id)) remove(*queue, changes);
  remove_all(exchanges, changes);
  for (QueueRecord* orphan : choose(names->hidden, all, queue_id)) remove(*orphan, changes);
  names_.erase(hash_number(vhost.value), *names);
}

// ---- bindings ----

Binding& Topology::insert(const Endpoints& ends, BindingDefinition definition, std::uint64_t number) {
  auto added = std::make_unique<Binding>();
  Binding& binding = *added;
  binding.definition = std::move(definition);
  binding.number = number;
  binding.source = ends.source;
  binding.queue = ends.queue;
  binding.exchange = ends.exchange;
  const BindingDefinition& fields = binding.definition;
  Exchange& source = *binding.source;
  binding.has_effect = !source.type_info->check_binding(fields.routing_key, fields.arguments, fields.kind);
  source.outgoing.push_back(binding);
  ++source.outgoing_count;
  names_of(source.definition.vhost)->footprint_bytes += binding_footprint_bytes(fields.routing_key, fields.arguments);
  if (binding.has_effect) source.type->add(binding);
  if (binding.queue != nullptr) {
    binding.queue->incoming.push_back(binding);
  } else {
    binding.exchange->incoming.push_back(binding);
    ++binding.exchange->incoming_count;
  }
  bindings_.insert(hash_binding(fields), std::move(added));
  return binding;
}

void Topology::remove(Binding& binding, Changes& changes) {
  Exchange& source = *binding.source;
  source.outgoing.erase(source.outgoing.iterator_to(binding));
  --source.outgoing_count;
  names_of(source.definition.vhost)->footprint_bytes -=
      binding_footprint_bytes(binding.definition.routing_key, binding.definition.arguments);
  if (binding.queue != nullptr) {
    binding.queue->incoming.erase(binding.queue->incoming.iterator_to(binding));
  } else {
    binding.exchange->incoming.erase(binding.exchange->incoming.iterator_to(binding));
    --binding.exchange->incoming_count;
  }
  if (source.type != nullptr) {  // null: the source is being deleted
    if (binding.has_effect) source.type->remove(binding);
    if (source.outgoing_count == 0 && source.definition.auto_delete) unused_.push_back(&source);
  }
  const auto last_hold = bindings_.erase(hash_binding(binding.definition), binding);
  changes.push_back(BindingDeleted{std::move(binding.definition), binding.number});
}

// ---- queues ----

void Topology::insert(QueueDefinition definition, PolicyList::Match policy) {
  auto queue = std::make_unique<QueueRecord>();
  queue->definition = std::move(definition);
  queue->policy = std::move(policy);
  if (queue->definition.exclusive()) add_exclusive(*queue);
  ++queue_counts_[queue->definition.owner];
  const std::uint64_t hash = hash_number(queue->definition.ref.id.value);
  Names& names = add_names(queue->definition.vhost);
  names.footprint_bytes += broker::footprint_bytes(queue->definition);
  if (queue->definition.is_hidden()) {
    names.hidden.insert(hash, queue.get());
    ++hidden_count_;
    // The manifest of a ram node has no exchanges.
    Exchange* holder = queue->definition.is_delayed() ? exchange(names.vhost, queue->definition.name) : nullptr;
    if (holder != nullptr && is_delayed(holder->definition)) holder->delayed_queue = queue.get();
  } else {
    names.queues.insert(table_hash(queue->definition.name), queue.get());
    if (queue->definition.is_partition()) mark_partitioned(queue->definition.ref.id);
  }
  queues_.insert(hash, std::move(queue));
}

void Topology::set_arguments(QueueRecord& queue, amqp::Table arguments, const Sparse<QueueControls>& controls) {
  std::size_t& counted = names_of(queue.definition.vhost)->footprint_bytes;
  counted -= broker::footprint_bytes(queue.definition);
  queue.definition.arguments = std::move(arguments);
  queue.definition.controls = controls;
  counted += broker::footprint_bytes(queue.definition);
}

NodeId Topology::set_owner(QueueRecord& queue, NodeId owner) {
  const NodeId former = std::exchange(queue.definition.owner, owner);
  if (const auto owned = queue_counts_.find(former); --owned->second == 0) queue_counts_.erase(owned);
  ++queue_counts_[owner];
  return former;
}

bool Topology::remove_within_budget(std::size_t& budget, QueueRecord& queue, Changes& changes) {
  for (; budget > 0 && !queue.incoming.empty(); --budget) remove(queue.incoming.front(), changes);
  if (budget == 0) return false;
  budget -= std::min(budget, records_of(queue));
  remove(queue, changes);
  return true;
}

void Topology::remove_queues(const QueueFilter& matches, Changes& changes) {
  for (QueueRecord* queue : choose(queues_, unless_hidden(matches), queue_id)) remove(*queue, changes);
}

bool Topology::exceeds_command(const QueueFilter& matches) const {
  std::size_t objects = 0;
  queues_.for_each([&](const QueueRecord& queue) {
    if (objects > limits::kRemovedPerCommandMax || queue.definition.is_hidden() || !matches(queue)) return;
    objects += records_of(queue);
    for (auto at = queue.incoming.begin(); at != queue.incoming.end() && objects <= limits::kRemovedPerCommandMax; ++at)
      ++objects;
  });
  return objects > limits::kRemovedPerCommandMax;
}

std::size_t Topology::remove_some_queues(const QueueFilter& matches, Changes& changes) {
  std::size_t budget = limits::kRemovedPerCommandMax;
  for (QueueRecord* queue : oldest_queues(budget, unless_hidden(matches)))
    if (!remove_within_budget(budget, *queue, changes)) break;
  return budget;
}

void Topology::remove(QueueRecord& queue, Changes& changes) {
  while (!queue.incoming.empty()) remove(queue.incoming.front(), changes);
  if (queue.definition.exclusive()) remove_exclusive(queue);
  if (const auto owned = queue_counts_.find(queue.definition.owner); --owned->second == 0) queue_counts_.erase(owned);
  const std::uint64_t hash = hash_number(queue.definition.ref.id.value);
  Names& names = *names_of(queue.definition.vhost);
  names.footprint_bytes -= broker::footprint_bytes(queue.definition);
  if (queue.definition.is_hidden()) {
    names.hidden.erase(hash, queue);
    --hidden_count_;
  } else {
    names.queues.erase(table_hash(queue.definition.name), queue);
    partitioned_.erase(queue.definition.ref.id);
  }
  const auto last_hold = queues_.erase(hash, queue);
  for (const QueueId id : queue.definition.partitioning->partitions)
    if (QueueRecord* partition = this->queue(id)) remove(*partition, changes);
  changes.push_back(QueueDeleted{std::move(queue.definition)});
}

Topology::ExclusiveOwner* Topology::exclusive_owner(const SessionRef& session) const {
  return exclusive_owners_.find(hash_session(session),
                                [&](const ExclusiveOwner& held) { return held.session == session; });
}

QueueRecord* Topology::exclusive_queue(const SessionRef& session) const {
  ExclusiveOwner* owner = exclusive_owner(session);
  return owner == nullptr ? nullptr : &owner->queues.front();
}

void Topology::add_exclusive(QueueRecord& queue) {
  const SessionRef& session = queue.definition.exclusive_owner;
  ExclusiveOwner* owner = exclusive_owner(session);
  if (owner == nullptr) {
    auto added = std::make_unique<ExclusiveOwner>();
    owner = added.get();
    owner->session = session;
    exclusive_owners_.insert(hash_session(session), std::move(added));
  }
  owner->queues.push_back(queue);
}

// The session's record is deleted with the last of its queues.
void Topology::remove_exclusive(QueueRecord& queue) {
  const SessionRef& session = queue.definition.exclusive_owner;
  ExclusiveOwner* owner = exclusive_owner(session);
  owner->queues.erase(owner->queues.iterator_to(queue));
  if (owner->queues.empty()) exclusive_owners_.erase(hash_session(session), *owner);
}

}  // namespace warren::broker
