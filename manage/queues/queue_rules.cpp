// Problems of one queue.
#include <fmt/format.h>

#include <algorithm>

#include "base/text/words.hpp"
#include "broker/catalog/assignment/mirror_spec.hpp"
#include "broker/catalog/assignment/moves.hpp"
#include "broker/catalog/assignment/partitions.hpp"
#include "broker/definitions/mirror_keys.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/deduplication_arguments.hpp"
#include "broker/queue/storage/contents.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/rules.hpp"
#include "manage/queues/requeue_loops.hpp"

namespace warren::manage {
namespace {

constexpr std::uint64_t kBacklogMin = 1000;
constexpr WallSeconds kPauseReportedAfter_s = 3600;
constexpr WallSeconds kEvictionsReportedFor_s = 3600;

class QueueRules {
 public:
  QueueRules(const ExaminedQueue& examined, ProblemList& problems)
      : examined_(examined),
        catalog_(examined.catalog),
        queue_(examined.definition),
        problems_(problems),
        stats_(examined.queue.stats()),
        backlog_(examined.backlog),
        policy_(catalog_.policy_of(queue_.ref.id)),
        settings_(broker::settings_of(queue_, policy_ ? &policy_->settings : nullptr)) {
    if (queue_.is_partition()) broker::add_partition_settings(catalog_, queue_, settings_);
  }

  void examine_mirrors() {
    if (queue_.has_members()) return;
    const amqp::Value* mode = policy_ ? policy_->settings.find("ha-sync-mode") : nullptr;
    const bool syncs = queue_.syncing || queue_.move.to || (mode != nullptr && *mode == amqp::Value("automatic"));
    // A node that is down or cannot write is a problem of its own, and its mirror could not catch up.
    const bool can_sync = std::ranges::any_of(queue_.mirrors, [&](NodeId node) {
      return !contains(queue_.in_sync, node) && catalog_.node_running(node) &&
             catalog_.node(node)->health != broker::NodeHealth::failed_disk;
    });
    if (can_sync && !syncs && stats_.ready + stats_.unacked != 0)
      add("mirror_not_in_sync", Severity::warning, [&] {
        return Problem{
            fmt::format("has only {} of its {} mirrors in sync.", queue_.in_sync.size(), queue_.mirrors.size()),
            {{"Sync the mirrors. The queue remains available during the sync.", {sync_command()}}}};
      });
    if (queue_.survives_restart() && stats_.ready != 0 && !broker::is_mirrored(policy_.get()) && has_second_node())
      add("queue_not_mirrored", Severity::notice, [&] {
        return Problem{fmt::format("is not replicated: its messages are stored only on node {}.",
                                   node_name(catalog_, queue_.owner)),
                       {{"Mirror the queue to a second node.", {set_policy_command(vhost(), mirror_policy())}}}};
      });
  }

  void examine_consumers() {
    if (backlog_.is_full && settings_.overflow != broker::Overflow::drop_head)
      add("queue_full", Severity::warning, [&] {
        return Problem{fmt::format("has reached {} and is rejecting new messages.", limit_text()),
                       {backlog_.is_throttled ? end_throttle() : Remedy{"Add consumers."}, raise_limit(), purge()}};
      });
    if (backlog_.is_retry || backlog_.is_throttled) return;
    const broker::Message* next = stats_.consumers == 0 ? examined_.queue.describe().next_message : nullptr;
    if (next != nullptr && next->traits().dead_lettered)
      add("dead_letters_waiting", Severity::notice, [&] {
        return Problem{
            "contains dead-lettered messages and has no consumer.",
            {{"Fix the cause, then move the messages back to their original queues.", {command("redrive")}}}};
      });
    else if (!backlog_.is_growing && (backlog_.is_unread || is_large_and_left()))
      add("no_consumers", Severity::notice, [&] {
        return Problem{fmt::format("has no consumer. {}", waiting_text()), {{"Start its consumers."}, purge()}};
      });
    // StalledConsumers reports the cause.
    if (backlog_.is_growing && !backlog_.is_stalled) add("queue_growing", Severity::warning, [&] { return growing(); });
  }

  // A partitioned queue reports its pause once.
  void examine_controls() {
    const WallSeconds paused_s = examined_.now_s - static_cast<WallSeconds>(queue_.controls->paused_at_s);
    if (queue_.is_paused() && !queue_.is_hidden() && paused_s >= kPauseReportedAfter_s)
      add("queue_paused", Severity::notice, [&] {
        return Problem{fmt::format("has been paused for {}.", duration_text(paused_s)), {end_throttle()}};
      });
    const bool is_behind = backlog_.growth_per_s > 0 && backlog_.oldest_age_s >= kBacklogPatience_s;
    if (!queue_.is_paused() && backlog_.is_throttled && is_behind)
      add("queue_rate_limited", Severity::notice, [&] {
        return Problem{fmt::format("receives more messages than its rate limit lets it deliver. {}", waiting_text()),
                       {end_throttle()}};
      });
  }

  void examine_retention() {
    if (settings_.max_age_ms || settings_.max_length_bytes || stats_.ready == 0) return;
    add("stream_without_retention", Severity::notice, [&] {
      return Problem{"is a stream without a retention limit, and will grow until the disks are full.",
                     {{"Set a retention period, such as 30 days.",
                       {ctl_command({"set_stream_retention_policy", "-p", vhost()}, {queue_.name, "30D"})},
                       "the older messages of the stream"}}};
    });
  }

  void examine_losses() {
    const bool drops_head = settings_.overflow == broker::Overflow::drop_head && !settings_.dead_letter;
    if (drops_head && backlog_.is_full && examined_.count_since(kRecentIntervals, &broker::MessageCounts::publish) != 0)
      add("queue_overflowing", Severity::notice, [&] {
        return Problem{
            fmt::format("has reached {} and drops the oldest message for each new one.", limit_text()),
            {backlog_.is_throttled ? end_throttle() : Remedy{"Add consumers, or set a dead-letter exchange."},
             raise_limit()}};
      });
    if (broker::has_few_epochs_left(queue_.ref.epoch))
      add("epochs_running_out", Severity::warning, [&] {
        return Problem{"has changed owner so many times that it is rejecting publishes, or soon will.",
                       {{"Consume its messages, then delete it and declare it again."}}};
      });
  }

  void examine_policy() {
    if (queue_.is_hidden() || !catalog_.may_lack_policy(queue_.ref.id)) return;
    add("policy_too_costly", Severity::warning, [] {
      return Problem{"may lack its policy, because the patterns in its vhost are too costly for its name.",
                     {{"Simplify the patterns: anchor them with ^, and repeat .* less often."}}};
    });
  }

  void examine_deduplication() {
    if (const std::optional<Problem> obstacle = deduplication_obstacle())
      return add("deduplication_without_effect", Severity::warning, [&] { return *obstacle; });
    if (!stats_.deduplication || stats_.deduplication->evictions.keys == 0) return;
    const broker::KeyTable::Evictions& evictions = stats_.deduplication->evictions;
    if (examined_.now_s - evictions.last_at_s < kEvictionsReportedFor_s)
      add("deduplication_window_shortened", Severity::warning, [&] {
        return Problem{
            fmt::format("remembers deduplication keys for only {}, and has forgotten {} early to stay within "
                        "its memory limit. A later retry is enqueued again.",
                        duration_text(evictions.window_ms / 1000), counted(evictions.keys, "key")),
            {{"Lower x-cache-ttl or x-cache-size on the queues with the most deduplication_keys, or raise "
              "the memory high watermark."}}};
      });
  }

  void examine_dead_letter_target() {
    if (!settings_.dead_letter) return;
    const std::string& name = settings_.dead_letter->exchange;
    const std::optional<std::string>& key = settings_.dead_letter->routing_key;
    const broker::Exchange* exchange = catalog_.find_exchange(queue_.vhost, name);
    if (name.empty() && key && catalog_.find_queue(queue_.vhost, *key) == nullptr)
      add("dead_letter_queue_missing", Severity::warning, [&] {
        return Problem{fmt::format("drops its dead letters, because queue '{}' does not exist.", *key),
                       {{"Declare that queue.", {ctl_command({"declare_queue", "-p", vhost()}, {*key})}}}};
      });
    if (name.empty() ||
        (exchange != nullptr && (!exchange->outgoing.empty() || catalog_.alternate_of(*exchange) != nullptr)))
      return;
    add(exchange == nullptr ? "dead_letter_exchange_missing" : "dead_letter_exchange_unbound", Severity::warning, [&] {
      const bool needs_key = exchange != nullptr && exchange->definition.type == "direct" && !key;
      return Problem{fmt::format("drops its dead letters, because exchange '{}' {}.", name,
                                 exchange == nullptr ? "does not exist" : "has no bindings"),
                     {needs_key ? Remedy{"Bind a queue to that exchange for each routing key that the messages use."}
                                : collect_in_queue(catalog_, queue_.vhost, name, key.value_or("#"))}};
    });
  }

 private:
  // The text of the problem continues a sentence whose subject is the queue.
  template <class Describe>
  void add(std::string_view rule, Severity severity, const Describe& describe) {
    problems_.add(rule, severity, [&] { return about_queue(catalog_, queue_, describe()); });
  }

  std::string_view vhost() const { return vhost_name(catalog_, queue_.vhost); }
  std::string command(std::string_view name) const { return ctl_command({name, "-p", vhost()}, {queue_.name}); }
  std::string sync_command() const {
    if (!queue_.is_partition()) return command("sync_queue");
    return ctl_command({"sync_queue", "-p", vhost(), "--partition", std::to_string(queue_.partitioning->number)},
                       {queue_.name});
  }
  Remedy purge() const {
    return {
        "If the messages are not needed, remove them.", {command("purge_queue")}, "the ready messages of the queue"};
  }

  std::string update_command(const JsonMap& changes) const {
    return ctl_command({"update_queue", "-p", vhost()}, {queue_.name, to_json(changes)});
  }
  // Requires: the queue is paused, or has a rate limit.
  Remedy end_throttle() const {
    if (queue_.is_paused()) return {"Resume the queue.", {command("resume_queue")}};
    const JsonMap changes{{broker::kDeliveryRateArgument, 2 * broker::delivery_rate_of(queue_).value_or(1)}};
    return {"If the consumers may take more messages, raise the rate limit.", {update_command(changes)}};
  }
  Remedy raise_limit() const {
    JsonMap changes;
    for (const auto& [name, limit] : {std::pair("x-max-length", settings_.max_length),
                                      std::pair("x-max-length-bytes", settings_.max_length_bytes)}) {
      const amqp::Value* argument = queue_.arguments.find(name);
      if (limit && argument != nullptr && amqp::as_integer(*argument) == limit)
        changes[name] = 2 * std::min(*limit, INT64_MAX / 2);
    }
    if (changes.empty()) return {"Raise the limit in the queue's policy."};
    return {"Raise the limit.", {update_command(changes)}};
  }

  // Returns why the queue's deduplication settings have no effect. A partitioned queue reports this once.
  std::optional<Problem> deduplication_obstacle() const {
    const auto because = [](std::string_view reason, std::string fix) {
      return Problem{fmt::format("does not deduplicate messages, because {}.", reason), {{std::move(fix)}}};
    };
    const amqp::Table* policy = policy_ ? &policy_->settings : nullptr;
    const auto is_set = [&](std::string_view name) {
      return queue_.arguments.find(name) != nullptr || (policy != nullptr && policy->find(name) != nullptr);
    };
    if (queue_.is_hidden() || std::ranges::none_of(broker::kDeduplicationNames, is_set)) return {};
    if (!is_set(broker::kDeduplicationSwitch))
      return because("it has deduplication settings but not x-message-deduplication",
                     "Set x-message-deduplication to true in the queue's policy.");
    if (const auto invalid = broker::check_deduplication_values(queue_.arguments); invalid && !settings_.deduplication)
      return because(fmt::format("its argument {} is invalid: {}", invalid->name, invalid->reason),
                     "Set a valid value with update_queue.");
    if (!broker::asks_for_deduplication(queue_.arguments, policy)) return {};
    if (!settings_.deduplication)
      return because("streams and partitioned queues do not support deduplication",
                     "Use a classic or quorum queue without partitions, or do not ask for deduplication.");
    return {};
  }

  bool has_second_node() const {
    bool found = false;
    catalog_.for_each_node([&](const broker::NodeDefinition& node) {
      found |= node.id != queue_.owner && node.kind != broker::NodeKind::witness;
    });
    return found;
  }

  // A large backlog is reported at once, unless clients are emptying it with basic.get.
  bool is_large_and_left() const {
    return stats_.consumers == 0 && stats_.ready >= kBacklogMin && !backlog_.time_to_empty_s;
  }

  // Requires: the queue has a length limit.
  std::string limit_text() const {
    const std::string messages = counted(settings_.max_length.value_or(0), "message");
    const std::string bytes = fmt::format("{} bytes", settings_.max_length_bytes.value_or(0));
    const std::string limit = !settings_.max_length_bytes ? messages
                              : !settings_.max_length     ? bytes
                                                          : fmt::format("{} or {}", messages, bytes);
    return fmt::format("its {} of {}", queue_.is_partition() ? "share of the limit" : "limit", limit);
  }

  std::string waiting_text() const {
    const std::string age = duration_text(backlog_.oldest_age_s);
    return stats_.ready == 1 ? fmt::format("One message has been waiting for {}.", age)
                             : fmt::format("{} messages are waiting, the oldest for {}.", stats_.ready, age);
  }

  Problem growing() const {
    const bool is_read = stats_.consumers != 0 ||
                         examined_.count_since(kRecentIntervals, &broker::MessageCounts::get) != 0 ||
                         examined_.count_since(kRecentIntervals, &broker::MessageCounts::get_no_ack) != 0;
    Problem problem{
        fmt::format("is growing by {:.0f} messages per minute, {}. {}", 60 * backlog_.growth_per_s,
                    is_read ? "because its consumers cannot keep up" : "and has no consumer", waiting_text()),
        {{is_read ? "Add consumers, or find out why they are slow." : "Start its consumers."}, purge()}};
    if (backlog_.time_to_full_s > 0)
      problem.text += fmt::format(" It will be full in {}.", duration_text(*backlog_.time_to_full_s));
    return problem;
  }

  broker::PolicyDefinition mirror_policy() const {
    broker::PolicyDefinition policy = own_policy(catalog_, queue_, "mirror-queue");
    policy.definition.set(broker::kMirrorModeKey, "exactly");
    policy.definition.set(broker::kMirrorParamsKey, std::int64_t{2});
    policy.definition.set("ha-sync-mode", "automatic");
    return policy;
  }

  const ExaminedQueue& examined_;
  const broker::Catalog& catalog_;
  const broker::QueueDefinition& queue_;
  ProblemList& problems_;
  const broker::QueueStats stats_;
  const Backlog& backlog_;
  const broker::PolicyList::EffectivePolicyPtr policy_;
  broker::QueueSettings settings_;
};

}  // namespace

std::string duration_text(std::int64_t seconds) {
  constexpr std::int64_t kMinute = 60, kHour = 60 * kMinute, kDay = 24 * kHour;
  if (seconds < 2 * kMinute) return fmt::format("{} s", seconds);
  if (seconds < 2 * kHour) return fmt::format("{} min", seconds / kMinute);
  return seconds < 2 * kDay ? fmt::format("{} h", seconds / kHour) : fmt::format("{} days", seconds / kDay);
}

Problem about_queue(const broker::Catalog& catalog, const broker::QueueDefinition& queue, Problem problem) {
  problem.text = fmt::format("{} {}", subject_of(catalog, queue), problem.text);
  problem.vhost = vhost_name(catalog, queue.vhost);
  problem.objects.insert(problem.objects.begin(), object_of(catalog, queue));
  return problem;
}

ProblemObject object_of(const broker::Catalog& catalog, const broker::QueueDefinition& queue) {
  return {queue.is_delayed() ? ProblemObject::Type::exchange : ProblemObject::Type::queue, queue.name,
          std::string(vhost_name(catalog, queue.vhost))};
}

namespace {

// The owner merges a retained replica automatically as soon as it can reach that replica's node.
void find_unmerged_replicas(const ExaminedQueue& examined, ProblemList& problems) {
  const broker::RetainedReplicas& retained = *examined.definition.retained;
  for (const NodeId node : retained.protected_nodes()) {
    if (examined.catalog.node_reachable(node)) continue;
    const bool was_damaged = broker::may_have_lost_messages(examined.definition, node);
    problems.add("copy_not_merged", was_damaged ? Severity::warning : Severity::notice, [&] {
      return about_queue(
          examined.catalog, examined.definition,
          {fmt::format("{} node {}, which may have messages that the other nodes have lost.",
                       retained.find_unmerged(node) == nullptr ? "is waiting for" : "has continued without",
                       node_name(examined.catalog, node)),
           {{"Start that node with its data directory intact, and do not remove it from the cluster. "
             "The queue will then recover those messages."}}});
    });
  }
}

}  // namespace

void find_queue_problems(const ExaminedQueue& examined, ProblemList& problems) {
  find_unmerged_replicas(examined, problems);
  find_dead_letter_problems(examined, problems);
  if (examined.definition.is_delayed()) return find_delayed_problems(examined, problems);
  QueueRules rules(examined, problems);
  rules.examine_mirrors();
  if (examined.queue.describe().stream_log != nullptr)
    rules.examine_retention();
  else if (!is_in_requeue_loop(examined))  // which is then the cause of a backlog; RequeueLoops reports it
    rules.examine_consumers();
  rules.examine_controls();
  rules.examine_losses();
  rules.examine_policy();
  rules.examine_deduplication();
  if (!examined.definition.is_hidden()) rules.examine_dead_letter_target();
  find_partition_problems(examined, problems);
}

}  // namespace warren::manage
