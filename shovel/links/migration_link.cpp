// A part of a migration: visits its queues in turn, and moves the messages of each to the queue of the same name
// (decision 67).
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "amqp/reply_codes.hpp"
#include "broker/catalog/effective_settings.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "shovel/close_cause.hpp"
#include "shovel/links/headers.hpp"
#include "shovel/links/links.hpp"

namespace warren::shovel {
namespace {

constexpr Instant kShortestVisitPause_ms = 25;
constexpr Instant kIdleVisitPause_ms = 1000;
constexpr Instant kPausePerQueue_ms = 8;  // all parts together count about 1,000 idle queues per second
constexpr Instant kErrorPauseMax_ms = 30'000;
constexpr Instant kRecountEach_ms = 200;
constexpr Instant kLongestVisit_ms = 3000;  // if other queues wait
constexpr Instant kGiveBackAfter_ms = 1000;
constexpr Instant kStalledAfter_ms = 5000;
// While the source has consumers of its own.
constexpr std::uint64_t kSharedPrefetch = 20;
constexpr std::string_view kFullReason =
    "the destination queue has a length limit and contains other messages; the move continues when it is empty";
constexpr std::string_view kAbsentReason = "the source has no queue of this name, so there is nothing to move";
constexpr std::string_view kRetryReason =
    "a retry queue: its messages expire at the source, or are moved when the migration finishes";
constexpr std::string_view kStalledReason =
    "the source queue is not delivering its messages; if it is paused, resume it with resume_queue";
// The offset of a copied message in the stream that it came from.
constexpr std::string_view kSourceOffset = "x-source-offset";
constexpr std::string_view kStreamOffset = "x-stream-offset";

class MigrationLink final : public Link {
 public:
  MigrationLink(Plan first, std::uint32_t number, Environment& environment)
      : Link(std::move(first), number, environment) {
    on_planned(plan());
  }

  void on_planned(const Plan& next) override {
    std::erase_if(queues_, [&](const auto& one) { return !std::ranges::binary_search(next.queues, one.first); });
    for (const QueueId id : next.queues)
      if (queues_.try_emplace(id).second) due_.emplace(now(), id);
  }

  // Counts all queues again.
  void restart() override {
    due_.clear();
    for (auto& [id, queue] : queues_) {
      queue.is_counted = false;
      if (!visit_ || visit_->id != id) due_.emplace(now(), id);
    }
  }

  const MigratedQueue* migrated(QueueId id) const override {
    const auto found = queues_.find(id);
    return found == queues_.end() ? nullptr : &found->second;
  }

 private:
  struct Queue : MigratedQueue {
    Instant pause_ms = kShortestVisitPause_ms;
    bool has_had_expiration = false;  // in the properties of a message
    // When to report kStalledReason, unless a message arrives first. AMQP does not show that a queue is paused.
    Instant stalled_at = kNever;
  };
  using OnDeclared = std::function<void(const amqp::QueueDeclareOk&)>;
  enum class Stage : std::uint8_t { counting, moving, ending, closing };
  struct Visit {
    QueueId id;
    std::string name;
    bool is_stream = false;
    bool uses_get = false;     // the end of a consumer would delete the queue
    bool may_requeue = false;  // no delivery limit or offset depends on it
    bool is_limited = false;
    bool is_partitioned = false;  // at the source
    bool expires = false;         // the queue is deleted when it is not used
    bool has_ttl = false;
    // It has a dead-letter exchange, and the source may still have clients that wait for its expired messages. Reset if
    // the destination has a consumer, because a retry queue has none.
    bool may_be_retry_queue = false;
    bool returns_rest = false;  // further deliveries go back to the source with the end of the channel
    Instant began_at = 0;
    Stage stage = Stage::counting;
    bool is_getting = false;
    bool has_recent_acks = false;  // see finish_visit()
    std::uint64_t received = 0;    // since the last count
    std::uint64_t expected = 0;    // deliveries until the next one
    Instant count_at = kNever;     // kNever: a reply is awaited
    Instant give_back_at = kNever;
    std::string error = {};
    Ring<std::pair<std::uint64_t, std::uint64_t>> offsets = {};  // of unacked deliveries of a stream, after their tags
  };

  bool is_outbound() const { return migration_.direction == MigrationDefinition::Direction::to; }
  // A queue may leave the plan during its visit.
  Queue& visited() { return queues_.contains(visit_->id) ? queues_[visit_->id] : (dropped_ = {}); }
  // A stream that is declared again starts from the beginning.
  std::string offset_mark() const { return (is_outbound() ? "to " : "from ") + std::to_string(visit_->id.value); }

  void start() override {
    const Client& peer = is_outbound() ? destination() : source();
    if (!migration_.is_peer_warren && peer.server_property("information").starts_with("Warren"))
      return fail(peer.uri().shown + " is a Warren node; specify the RabbitMQ address with --amqp");
    visit_.reset();
    restart();
    set_running();
  }

  Instant poll() override {
    if (visit_) continue_visit();
    while (!visit_ && !due_.empty() && due_.begin()->first <= now())
      begin_visit(due_.extract(due_.begin()).value().second);
    if (!visit_) return due_.empty() ? kNever : due_.begin()->first;
    return std::min(visit_->stage == Stage::moving ? visit_->count_at : kNever,
                    visit_->give_back_at > now() ? visit_->give_back_at : kNever);
  }

  // ---- counting ----

  void begin_visit(QueueId id) {
    const broker::QueueDefinition* queue = environment().catalog.queue(id);
    if (queue == nullptr || !queues_.contains(id)) return;
    const broker::QueueSettings settings = effective_settings(environment().catalog, *queue);
    visit_ = Visit{.id = id,
                   .name = queue->name,
                   .is_stream = queue->type == broker::QueueType::stream,
                   .uses_get = queue->auto_delete,
                   .may_requeue = !queue->has_members() && !settings.counts_deliveries(),
                   .is_limited = has_length_limit(environment().catalog, *queue),
                   .is_partitioned = queue->is_partition() && (is_outbound() || migration_.is_peer_warren),
                   .expires = settings.expires_ms.has_value(),
                   .has_ttl = settings.message_ttl_ms.has_value(),
                   .may_be_retry_queue = settings.dead_letter && !migration_.is_finishing,
                   .began_at = now()};
    ++visits_;
    count();
  }

  // The handlers run only if the visit still counts or moves.
  void declare(Client& client, const amqp::QueueDeclare& method, OnDeclared then, Client::ErrorHandler on_refused) {
    const auto is_current = [this, number = visits_] {
      return visit_ && visits_ == number && visit_->stage <= Stage::moving;
    };
    client.call(
        kControlChannel, method,
        [is_current, then](const Received& reply) {
          if (is_current()) then(*reply.as<amqp::QueueDeclareOk>());
        },
        [is_current, on_refused](const amqp::ChannelClose& error) {
          if (is_current()) on_refused(error);
        });
  }

  // Passive declarations also keep the queues from expiring.
  void ask(Client& client, OnDeclared then) {
    declare(client, {.queue = visit_->name, .passive = true}, std::move(then),
            [this](const amqp::ChannelClose& error) { on_error(error); });
  }

  void count() {
    visit_->count_at = kNever;
    const auto on_refused = [this](const amqp::ChannelClose& error) {
      on_error(error);
      visited().is_absent = close_cause(error.reply_text) == CloseCause::absent;
      if (!visited().is_absent) return;
      visited().left = 0;
      visit_->error = kAbsentReason;
    };
    const auto on_declared = [this](const amqp::QueueDeclareOk& counts) {
      Queue& queue = visited();
      queue.is_absent = false;
      queue.left = counts.message_count;
      if (visit_->is_stream) return on_stream_counted(queue);
      queue.consumers = counts.consumer_count - (is_consuming() && counts.consumer_count != 0 ? 1 : 0);
      queue.is_counted = true;
      if (queue.left == 0 || queue.consumers != 0 || !relay().empty()) queue.stalled_at = kNever;
      queue.reason = queue.stalled_at <= now() ? std::string(kStalledReason) : refusal();
      queue.waits_for_room &= queue.left + queue.held != 0;
      queue.waits_for_expiry = false;
      // The clients of the queue may all be at the source, and the destination must not delete it meanwhile.
      if (queue.left == 0 && visit_->expires)
        return ask(destination(), [this](const amqp::QueueDeclareOk&) { end_visit(); });
      if (queue.left == 0) return end_visit();
      compare([this] { ask(destination(), [this](const amqp::QueueDeclareOk& there) { on_counted(there); }); });
    };
    declare(source(), {.queue = visit_->name, .passive = true}, on_declared, on_refused);
  }

  // A visit must not delete its source by auto-delete, or use up a delivery limit there. Clients may have declared the
  // queue differently on the two brokers, and AMQP shows that only by refusing a declaration.
  void compare(Then then) {
    const broker::QueueDefinition* queue = environment().catalog.queue(visit_->id);
    if (queue == nullptr) return end_visit();
    if (is_outbound() || visit_->stage != Stage::counting) return then();
    amqp::QueueDeclare same{.queue = queue->name,
                            .durable = queue->durable,
                            .auto_delete = queue->auto_delete,
                            .arguments = broker::portable_arguments(*queue)};
    same.arguments.set("x-queue-type", broker::queue_type_name(queue->type));
    declare(
        source(), same, [then](const amqp::QueueDeclareOk&) { then(); },
        [this, then](const amqp::ChannelClose& error) {
          // Brokers compare the arguments last, so such an error proves that the lifetime is equal.
          const bool has_other_arguments = close_cause(error.reply_text) == CloseCause::arguments_differ;
          const bool is_unknown = error.reply_code == static_cast<std::uint16_t>(amqp::ReplyCode::access_refused);
          if (visit_->is_stream || (!has_other_arguments && !is_unknown)) return on_error(error);
          visit_->may_requeue = false;
          visit_->uses_get |= is_unknown;
          then();
        });
  }

  // A stream's count lags behind and omits expired messages, so only a pause in deliveries shows that the end is
  // reached.
  void on_stream_counted(Queue& queue) {
    queue.left -= std::min(queue.left, mark(offset_mark()).value_or(0));
    queue.reason = refusal();
    if (visit_->stage == Stage::moving) queue.is_counted = visit_->received == 0 && relay().empty();
    compare([this] { move(UINT64_MAX); });
  }

  void on_counted(const amqp::QueueDeclareOk& there) {
    Queue& queue = visited();
    // Only Warren rejects an old message that would displace a newer one, and trying may count as a delivery.
    const bool may_try = !is_outbound() && (visit_->may_requeue || there.message_count <= queue.moved);
    const bool needs_room = queue.waits_for_room || (!may_try && visit_->stage == Stage::counting);
    // A consumer of a partitioned queue cannot give way to other ones; it would take their partitions.
    const bool may_share = !visit_->is_partitioned && there.consumer_count != 0 && there.message_count == 0;
    visit_->may_be_retry_queue &= there.consumer_count == 0;
    if (needs_room && there.message_count != 0 && visit_->is_limited) {
      queue.waits_for_room = true;
      queue.reason = kFullReason;
    } else if (queue.consumers != 0 && !may_share) {
      queue.reason = "consumers at the source are served first";
    } else if (visit_->may_be_retry_queue && (visit_->has_ttl || queue.has_had_expiration)) {
      queue.waits_for_expiry = true;
      queue.reason = kRetryReason;
    } else {
      queue.waits_for_room = false;
      return move(queue.consumers == 0 ? queue.left : std::min(queue.left, kSharedPrefetch));
    }
    end_visit();
  }

  // ---- moving ----

  void move(std::uint64_t expected) {
    Visit& visit = *visit_;
    visit.expected = expected;
    if (visit.stage == Stage::counting) return subscribe();
    const bool is_unresponsive = std::exchange(visit.received, 0) == 0 && relay().empty();
    const bool may_resume = !is_outbound() || !visit.is_limited;
    const bool must_yield =
        may_resume && now() > visit.began_at + kLongestVisit_ms && !due_.empty() && due_.begin()->first <= now();
    if (is_unresponsive || must_yield) return end_visit();
    visit.count_at = now() + kRecountEach_ms;
  }

  void prepare_destination(Then then) override {
    // See LinkRole::migration.
    if (visit_ && !is_outbound())
      destination().call(kDataChannel, amqp::QueueDeclare{.queue = visit_->name, .passive = true});
    then();
  }

  void subscribe() {
    visit_->stage = Stage::moving;
    visited().stalled_at = std::min(visited().stalled_at, now() + kStalledAfter_ms);
    Address address = is_outbound() ? Address{"", visit_->name} : Address{.carries_redelivered = true};
    address.keeps_order = visit_->is_stream;
    relay().set_address(std::move(address));
    prepare_destination([] {});
    const auto plan_count = [this] { visit_->count_at = now() + kRecountEach_ms; };
    if (visit_->uses_get) return plan_count();
    amqp::Table arguments;
    if (!visit_->is_partitioned) arguments.set("x-priority", -1);
    if (visit_->is_stream)
      arguments = {{{std::string(kStreamOffset), static_cast<std::int64_t>(mark(offset_mark()).value_or(0))}}};
    consume({.queue = visit_->name, .consumer_tag = "warren-migration", .arguments = std::move(arguments)},
            visited().consumers == 0 ? UINT16_MAX : kSharedPrefetch, plan_count,
            [this](const amqp::ChannelClose& error) { on_error(error); });
  }

  void get() {
    visit_->is_getting = true;
    source().call(kDataChannel, amqp::BasicGet{.queue = visit_->name}, [this](const Received& reply) {
      const auto* got = reply.as<amqp::BasicGetOk>();
      if (got == nullptr) return end_visit();
      visit_->is_getting = false;
      forward({reply.message, got->delivery_tag, got->redelivered, {}, reply.dropped_body_bytes()});
    });
  }

  void forward(Delivered delivered) override {
    if (!visit_) return fail("the source delivered a message although no consumer is active");
    visited().stalled_at = kNever;
    if (visit_->returns_rest) return;
    if (visit_->may_be_retry_queue && properties_of(delivered).expiration) return leave_retry_queue();
    ++visit_->received;
    if (!visit_->is_stream && !is_outbound()) return relay().add(std::move(delivered));
    amqp::Properties properties = properties_of(delivered);
    if (visit_->is_stream) {
      const amqp::Value* header = properties.headers.find(kStreamOffset);
      // Warren leaves the header out if the frame has no room for it.
      std::optional<std::uint64_t> offset =
          visit_->offsets.empty() ? mark(offset_mark()) : visit_->offsets.back().second + 1;
      if (header != nullptr) offset = amqp::as_integer(*header);
      if (!offset) return fail("queue '" + visit_->name + "' is a stream here, but not at the source");
      visit_->offsets.push_back({delivered.tag, *offset});
      // It is a copy of a message that the destination has.
      const bool has_copied_back =
          mark((is_outbound() ? "from " : "to ") + std::to_string(visit_->id.value)).has_value();
      if (has_copied_back && properties.headers.find(kSourceOffset) != nullptr) return relay().skip(delivered.tag);
      properties.headers.erase(kStreamOffset);
      properties.headers.set(kSourceOffset, static_cast<std::int64_t>(*offset));
    }
    if (is_outbound()) adapt_to_publish(delivered, properties);
    set_properties(delivered, std::move(properties));
    relay().add(std::move(delivered));
  }

  // A retry queue whose delays are in its messages shows itself only by a delivery.
  void leave_retry_queue() {
    visited().has_had_expiration = true;
    visit_->returns_rest = true;
    if (visit_->stage == Stage::moving) end_visit();
  }

  // Keeps in headers what an ordinary publish cannot carry.
  void adapt_to_publish(const Delivered& delivered, amqp::Properties& properties) {
    keep_original_route(*delivered.message, properties.headers);
    if (delivered.redelivered) properties.headers.set("x-redelivered", true);
    if (!properties.user_id || properties.user_id == destination().uri().user || migration_.may_impersonate) return;
    properties.headers.set("x-original-user-id", std::string_view(*properties.user_id));
    properties.user_id.reset();
  }

  void on_confirmed(std::uint64_t messages) override {
    if (!visit_) return;
    visited().held = relay().size();
    visited().moved += messages;
    visit_->has_recent_acks |= messages != 0 && !is_outbound();
    if (messages != 0) visited().pause_ms = kShortestVisitPause_ms;
    std::optional<std::uint64_t> last;
    while (!visit_->offsets.empty() && visit_->offsets.front().first <= relay().acked_tag())
      last = visit_->offsets.pop_front().second;
    if (last) set_mark(offset_mark(), *last + 1);
  }

  // ---- the end of a visit ----

  void on_error(const amqp::ChannelClose& error) {
    visit_->error = error.reply_text;
    end_visit();
  }

  void end_visit() {
    visit_->stage = Stage::ending;
    cancel();
  }

  bool is_full() { return visit_->is_limited && relay().is_nacked(); }
  std::string refusal() { return is_full() ? std::string(kFullReason) : relay().refusal(); }

  // Returns refused messages to the source, if that cannot lose them.
  void give_back() {
    Queue& queue = visited();
    queue.waits_for_room = is_full();
    if (!visit_->may_requeue && queues_.contains(visit_->id)) {
      for (auto& [id, other] : queues_)
        other.reason = "waiting behind a rejected message from queue '" + visit_->name + "'";
      queue.reason = refusal();
      visit_->give_back_at = now() + kGiveBackAfter_ms;
      return;
    }
    queue.left += std::exchange(queue.held, 0);
    visit_->error = refusal();
    end_visit();
    close_visit();
  }

  void continue_visit() {
    Visit& visit = *visit_;
    if (visit.stage == Stage::closing) return;
    visit.give_back_at = relay().refusal().empty() ? kNever : std::min(visit.give_back_at, now() + kGiveBackAfter_ms);
    if (visit.give_back_at <= now() && !relay().has_unconfirmed()) give_back();
    if (visit.stage == Stage::ending && relay().empty() && !source().has_calls()) return finish_visit();
    if (visit.stage != Stage::moving) return;
    if (visit.count_at != kNever && (visit.count_at <= now() || visit.received >= visit.expected)) count();
    if (visit.uses_get && !visit.is_getting && relay().size() < migration_.prefetch) get();
  }

  // If a queue of RabbitMQ is on another node than the channel, the end of the channel can overtake the last acks, and
  // their messages would move twice. AMQP has no reply to an ack, so a request to the queue gives them time to arrive.
  void finish_visit() {
    if (!std::exchange(visit_->has_recent_acks, false)) return close_visit();
    source().call(
        kDataChannel, amqp::QueueDeclare{.queue = visit_->name, .passive = true}, [](const Received&) {},
        [](const amqp::ChannelClose&) {});
  }

  // The end of the channel returns what the source has still assigned to the consumer.
  void close_visit() {
    visit_->stage = Stage::closing;
    relay().reset_source();
    source().close_channel([this] {
      Queue& queue = visited();
      Instant longest_ms = std::max<Instant>(kIdleVisitPause_ms, kPausePerQueue_ms * std::ssize(queues_));
      if (!visit_->error.empty()) {
        queue.reason = visit_->error;
        queue.pause_ms = std::max(queue.pause_ms, kIdleVisitPause_ms / 2);
        longest_ms = std::max(longest_ms, kErrorPauseMax_ms);
      }
      queue.pause_ms = std::min(2 * queue.pause_ms, longest_ms);
      due_.emplace(now() + (queue.left != 0 && queue.reason.empty() && queue.consumers == 0 ? 1 : queue.pause_ms),
                   visit_->id);
      visit_.reset();
    });
  }

  const MigrationDefinition& migration_ = std::get<MigrationDefinition>(plan().definition);
  std::map<QueueId, Queue> queues_;
  Queue dropped_;
  std::set<std::pair<Instant, QueueId>> due_;  // has all of queues_ except the visited one
  std::optional<Visit> visit_;
  std::uint64_t visits_ = 0;
};

}  // namespace

bool has_length_limit(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  const broker::QueueSettings settings = effective_settings(catalog, queue);
  return queue.type != broker::QueueType::stream && (settings.max_length || settings.max_length_bytes);
}

std::unique_ptr<Link> make_migration_link(Plan plan, std::uint32_t number, Environment& environment) {
  return std::make_unique<MigrationLink>(std::move(plan), number, environment);
}

}  // namespace warren::shovel
