// Operations on shovels, federation links and migrations.
#include <fmt/core.h>

#include <algorithm>
#include <memory>

#include "broker/catalog/checks.hpp"
#include "manage/core/errors.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/core/request_step.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/shovels/link_rows.hpp"

namespace warren::manage {
namespace {

RequestStep merged_links(Rows rows, const JsonMap& arguments, const AdminContext&) {
  merge_link_rows(rows);
  if (flag_of(arguments, "only_down"))
    std::erase_if(rows, [](const Row& row) { return text_of(row.cells, "status") == "running"; });
  return rows_result(std::move(rows));
}

template <QueryKind kKind>
RequestStep list_links(const JsonMap& arguments, const AdminContext& context) {
  if (auto failure = arguments.contains("vhost") ? unknown_vhost(arguments, context) : std::nullopt)
    return AdminResult(*failure);
  std::vector<std::string> columns = columns_in(arguments);
  if (flag_of(arguments, "only_down") && std::ranges::count(columns, "status") == 0) columns.emplace_back("status");
  return ShardQueryStep{.query = {.kind = kKind,
                                  .vhost = text_in(arguments, "vhost"),
                                  .columns = std::move(columns),
                                  .user = std::string(context.node)},
                        .next_step = merged_links,
                        .arguments = arguments};
}

bool shovel_exists(const JsonMap& arguments, const broker::Catalog& catalog) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(vhost_in(arguments));
  return vhost != nullptr && broker::find_parameter(catalog.parameters(vhost->id), shovel::kShovelComponent,
                                                    text_of(arguments, "name")) != nullptr;
}

RequestStep no_such_shovel(const JsonMap& arguments) {
  return refuse(fmt::format("Shovel '{}' was not found in vhost '{}'", text_of(arguments, "name"), vhost_in(arguments)),
                kUnavailable, "no_such_shovel");
}

RequestStep restart_link(std::string vhost, std::string id) {
  return ShardQueryStep{
      .query = {.kind = QueryKind::link_restart, .vhost = std::move(vhost), .columns = {}, .name = id},
      .next_step = [id](const Rows& rows, const JsonMap&, const AdminContext&) -> RequestStep {
        if (!rows.empty() || id == kAllMigrations) return AdminResult(JsonValue());
        return refuse(fmt::format("No link has the id '{}'", id), kUnavailable, "no_such_link");
      }};
}

RequestStep restart_shovel(const JsonMap& arguments, const AdminContext& context) {
  if (!shovel_exists(arguments, context.catalog)) return no_such_shovel(arguments);
  return restart_link(vhost_in(arguments),
                      shovel::id_of({.vhost = vhost_in(arguments), .name = text_in(arguments, "name")}));
}

RequestStep delete_shovel(const JsonMap& arguments, const AdminContext& context) {
  if (!shovel_exists(arguments, context.catalog)) return no_such_shovel(arguments);
  return propose(
      broker::ClearParameter{vhost_in(arguments), std::string(shovel::kShovelComponent), text_in(arguments, "name")});
}

RequestStep restart_federation_link(const JsonMap& arguments, const AdminContext&) {
  return restart_link(text_in(arguments, "vhost"), text_in(arguments, "id"));
}

// Returns the value of a running migration, with the keys of `changes` instead of its own.
JsonValue amended_migration(const JsonMap& arguments, const JsonValue& changes, const broker::Catalog& catalog) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(vhost_in(arguments));
  const broker::ParameterDefinition* running =
      vhost == nullptr ? nullptr
                       : broker::find_parameter(catalog.parameters(vhost->id), shovel::kMigrationComponent,
                                                text_of(arguments, "name"));
  Result<JsonValue, std::string> value = read_trusted_json(running == nullptr ? "{}" : running->value);
  if (!value || !value->is_object() || !changes.is_object()) return changes;
  for (const auto& [key, changed] : changes.get_object()) value->get_object()[key] = changed;
  return std::move(*value);
}

RequestStep set_migration(const JsonMap& arguments, const AdminContext& context) {
  // Always the same, so that the offsets of streams outlast changes of the direction.
  constexpr std::uint64_t kMigrationId = 1;
  const JsonValue& given = arguments.at("value");
  const JsonValue value = flag_of(arguments, "amend") ? amended_migration(arguments, given, context.catalog) : given;
  if (const auto read = shovel::read_migration(value, vhost_in(arguments)); !read)
    return AdminResult(invalid_argument(read.error()));
  broker::SetParameter command{.vhost = vhost_in(arguments),
                               .component = std::string(shovel::kMigrationComponent),
                               .name = text_in(arguments, "name"),
                               .value = to_json(value),
                               .id = kMigrationId};
  if (const auto error = broker::check_parameter(command)) return AdminResult(admin_error(*error));
  return propose(std::move(command));
}

JsonMap migration_row(const std::string& vhost, const broker::ParameterDefinition& migration) {
  const Result<JsonValue, std::string> value = read_trusted_json(migration.value);
  const JsonMap keys = value && value->is_object() ? value->get_object() : JsonMap();
  return {{"vhost", vhost},
          {"name", migration.name},
          {"vhost_only", flag_of(keys, "vhost-only")},
          {"queues", text_of(keys, "queues")}};
}

RequestStep list_migrations(const JsonMap&, const AdminContext& context) {
  JsonList rows;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    const broker::Parameters& all = context.catalog.parameters(vhost.id);
    for (auto at = all.lower_bound({std::string(shovel::kMigrationComponent), {}});
         at != all.end() && at->second.component == shovel::kMigrationComponent; ++at)
      if (at->second.value != "{}") rows.emplace_back(migration_row(vhost.name, at->second));
  });
  return AdminResult(JsonValue(std::move(rows)));
}

RequestStep continue_check(std::shared_ptr<ImportReader> reader, std::shared_ptr<JsonList> errors) {
  if (reader->step())
    return LaterStep{[reader, errors](const AdminContext&) { return continue_check(reader, errors); }};
  return compute_result(true, [reader, errors]() -> AdminResult {
    if (const auto commands = reader->take_result(); !commands) return invalid_argument(commands.error());
    return JsonValue(std::move(*errors));
  });
}

RequestStep check_definitions(const JsonMap& arguments, const AdminContext& context) {
  const auto errors = std::make_shared<JsonList>();
  const auto on_invalid = [errors](std::string_view list, std::size_t index, const std::string& error) {
    errors->emplace_back(JsonMap{{"list", list}, {"index", index}, {"error", error}});
  };
  const auto reader = std::make_shared<ImportReader>(
      text_in(arguments, "definitions"),
      ImportContext{.catalog = context.catalog, .rules = context.rules, .on_invalid = on_invalid});
  return LaterStep{[reader, errors](const AdminContext&) { return continue_check(reader, errors); },
                   [reader] { reader->parse(); }};
}

constexpr Option kLinkVhost{"vhost", 'p', "vhost", "only this virtual host"};
constexpr ColumnSpec if_set(std::string_view name, std::string_view field = {}) {
  return unless_null({name, field.empty() ? name : field});
}

const Operation kLinkOperations[] = {
    {.name = "shovel_status",
     .meaning =
         "Lists the shovels in the cluster, with their state and the reason for any that are not moving messages",
     .arguments = {{"columns", Presence::rest}},
     .options = {kLinkVhost},
     .shape = ResultShape::rows,
     .banner = "Shovel status on node {node}",
     .columns = {"name",
                 "vhost",
                 "type",
                 "state",
                 "node",
                 if_set("source", "src_uri"),
                 if_set("source_protocol", "src_protocol"),
                 if_set("source_queue", "src_queue"),
                 if_set("source_exchange", "src_exchange"),
                 if_set("source_exchange_key", "src_exchange_key"),
                 if_set("destination", "dest_uri"),
                 if_set("destination_protocol", "dest_protocol"),
                 if_set("destination_queue", "dest_queue"),
                 if_set("destination_exchange", "dest_exchange"),
                 if_set("destination_exchange_key", "dest_exchange_key"),
                 integer_column("forwarded"),
                 integer_column("unroutable"),
                 integer_column("pending"),
                 if_set("termination_reason", "reason"),
                 {"last_changed", "timestamp"}},
     .run = list_links<QueryKind::shovels>,
     .required_tag = RequiredTag::monitoring,
     .routes =
         {{"GET", "/api/shovels", respond_plain_list},
          {.method = "GET", .path = "/api/shovels/{vhost}", .respond = respond_plain_list, .is_open_to_monitors = true},
          {"GET", "/api/shovels/vhost/{vhost}/{name}", respond_object}}},
    {.name = "restart_shovel",
     .meaning = "Restarts a shovel by closing and immediately reopening its connections",
     .arguments = {{"name"}},
     .takes_vhost = true,
     .banner = "Restarting dynamic Shovel {name} in virtual host {vhost} on node {node}",
     .run = restart_shovel,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"DELETE", "/api/shovels/vhost/{vhost}/{name}/restart", nullptr, shovel_exists}}},
    {.name = "delete_shovel",
     .meaning = "Deletes a shovel",
     .arguments = {{"name"}},
     .takes_vhost = true,
     .banner = "Deleting shovel {name} in vhost {vhost}",
     .run = delete_shovel,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"DELETE", "/api/shovels/vhost/{vhost}/{name}", nullptr, shovel_exists}}},
    {.name = "federation_status",
     .meaning = "Lists the federation links in the cluster",
     .arguments = {{"columns", Presence::rest}},
     .options = {kLinkVhost, {.name = "only_down", .meaning = "only links that are not running"}},
     .shape = ResultShape::rows,
     .banner = "Listing federation links on node {node}...",
     .columns = {"id",
                 "vhost",
                 "type",
                 if_set("exchange"),
                 if_set("upstream_exchange"),
                 if_set("queue"),
                 if_set("upstream_queue"),
                 if_set("consumer_tag"),
                 "upstream",
                 nullable("uri"),
                 "status",
                 "node",
                 if_set("local_connection"),
                 integer_column("forwarded"),
                 integer_column("unroutable"),
                 integer_column("pending"),
                 if_set("error"),
                 {"last_changed", "timestamp"}},
     .run = list_links<QueryKind::federation_links>,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/federation-links", respond_plain_list},
                {.method = "GET",
                 .path = "/api/federation-links/state/down",
                 .respond = respond_plain_list,
                 .preset = "only_down=true"},
                {.method = "GET",
                 .path = "/api/federation-links/{vhost}",
                 .respond = respond_plain_list,
                 .is_open_to_monitors = true},
                {.method = "GET",
                 .path = "/api/federation-links/{vhost}/state/down",
                 .respond = respond_plain_list,
                 .preset = "only_down=true",
                 .is_open_to_monitors = true}}},
    {.name = "restart_federation_link",
     .meaning = "Restarts a federation link by closing and immediately reopening its connections",
     .arguments = {{"id"}},
     .options = {kLinkVhost},
     .banner = "Restarting federation link {id} on node {node}",
     .run = restart_federation_link,
     .required_tag = RequiredTag::policymaker,
     .routes = {{"DELETE", "/api/federation-links/vhost/{vhost}/{id}/{node}/restart"}}},
    {.name = "migrate",
     .meaning = "Migrates definitions and messages from RabbitMQ to this cluster, or back, while clients switch over",
     .options =
         {{.name = "from", .value = "url", .meaning = "RabbitMQ's HTTP API: http[s]://USER:PASSWORD@HOST:15672"},
          {.name = "to", .value = "url", .meaning = "like --from, but migrate back to RabbitMQ"},
          {.name = "password_file",
           .value = "file",
           .meaning = "read the password from this file, if the URL contains only a user"},
          kLinkVhost,
          {.name = "queues", .value = "pattern", .meaning = "move messages only from queues that match this pattern"},
          {.name = "check", .meaning = "dry run: list what cannot be migrated, and change nothing"},
          {.name = "no_wait", .meaning = "start the migration without showing its progress"},
          {.name = "finish", .meaning = "compare the counts on both sides and finish the migration"},
          {.name = "force", .meaning = "with --finish: finish even if clients or messages remain"},
          {.name = "cancel", .meaning = "cancel all migrations, or the one for --vhost, without contacting RabbitMQ"},
          {.name = "amqp",
           .value = "uris",
           .meaning = "RabbitMQ's AMQP addresses, if they differ from its listeners: amqp[s]://HOST:PORT,..."},
          {.name = "cacertfile",
           .value = "file",
           .meaning = "the CA certificates used to verify RabbitMQ's certificates"}},
     .run = kRunByTool},
    {.name = "migration_status",
     .meaning = "Lists the queues of running migrations",
     .arguments = {{"columns", Presence::rest}},
     .options = {kLinkVhost},
     .shape = ResultShape::rows,
     .banner = "Listing migrating queues ...",
     .columns = {"vhost", "queue", "migration", "direction", "peer", "state", integer_column("moved"),
                 integer_column("left"), integer_column("consumers"), "reason", "peer_user",
                 nullable("local_connection")},
     .shown = {"vhost", "queue", "direction", "state", "moved", "left", "consumers", "reason"},
     .run = list_links<QueryKind::migrations>,
     .required_tag = RequiredTag::monitoring,
     .routes = {{"GET", "/api/migrations", respond_plain_list}}},
    {.name = "list_migrations",
     .meaning = "Lists the virtual hosts with a running migration, including those without queues",
     .shape = ResultShape::rows,
     .banner = "Listing migrations ...",
     .columns = {"vhost", "name", "vhost_only", "queues"},
     .run = list_migrations},
    {.name = "set_migration",
     .meaning = "Starts or stops moving messages in one virtual host; used by migrate",
     .arguments = {{"name"}, {"value", Presence::required, ValueType::json}},
     .options = {{.name = "amend", .meaning = "keep existing keys that the value omits"}},
     .takes_vhost = true,
     .run = set_migration},
    // In a request, `definitions` is the content of the file.
    {.name = "check_definitions",
     .meaning = "Lists the definitions in a file that an import would reject; reads standard input if no file is given",
     .arguments = {{"definitions", Presence::optional}},
     .shape = ResultShape::rows,
     .columns = {"list", "index", "error"},
     .adds = Adds::definitions,
     .run = check_definitions},
};

}  // namespace

std::span<const Operation> link_operations() { return kLinkOperations; }

}  // namespace warren::manage
