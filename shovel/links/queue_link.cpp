// A federated queue: consumes from the upstream's queue while its own consumers wait for messages.
#include <algorithm>
#include <utility>

#include "broker/queue/control_arguments.hpp"
#include "shovel/links/headers.hpp"
#include "shovel/links/links.hpp"

namespace warren::shovel {
namespace {

// The link asks its queue after each batch of deliveries, and less often the longer nothing arrives.
constexpr Instant kShortestDemandCheck_ms = 5;
constexpr Instant kLongestDemandCheck_ms = 500;

class QueueLink final : public Link {
 public:
  using Link::Link;

 private:
  void start() override {
    check_at_ = kNever;
    const broker::QueueDefinition* queue = environment().catalog.find_queue(vhost(), plan().key.name);
    if (queue == nullptr) return fail("the queue was deleted");
    relay().set_address({"", queue->name});
    // Never auto-delete: the link cancels its consumer whenever it has enough.
    ensure_queue(
        source(),
        {.queue = plan().key.source, .durable = queue->durable, .arguments = broker::portable_arguments(*queue)},
        [this](std::uint32_t) {
          set_running();
          check_at_ = now();
        });
  }

  Instant poll() override {
    if (now() < check_at_) return check_at_;
    destination().call(kControlChannel, amqp::QueueDeclare{.queue = plan().key.name, .passive = true},
                       [this](const Received& reply) { on_demand(*reply.as<amqp::QueueDeclareOk>()); });
    return check_at_ = kNever;
  }

  // See LinkRole::federation.
  void on_demand(const amqp::QueueDeclareOk& counts) {
    check_at_ = now() + pause_ms_;
    pause_ms_ = std::min(pause_ms_ * 3 / 2, kLongestDemandCheck_ms);
    if (counts.message_count != 0 || counts.consumer_count == 0) return cancel();
    if (is_consuming()) return;
    const std::string tag =
        upstream_.consumer_tag.empty() ? "federation-link-" + plan().key.upstream : upstream_.consumer_tag;
    consume({.queue = plan().key.source, .consumer_tag = tag, .arguments = {{{"x-priority", -1}}}}, UINT16_MAX);
  }

  void forward(Delivered delivered) override {
    pause_ms_ = kShortestDemandCheck_ms;
    if (check_at_ != kNever) check_at_ = now();
    amqp::Properties properties = properties_of(delivered);
    if (!upstream_.trusts_user_id) properties.user_id.reset();
    keep_original_route(*delivered.message, properties.headers);
    add_visit(properties.headers, delivered.redelivered);
    set_properties(delivered, std::move(properties));
    relay().add(std::move(delivered));
  }

  // A message may move back and forth, so each queue has one entry.
  void add_visit(amqp::Table& headers, bool redelivered) {
    const std::string_view uri = source().uri().shown;
    const std::string_view queue = plan().key.source;
    amqp::Array hops = hops_in(headers, kReceivedFrom);
    const auto former = std::ranges::find_if(
        hops, [&](const amqp::Value& hop) { return hop_has(hop, "uri", uri) && hop_has(hop, "queue", queue); });
    const std::int64_t visits = former == hops.end() ? 1 : hop_number(*former, "visit-count") + 1;
    if (former != hops.end()) hops.erase(former);
    hops.insert(hops.begin(),
                amqp::Table{{{"uri", uri}, {"queue", queue}, {"redelivered", redelivered}, {"visit-count", visits}}});
    headers.set(kReceivedFrom, std::move(hops));
  }

  const Upstream& upstream_ = std::get<Upstream>(plan().definition);
  Instant check_at_ = kNever;  // kNever: a reply is awaited
  Instant pause_ms_ = kShortestDemandCheck_ms;
};

}  // namespace

std::unique_ptr<Link> make_queue_link(Plan plan, std::uint32_t number, Environment& environment) {
  return std::make_unique<QueueLink>(std::move(plan), number, environment);
}

}  // namespace warren::shovel
