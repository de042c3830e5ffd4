#include "manage/shovels/link_rows.hpp"

#include <fmt/chrono.h>

#include <algorithm>

#include "shovel/link.hpp"

namespace warren::manage {
namespace {

using shovel::LinkKind;
using shovel::LinkState;

JsonValue text_or_null(const std::string& text) { return text.empty() ? JsonValue() : JsonValue(text); }

std::string_view link_state_name(LinkState state) {
  constexpr std::string_view kNames[] = {"starting", "running", "blocked", "terminated"};
  return kNames[static_cast<std::size_t>(state)];
}

JsonMap common_link_cells(const ListedLink& listed) {
  const shovel::LinkStatus& status = listed.status;
  const broker::NodeDefinition* node = listed.catalog.node(listed.latest.node);
  return {{"vhost", status.plan.key.vhost},
          {"node", node == nullptr ? listed.node : node->name},
          {"last_changed", fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::gmtime(status.changed_at))},
          {"forwarded", status.forwarded},
          {"unroutable", status.unroutable},
          {"pending", status.pending}};
}

JsonMap shovel_cells(const ListedLink& listed) {
  const shovel::LinkStatus& status = listed.status;
  JsonMap cells = common_link_cells(listed);
  cells.insert({{"name", status.plan.key.name}, {"type", "dynamic"}, {"state", link_state_name(status.state)}});
  cells["termination_reason"] = text_or_null(status.reason);
  const auto add_end = [&cells](const std::string& side, const shovel::Uri& uri, const shovel::ShovelEnd& end) {
    cells[side] = uri.shown;
    cells[side + "_protocol"] = "amqp091";
    if (end.queue) cells[side + "_queue"] = *end.queue;
    if (end.exchange) cells[side + "_exchange"] = *end.exchange;
    if (end.key) cells[side + "_exchange_key"] = *end.key;
  };
  if (const auto* definition = std::get_if<shovel::ShovelDefinition>(&status.plan.definition)) {
    add_end("source", definition->sources[status.source], definition->source);
    add_end("destination", definition->destinations[status.destination], definition->destination);
  }
  return cells;
}

JsonMap federation_cells(const ListedLink& listed) {
  const shovel::LinkStatus& status = listed.status;
  const shovel::LinkKey& key = status.plan.key;
  const std::string type = key.kind == LinkKind::queue ? "queue" : "exchange";
  JsonMap cells = common_link_cells(listed);
  cells.insert({{"id", id_of(key)}, {"type", type}, {"upstream", key.upstream}});
  cells[type] = key.name;
  cells["upstream_" + type] = key.source;
  cells["status"] = status.state == LinkState::terminated ? "error"
                    : status.state == LinkState::starting ? "starting"
                                                          : "running";
  cells["error"] = text_or_null(status.reason);
  cells["local_connection"] = text_or_null(status.local_connection);
  const auto* upstream = std::get_if<shovel::Upstream>(&status.plan.definition);
  if (upstream == nullptr) return cells;
  cells["uri"] = upstream->sources[status.source].shown;
  if (key.kind == LinkKind::queue)
    cells["consumer_tag"] = upstream->consumer_tag.empty() ? "federation-link-" + key.upstream : upstream->consumer_tag;
  return cells;
}

std::string_view migration_state(const shovel::MigratedQueue& counts, bool runs, std::string_view reason) {
  if (reason.empty())
    return counts.left + counts.held != 0 ? "moving" : runs && counts.is_counted ? "empty" : "starting";
  if (!runs) return "failed";
  if (counts.is_absent) return "absent";
  if (counts.waits_for_expiry) return "expiring";
  return counts.waits_for_room ? "full" : "waiting";
}

JsonMap migration_cells(const ListedLink& listed, const broker::QueueDefinition& queue) {
  const shovel::LinkStatus& status = listed.status;
  const auto& migration = std::get<shovel::MigrationDefinition>(status.plan.definition);
  const bool is_outbound = migration.direction == shovel::MigrationDefinition::Direction::to;
  const shovel::MigratedQueue* known = listed.link == nullptr ? nullptr : listed.link->migrated(queue.ref.id);
  const shovel::MigratedQueue counts = known == nullptr ? shovel::MigratedQueue() : *known;
  const bool runs = status.state == LinkState::running;
  const std::uint64_t left = counts.left + counts.held;
  const std::string& reason =
      runs && (status.reason.empty() || counts.held == 0 || counts.waits_for_room) ? counts.reason : status.reason;
  const shovel::Uri& peer = is_outbound ? migration.destinations[status.destination] : migration.sources[status.source];
  return {{"vhost", status.plan.key.vhost},
          {"queue", queue.name},
          {"migration", status.plan.key.name},
          {"direction", is_outbound ? "to" : "from"},
          {"peer", peer.shown},
          {"state", migration_state(counts, runs, reason)},
          {"moved", counts.moved},
          {"left", left},
          {"consumers", counts.consumers},
          {"reason", reason},
          {"peer_user", peer.user},
          {"local_connection", text_or_null(status.local_connection)}};
}

QueryKind query_of(LinkKind kind) {
  if (kind == LinkKind::shovel) return QueryKind::shovels;
  return kind == LinkKind::migration ? QueryKind::migrations : QueryKind::federation_links;
}

}  // namespace

void add_link_rows(const ShardQuery& query, const ListedLink& listed, Rows& rows) {
  const shovel::LinkKey& key = listed.status.plan.key;
  if (query.kind != query_of(key.kind) || (!query.vhost.empty() && query.vhost != key.vhost)) return;
  if (!listed.status.is_here && query.user != listed.node) return;
  const auto add = [&](const std::string& name, const std::string& id, JsonMap cells) {
    Row& row = rows.emplace_back(Row{key.vhost + '\0' + name + '\0' + id + (listed.link != nullptr ? '0' : '1'), {}});
    for (const std::string& column : query.columns) row.cells[column] = std::move(cells[column]);
  };
  if (key.kind != LinkKind::migration)
    return add(key.name, id_of(key), key.kind == LinkKind::shovel ? shovel_cells(listed) : federation_cells(listed));
  for (const QueueId id : listed.latest.queues)
    if (const broker::QueueDefinition* queue = listed.catalog.queue(id))
      add(queue->name, key.name, migration_cells(listed, *queue));
}

void merge_link_rows(Rows& rows) {
  const auto identity = [](const Row& row) {
    return std::string_view(row.sort_key).substr(0, row.sort_key.size() - 1);
  };
  rows.erase(std::ranges::unique(rows, {}, identity).begin(), rows.end());
}

bool is_restarted_by(const ShardQuery& query, const shovel::LinkKey& key) {
  if (query.kind != QueryKind::link_restart || (!query.vhost.empty() && query.vhost != key.vhost)) return false;
  return query.name == (key.kind == LinkKind::migration ? std::string(kAllMigrations) : id_of(key));
}

void find_link_problems(const shovel::LinkStatus& status, ProblemList& problems) {
  const shovel::LinkKey& key = status.plan.key;
  const auto problem = [&](std::string_view text, Remedy remedy) {
    return Problem{fmt::format("{} {}.", subject_of(key), text), {std::move(remedy)}, key.vhost};
  };
  if (!status.is_here) return;
  if (status.state == LinkState::terminated) {
    const std::string command =
        key.kind == LinkKind::shovel      ? ctl_command({"restart_shovel", "-p", key.vhost}, {key.name})
        : key.kind == LinkKind::migration ? ctl_command({"migration_status"})
                                          : ctl_command({"restart_federation_link"}, {id_of(key)});
    problems.add("forwarding_down", Severity::warning, [&] {
      return problem("is not running: " + status.reason,
                     {"Fix the remote broker or correct the definition, then run:", {command}});
    });
  } else if (!status.reason.empty()) {
    problems.add("forwarding_refused", Severity::warning, [&] {
      return problem("is holding messages back: " + status.reason,
                     {"Fix the destination. The messages are republished until it accepts them."});
    });
  }
}

}  // namespace warren::manage
