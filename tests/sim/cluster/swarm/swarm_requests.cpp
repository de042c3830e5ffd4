// The requests and publishes that a channel of a swarm sends.
#include <algorithm>

#include "tests/sim/cluster/swarm/queue_watch.hpp"
#include "tests/sim/cluster/swarm/swarm_channel.hpp"

namespace warren::sim::multi_node::swarm {
namespace {

constexpr std::size_t kExchangesMax = 5;
constexpr std::uint64_t kBurstMax = 6;
constexpr std::uint64_t kDelayMax_ms = 1500;
constexpr std::uint64_t kTtlMax_ms = 800;

}  // namespace

const SwarmChannel::Action SwarmChannel::kActions[] = {
    {"queue.declare", 6, &SwarmChannel::declare, false},
    {"basic.publish", 30, &SwarmChannel::publish, false},
    {"queue.declare passive", 2, &SwarmChannel::declare_passively},
    {"queue.delete", 2, &SwarmChannel::delete_queue},
    {"queue.purge", 1, &SwarmChannel::purge},
    {"exchange.declare", 2, &SwarmChannel::declare_exchange},
    {"exchange.delete", 1, &SwarmChannel::delete_exchange},
    {"queue.bind", 6, &SwarmChannel::bind},
    {"exchange.bind", 1, &SwarmChannel::bind_exchange},
    {"unbind", 1, &SwarmChannel::unbind},
    {"basic.get", 8, &SwarmChannel::get},
    {"basic.consume", 5, &SwarmChannel::consume},
    {"basic.cancel", 2, &SwarmChannel::cancel},
    {"basic.qos", 1, &SwarmChannel::set_prefetch},
    {"basic.ack", 12, &SwarmChannel::ack},
    {"basic.reject", 5, &SwarmChannel::reject},
    {"basic.nack", 4, &SwarmChannel::nack},
    {"basic.recover", 1, &SwarmChannel::recover},
    {"tx.commit", 15, &SwarmChannel::end_transaction, false},
    {"channel.flow", 1, &SwarmChannel::flow},
    {"channel.close", 1, &SwarmChannel::close},
};

bool SwarmChannel::act(const Member& server) {
  if (state_ != State::idle) return false;
  // Reservoir sampling by weight.
  const Action* chosen = nullptr;
  std::uint64_t total = 0;
  for (const Action& action : kActions) {
    if (action.is_optional && !shared_.features.has(action.method)) continue;
    const auto weight = static_cast<std::uint64_t>(action.weight);
    total += weight;
    if (shared_.rng.below(total) < weight) chosen = &action;
  }
  request_ = {};
  (this->*chosen->run)(server);
  return state_ == State::waiting;
}

QueueHistory& SwarmChannel::choose_queue(const Member& server) {
  std::vector<QueueHistory>& queues = shared_.history.queues;
  const auto known_on = [&](const ShardThread& thread) {
    const broker::QueueDefinition* queue = find_queue(thread.shard->catalog(), queue_name(request_.queue));
    return queue == nullptr ? QueueRef{} : queue->ref;
  };
  for (int tries = 0; tries < 4 && !request_.known.id; ++tries) {
    request_.queue = probed_queue_.value_or(shared_.rng.below(queues.size()));
    request_.known = known_on(server.threads.front());
  }
  for (const ShardThread& thread : server.threads)
    if (known_on(thread) != request_.known) request_.known = {};
  return queues[request_.queue];
}

// ---- queues ----

void SwarmChannel::declare(const Member&) {
  request_.queue = shared_.rng.below(shared_.history.queues.size());
  const broker::QueueDefinition& queue = shared_.history.queues[request_.queue].declaration;
  request("queue.declare", amqp::QueueDeclare{.queue = queue.name,
                                              .durable = queue.durable,
                                              .exclusive = queue.exclusive(),
                                              .auto_delete = queue.auto_delete,
                                              .arguments = queue.arguments});
}

void SwarmChannel::declare_passively(const Member& server) {
  const QueueHistory& queue = choose_queue(server);
  request("queue.declare passive", amqp::QueueDeclare{.queue = queue.declaration.name, .passive = true});
}

void SwarmChannel::delete_queue(const Member& server) {
  // Any other deletion would explain why a message is missing, and so hide what the end of the split does with it.
  const bool is_split = shared_.sim.now > shared_.split_from && shared_.sim.now + kSecond / 2 < shared_.split_until;
  if (!is_split && shared_.features.prefers("deletions only during splits")) return;
  QueueHistory& queue = choose_queue(server);
  const bool if_unused = shared_.features.has("if-unused") && shared_.rng.one_in(2);
  request_.is_if_unused = if_unused;
  ++(request_.is_if_unused ? queue.open_deletes_if_unused : queue.open_deletes);
  request("queue.delete", amqp::QueueDelete{.queue = queue.declaration.name,
                                            .if_unused = if_unused,
                                            .if_empty = shared_.features.has("if-empty") && shared_.rng.one_in(2)});
}

void SwarmChannel::purge(const Member& server) {
  QueueHistory& queue = choose_queue(server);
  if (queue.is_stream()) return;
  ++queue.open_purges;
  request("queue.purge", amqp::QueuePurge{.queue = queue.declaration.name});
}

// ---- exchanges and bindings ----

void SwarmChannel::declare_exchange(const Member&) {
  std::vector<ExchangeHistory>& exchanges = shared_.history.exchanges;
  if (exchanges.size() == kExchangesMax) return;
  exchanges.push_back({fmt::format("e{}", exchanges.size()), shared_.features.make_exchange()});
  const ExchangeHistory& exchange = exchanges.back();
  shared_.sim.log("{} has the type {}", exchange.name, exchange.kind.type);
  request("exchange.declare",
          amqp::ExchangeDeclare{.exchange = exchange.name,
                                .type = exchange.kind.type,
                                .durable = !(shared_.features.has("transient exchanges") && shared_.rng.one_in(2)),
                                .auto_delete = shared_.features.has("auto-delete exchanges") && shared_.rng.one_in(2),
                                .arguments = exchange.kind.arguments});
}

void SwarmChannel::delete_exchange(const Member&) {
  request_.exchange = shared_.rng.below(shared_.history.exchanges.size());
  const ExchangeHistory& exchange = shared_.history.exchanges[request_.exchange];
  if (exchange.name.starts_with("amq.")) return;
  request("exchange.delete", amqp::ExchangeDelete{.exchange = exchange.name, .if_unused = shared_.rng.one_in(2)});
}

void SwarmChannel::add_binding(broker::DestinationKind kind, std::size_t source, std::size_t destination) {
  std::vector<BindingHistory>& bindings = shared_.history.bindings;
  // An earlier unbind without an answer may take effect after this request.
  const bool may_be_removed = std::ranges::any_of(bindings, [&](const BindingHistory& one) {
    return one.may_be_removed && one.source == source && one.kind == kind && one.destination == destination;
  });
  request_.binding = bindings.size();
  shared_.sim.log("{} binds {} to {}", name_, destination, shared_.history.exchanges[source].name);
  bindings.push_back({.source = source,
                      .kind = kind,
                      .destination = destination,
                      .requested_at = shared_.sim.now,
                      .may_be_removed = may_be_removed});
}

void SwarmChannel::bind(const Member& server) {
  const QueueHistory& queue = choose_queue(server);
  const std::size_t source = shared_.rng.below(shared_.history.exchanges.size());
  add_binding(broker::DestinationKind::queue, source, request_.queue);
  request("queue.bind", amqp::QueueBind{.queue = queue.declaration.name,
                                        .exchange = shared_.history.exchanges[source].name,
                                        .routing_key = kRoutingKey});
}

void SwarmChannel::bind_exchange(const Member&) {
  const std::vector<ExchangeHistory>& exchanges = shared_.history.exchanges;
  const std::size_t source = shared_.rng.below(exchanges.size());
  if (source == 0) return;
  const std::size_t destination = shared_.rng.below(source);
  add_binding(broker::DestinationKind::exchange, source, destination);
  request("exchange.bind", amqp::ExchangeBind{.destination = exchanges[destination].name,
                                              .source = exchanges[source].name,
                                              .routing_key = kRoutingKey});
}

void SwarmChannel::unbind(const Member&) {
  History& history = shared_.history;
  if (history.bindings.empty()) return;
  const BindingHistory chosen = pick(history.bindings, shared_.rng);
  for (BindingHistory& one : history.bindings)
    one.may_be_removed |=
        one.source == chosen.source && one.kind == chosen.kind && one.destination == chosen.destination;
  const std::string& source = history.exchanges[chosen.source].name;
  if (chosen.kind == broker::DestinationKind::exchange)
    return request("exchange.unbind", amqp::ExchangeUnbind{.destination = history.exchanges[chosen.destination].name,
                                                           .source = source,
                                                           .routing_key = kRoutingKey});
  request("queue.unbind", amqp::QueueUnbind{.queue = history.queues[chosen.destination].declaration.name,
                                            .exchange = source,
                                            .routing_key = kRoutingKey});
}

// ---- publishing ----

void SwarmChannel::publish(const Member& server) {
  const std::vector<BindingHistory>& bindings = shared_.history.bindings;
  std::optional<std::size_t> exchange;
  if (!bindings.empty() && shared_.rng.one_in(2)) exchange = pick(bindings, shared_.rng).source;
  choose_queue(server);
  const bool is_burst = shared_.features.has("bursts") && shared_.rng.one_in(4);
  for (std::uint64_t count = is_burst ? kBurstMax : 1; count > 0; --count)
    publish_one(server, exchange, request_.queue);
}

void SwarmChannel::publish_one(const Member& server, std::optional<std::size_t> exchange, std::size_t queue) {
  History& history = shared_.history;
  const std::size_t number = history.messages.size();
  MessageHistory message{.state = is_transactional_ ? PublishState::uncommitted : PublishState::sent,
                         .published_at = shared_.sim.now,
                         .exchange = exchange,
                         .queue = queue,
                         .revision = server.shard->catalog().revision()};
  for (const ShardThread& thread : server.threads) {
    const broker::Catalog& catalog = thread.shard->catalog();
    message.revision = std::min(message.revision, catalog.revision());
    for (const QueueHistory& one : history.queues)
      if (const auto* known = find_queue(catalog, one.declaration.name)) message.known_queues.push_back(known->ref.id);
  }
  message.generation = generation_of(server.shard->catalog());
  message.may_be_answered_early = exchange && answers_early(server);
  message.bound_queues = bound_queues(history, message, server);
  ByteBuffer properties;
  amqp::encode_properties(choose_properties(message), properties);
  std::string body = fmt::format("{}.", number);
  body.resize(std::max<std::size_t>(body.size(), shared_.rng.below(kBodyBytesMax)), '.');
  // The limits in bytes are made for small bodies.
  constexpr std::size_t kLargeBodyEach = 5;
  const bool has_byte_limits = shared_.features.has("max-length-bytes") || shared_.features.has("x-max-length-bytes");
  if (number % kLargeBodyEach == 0 && !has_byte_limits) body.append(broker::Message::kLargeBytes, '.');
  message.body_bytes = body.size();
  const std::string& name = history.queues[queue].declaration.name;
  const std::string_view exchange_name = exchange ? history.exchanges[*exchange].name : std::string_view();
  shared_.sim.log("{} publishes m{} to {}{}{}", name_, number, exchange ? exchange_name : name,
                  message.is_persistent ? "" : ", transient", message.has_ttl ? ", with a TTL" : "");
  history.messages.push_back(std::move(message));
  if (is_transactional_)
    in_transaction_.push_back(number);
  else
    unconfirmed_.emplace(++publishes_, number);
  wire_.publish(number_, {.exchange = exchange_name, .routing_key = exchange ? kRoutingKey : name, .mandatory = true},
                properties.view(), body);
}

amqp::Properties SwarmChannel::choose_properties(MessageHistory& message) {
  Rng& rng = shared_.rng;
  const auto uses = [&](std::string_view feature) {
    return !probed_queue_ && shared_.features.has(feature) && rng.one_in(3);
  };
  amqp::Properties properties;
  message.is_persistent = !uses("transient messages");
  properties.delivery_mode = message.is_persistent ? amqp::kPersistent : 1;
  message.has_ttl = uses("expiration");
  if (message.has_ttl) properties.expiration = std::to_string(rng.below(kTtlMax_ms));
  if (uses("priority")) properties.priority = static_cast<std::uint8_t>(rng.below(7));
  if (uses("x-partition-key")) properties.headers.set("x-partition-key", static_cast<std::int64_t>(rng.below(8)));
  if (message.exchange && !rng.one_in(4))
    properties.headers.set("x-delay", static_cast<std::int64_t>(rng.below(kDelayMax_ms)));
  // Every key is new, so deduplication must not drop any message, even if it returns as a dead letter.
  properties.message_id = std::to_string(shared_.history.messages.size());
  if (shared_.features.has("x-deduplication-header"))
    properties.headers.set("x-deduplication-header", std::string_view(*properties.message_id));
  properties.has_headers = !properties.headers.empty();
  return properties;
}

void SwarmChannel::end_transaction(const Member&) {
  if (!is_transactional_) return;
  if (shared_.features.has("tx.rollback") && shared_.rng.one_in(5)) {
    in_transaction_.clear();
    unacked_.merge(settled_in_transaction_);
    return request("tx.rollback", amqp::TxRollback{});
  }
  for (const std::size_t message : in_transaction_) shared_.history.messages[message].state = PublishState::sent;
  settled_in_transaction_.clear();
  request("tx.commit", amqp::TxCommit{});
}

// ---- consuming ----

void SwarmChannel::get(const Member& server) {
  const QueueHistory& queue = choose_queue(server);
  if (queue.is_stream()) return;
  request_.is_no_ack = queue.allows_no_ack && shared_.rng.one_in(2);
  request("basic.get", amqp::BasicGet{.queue = queue.declaration.name, .no_ack = request_.is_no_ack});
}

void SwarmChannel::consume(const Member& server) {
  const QueueHistory& queue = choose_queue(server);
  const auto uses = [&](std::string_view feature) {
    return !queue.is_stream() && shared_.features.has(feature) && shared_.rng.one_in(4);
  };
  amqp::BasicConsume method{.no_ack = queue.allows_no_ack && shared_.rng.one_in(2),
                            .exclusive = uses("exclusive consumers")};
  if (uses("x-priority")) method.arguments.set("x-priority", static_cast<std::int32_t>(shared_.rng.below(3)));
  if (uses("x-cancel-on-ha-failover")) method.arguments.set("x-cancel-on-ha-failover", true);
  constexpr std::string_view kStarts[] = {"first", "last", "next"};
  if (queue.is_stream()) method.arguments.set("x-stream-offset", pick(kStarts, shared_.rng));
  start_consumer(std::move(method));
}

// Requires: choose_queue() has run.
void SwarmChannel::start_consumer(amqp::BasicConsume method) {
  QueueHistory& queue = shared_.history.queues[request_.queue];
  const std::string tag = fmt::format("c{}", consumers_.size());
  consumers_[tag] = {.queue = request_.queue, .id = request_.known.id, .is_no_ack = method.no_ack};
  queue.was_consumed = true;
  method.queue = queue.declaration.name;
  method.consumer_tag = tag;
  request("basic.consume", method);
}

void SwarmChannel::cancel(const Member&) {
  const auto found = std::ranges::find_if(consumers_, [](const auto& entry) { return entry.second.is_active; });
  if (found == consumers_.end()) return;
  found->second.is_active = false;
  request_.queue = found->second.queue;
  request("basic.cancel", amqp::BasicCancel{.consumer_tag = found->first});
}

void SwarmChannel::set_prefetch(const Member&) {
  request("basic.qos", amqp::BasicQos{.prefetch_count = static_cast<std::uint16_t>(shared_.rng.below(10)),
                                      .global = shared_.features.has("global prefetch") && shared_.rng.one_in(2)});
}

std::uint64_t SwarmChannel::take_unacked(bool multiple, bool Receipt::*outcome) {
  const auto last = std::next(unacked_.begin(), static_cast<std::ptrdiff_t>(shared_.rng.below(unacked_.size())));
  const std::uint64_t tag = last->first;
  for (auto one = multiple ? unacked_.begin() : last; one != unacked_.end() && one->first <= tag;) {
    const auto [message, queue] = one->second;
    const std::string_view verb = outcome == nullptr ? "requeues" : outcome == &Receipt::is_acked ? "acks" : "rejects";
    shared_.sim.log("{} {} m{} of {}", name_, verb, message, queue_name(queue));
    if (outcome != nullptr) shared_.history.messages[message].receipts[queue].*outcome = true;
    if (is_transactional_) settled_in_transaction_.insert(*one);
    one = unacked_.erase(one);
  }
  return tag;
}

void SwarmChannel::ack(const Member&) {
  if (unacked_.empty()) return;
  const bool multiple = shared_.rng.one_in(3);
  wire_.send(number_, amqp::BasicAck{.delivery_tag = take_unacked(multiple, &Receipt::is_acked), .multiple = multiple});
}

void SwarmChannel::reject(const Member&) {
  if (unacked_.empty()) return;
  const bool requeue = shared_.rng.one_in(2);
  const std::uint64_t tag = take_unacked(false, requeue ? nullptr : &Receipt::is_rejected);
  wire_.send(number_, amqp::BasicReject{.delivery_tag = tag, .requeue = requeue});
}

void SwarmChannel::nack(const Member&) {
  if (unacked_.empty()) return;
  const bool multiple = shared_.rng.one_in(2);
  const bool requeue = !shared_.rng.one_in(3);
  const std::uint64_t tag = take_unacked(multiple, requeue ? nullptr : &Receipt::is_rejected);
  wire_.send(number_, amqp::BasicNack{.delivery_tag = tag, .multiple = multiple, .requeue = requeue});
}

void SwarmChannel::recover(const Member&) { request("basic.recover", amqp::BasicRecover{.requeue = true}); }

// ---- the channel ----

void SwarmChannel::flow(const Member&) { request("channel.flow", amqp::ChannelFlow{.active = true}); }

void SwarmChannel::close(const Member&) { request("channel.close", amqp::ChannelClose{.reply_code = 200}); }

}  // namespace warren::sim::multi_node::swarm
