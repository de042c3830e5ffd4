// A federated exchange: a queue at the upstream collects what the bindings of this exchange ask for.
//
// The upstream's exchange routes to an internal one, which routes to that queue. Its bindings cannot be listed over
// AMQP. So each connection fills a new internal exchange, A or B, and then deletes the other: there is no gap, and no
// stale binding.
#include <fmt/core.h>

#include <array>
#include <utility>

#include "amqp/reply_codes.hpp"
#include "shovel/links/headers.hpp"
#include "shovel/links/links.hpp"
#include "shovel/links/upstream_bindings.hpp"

namespace warren::shovel {
namespace {

constexpr std::size_t kUnansweredBindsMax = 64;
// Deleting the upstream's exchange removes the link's bindings without notice, so the link repeats them.
constexpr Instant kRepeatEach_ms = 30'000;
constexpr Instant kRepeatPausePerBinding_ms = 20;
constexpr std::string_view kUpstreamExchangeType = "x-federation-upstream";

class ExchangeLink final : public Link {
 public:
  using Link::Link;

 private:
  const broker::Exchange* exchange() const { return environment().catalog.find_exchange(vhost(), plan().key.name); }
  std::string internal_name(std::size_t side) const { return queue_ + (side == 0 ? " A" : " B"); }
  void call(const amqp::Method& method, Then then, Client::ErrorHandler on_error = {}) {
    source().call(
        kControlChannel, method, [then](const Received&) { then(); }, std::move(on_error));
  }
  void probe(std::string_view name, std::function<void(bool exists)> then) {
    call(
        amqp::ExchangeDeclare{.exchange = name, .type = "direct", .passive = true}, [then] { then(true); },
        [then](const amqp::ChannelClose&) { then(false); });
  }

  // ---- declarations ----

  void start() override {
    const LinkKey& key = plan().key;
    bindings_.reset();
    unanswered_ = 0;
    is_repeating_ = false;
    if (internal_name(0).size() > limits::kShortStringBytesMax)
      return fail("the upstream queue name is too long (limit: " + std::to_string(limits::kShortStringBytesMax) +
                  " bytes)");
    relay().set_address({.exchange = key.name, .drops_unroutable = true});
    ensure_queue(
        source(), {.queue = queue_, .durable = true, .arguments = upstream_.queue_arguments}, [this](std::uint32_t) {
          // Exclusive, so that two instances do not delete each other's exchanges.
          const std::string tag = "federation-link-" + plan().key.upstream;
          consume({.queue = queue_, .consumer_tag = tag, .exclusive = true}, UINT16_MAX, [this] { ensure_exchange(); });
        });
  }

  void ensure_exchange() {
    probe(plan().key.source, [this](bool exists) {
      if (exists || exchange() == nullptr) return find_internal_exchanges();
      const broker::ExchangeDefinition& own = exchange()->definition;
      call(amqp::ExchangeDeclare{.exchange = plan().key.source,
                                 .type = own.type,
                                 .durable = own.durable,
                                 .auto_delete = own.auto_delete,
                                 .arguments = own.arguments},
           [this] { find_internal_exchanges(); });
    });
  }

  void find_internal_exchanges() {
    probe(internal_name(0), [this](bool has_first) {
      probe(internal_name(1), [this, has_first](bool has_second) { fill(has_first ? 1 : 0, has_first && has_second); });
    });
  }

  // If both exist, either may be incomplete. Then one is completed, and the other is built again.
  void fill(std::size_t side, bool exists) {
    side_ = side;
    may_be_stale_ = exists;
    bindings_.reset();
    if (exists) return bind_queue();
    const amqp::Table arguments{{{"x-internal-purpose", "federation"},
                                 {"x-max-hops", upstream_.max_hops},
                                 {"x-downstream-name", environment().cluster_name()},
                                 {"x-downstream-vhost", std::string_view(plan().key.vhost)}}};
    call(
        amqp::ExchangeDeclare{.exchange = internal_name(side),
                              .type = lacks_type_ ? "fanout" : kUpstreamExchangeType,
                              .durable = true,
                              .auto_delete = true,
                              .internal = true,
                              .arguments = arguments},
        [this] { bind_queue(); },
        [this](const amqp::ChannelClose& error) {
          const Failure failure{error.reply_code, std::string(error.reply_text)};
          if (learn_from(failure))
            fill(side_, false);
          else
            fail(failure.text);
        });
  }

  // An upstream without the plugin closes the channel or the connection, depending on its version.
  bool learn_from(const Failure& failure) override {
    const bool is_about_type = failure.code == static_cast<std::uint16_t>(amqp::ReplyCode::command_invalid) ||
                               failure.text.find(kUpstreamExchangeType) != std::string::npos;
    return is_about_type && !std::exchange(lacks_type_, true);
  }

  void bind_queue() {
    call(amqp::QueueBind{.queue = queue_, .exchange = internal_name(side_)}, [this] {
      const LinkKey& key = plan().key;
      const std::string name = fmt::format("{}:{} {}", key.vhost, key.name, internal_name(side_).back());
      const amqp::Table own{{{"cluster-name", environment().cluster_name()},
                             {"vhost", std::string_view(key.vhost)},
                             {"exchange", std::string_view(name)}}};
      bindings_.emplace(UpstreamBindings::Path{own, std::string(source().server_property("cluster_name")),
                                               source().uri().vhost, upstream_.max_hops},
                        vhost(), environment().binding_bytes);
      is_filling_ = is_outdated_ = true;
      repeat_at_ = now() + kRepeatEach_ms;
    });
  }

  // ---- bindings ----

  void on_planned(const Plan&) override { is_outdated_ = true; }

  void update_bindings() {
    is_outdated_ = !bindings_->update(*exchange());
    if (!environment().binding_bytes.must_give_way(vhost(), environment().binding_bytes_max)) return;
    bindings_.reset();
    fail("the bindings tracked by this vhost's federation links exceed vhost_definitions_max");
  }

  Instant poll() override {
    if (!bindings_ || exchange() == nullptr) return kNever;
    if (is_outdated_) update_bindings();
    if (!bindings_) return kNever;
    if (is_outdated_) return now() + 1;
    while (unanswered_ < kUnansweredBindsMax && !is_repeating_) {
      std::optional<UpstreamBindings::Change> change = bindings_->take_change();
      if (!change) break;
      if (change->binds)
        send<amqp::ExchangeBind>(*change);
      else
        send<amqp::ExchangeUnbind>(*change);
    }
    if (unanswered_ == 0 && std::exchange(is_filling_, false))
      call(amqp::ExchangeDelete{.exchange = internal_name(1 - side_)}, [this] {
        if (may_be_stale_)
          fill(1 - side_, false);
        else
          set_running();
      });
    if (repeat_at_ <= now()) repeat_bindings();
    if (!source().has_calls()) repeat_next();
    return repeat_at_;
  }

  // A missing exchange is left to whoever has deleted it, because it may return with another type.
  void repeat_bindings() {
    repeat_at_ = now() + kRepeatEach_ms + kRepeatPausePerBinding_ms * static_cast<Instant>(bindings_->size());
    bindings_->repeat();
  }

  // A refusal closes the channel and drops its other calls, so a repeated binding is sent alone. It must not end the
  // link, which may still work.
  void repeat_next() {
    const std::optional<UpstreamBindings::Change> change = bindings_->take_repeated();
    if (!change) return;
    send<amqp::ExchangeBind>(*change, [this](const amqp::ChannelClose&) {
      --unanswered_;
      is_repeating_ = false;
      if (bindings_) bindings_->stop_repeating();
    });
    is_repeating_ = unanswered_ != 0;
  }

  template <class Method>
  void send(const UpstreamBindings::Change& change, Client::ErrorHandler on_error = {}) {
    const std::string destination = internal_name(side_);
    const Method method{.destination = destination,
                        .source = plan().key.source,
                        .routing_key = change.key,
                        .arguments = change.arguments};
    ByteBuffer frame;
    amqp::append_method_frame(frame, kControlChannel, method);
    if (!source().fits_in_frame(frame.size() - amqp::kFrameOverheadBytes))
      return log_problem("a binding exceeds the upstream's frame_max, and will receive no messages from that upstream");
    ++unanswered_;
    const auto on_answered = [this] {
      --unanswered_;
      is_repeating_ = false;
    };
    call(method, on_answered, std::move(on_error));
  }

  // ---- messages ----

  void forward(Delivered delivered) override {
    amqp::Properties properties = properties_of(delivered);
    const amqp::Array hops = hops_in(properties.headers, kReceivedFrom);
    if (std::ssize(hops) >= upstream_.max_hops || has_passed(hops, environment().cluster_name(), plan().key.vhost))
      return relay().skip(delivered.tag);
    if (!upstream_.trusts_user_id) properties.user_id.reset();
    prepend_hop(properties.headers, kReceivedFrom,
                {{{"uri", std::string_view(source().uri().shown)},
                  {"exchange", std::string_view(plan().key.source)},
                  {"redelivered", delivered.redelivered},
                  {"cluster-name", source().server_property("cluster_name")},
                  {"vhost", std::string_view(source().uri().vhost)}}});
    set_properties(delivered, std::move(properties));
    relay().add(std::move(delivered));
  }

  const Upstream& upstream_ = std::get<Upstream>(plan().definition);
  const std::string& queue_ = plan().own_queue;
  std::size_t side_ = 0;                      // of the internal exchange that gets the bindings
  std::optional<UpstreamBindings> bindings_;  // none until it exists
  std::size_t unanswered_ = 0;
  Instant repeat_at_ = kNever;
  bool is_repeating_ = false;  // the only unanswered call is a repeated binding
  bool is_outdated_ = false;   // bindings_ must be updated
  bool is_filling_ = false;    // the other side is not deleted yet
  bool may_be_stale_ = false;  // this side is from a former connection
  bool lacks_type_ = false;
};

}  // namespace

std::unique_ptr<Link> make_exchange_link(Plan plan, std::uint32_t number, Environment& environment) {
  return std::make_unique<ExchangeLink>(std::move(plan), number, environment);
}

}  // namespace warren::shovel
