// A shovel: consumes one queue, and publishes where its definition says.
#include <algorithm>
#include <utility>

#include "amqp/json_values.hpp"
#include "shovel/links/former_queues.hpp"
#include "shovel/links/headers.hpp"
#include "shovel/links/links.hpp"

namespace warren::shovel {
namespace {

// The marks of a shovel that deletes itself.
constexpr const char* kRemainingMark = "remaining";
constexpr const char* kStartedMark = "started";  // seconds since 1970
constexpr Instant kEmptyCheck_ms = 2000;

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
    check_at_ = kNever;
    former_queues_.start(source(), relay());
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
                          [this](std::uint32_t ready) { on_prepared(ready); });
    const amqp::QueueDeclare own{.queue = queue_, .durable = true, .arguments = own_queue_arguments()};
    ensure_queue(source(), own, [this](std::uint32_t ready) {
      const std::string key = shovel_.source.key.value_or("");
      source().call(kControlChannel,
                    amqp::QueueBind{.queue = queue_, .exchange = *shovel_.source.exchange, .routing_key = key},
                    [this, ready](const Received&) { on_prepared(ready); });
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

  // `ready`: the messages of the present queue.
  void on_prepared(std::uint32_t ready) {
    former_queues_.unbind([this, ready](std::uint64_t in_former_queues) { subscribe(ready + in_former_queues); });
  }

  // `ready`: the messages of all source queues.
  void subscribe(std::uint64_t ready) {
    if (shovel_.deletes_after_queue_length && !remaining_) set_mark(kRemainingMark, remaining_.emplace(ready));
    wanted_ = remaining_.value_or(UINT64_MAX);
    if (wanted_ == 0) return;
    const std::string* former = former_queues_.to_forward();
    if (shovel_.deletes_after_queue_length && former == nullptr) check_at_ = now() + kEmptyCheck_ms;
    const std::string tag = shovel_.consumer_tag.empty() ? "shovel-" + plan().key.name : shovel_.consumer_tag;
    consume(
        {.queue = former == nullptr ? queue_ : *former, .consumer_tag = tag, .arguments = shovel_.consumer_arguments},
        wanted_, [this] { set_running(); });
  }

  // A queue of the shovel's own is a former queue already, or may become one.
  bool keeps_consumer() const override { return !shovel_.source.queue || former_queues_.to_forward() != nullptr; }

  // A link that has stopped consuming is about to close anyway, and must keep the reason and the delay of a failure.
  void reconnect() {
    if (is_consuming()) restart();
  }

  bool learn_from(const Failure& failure) override { return former_queues_.learn_from(failure); }

  // ---- messages ----

  void forward(Delivered delivered) override {
    if (wanted_ == 0) return;  // it returns to the queue when the connection closes
    if (--wanted_ == 0) cancel();
    former_queues_.on_delivery();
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

  Instant poll() override {
    if (remaining_ == 0u) finish();
    const Instant former_due_at = former_queues_.poll();
    return std::min(former_due_at, finish_if_empty());
  }

  // The queue may end before the count: other consumers take messages, and the mark of a node that died is behind.
  // Returns when it must be called again.
  Instant finish_if_empty() {
    if (now() < check_at_) return check_at_;
    // One call at a time: an error closes the channel, and the calls behind it would get no answer.
    if (source().has_calls()) return kNever;
    source().call(kControlChannel, amqp::QueueDeclare{.queue = queue_, .passive = true}, [this](const Received& reply) {
      const auto* counts = reply.as<amqp::QueueDeclareOk>();
      const bool is_idle = std::exchange(wanted_at_check_, wanted_) == wanted_ && relay().empty();
      // A second consumer may be a former connection, whose messages will return.
      if (is_idle && counts->message_count == 0 && counts->consumer_count == 1) finish();
      check_at_ = now() + kEmptyCheck_ms;
    });
    return check_at_ = kNever;
  }

  const ShovelDefinition& shovel_ = std::get<ShovelDefinition>(plan().definition);
  const std::string queue_ = shovel_.source.queue.value_or(plan().own_queue);  // the source
  // Confirms until the shovel deletes itself; none: no limit, or not counted yet.
  std::optional<std::uint64_t> remaining_;
  std::uint64_t wanted_ = 0;  // further deliveries on this connection
  std::uint64_t wanted_at_check_ = 0;
  Instant check_at_ = kNever;  // of finish_if_empty()
  FormerQueues former_queues_{plan(), environment(), [this] { reconnect(); }};
};

}  // namespace

std::unique_ptr<Link> make_shovel_link(Plan plan, std::uint32_t number, Environment& environment) {
  return std::make_unique<ShovelLink>(std::move(plan), number, environment);
}

}  // namespace warren::shovel
