#include "tests/sim/cluster/cluster_client.hpp"

#include <fmt/core.h>

#include <charconv>
#include <utility>
#include <variant>

namespace warren::sim::multi_node {
namespace {

constexpr ChannelNumber kChannel = 1;
constexpr std::string_view kLogin{"\0guest\0guest", 12};
// Properties with nothing but the delivery mode.
constexpr std::string_view kPersistent{"\x10\x00\x02", 3};
constexpr std::string_view kTransient{"\x10\x00\x01", 3};
constexpr std::string_view kConsumer = "c";
constexpr std::uint16_t kPrefetch = 3;
// With mirrored queues, bodies have padding, so that messages are paged out.
constexpr std::uint64_t kPaddingMax = 300;
constexpr std::size_t kLargeBodyEach = 16;
constexpr char kPadding = '.';
constexpr std::uint64_t kExpiryMsMax = 400;
constexpr std::int32_t kUnreachedDeliveryLimit = 1'000'000;

}  // namespace

void ClusterClient::connect(MemberIndex at, SessionId session) {
  session_ = session;
  at_ = at;
  wire_.emplace(static_cast<WireListener&>(*this));
  state_ = State::opening;
  forget_channel();
  wire_->send_header();
  sim_.log("g{} connects to {}", number_, at);
}

void ClusterClient::on_disconnect() {
  if (state_ == State::disconnected) return;
  sim_.log("g{} loses its connection", number_);
  if (declaring_ && requested_queue_) checks_.entities()[*requested_queue_].created = RequestState::unknown;
  declaring_ = false;
  requested_queue_.reset();
  forget_channel();
  exclusive_.reset();
  session_ = {};
  state_ = State::disconnected;
}

void ClusterClient::forget_channel() {
  published_ = 0;
  ++connections_;
  unconfirmed_.clear();
  unacked_.clear();
  consumer_unacked_.clear();
  consumed_queue_.reset();
  consuming_ = false;
}

void ClusterClient::on_bytes(std::string_view bytes, const Member& server, const broker::Catalog& catalog,
                             Micros disc_seen_at) {
  server_ = &server;
  catalog_ = &catalog;
  disc_seen_at_ = disc_seen_at;
  wire_->feed(bytes);
  server_ = nullptr;
}

std::string ClusterClient::take_output() {
  std::string output(wire_->out().view());
  wire_->out().clear();
  return output;
}

std::string ClusterClient::describe_state() const {
  return fmt::format("g{} at {} in state {}, {} unconfirmed, {} queues left", number_, at_, static_cast<int>(state_),
                     unconfirmed_.size(), queues_left_.size());
}

void ClusterClient::drain(std::vector<std::size_t> queues) {
  draining_ = true;
  stopped_ = false;
  queues_left_ = std::move(queues);
}

// ---- actions ----

void ClusterClient::act(const Member& server) {
  if (state_ != State::idle || stopped_) return;
  if (draining_) return queues_left_.empty() ? void() : get();
  const std::uint64_t dice = rng_.below(10);
  if (dice == 0) return declare(server);
  if (dice < 6) return publish(server);
  if (mirrors_ != nullptr && dice == 6) return consume();
  if (mirrors_ != nullptr && dice == 7) return ack_one();
  get();
}

// Starts or cancels a consumer.
void ClusterClient::consume() {
  const std::vector<Entity>& entities = checks_.entities();
  if (consuming_) {
    if (!rng_.one_in(4)) return;
    start_request();
    sim_.log("g{} cancels", number_);
    return wire_->send(kChannel, amqp::BasicCancel{.consumer_tag = kConsumer});
  }
  if (entities.empty()) return;
  const std::size_t queue = random_entity();
  if (!entities[queue].of_client || entities[queue].created != RequestState::committed) return;
  consumed_queue_ = queue;
  start_request();
  sim_.log("g{} consumes {}", number_, entities[queue].name);
  wire_->send(kChannel, amqp::BasicConsume{.queue = entities[queue].name, .consumer_tag = kConsumer});
}

// Acks or rejects the oldest unacked delivery of the consumer.
void ClusterClient::ack_one() {
  if (consumer_unacked_.empty()) return;
  const auto one = consumer_unacked_.extract(consumer_unacked_.begin());
  unacked_.erase(one.mapped());
  const Publish& publish = checks_.publishes()[one.mapped()];
  // A dead letter that is rejected is dropped.
  if (checks_.entities()[publish.queue].dead_letters && publish.dead_letter_got_in == 0 && rng_.one_in(2)) {
    sim_.log("g{} rejects {}", number_, one.mapped());
    return wire_->send(kChannel, amqp::BasicReject{.delivery_tag = one.key(), .requeue = false});
  }
  checks_.publishes()[one.mapped()].acked = true;
  sim_.log("g{} acknowledges {}", number_, one.mapped());
  wire_->send(kChannel, amqp::BasicAck{.delivery_tag = one.key()});
}

void ClusterClient::start_request() {
  state_ = State::waiting;
  requested_at_ = sim_.now;
}

std::optional<std::size_t> ClusterClient::exclusive_queue() const {
  return exclusive_ && checks_.entities()[*exclusive_].created == RequestState::committed ? exclusive_ : std::nullopt;
}

void ClusterClient::declare_exclusive(const Member& server) {
  Entity queue;
  queue.type = EntityType::queue;
  queue.name = fmt::format("x{}c{}", number_, connections_);
  queue.owner = server.identity.self;
  queue.transient = queue.exclusive = true;
  queue.requested_in = catalog_generation(server);
  queue.created = RequestState::sent;
  exclusive_ = requested_queue_ = checks_.entities().size();
  declaring_ = true;
  checks_.entities().push_back(queue);
  start_request();
  wire_->send(kChannel, amqp::QueueDeclare{.queue = queue.name, .exclusive = true});
}

void ClusterClient::declare(const Member& server) {
  if (!exclusive_) return declare_exclusive(server);
  if (declared_ == 3) return publish(server);
  Entity queue;
  queue.type = EntityType::queue;
  // Mirrored always ("m") or at times ("g"), see mirrors/mirror_work.cpp.
  char kind = mirrors_ != nullptr && rng_.one_in(2) ? 'm' : 'g';
  if (quorum_ != nullptr && !rng_.one_in(3)) kind = kQuorumPrefix;
  queue.name = fmt::format("{}{}q{}", kind, number_, ++declared_);
  queue.owner = server.identity.self;
  queue.of_client = true;
  queue.requested_in = catalog_generation(server);
  queue.created = RequestState::sent;
  amqp::Table arguments;
  if (rng_.one_in(3)) queue.dead_letters = choose_dead_letter_target(arguments);
  queue.requeues_to_tail = quorum_ != nullptr && (kind != kQuorumPrefix || rng_.one_in(3));
  if (kind == kQuorumPrefix) {
    arguments.set("x-queue-type", std::string_view("quorum"));
    if (rng_.one_in(3)) arguments.set("x-quorum-initial-group-size", static_cast<std::int32_t>(1 + rng_.below(5)));
    if (!queue.requeues_to_tail) arguments.set("x-delivery-limit", kUnreachedDeliveryLimit);
  }
  requested_queue_ = checks_.entities().size();
  declaring_ = true;
  checks_.entities().push_back(queue);
  start_request();
  wire_->send(kChannel, amqp::QueueDeclare{.queue = queue.name, .durable = true, .arguments = arguments});
}

// Chooses a client queue that gets the dead letters of a new queue, if there is one.
std::optional<std::size_t> ClusterClient::choose_dead_letter_target(amqp::Table& arguments) {
  std::vector<Entity>& entities = checks_.entities();
  const std::size_t target = entities.empty() ? 0 : random_entity();
  if (entities.empty() || !entities[target].of_client || entities[target].created != RequestState::committed)
    return std::nullopt;
  if (entities[target].dead_letters) return std::nullopt;
  entities[target].gets_dead_letters = true;
  arguments.set("x-message-ttl", static_cast<std::int32_t>(1 + rng_.below(kExpiryMsMax)));
  arguments.set("x-dead-letter-exchange", std::string_view(""));
  arguments.set("x-dead-letter-routing-key", std::string_view(entities[target].name));
  return target;
}

void ClusterClient::publish(const Member& server) {
  const std::vector<Entity>& entities = checks_.entities();
  if (entities.empty()) return;
  const std::size_t queue = random_entity();
  if (entities[queue].of_client && entities[queue].created == RequestState::committed) publish_to(server, queue);
}

void ClusterClient::publish_burst(const Member& server, std::size_t queue, int messages) {
  if (state_ != State::idle || stopped_ || draining_) return;
  for (; messages > 0; --messages) publish_to(server, queue);
}

void ClusterClient::publish_to(const Member& server, std::size_t queue) {
  const std::vector<Entity>& entities = checks_.entities();
  const std::size_t message = checks_.publishes().size();
  const bool transient = mirrors_ != nullptr && rng_.one_in(3);
  const std::uint64_t sender = connections_ << 8 | number_;
  const bool stores_all = entities[queue].name.starts_with(kQuorumPrefix);
  checks_.publishes().push_back({.queue = queue, .transient = transient && !stores_all, .sender = sender});
  if (mirrors_ != nullptr) mirrors_->published(message, server);
  unconfirmed_.emplace(++published_, Unconfirmed{message, sim_.now});
  std::string body = fmt::format("{}", message);
  if (mirrors_ != nullptr) body.append(rng_.below(kPaddingMax), kPadding);
  if (mirrors_ != nullptr && message % kLargeBodyEach == 0) body.append(broker::Message::kLargeBytes, kPadding);
  sim_.log("g{} publishes {} to {}", number_, message, entities[queue].name);
  wire_->publish(kChannel, {.exchange = "", .routing_key = entities[queue].name, .mandatory = true},
                 transient ? kTransient : kPersistent, body);
}

// Returns any entity. With mirrored queues it is mostly a client queue.
std::size_t ClusterClient::random_entity() {
  const std::vector<Entity>& entities = checks_.entities();
  std::size_t number = rng_.below(entities.size());
  for (std::size_t tries = 0; mirrors_ != nullptr && !entities[number].of_client && tries < entities.size(); ++tries)
    number = (number + 1) % entities.size();
  return number;
}

void ClusterClient::get() {
  const std::vector<Entity>& entities = checks_.entities();
  if (entities.empty()) return;
  const std::size_t queue = draining_ ? queues_left_.back() : random_entity();
  if (!entities[queue].of_client || (!draining_ && entities[queue].created != RequestState::committed)) return;
  requested_queue_ = queue;
  start_request();
  sim_.log("g{} gets from {}", number_, entities[queue].name);
  wire_->send(kChannel, amqp::BasicGet{.queue = entities[queue].name, .no_ack = draining_});
}

// ---- replies ----

void ClusterClient::handshake(const amqp::Method& method) {
  if (std::holds_alternative<amqp::ConnectionStart>(method))
    return wire_->send(0, amqp::ConnectionStartOk{.mechanism = "PLAIN", .response = kLogin, .locale = "en_US"});
  if (const auto* tune = std::get_if<amqp::ConnectionTune>(&method)) {
    wire_->send(0, amqp::ConnectionTuneOk{.channel_max = tune->channel_max, .frame_max = tune->frame_max});
    wire_->set_frame_max(tune->frame_max);
    return wire_->send(0, amqp::ConnectionOpen{.virtual_host = "/"});
  }
  if (std::holds_alternative<amqp::ConnectionOpenOk>(method)) return wire_->send(kChannel, amqp::ChannelOpen{});
  if (std::holds_alternative<amqp::ChannelOpenOk>(method)) return wire_->send(kChannel, amqp::ConfirmSelect{});
  if (!std::holds_alternative<amqp::ConfirmSelectOk>(method)) return;
  if (mirrors_ != nullptr) wire_->send(kChannel, amqp::BasicQos{.prefetch_count = kPrefetch});
  state_ = State::idle;
}

void ClusterClient::on_method(ChannelNumber, const amqp::Method& method) {
  if (state_ == State::opening) handshake(method);
  if (const auto* ack = std::get_if<amqp::BasicAck>(&method)) return confirm(ack->delivery_tag, ack->multiple, true);
  if (const auto* nack = std::get_if<amqp::BasicNack>(&method))
    return confirm(nack->delivery_tag, nack->multiple, false);
  if (std::holds_alternative<amqp::QueueDeclareOk>(method)) {
    declaring_ = false;
    checks_.on_committed(*std::exchange(requested_queue_, {}), false, *server_, disc_seen_at_);
    state_ = State::idle;
  } else if (std::holds_alternative<amqp::BasicConsumeOk>(method)) {
    consuming_ = true;
    state_ = State::idle;
  } else if (std::holds_alternative<amqp::BasicCancelOk>(method)) {
    consuming_ = false;
    state_ = State::idle;
  } else if (std::holds_alternative<amqp::BasicCancel>(method)) {
    consuming_ = false;
  } else if (std::holds_alternative<amqp::BasicGetEmpty>(method)) {
    requested_queue_.reset();
    if (draining_ && !queues_left_.empty()) queues_left_.pop_back();
    state_ = State::idle;
  } else if (const auto* close = std::get_if<amqp::ChannelClose>(&method)) {
    sim_.log("g{} is refused: {}", number_, close->reply_text);
    if (declaring_ && requested_queue_) checks_.entities()[*requested_queue_].created = RequestState::unknown;
    // If only the owner is down, the client tries again.
    if (!declaring_ && close->reply_text.starts_with("NOT_FOUND - no queue")) on_queue_gone();
    declaring_ = false;
    requested_queue_.reset();
    forget_channel();
    state_ = State::opening;
    wire_->send(kChannel, amqp::ChannelCloseOk{});
    wire_->send(kChannel, amqp::ChannelOpen{});
  } else if (std::holds_alternative<amqp::ConnectionClose>(method)) {
    wire_->send(0, amqp::ConnectionCloseOk{});
  }
}

// A deleted queue needs no draining.
void ClusterClient::on_queue_gone() {
  if (draining_ && !queues_left_.empty()) queues_left_.pop_back();
}

// Returns the index of the message, or nothing if no client published this body to the queue.
std::optional<std::size_t> ClusterClient::read(std::string_view body, std::optional<std::size_t> queue) {
  std::size_t number = 0;
  const auto [end, error] = std::from_chars(body.data(), body.data() + body.size(), number);
  const std::string_view rest = body.substr(static_cast<std::size_t>(end - body.data()));
  const bool padded = mirrors_ != nullptr && rest.find_first_not_of(kPadding) == std::string_view::npos;
  if (error != std::errc{} || !(rest.empty() || padded) || number >= checks_.publishes().size()) return std::nullopt;
  if (!queue) return std::nullopt;
  const std::size_t published_to = checks_.publishes()[number].queue;
  if (published_to != *queue && checks_.entities()[published_to].dead_letters != queue) return std::nullopt;
  return number;
}

// A node in a minority delivers from its queues until it learns that the other nodes have replaced it as their owner.
bool ClusterClient::is_replaced_owner(std::size_t queue) const {
  const Entity& entity = checks_.entities()[queue];
  const broker::Catalog& catalog = *catalog_;
  const broker::VhostDefinition* vhost = catalog.find_vhost("/");
  const broker::QueueDefinition* definition = vhost == nullptr ? nullptr : catalog.find_queue(vhost->id, entity.name);
  return definition != nullptr && definition->ref.epoch < entity.epoch;
}

void ClusterClient::on_content(ChannelNumber, const amqp::Method& method, std::string_view, std::string_view body) {
  const auto* got = std::get_if<amqp::BasicGetOk>(&method);
  const auto* delivered = std::get_if<amqp::BasicDeliver>(&method);
  if (got == nullptr && delivered == nullptr) {  // basic.return: not routed, but confirmed nevertheless
    std::size_t number = 0;
    std::from_chars(body.data(), body.data() + body.size(), number);
    if (number < checks_.publishes().size()) checks_.publishes()[number].acked = true;
    return;
  }
  const std::optional<std::size_t> number = read(body, got != nullptr ? requested_queue_ : consumed_queue_);
  if (!number)
    return sim_.fail("messages are intact", "g{} got '{}' from a queue to which no client published it", number_, body);
  const std::size_t from = got != nullptr ? *requested_queue_ : *consumed_queue_;
  if (checks_.publishes()[*number].queue != from)
    checks_.got_dead_letter(*number, got != nullptr ? got->redelivered : delivered->redelivered,
                            is_replaced_owner(from) ? kMinority : server_->controller()->generation().id);
  if (delivered != nullptr) return on_message(*number, delivered->delivery_tag, delivered->redelivered, true);
  requested_queue_.reset();
  state_ = State::idle;
  on_message(*number, got->delivery_tag, got->redelivered, false);
}

void ClusterClient::on_message(std::size_t number, std::uint64_t tag, bool redelivered, bool consumed) {
  Publish& publish = checks_.publishes()[number];
  sim_.log("g{} gets {}", number_, number);
  ++checks_.counts["messages got"];
  // Messages with expiry keep neither their order nor their flags.
  const bool lasts = !checks_.entities()[publish.queue].dead_letters;
  if (mirrors_ != nullptr && lasts && !draining_) mirrors_->got(number, *server_, *catalog_, redelivered);
  if (mirrors_ != nullptr && lasts && draining_) mirrors_->drained(number, redelivered);
  if (draining_) {
    publish.seen = true;
  } else if (stopped_ || consumed || rng_.one_in(4)) {
    unacked_.insert(number);
    if (consumed) consumer_unacked_.emplace(tag, number);
    ++checks_.counts["messages left unacked"];  // until the client acks it or disconnects
  } else {
    publish.acked = true;
    wire_->send(kChannel, amqp::BasicAck{.delivery_tag = tag});
  }
}

void ClusterClient::confirm(std::uint64_t tag, bool multiple, bool good) {
  auto first = multiple ? unconfirmed_.begin() : unconfirmed_.find(tag);
  while (first != unconfirmed_.end() && first->first <= tag) {
    const std::size_t message = first->second.message;
    checks_.publishes()[message].confirmed = good;
    if (mirrors_ != nullptr && good) mirrors_->confirmed(message, *server_);
    if (quorum_ != nullptr && good) quorum_->on_confirmed(message);
    if (mirrors_ != nullptr && !good) mirrors_->nacked(message);
    sim_.log("g{}: message {} is {}", number_, message, good ? "kept" : "nacked");
    ++checks_.counts[good ? "messages confirmed" : "messages nacked"];
    first = unconfirmed_.erase(first);
  }
}

void ClusterClient::on_protocol_error(std::string_view what) {
  sim_.fail("the server follows the protocol", "g{} received {}", number_, what);
}

}  // namespace warren::sim::multi_node
