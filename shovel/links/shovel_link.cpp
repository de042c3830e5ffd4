// A shovel: consumes one queue, and publishes where its definition says.
//
// If its source was another exchange or key before, messages may wait in a former queue. The link binds the present
// queue, unbinds the former one, forwards what that has, and deletes it. So the change loses nothing and keeps the
// order, but a message that matches both bindings at that moment is forwarded twice.
#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <map>
#include <utility>

#include "amqp/json_values.hpp"
#include "shovel/links/headers.hpp"
#include "shovel/links/links.hpp"

namespace warren::shovel {
namespace {

// The marks of a shovel that deletes itself.
constexpr const char* kRemainingMark = "remaining";
constexpr const char* kStartedMark = "started";  // seconds since 1970
constexpr Instant kEmptyCheck_ms = 2000;
constexpr Instant kFormerQueueCheck_ms = 100;
// A former queue holds up the present one for at most this time without progress. It may be a stream, which is never
// empty, or have a message that the destination always refuses.
constexpr Instant kFormerQueueIdleMax_ms = 30'000;
// `if-empty` overlooks unacked messages. So an emptied queue is deleted only when the source has closed every earlier
// connection of the shovel, which has then returned its messages: after this time and some heartbeats.
constexpr Instant kEarlierConnectionsEnd_ms = 5000;
constexpr Instant kHeartbeatsOfDeadConnection = 3;
constexpr int kFormerDeletionsMax = 2;  // attempts for each former queue

class ShovelLink final : public Link {
 public:
  ShovelLink(Plan plan, std::uint32_t number, Environment& environment) : Link(std::move(plan), number, environment) {
    remaining_ = mark(kRemainingMark);
    if (!remaining_) remaining_ = shovel_.delete_after;
    if (!shovel_.delete_after_s) return;
    if (!mark(kStartedMark)) set_mark(kStartedMark, static_cast<std::uint64_t>(environment.now.wall_s));
    finish_at(
        to_instant((static_cast<WallSeconds>(*mark(kStartedMark)) + *shovel_.delete_after_s) * 1000, environment.now));
  }

 private:
  void start() override {
    const ShovelEnd& to = shovel_.destination;
    relay().set_address(to.queue ? Address{"", to.queue}
                                 : Address{.exchange = to.exchange, .key = to.key, .drops_unroutable = true});
    check_at_ = delete_at_ = kNever;
    emptied_queues_.clear();
    former_queues_.clear();
    for (const FormerQueue& former : plan().former_queues)
      if (deletions_[former.name] < kFormerDeletionsMax) former_queues_.push_back(former);
    prepare_destination([this] { prepare_source(); });
  }

  static amqp::QueueDeclare declaration_of(const ShovelEnd& end) {
    return {.queue = *end.queue, .passive = end.is_predeclared, .durable = true, .arguments = end.queue_arguments};
  }

  void prepare_destination(Then then) override {
    const ShovelEnd& to = shovel_.destination;
    if (to.queue) return ensure_queue(destination(), declaration_of(to), [then](std::uint32_t) { then(); });
    if (to.exchange.value_or("").empty()) return then();
    destination().call(kControlChannel,
                       amqp::ExchangeDeclare{.exchange = *to.exchange, .type = "direct", .passive = true},
                       [then](const Received&) { then(); });
  }

  void prepare_source() {
    if (shovel_.source.queue)
      return ensure_queue(source(), declaration_of(shovel_.source),
                          [this](std::uint32_t ready) { unbind_former_queues(0, ready); });
    const amqp::QueueDeclare own{.queue = queue_, .durable = true, .arguments = own_queue_arguments()};
    ensure_queue(source(), own, [this](std::uint32_t ready) {
      const std::string key = shovel_.source.key.value_or("");
      source().call(kControlChannel,
                    amqp::QueueBind{.queue = queue_, .exchange = *shovel_.source.exchange, .routing_key = key},
                    [this, ready](const Received&) { unbind_former_queues(0, ready); });
    });
  }

  // The queue must outlast this node if the cluster can, because it takes part in every publish to the exchange.
  amqp::Table own_queue_arguments() {
    constexpr std::size_t kNodesOfQuorumQueue = 3;
    amqp::Table arguments = shovel_.source.queue_arguments;
    arguments.set("x-internal-purpose", "shovel");
    std::size_t nodes = 0;
    environment().catalog.for_each_node(
        [&](const broker::NodeDefinition& node) { nodes += node.kind == broker::NodeKind::witness ? 0 : 1; });
    if (source().uri().is_local() && nodes >= kNodesOfQuorumQueue && arguments.find("x-queue-type") == nullptr)
      arguments.set("x-queue-type", "quorum");
    return arguments;
  }

  // `ready`: the messages of all source queues.
  void subscribe(std::uint64_t ready) {
    if (shovel_.deletes_after_queue_length && !remaining_) set_mark(kRemainingMark, remaining_.emplace(ready));
    wanted_ = remaining_.value_or(UINT64_MAX);
    consume_next_queue([this] { set_running(); });
  }

  void consume_next_queue(Then then = {}) {
    const bool is_former = !former_queues_.empty();
    check_at_ = is_former ? now() : shovel_.deletes_after_queue_length ? now() + kEmptyCheck_ms : kNever;
    active_at_ = now();
    has_last_delivery_ = false;
    if (!is_former && !emptied_queues_.empty())
      delete_at_ = now() + kEarlierConnectionsEnd_ms + kHeartbeatsOfDeadConnection * source().uri().heartbeat_s * 1000;
    if (wanted_ == 0) return;
    const std::string tag = shovel_.consumer_tag.empty() ? "shovel-" + plan().key.name : shovel_.consumer_tag;
    consume({.queue = is_former ? former_queues_.front().name : queue_,
             .consumer_tag = tag,
             .arguments = shovel_.consumer_arguments},
            wanted_, std::move(then));
  }

  // ---- former queues ----

  // Unbinds them from number `index` on, skips those that are gone or unavailable, and then subscribes.
  void unbind_former_queues(std::size_t index, std::uint64_t ready) {
    if (index == former_queues_.size()) return subscribe(ready);
    const auto unbind = [this, index, ready](const Received& reply) {
      const FormerQueue& former = former_queues_[index];
      const std::uint64_t all_ready = ready + reply.as<amqp::QueueDeclareOk>()->message_count;
      source().call(
          kControlChannel,
          amqp::QueueUnbind{.queue = former.name, .exchange = former.exchange, .routing_key = former.key},
          [this, index, all_ready](const Received&) { unbind_former_queues(index + 1, all_ready); },
          [this, index, ready](const amqp::ChannelClose& error) { skip_former_queue(index, ready, error); });
    };
    source().call(kControlChannel, amqp::QueueDeclare{.queue = former_queues_[index].name, .passive = true}, unbind,
                  [this, index, ready](const amqp::ChannelClose& error) { skip_former_queue(index, ready, error); });
  }

  void skip_former_queue(std::size_t index, std::uint64_t ready, const amqp::ChannelClose& error) {
    // A queue whose node is down has the same code as a missing one. The next connection tries it again.
    if (error.reply_text.find("no queue") == std::string_view::npos)
      report_kept(former_queues_[index].name, error.reply_text);
    else
      deletions_[former_queues_[index].name] = kFormerDeletionsMax;
    former_queues_.erase(former_queues_.begin() + static_cast<std::ptrdiff_t>(index));
    unbind_former_queues(index, ready);
  }

  // When the queue has no ready messages, the link cancels its consumer, and waits for the last confirms.
  void on_former_queue_counted(std::uint32_t ready) {
    check_at_ = now() + kFormerQueueCheck_ms;
    const bool awaits_destination = !relay().empty() && (relay().refusal().empty() || relay().is_nacked());
    if (std::exchange(wanted_at_check_, wanted_) != wanted_ || awaits_destination) active_at_ = now();
    const bool is_stuck = now() >= active_at_ + kFormerQueueIdleMax_ms;
    if (wanted_ == 0) return;
    if (has_last_delivery_ && (relay().empty() || is_stuck)) return leave_former_queue(ready);
    if (ready == 0 || is_stuck) cancel([this] { has_last_delivery_ = true; });
  }

  void leave_former_queue(std::uint32_t ready) {
    const std::string name = std::move(former_queues_.front().name);
    former_queues_.pop_front();
    if (ready == 0 && relay().empty())
      emptied_queues_.push_back(name);
    else
      report_kept(name, "some of its messages cannot be forwarded at present");
    consume_next_queue();
  }

  // If messages have returned to the queue, the link connects again, and so empties it once more.
  void delete_emptied_queue() {
    const std::string name = std::move(emptied_queues_.front());
    emptied_queues_.pop_front();
    if (emptied_queues_.empty()) delete_at_ = kNever;
    ++deletions_[name];
    source().call(
        kControlChannel, amqp::QueueDelete{.queue = name, .if_unused = true, .if_empty = true},
        [this, name](const Received&) { deletions_[name] = kFormerDeletionsMax; },
        [this, name](const amqp::ChannelClose& error) {
          if (deletions_[name] < kFormerDeletionsMax) return restart();
          report_kept(name, error.reply_text);
        });
  }

  void report_kept(const std::string& queue, std::string_view reason) {
    environment().effects.emplace_back(
        LogLine(fmt::format("{}: its former queue '{}' stays at {}: {}. Move its messages, and delete it",
                            subject_of(plan().key), queue, source().uri().shown, reason),
                LogLevel::warning, LogCategory::federation));
  }

  // ---- messages ----

  void forward(Delivered delivered) override {
    if (wanted_ == 0) return;  // it returns to the queue when the connection closes
    if (--wanted_ == 0) cancel();
    const bool has_copies = shovel_.destination.queue && find_header(delivered, "CC");
    if (has_copies || shovel_.adds_forward_headers || shovel_.adds_timestamp || !shovel_.properties.empty()) {
      amqp::Properties properties = properties_of(delivered);
      overwrite_properties(shovel_.properties, properties);
      if (has_copies) rename_carbon_copies(properties.headers);
      if (shovel_.adds_forward_headers) prepend_hop(properties.headers, "x-shovelled", forward_header());
      if (shovel_.adds_timestamp) properties.headers.set("x-shovelled-timestamp", environment().now.wall_s);
      set_properties(delivered, std::move(properties));
    }
    relay().add(std::move(delivered));
  }

  amqp::Table forward_header() {
    amqp::Table header{{{"shovelled-by", environment().cluster_name()}, {"shovel-type", "dynamic"}}};
    const auto add = [&header](const std::string& name, const std::optional<std::string>& text) {
      if (text) header.set(name, std::string_view(*text));
    };
    const auto add_end = [&add](const std::string& side, const ShovelEnd& end, const Client& client) {
      add(side + "-uri", client.uri().shown);
      add(side + "-queue", end.queue);
      add(side + "-exchange", end.exchange);
      add(side + "-exchange-key", end.key);
    };
    add("shovel-name", plan().key.name);
    add("shovel-vhost", plan().key.vhost);
    add_end("src", shovel_.source, source());
    add_end("dest", shovel_.destination, destination());
    return header;
  }

  void on_confirmed(std::uint64_t messages) override {
    if (remaining_ && messages != 0) set_mark(kRemainingMark, *remaining_ -= messages);
  }

  // The queue may end before the count: other consumers take messages, and the mark of a node that died is behind.
  Instant poll() override {
    if (remaining_ == 0u) finish();
    if (const Instant due_at = std::min(check_at_, delete_at_); now() < due_at) return due_at;
    // One call at a time: an error closes the channel, and the calls behind it would get no answer.
    if (source().has_calls()) return kNever;
    if (delete_at_ <= now()) {
      delete_emptied_queue();
      return kNever;
    }
    const std::string& queue = former_queues_.empty() ? queue_ : former_queues_.front().name;
    source().call(kControlChannel, amqp::QueueDeclare{.queue = queue, .passive = true}, [this](const Received& reply) {
      const auto* counts = reply.as<amqp::QueueDeclareOk>();
      if (!former_queues_.empty()) return on_former_queue_counted(counts->message_count);
      const bool is_idle = std::exchange(wanted_at_check_, wanted_) == wanted_ && relay().empty();
      // A second consumer may be a former connection, whose messages will return.
      if (is_idle && counts->message_count == 0 && counts->consumer_count == 1) finish();
      check_at_ = now() + kEmptyCheck_ms;
    });
    return check_at_ = kNever;
  }

  const ShovelDefinition& shovel_ = std::get<ShovelDefinition>(plan().definition);
  const std::string queue_ = shovel_.source.queue.value_or(plan().own_queue);  // the source
  std::optional<std::uint64_t>
      remaining_;             // confirms until the shovel deletes itself; none: no limit, or not counted yet
  std::uint64_t wanted_ = 0;  // further deliveries on this connection
  std::uint64_t wanted_at_check_ = 0;
  Instant check_at_ = kNever;
  // Not emptied on this connection yet. The first one is consumed instead of queue_.
  std::deque<FormerQueue> former_queues_;
  Instant active_at_ = 0;                   // when the first of them was last seen to make progress
  bool has_last_delivery_ = false;          // of that queue: its consumer is cancelled
  std::deque<std::string> emptied_queues_;  // former ones, which are deleted from delete_at_ on
  Instant delete_at_ = kNever;
  std::map<std::string, int> deletions_;  // the attempts for each former queue; kFormerDeletionsMax: it needs no more
};

}  // namespace

std::unique_ptr<Link> make_shovel_link(Plan plan, std::uint32_t number, Environment& environment) {
  return std::make_unique<ShovelLink>(std::move(plan), number, environment);
}

}  // namespace warren::shovel
