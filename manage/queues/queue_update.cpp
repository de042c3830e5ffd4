#include "manage/queues/queue_update.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "amqp/json_values.hpp"
#include "base/text/words.hpp"
#include "broker/access/topic_permissions.hpp"
#include "broker/catalog/control_commands.hpp"
#include "broker/catalog/owners.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/control_arguments.hpp"
#include "broker/queue/former_arguments.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/protocol/names.hpp"
#include "manage/queues/settings_change.hpp"

namespace warren::manage {
namespace {

using access::Permission;
using access::Resource;
using broker::QueueDefinition;

constexpr std::string_view kDeadLetterKeyArgument = "x-dead-letter-routing-key";
// A text for people lists only this many queues.
constexpr std::size_t kLinesMax = 20;

// What the update does to one queue.
struct QueueEffect {
  QueueId id;
  std::string name;
  JsonMap changes = {};  // as in the result
  SettingsChange settings = {};
  std::vector<std::string> warnings = {};  // phrases whose subject is the queue
  std::string loss = {};
};

// One request, which its steps share.
struct Update {
  JsonMap arguments;
  amqp::Table changes;
  std::vector<QueueEffect> queues = {};
  std::optional<AdminError> refusal = {};  // the first one
  JsonMap report = {};
};
using UpdatePtr = std::shared_ptr<Update>;

// ---- one queue ----

// The same rule as for a declaration: topic permissions must cover the routing key, or else every key.
bool may_forward_to(const std::string& exchange, const amqp::Value* key, const QueueDefinition& queue,
                    const AdminContext& context) {
  const access::Principal& user = *context.user->principal();
  if (user.has_catalog_permissions() && key == nullptr)
    return !access::restricts_topics(context.catalog, queue.vhost, user.account(), exchange, Permission::write);
  const broker::Exchange* existing = context.catalog.find_exchange(queue.vhost, exchange);
  if (!user.has_catalog_permissions() && (existing == nullptr || existing->definition.type != "topic")) return true;
  const std::string_view topic = key == nullptr ? "#" : std::string_view(*key->text());
  return context.user->may(context.catalog, {queue.vhost, context.catalog.vhost(queue.vhost)->name, Resource::topic,
                                             Permission::write, exchange, topic});
}

// Dead letters are published with the permissions of the user who chooses their target. `next`: the updated queue.
std::optional<AdminError> check_dead_letter_permissions(const QueueDefinition& next, const JsonMap& arguments,
                                                        const AdminContext& context) {
  const amqp::Value* argument = next.arguments.find(broker::kDeadLetterExchangeArgument);
  if (argument == nullptr) return std::nullopt;
  const std::string& exchange = *argument->text();
  const std::string_view checked_name = exchange.empty() ? kDefaultExchangeName : std::string_view(exchange);
  if (auto error = check_permission(arguments, context, Permission::read, Resource::queue, next.name)) return error;
  if (auto error = check_permission(arguments, context, Permission::write, Resource::exchange, checked_name))
    return error;
  if (may_forward_to(exchange, next.arguments.find(kDeadLetterKeyArgument), next, context)) return std::nullopt;
  return access_refused(checked_name, context.user->name());
}

JsonMap changed_arguments(const QueueDefinition& queue, const QueueDefinition& next, const amqp::Table& changes) {
  JsonMap before = value_of(queue.arguments);
  JsonMap after = value_of(next.arguments);
  JsonMap changed;
  for (const auto& [name, value] : changes.entries)
    if (!broker::is_same_argument(name, queue.arguments.find(name), next.arguments.find(name)))
      changed[name] = JsonMap{{"from", before[name]}, {"to", after[name]}};
  return changed;
}

// Warns of each changed argument whose setting the queue's policy decides.
void add_policy_warnings(const QueueDefinition& next, const amqp::Table& policy, QueueEffect& effect) {
  for (const auto& [name, change] : effect.changes) {
    const std::string_view key = std::string_view(name).substr(name.starts_with("x-") ? 2 : 0);
    const amqp::Value* value = policy.find(key);
    if (value == nullptr) continue;
    amqp::Table other_keys = policy;
    other_keys.erase(key);
    if (broker::settings_of(next, &policy) != broker::settings_of(next, &other_keys))
      effect.warnings.push_back(fmt::format("uses {} {} from its policy", key, amqp::print(*value)));
  }
}

bool changes_dead_letter_target(const QueueEffect& effect) {
  return effect.changes.contains(broker::kDeadLetterExchangeArgument) ||
         effect.changes.contains(kDeadLetterKeyArgument);
}

void add_dead_letter_warnings(const QueueDefinition& next, QueueEffect& effect) {
  const broker::QueueSettings& after = effect.settings.after;
  const bool has_new_target =
      changes_dead_letter_target(effect) && next.arguments.find(broker::kDeadLetterExchangeArgument) != nullptr;
  const bool has_new_limit = after.delivery_limit >= 0 && after.delivery_limit != effect.settings.before.delivery_limit;
  const bool has_destination = after.dead_letter && !may_route_to_itself(*after.dead_letter);
  if (has_destination || (!has_new_target && !has_new_limit)) return;
  const std::string_view reason = after.dead_letter
                                      ? "it has no x-dead-letter-routing-key, so they may be routed back to itself"
                                      : "no other queue receives them";
  const std::string when =
      has_new_limit ? " after " + counted(static_cast<std::uint64_t>(after.delivery_limit) + 1, "attempt") : "";
  effect.warnings.push_back(fmt::format("drops its dead letters{}, because {}", when, reason));
}

void add_retry_warnings(const QueueDefinition& next, QueueEffect& effect) {
  const broker::DelayedRetry& retry = effect.settings.after.retry;
  if (retry == effect.settings.before.retry || retry.min_ms == 0) return;
  if (!retry.after_failure && !retry.after_return && next.arguments.find(broker::kRetryTypeArgument) == nullptr)
    effect.warnings.push_back(fmt::format("delays no retries until you also set {}", broker::kRetryTypeArgument));
  if (retry.max_ms != 0 && retry.max_ms < retry.min_ms)
    effect.warnings.push_back(fmt::format("ignores {}, which is below the minimum", broker::kRetryMaxArgument));
}

void add_warnings(const QueueDefinition& next, const broker::Catalog& catalog, QueueEffect& effect) {
  effect.warnings = effect.settings.lost_protections();
  add_dead_letter_warnings(next, effect);
  add_retry_warnings(next, effect);
  if (!broker::are_owners_reachable(catalog, next))
    effect.warnings.emplace_back("keeps its former arguments on an unreachable node until that node returns");
  if (const auto policy = catalog.policy_of(next.ref.id)) add_policy_warnings(next, policy->settings, effect);
}

Result<QueueEffect, AdminError> examine(const QueueDefinition& queue, const Update& update,
                                        const AdminContext& context) {
  const broker::Catalog& catalog = context.catalog;
  if (auto error = check_permission(update.arguments, context, Permission::configure, Resource::queue, queue.name))
    return *std::move(error);
  const Result<QueueDefinition, broker::ClientError> next = broker::updated_queue(catalog, queue, update.changes);
  if (!next) return invalid_argument(next.error().text);
  QueueEffect effect{queue.ref.id, queue.name, changed_arguments(queue, *next, update.changes)};
  if (changes_dead_letter_target(effect))
    if (auto error = check_dead_letter_permissions(*next, update.arguments, context)) return *std::move(error);
  const auto policy = catalog.policy_of(queue.ref.id);
  effect.settings = settings_change(queue, policy, *next, policy, catalog);
  effect.settings.is_strict = true;
  add_warnings(*next, catalog, effect);
  return effect;
}

// ---- the report ----

std::string sentence_about(const QueueEffect& effect, const std::vector<std::string>& phrases) {
  return phrases.empty() ? std::string() : fmt::format("queue '{}' {}", effect.name, fmt::join(phrases, ", and "));
}

std::string change_line(const QueueEffect& effect, bool is_dry_run) {
  if (effect.changes.empty()) return fmt::format("Queue '{}' needs no change.", effect.name);
  const auto shown = [](const JsonValue& value) { return value.is_null() ? std::string("none") : to_json(value); };
  std::vector<std::string> parts;
  for (const auto& [name, change] : effect.changes)
    parts.push_back(
        fmt::format("{} from {} to {}", std::string_view(name), shown(change.at("from")), shown(change.at("to"))));
  return fmt::format("{} queue '{}': {}.", is_dry_run ? "Would update" : "Updated", effect.name,
                     fmt::join(parts, ", "));
}

// Returns the lines that are not empty, up to kLinesMax.
template <class LineOf>
std::vector<std::string> first_lines(const std::vector<QueueEffect>& queues, LineOf line_of) {
  std::vector<std::string> lines;
  std::size_t omitted = 0;
  for (const QueueEffect& effect : queues) {
    std::string line = line_of(effect);
    if (line.empty()) continue;
    if (lines.size() < kLinesMax)
      lines.push_back(std::move(line));
    else
      ++omitted;
  }
  if (omitted != 0) lines.push_back(fmt::format("... and {}", counted(omitted, "more queue")));
  return lines;
}

std::vector<std::string> loss_lines(const Update& update) {
  return first_lines(update.queues, [](const QueueEffect& effect) { return effect.loss; });
}

JsonMap report_of(const Update& update) {
  const bool is_dry_run = flag_of(update.arguments, "dry_run");
  std::vector<std::string> lines =
      first_lines(update.queues, [&](const QueueEffect& effect) { return change_line(effect, is_dry_run); });
  const std::vector<std::string> losses = loss_lines(update);
  for (const std::string& loss : losses) lines.push_back("Loss: " + loss);
  if (std::ranges::any_of(update.queues, [](const auto& effect) { return effect.changes.contains("x-message-ttl"); }))
    lines.emplace_back("Messages that are already queued keep their deadlines; the change applies to new messages.");
  if (is_dry_run)
    lines.push_back(
        fmt::format("This was a dry run: nothing was changed.{}",
                    losses.empty() ? "" : " The update requires --accept-loss (accept_loss in the HTTP API)."));
  JsonList queues;
  for (const QueueEffect& effect : update.queues)
    queues.emplace_back(JsonMap{{"name", effect.name}, {"changes", effect.changes}, {"loss", effect.loss}});
  const std::vector<std::string> warnings =
      first_lines(update.queues, [](const QueueEffect& effect) { return sentence_about(effect, effect.warnings); });
  return {{"message", fmt::format("{}", fmt::join(lines, "\n"))},
          {"dry_run", is_dry_run},
          {"queues", std::move(queues)},
          {kWarnings, JsonList(warnings.begin(), warnings.end())}};
}

// `contents`: the rows of contents_query().
void predict(Update& update, const Rows& contents) {
  std::map<std::string_view, const JsonMap*> by_name;
  for (const Row& row : contents) by_name[text_of(row.cells, "name")] = &row.cells;
  std::ranges::sort(update.queues, {}, &QueueEffect::name);
  for (QueueEffect& effect : update.queues)
    effect.loss = sentence_about(effect, effect.settings.lost_messages(by_name[effect.name]));
  update.report = report_of(update);
  const std::vector<std::string> losses = loss_lines(update);
  if (losses.empty() || flag_of(update.arguments, "accept_loss") || flag_of(update.arguments, "dry_run")) return;
  update.refusal = AdminError{
      fmt::format("nothing was changed, because the update would discard messages:\n{}\nTo update anyway, add "
                  "--accept-loss (accept_loss in the HTTP API).",
                  fmt::join(losses, "\n")),
      kUnavailable,
      "would_lose_messages",
      {}};
}

// ---- the steps of the request ----

// Proposes the update of the queues from number `first` on.
RequestStep propose_from(const UpdatePtr& update, std::size_t first) {
  const std::size_t end = std::min(first + ChangeCatalogTogether::kCommandsMax, update->queues.size());
  if (first == end) return AdminResult(JsonValue(std::move(update->report)));
  ChangeCatalogTogether batch;
  for (std::size_t at = first; at < end; ++at)
    batch.commands.push_back(broker::UpdateQueue{update->queues[at].id, update->changes});
  const auto on_errors = [update, first, end](AdminResult errors, const AdminContext& now) -> RequestStep {
    if (!errors) return errors;
    for (std::size_t at = first; at < end; ++at) {
      const std::string_view error = errors->at(at - first).as_string();
      const QueueEffect& effect = update->queues[at];
      // A queue that was deleted meanwhile no longer matches the pattern.
      if (error.empty() || now.catalog.queue(effect.id) == nullptr) continue;
      return refuse(
          fmt::format("queue '{}' was not updated: {}. Some other queues may have been updated; it is safe to "
                      "repeat the command.",
                      effect.name, error),
          kTemporary, "refused");
    }
    return propose_from(update, end);
  };
  return NodeCommandStep{.command = std::move(batch), .resume = on_errors};
}

RequestStep carry_out(const UpdatePtr& update) {
  if (update->refusal) return AdminResult(*update->refusal);
  if (flag_of(update->arguments, "dry_run")) return AdminResult(JsonValue(std::move(update->report)));
  if (update->arguments.contains("pattern")) return propose_from(update, 0);
  return propose(broker::UpdateQueue{update->queues.front().id, update->changes}, std::move(update->report));
}

RequestStep predict_and_carry_out(const UpdatePtr& update, Rows contents, const AdminContext& context) {
  const bool takes_long = update->queues.size() + contents.size() > limits::kShortRowsMax;
  return compute_then(
      takes_long, [update, contents = std::move(contents)] { predict(*update, contents); }, context,
      [update](const AdminContext&) { return carry_out(update); });
}

// Asks the owners about their messages only if some may be lost.
RequestStep on_examined(const UpdatePtr& update, const AdminContext& context) {
  if (update->refusal) return AdminResult(*update->refusal);
  const std::string vhost = vhost_in(update->arguments);
  if (update->queues.empty())
    return refuse(fmt::format("no queue in vhost '{}' matches '{}'", vhost, text_of(update->arguments, "pattern")),
                  kUnavailable, "not_found");
  if (std::ranges::none_of(update->queues, [](const auto& effect) { return effect.settings.may_lose_messages(); }))
    return predict_and_carry_out(update, {}, context);
  return ShardQueryStep{.query = contents_query(vhost),
                        .next_step = [update](Rows contents, const JsonMap&, const AdminContext& now) {
                          return predict_and_carry_out(update, std::move(contents), now);
                        }};
}

void add_queue(Update& update, const QueueDefinition& queue, const AdminContext& context) {
  Result<QueueEffect, AdminError> effect = examine(queue, update, context);
  if (effect)
    update.queues.push_back(std::move(*effect));
  else
    update.refusal = std::move(effect.error());
}

RequestStep examine_matching(const UpdatePtr& update, const AdminContext& context) {
  if (auto error = check_patterns(update->arguments, {"pattern"})) return AdminResult(*std::move(error));
  const QueuePatterns matches(JsonMap{{"queue_pattern", update->arguments.at("pattern")}});
  CatalogScan scan{queues_in(context.catalog, vhost_in(update->arguments))};
  scan.on_queue = [update, matches](CatalogScan&, const QueueDefinition& queue, const AdminContext& now) {
    constexpr std::uint64_t kQueueUnits = 2000;
    if (update->refusal || queue.is_hidden() || !matches(now.catalog, queue)) return;
    WorkBudget::spend_from_all(kQueueUnits);
    add_queue(*update, queue, now);
    if (update->refusal) update->refusal->message += ". No queue was updated.";
  };
  scan.finish = [update](Rows&, const AdminContext& now) { return on_examined(update, now); };
  return run_scan(std::move(scan), context);
}

}  // namespace

RequestStep update_queues(const JsonMap& arguments, const AdminContext& context) {
  if (auto error = unknown_vhost(arguments, context)) return AdminResult(*std::move(error));
  if (arguments.contains("queue") == arguments.contains("pattern"))
    return AdminResult(invalid_argument("specify either the name of a queue or a pattern"));
  const auto update = std::make_shared<Update>(Update{arguments, amqp_table(map_of(arguments, "changes"))});
  if (update->changes.empty()) return AdminResult(invalid_argument("specify at least one argument to set or remove"));
  if (!amqp::is_encodable(update->changes))
    return AdminResult(invalid_argument("the name of an argument is too long, or its value is nested too deeply"));
  if (arguments.contains("pattern")) return examine_matching(update, context);
  const Result<const QueueDefinition*, AdminError> queue = named_queue(arguments, context);
  if (!queue) return AdminResult(queue.error());
  add_queue(*update, **queue, context);
  return on_examined(update, context);
}

}  // namespace warren::manage
