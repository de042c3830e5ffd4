// The replies and deliveries that a channel of a swarm receives.
#include "tests/sim/cluster/swarm/swarm_channel.hpp"

#include <algorithm>
#include <charconv>

#include "tests/sim/cluster/swarm/queue_watch.hpp"

namespace warren::sim::multi_node::swarm {
namespace {

constexpr std::uint16_t kFirstPrefetch = 5;
constexpr std::uint16_t kProbePrefetch = 50;
constexpr std::uint16_t kPreconditionFailed = 406;

template <class... Methods>
bool is_one_of(const amqp::Method& method) {
  return (std::holds_alternative<Methods>(method) || ...);
}

}  // namespace

SwarmChannel::SwarmChannel(Shared& shared, Wire& wire, std::string name, ChannelNumber number,
                           std::optional<std::size_t> probed_queue)
    : shared_(shared),
      wire_(wire),
      name_(std::move(name)),
      number_(number),
      probed_queue_(probed_queue),
      is_transactional_(!probed_queue && shared.features.has("tx.select") && shared.rng.one_in(3)) {
  request("channel.open", amqp::ChannelOpen{});
}

std::string SwarmChannel::unanswered() const {
  if (state_ == State::closed) return "";
  if (state_ == State::waiting) return fmt::format("{}: {} ({})", name_, request_.method, queue_name(request_.queue));
  return unconfirmed_.empty() ? "" : fmt::format("{}: the publish of m{}", name_, unconfirmed_.begin()->second);
}

void SwarmChannel::on_method(const amqp::Method& method, const Member& server) {
  if (const auto* ack = std::get_if<amqp::BasicAck>(&method))
    return on_confirm(ack->delivery_tag, ack->multiple, PublishState::accepted, server);
  if (const auto* nack = std::get_if<amqp::BasicNack>(&method))
    return on_confirm(nack->delivery_tag, nack->multiple, PublishState::refused, server);
  if (const auto* close = std::get_if<amqp::ChannelClose>(&method)) return on_refused(*close);
  if (const auto* cancel = std::get_if<amqp::BasicCancel>(&method)) {
    shared_.sim.log("{}: the broker cancels {}", name_, cancel->consumer_tag);
    if (const auto found = consumers_.find(cancel->consumer_tag); found != consumers_.end())
      found->second.is_active = false;
    probe_failure_ = "its consumer is cancelled";
    return;
  }
  if (state_ != State::waiting)
    return shared_.sim.fail("the server follows the protocol", "{} got a reply without a request", name_);
  shared_.sim.log("{} has the reply to {}", name_, request_.method);
  ++shared_.counts[fmt::format("replies to {}", request_.method)];
  state_ = State::idle;
  on_reply(method, server);
  if (probed_queue_) continue_probe(method, server);
}

void SwarmChannel::on_reply(const amqp::Method& method, const Member& server) {
  History& history = shared_.history;
  if (is_one_of<amqp::ChannelOpenOk>(method)) {
    if (is_transactional_) return request("tx.select", amqp::TxSelect{});
    return request("confirm.select", amqp::ConfirmSelect{});
  }
  if (is_one_of<amqp::ConfirmSelectOk, amqp::TxSelectOk>(method))
    return request("basic.qos", amqp::BasicQos{.prefetch_count = probed_queue_ ? kProbePrefetch : kFirstPrefetch});
  if (is_one_of<amqp::ChannelCloseOk>(method)) state_ = State::closed;
  if (is_one_of<amqp::QueueDeleteOk>(method)) on_deleted();
  if (is_one_of<amqp::ExchangeDeleteOk>(method)) history.exchanges[request_.exchange].is_gone = true;
  if (is_one_of<amqp::QueueBindOk, amqp::ExchangeBindOk>(method))
    history.bindings[request_.binding].revision = server.shard->catalog().revision();
  if (is_one_of<amqp::BasicGetEmpty, amqp::BasicConsumeOk>(method)) note_use();
  if (const auto* started = std::get_if<amqp::BasicConsumeOk>(&method))
    consumers_.find(started->consumer_tag)->second.is_active = true;
  if (is_one_of<amqp::BasicRecoverOk>(method)) unacked_.clear();
  if (is_one_of<amqp::QueuePurgeOk>(method)) {
    --history.queues[request_.queue].open_purges;
    history.queues[request_.queue].last_purge_answered = shared_.sim.now;
  }
  if (!is_one_of<amqp::TxCommitOk>(method)) return;
  for (const std::size_t message : std::exchange(in_transaction_, {})) {
    set_state(message, PublishState::accepted);
    note_accepted(message, server);
  }
}

// The probe consumes first, so that its queue does not expire.
void SwarmChannel::continue_probe(const amqp::Method& method, const Member& server) {
  if (is_one_of<amqp::BasicConsumeOk>(method)) return publish_one(server, std::nullopt, *probed_queue_);
  if (!is_one_of<amqp::BasicQosOk>(method)) return;
  amqp::BasicConsume consume;
  if (choose_queue(server).is_stream()) consume.arguments.set("x-stream-offset", "first");
  start_consumer(std::move(consume));
}

void SwarmChannel::on_confirm(std::uint64_t tag, bool multiple, PublishState state, const Member& server) {
  if (!multiple && !unconfirmed_.contains(tag))
    return shared_.sim.fail("a publish has one answer", "{} got another one for the tag {}", name_, tag);
  for (auto one = multiple ? unconfirmed_.begin() : unconfirmed_.find(tag);
       one != unconfirmed_.end() && one->first <= tag; one = unconfirmed_.erase(one)) {
    set_state(one->second, state);
    note_accepted(one->second, server);
  }
}

void SwarmChannel::note_accepted(std::size_t number, const Member& server) {
  MessageHistory& message = shared_.history.messages[number];
  if (message.exchange && answers_early(server)) message.may_be_answered_early = true;
  if (message.state != PublishState::accepted) return;
  if (!is_transactional_) shared_.on_accepted(server);
  const std::set<BoundQueue> bound = bound_queues(shared_.history, message, server);
  std::erase_if(message.bound_queues, [&](const BoundQueue& one) { return !bound.contains(one); });
}

// A returned message is confirmed too, and stays refused.
void SwarmChannel::set_state(std::size_t number, PublishState state) {
  MessageHistory& message = shared_.history.messages[number];
  if (message.state == PublishState::refused) return;
  const bool is_accepted = state == PublishState::accepted;
  shared_.sim.log("{}: m{} is {}", name_, number, is_accepted ? "accepted" : "refused");
  ++shared_.counts[is_accepted ? "messages accepted" : "messages refused"];
  message.state = state;
  if (is_accepted) message.accepted_at = shared_.sim.now;
  if (!is_accepted && probed_queue_ &&
      !shared_.history.rules_of(shared_.history.queues[*probed_queue_]).has_length_limit)
    probe_failure_ = fmt::format("its publish of m{} is refused", number);
}

void SwarmChannel::on_refused(const amqp::ChannelClose& close) {
  shared_.sim.log("{} is closed: {}", name_, close.reply_text);
  ++shared_.counts[fmt::format("channels closed with {}", close.reply_code)];
  probe_failure_ = close.reply_text;
  if (close.reply_text.find("inequivalent arg") != std::string_view::npos)
    return shared_.sim.fail("the declaration of a queue stays valid", "{}", close.reply_text);
  wire_.send(number_, amqp::ChannelCloseOk{});
  // If both sides have sent channel.close, the broker still replies to ours.
  if (state_ == State::waiting && request_.method == "channel.close") return;
  const bool answers_delete = close.class_id == amqp::QueueDelete::id.class_id &&
                              close.method_id == amqp::QueueDelete::id.method_id &&
                              close.reply_code == kPreconditionFailed;
  const bool has_unmet_condition = close.reply_text.ends_with("in use") || close.reply_text.ends_with("not empty");
  if (answers_delete && has_unmet_condition) {
    QueueHistory& queue = shared_.history.queues[request_.queue];
    --(request_.is_if_unused ? queue.open_deletes_if_unused : queue.open_deletes);
  }
  state_ = State::closed;
}

void SwarmChannel::on_deleted() {
  QueueHistory& queue = shared_.history.queues[request_.queue];
  --(request_.is_if_unused ? queue.open_deletes_if_unused : queue.open_deletes);
  const QueueLife* life = queue.present_life();
  if (shared_.history.has_forked || life == nullptr || life->id != request_.known.id) return;
  // A transient queue that has ended with its process stays in the catalog until the next process has registered.
  const bool may_have_ended = !queue.declaration.survives_restart() && shared_.history.last_process_end != kNotYet;
  if (!may_have_ended)
    shared_.sim.fail("delete-ok means that the queue is deleted", "{} still exists", queue.declaration.name);
}

void SwarmChannel::note_use() {
  QueueLife* life = shared_.history.queues[request_.queue].present_life();
  if (life == nullptr || life->id != request_.known.id || request_.known.epoch < life->used_in) return;
  life->used_at = request_.known.epoch == life->used_in ? std::max(life->used_at, request_.sent_at) : request_.sent_at;
  life->used_in = request_.known.epoch;
}

void SwarmChannel::on_content(const amqp::Method& method, std::string_view properties, std::string_view body) {
  const std::vector<MessageHistory>& messages = shared_.history.messages;
  std::size_t number = messages.size();
  const char* end = std::from_chars(body.data(), body.data() + body.size(), number).ptr;
  const bool is_padded = std::all_of(end, body.data() + body.size(), [](char letter) { return letter == '.'; });
  if (number >= messages.size() || !is_padded || body.size() != messages[number].body_bytes)
    return shared_.sim.fail("messages are intact", "{} got '{}'", name_, body);
  if (is_one_of<amqp::BasicReturn>(method)) return set_state(number, PublishState::refused);
  if (const auto* got = std::get_if<amqp::BasicGetOk>(&method)) {
    state_ = State::idle;
    note_use();
    return on_delivery(number, {.queue = request_.queue, .id = {}, .is_no_ack = request_.is_no_ack}, got->delivery_tag,
                       properties);
  }
  const auto& delivered = std::get<amqp::BasicDeliver>(method);
  const auto consumer = consumers_.find(delivered.consumer_tag);
  if (consumer == consumers_.end())
    return shared_.sim.fail("the server follows the protocol", "{} has no consumer {}", name_, delivered.consumer_tag);
  on_delivery(number, consumer->second, delivered.delivery_tag, properties);
}

void SwarmChannel::on_delivery(std::size_t number, const Consumer& from, std::uint64_t tag,
                               std::string_view properties) {
  History& history = shared_.history;
  MessageHistory& message = history.messages[number];
  QueueHistory& queue = history.queues[from.queue];
  shared_.sim.log("{} gets m{} from {}", name_, number, queue.declaration.name);
  ++shared_.counts["deliveries"];
  if (message.state == PublishState::uncommitted)
    return shared_.sim.fail("a message of a transaction needs its commit", "m{} is delivered", number);
  // A stream keeps what is acked, so only a probe shows that it still has the message.
  const bool is_final = from.is_no_ack || probed_queue_.has_value();
  message.receipts[from.queue].is_acked |= is_final;
  if (probed_queue_ || queue.is_stream())
    wire_.send(number_, amqp::BasicAck{.delivery_tag = tag});
  else if (!from.is_no_ack)
    unacked_.emplace(tag, Unacked{number, from.queue});
  const QueueLife* life = queue.present_life();
  if (!queue.is_stream() || life == nullptr || life->id != from.id || history.has_forked ||
      queue.last_owner_removal != kNotYet)
    return;
  const auto decoded = amqp::decode_properties(properties);
  const amqp::Value* offset = decoded ? decoded->headers.find("x-stream-offset") : nullptr;
  if (offset == nullptr) return shared_.sim.fail("the server follows the protocol", "m{} has no offset", number);
  const std::size_t first = queue.messages_by_offset.try_emplace(*amqp::as_integer(*offset), number).first->second;
  if (first != number)
    shared_.sim.fail("an offset names one message", "m{} has the offset of m{} in {}", number, first,
                     queue.declaration.name);
}

}  // namespace warren::sim::multi_node::swarm
