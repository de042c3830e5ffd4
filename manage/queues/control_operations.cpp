// Operations that control a queue while it is in use: they change its arguments, or pause its deliveries.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/catalog/assignment/partitions.hpp"
#include "broker/catalog/control_commands.hpp"
#include "broker/catalog/owners.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/queues/queue_update.hpp"
#include "manage/queues/settings_change.hpp"

namespace warren::manage {
namespace {

// The ways in which the queue can lose or refuse messages while it is paused.
JsonList pause_warnings(const broker::QueueDefinition& queue, const broker::Catalog& catalog) {
  const broker::QueueSettings settings = settings_under(queue, catalog.policy_of(queue.ref.id), catalog);
  const std::string_view discards = settings.dead_letter ? "dead-letters" : "drops";
  JsonList warnings;
  const auto warn = [&](const std::string& phrase) {
    warnings.emplace_back(fmt::format("while it is paused, queue '{}' still {}", queue.name, phrase));
  };
  if (settings.message_ttl_ms)
    warn(fmt::format("{} messages that outlive its TTL of {} ms", discards, *settings.message_ttl_ms));
  const std::string overflow = settings.overflow == broker::Overflow::drop_head
                                   ? fmt::format("{} its oldest messages", discards)
                                   : "rejects new messages";
  if (settings.max_length) warn(fmt::format("{} at its length limit of {} messages", overflow, *settings.max_length));
  if (settings.max_length_bytes)
    warn(fmt::format("{} at its length limit of {} bytes", overflow, *settings.max_length_bytes));
  if (settings.expires_ms && !queue.is_partition())
    warn(fmt::format("expires with its messages if it is unused for {} ms", *settings.expires_ms));
  if (queue.auto_delete || queue.exclusive()) warn("loses its messages when its consumers disconnect");
  return warnings;
}

template <bool kIsPaused>
RequestStep set_paused(const JsonMap& arguments, const AdminContext& context) {
  const Result<const broker::QueueDefinition*, AdminError> found = named_queue(arguments, context);
  if (!found) return AdminResult(found.error());
  const broker::QueueDefinition& queue = **found;
  if (auto error =
          check_permission(arguments, context, access::Permission::configure, access::Resource::queue, queue.name))
    return AdminResult(*std::move(error));
  if (const broker::CheckError error = broker::check_pausable(context.catalog, queue))
    return AdminResult(invalid_argument(error->text));
  JsonList warnings = kIsPaused ? pause_warnings(queue, context.catalog) : JsonList();
  if (!broker::are_owners_reachable(context.catalog, queue))
    warnings.emplace_back(
        fmt::format("a node that owns queue '{}' is unreachable; it applies the change when it returns", queue.name));
  const auto since_s = static_cast<std::uint64_t>(kIsPaused ? std::max<WallSeconds>(context.now_s, 1) : 0);
  return propose(broker::SetPaused{queue.ref.id, since_s},
                 warnings.empty() ? JsonValue() : JsonValue(JsonMap{{kWarnings, std::move(warnings)}}));
}

// None of them adds much data, and an operator may need them most during an alarm.
const Operation kControlOperations[] = {
    {.name = "update_queue",
     .meaning =
         "Sets and removes arguments of a queue that is in use, except its type, priorities, partitions and single "
         "active consumer. Give the changes as JSON, such as {\"x-max-length\":10,\"x-message-ttl\":null}",
     .arguments = {{"queue", Presence::optional}, {.name = "changes", .type = ValueType::object}},
     .options = {{.name = "pattern",
                  .value = "regex",
                  .meaning = "update all queues whose names match, instead of one named queue"},
                 {.name = "dry_run", .meaning = "only show the effect"},
                 {.name = "accept_loss", .meaning = "update a queue even if that discards messages"}},
     .takes_vhost = true,
     .shape = ResultShape::report,
     .run = update_queues,
     .required_tag = RequiredTag::management,
     .routes = {{.method = "POST", .path = "/api/queues/{vhost}/{queue}/update", .is_strict = true},
                {.method = "POST", .path = "/api/queues/{vhost}", .is_strict = true, .id = "update_matching_queues"}}},
    {.name = "pause_queue",
     .meaning = "Stops the deliveries of a queue, which keeps its consumers and still accepts messages",
     .arguments = {{"queue"}},
     .takes_vhost = true,
     .banner = "Pausing queue '{queue}' in vhost '{vhost}' ...",
     .run = set_paused<true>,
     .required_tag = RequiredTag::management,
     .routes = {{"PUT", "/api/queues/{vhost}/{queue}/pause", respond_done}}},
    {.name = "resume_queue",
     .meaning = "Resumes the deliveries of a paused queue",
     .arguments = {{"queue"}},
     .takes_vhost = true,
     .banner = "Resuming queue '{queue}' in vhost '{vhost}' ...",
     .run = set_paused<false>,
     .required_tag = RequiredTag::management,
     .routes = {{"PUT", "/api/queues/{vhost}/{queue}/resume", respond_done}}},
};

}  // namespace

std::span<const Operation> control_operations() { return kControlOperations; }

}  // namespace warren::manage
