#include "manage/definitions/import_run.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "broker/catalog/checks.hpp"
#include "broker/catalog/control_commands.hpp"
#include "broker/queue/arguments.hpp"
#include "broker/queue/deduplication_arguments.hpp"
#include "broker/queue/queue_types.hpp"
#include "broker/session/checks/placement.hpp"

namespace warren::manage {

ImportRun::ImportRun(std::vector<ImportCommand> commands, ImportPlacement placement, std::uint64_t seed,
                     ImportReport report)
    : commands_(std::move(commands)), placement_(std::move(placement)), rng_(seed), report_(std::move(report)) {}

std::vector<broker::Command> ImportRun::take(const broker::Catalog& catalog) {
  std::vector<broker::Command> taken;
  const std::size_t end = std::min(commands_.size(), next_ + kVisitedMax);
  while (pending_ < kPendingMax && next_ < end) {
    ImportCommand& command = commands_[next_];
    if (pending_ > 0 && command.stage != stage_) break;
    const bool had_failed = !error_.empty();
    if (!prepare(command, catalog)) {
      if (!had_failed && !error_.empty()) break;
      ++next_;
      continue;
    }
    stage_ = command.stage;
    if (std::string warning = warning_about(command.command); !warning.empty()) report_.warn(std::move(warning));
    taken.push_back(std::move(command.command));
    command = {};  // a large import frees memory while it runs
    ++next_;
    ++pending_;
  }
  return taken;
}

void ImportRun::on_reply(const std::optional<broker::ClientError>& error) {
  --pending_;
  if (!proposed_owners_.empty()) proposed_owners_.erase(proposed_owners_.begin());
  if (!error) return;
  if (error->cause != broker::ClientError::Cause::not_everywhere) return fail(error->text);
  partial_ = fmt::format("the definitions were imported, and some revoke access: {}", error->text);
}

void ImportRun::fail(const std::string& reason) {
  if (!error_.empty()) return;
  error_ = fmt::format("the import stopped partway, and the definitions imported so far remain: {}", reason);
  const auto stage_begin = [this](ImportStage stage) {
    return std::ranges::find_if(commands_.begin() + static_cast<std::ptrdiff_t>(next_), commands_.end(),
                                [stage](const ImportCommand& command) { return command.stage >= stage; });
  };
  commands_.erase(stage_begin(ImportStage::links), commands_.end());
  next_ = static_cast<std::size_t>(stage_begin(ImportStage::limits) - commands_.begin());
}

bool ImportRun::prepare(ImportCommand& command, const broker::Catalog& catalog) {
  if (command.vhost.empty()) return true;
  const broker::VhostDefinition* vhost = catalog.find_vhost(command.vhost);
  if (vhost == nullptr) {
    fail(fmt::format("virtual host '{}' was deleted", command.vhost));
    return false;
  }
  if (auto* declare = std::get_if<broker::DeclareExchange>(&command.command)) {
    declare->exchange.vhost = vhost->id;
    return catalog.find_exchange(vhost->id, declare->exchange.name) == nullptr;
  }
  if (auto* declare = std::get_if<broker::DeclareQueue>(&command.command)) {
    broker::QueueDefinition& queue = declare->queue;
    queue.vhost = vhost->id;
    queue.type =
        broker::session::wanted_type(queue, broker::default_type_of(vhost->metadata, placement_.defaults.type));
    // The file was checked without the node's default type.
    broker::CheckError error = broker::check_queue_definition(queue, vhost->name);
    if (!error && queue.partitioning->count != 0 && broker::asks_for_deduplication(queue.arguments))
      error = broker::check_feature(catalog, kImportedPartitions);
    if (!error) error = broker::check_controls_supported(catalog, queue);
    if (!error) error = broker::check_policy_search(catalog, vhost->id, queue.name, queue.type);
    if (error) {
      fail(error->text);
      return false;
    }
    broker::session::add_defaults(catalog, placement_.defaults, queue);
    if (catalog.find_queue(vhost->id, queue.name) != nullptr) return false;
    // Queues are spread over the shards, as those of many clients would be.
    next_shard_ = static_cast<ShardIndex>((next_shard_ + 1) % placement_.shards);
    const std::string_view locator = command.is_balanced ? broker::session::kMinMasters : placement_.locator;
    const broker::session::QueuePlacement place = broker::session::place_queue(
        catalog, {SessionId(), placement_.node, next_shard_}, queue, locator, rng_, proposed_owners_);
    queue.owner = place.owner;
    queue.declared_on = place.declared_on;
    proposed_owners_.push_back(queue.owner);
    return true;
  }
  if (auto* bind = std::get_if<broker::Bind>(&command.command)) {
    bind->vhost = vhost->id;
    return catalog.find_binding(*bind) == nullptr;
  }
  return true;
}

// The value may have passwords.
std::string warning_about(const broker::Command& command) {
  const auto* parameter = std::get_if<broker::SetParameter>(&command);
  if (parameter == nullptr || parameter->component.empty() || parameter->id != 0) return {};
  return fmt::format("the {} '{}' in vhost '{}' is stored, but has no effect: Warren does not support this component",
                     parameter->component, parameter->name, parameter->vhost);
}

}  // namespace warren::manage
