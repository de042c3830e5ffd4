// Operations on vhosts.
#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>

#include "base/limits.hpp"
#include "broker/catalog/checks.hpp"
#include "manage/access/access_rows.hpp"
#include "manage/core/catalog_scan.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/definitions/object_reader.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

// Replaces what the arguments have.
broker::VhostMetadata change_metadata(broker::VhostMetadata metadata, const JsonMap& arguments) {
  const JsonValue value(arguments);
  ObjectReader options(value, "virtual host");
  metadata.description = options.text("description", metadata.description);
  metadata.default_queue_type = options.text("default_queue_type", metadata.default_queue_type);
  if (options.has("tags")) metadata.tags = options.words("tags");
  return metadata;
}

RequestStep add_vhost(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "name");
  if (name.empty() || name.size() > warren::limits::kShortStringBytesMax)
    return refuse("a virtual host name must be 1 to 255 bytes long", kDataError, "bad_argument");
  const broker::VhostDefinition* existing = context.catalog.find_vhost(name);
  const broker::VhostMetadata before = existing == nullptr ? broker::VhostMetadata{} : existing->metadata;
  const broker::VhostMetadata metadata = change_metadata(before, arguments);
  if (const auto error = broker::check_vhost_metadata(metadata)) return AdminResult(admin_error(*error));
  ImportDefinitions import{{{ImportStage::vhosts, {}, broker::AddVhost{name}}}};
  if (metadata != before)
    import.commands.push_back({ImportStage::settings, {}, broker::SetVhostMetadata { name, metadata }});
  if (existing == nullptr)
    for (broker::Command& command : context.rules.new_vhosts.commands_for(name))
      import.commands.push_back({ImportStage::settings, {}, std::move(command)});
  return import.commands.size() == 1 ? propose(broker::AddVhost{name}) : NodeCommandStep{std::move(import)};
}

RequestStep set_tracing(const JsonMap& arguments, const AdminContext& context, bool on) {
  const std::string name = vhost_in(arguments);
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(name);
  if (vhost == nullptr) return AdminResult(no_such_vhost(name));
  broker::VhostMetadata metadata = vhost->metadata;
  metadata.tracing = on;
  return propose(broker::SetVhostMetadata{name, std::move(metadata)},
                 JsonValue(fmt::format("Trace {} for vhost {}", on ? "enabled" : "disabled", name)));
}

RequestStep trace_on(const JsonMap& arguments, const AdminContext& context) {
  return set_tracing(arguments, context, true);
}

RequestStep trace_off(const JsonMap& arguments, const AdminContext& context) {
  return set_tracing(arguments, context, false);
}

template <bool kIsProtected>
RequestStep set_protection(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "name");
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(name);
  if (vhost == nullptr) return AdminResult(no_such_vhost(name));
  broker::VhostMetadata metadata = vhost->metadata;
  metadata.is_protected = kIsProtected;
  return propose(broker::SetVhostMetadata{name, std::move(metadata)});
}

RequestStep update_vhost_metadata(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "name");
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(name);
  if (vhost == nullptr) return AdminResult(no_such_vhost(name));
  broker::VhostMetadata metadata = change_metadata(vhost->metadata, arguments);
  if (const auto error = broker::check_vhost_metadata(metadata)) return AdminResult(admin_error(*error));
  return propose(broker::SetVhostMetadata{name, std::move(metadata)});
}

// Without tags, the arguments have none.
RequestStep set_vhost_tags(const JsonMap& arguments, const AdminContext& context) {
  JsonMap all = arguments;
  if (all.if_contains("tags") == nullptr) all["tags"] = JsonList{};
  return update_vhost_metadata(all, context);
}

RequestStep delete_vhost(const JsonMap& arguments, const AdminContext& context) {
  const std::string name = text_in(arguments, "name");
  if (context.catalog.find_vhost(name) == nullptr) return AdminResult(no_such_vhost(name));
  return propose(broker::DeleteVhost{name});
}

RequestStep put_vhost(const JsonMap& arguments, const AdminContext& context) {
  // The arguments have the names of a definitions file.
  JsonMap vhost = arguments;
  // RabbitMQ's management UI sends this spelling.
  if (const JsonValue* type = arguments.if_contains("defaultqueuetype")) vhost.emplace("default_queue_type", *type);
  JsonMap definitions{{"vhosts", JsonList{JsonValue(std::move(vhost))}}};
  return NodeCommandStep{ImportFile{to_json(definitions), {}, context.salt}};
}

bool vhost_exists(const JsonMap& path, const broker::Catalog& catalog) {
  return catalog.find_vhost(text_of(path, "name")) != nullptr;
}

RequestStep restart_vhost(const JsonMap& arguments, const AdminContext& context) {
  if (auto unknown = unknown_vhost(arguments, context)) return AdminResult(std::move(*unknown));
  return AdminResult(JsonValue());
}

RequestStep start_vhost(const JsonMap& arguments, const AdminContext& context) {
  const std::string_view name = text_of(arguments, "node");
  const broker::NodeDefinition* node = context.catalog.find_node(name);
  if (node == nullptr || !node->running)
    return AdminResult(invalid_argument(fmt::format("node {} is not a running member of the cluster", name)));
  return AdminResult(JsonValue());
}

constexpr std::string_view kMemoryCharged = "memory_charged";

// `counts`: the rows of QueryKind::vhost_counts, if the columns need them.
RequestStep list_counted_vhosts(const Rows& counts, const JsonMap& arguments, const AdminContext& context) {
  std::map<std::string, std::int64_t> charged;
  for (const Row& row : counts) charged[row.sort_key] += integer_of(row.cells, kMemoryCharged).value_or(0);
  return list_by_vhost(context, [columns = columns_in(arguments), charged = std::move(charged)](
                                    const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
    JsonMap cells = vhost_cells(catalog, vhost, columns);
    if (const auto found = charged.find(vhost.name); found != charged.end()) cells[kMemoryCharged] = found->second;
    JsonList rows;
    rows.emplace_back(std::move(cells));
    return rows;
  });
}

RequestStep list_vhosts(const JsonMap& arguments, const AdminContext& context) {
  if (std::ranges::count(columns_in(arguments), kMemoryCharged) == 0)
    return list_counted_vhosts({}, arguments, context);
  return ShardQueryStep{
      .query = {QueryKind::vhost_counts, {}, {}}, .next_step = list_counted_vhosts, .arguments = arguments};
}

const std::initializer_list<Option> kVhostMetadata = {
    {.name = "description", .value = "text", .meaning = "a free-form description"},
    {.name = "tags", .value = "tags", .meaning = "a comma-separated list of tags"},
    {.name = "default_queue_type",
     .value = "type",
     .meaning = "the type for queues declared without x-queue-type: classic, quorum or stream"}};

const Operation kVhostOperations[] = {
    {.name = "add_vhost",
     .meaning = "Creates a virtual host",
     .arguments = {{"name"}},
     .options = kVhostMetadata,
     .banner = "Adding vhost \"{name}\" ...",
     .run = add_vhost},
    {.name = "put_vhost",
     .meaning = "Creates or updates a virtual host; the authenticated user is granted full permissions in a new one",
     .arguments = {{"name"},
                   {"description", Presence::optional},
                   {"default_queue_type", Presence::optional},
                   {"defaultqueuetype", Presence::optional},
                   {"tracing", Presence::optional, ValueType::boolean},
                   {"tags", Presence::rest}},
     .is_command = false,
     .run = put_vhost,
     .routes = {{"PUT", "/api/vhosts/{name}", respond_put, vhost_exists}}},
    {.name = "update_vhost_metadata",
     .meaning = "Updates the description, tags or default queue type of a virtual host",
     .arguments = {{"name"}},
     .options = kVhostMetadata,
     .banner = "Updating metadata of vhost \"{name}\" ...",
     .run = update_vhost_metadata},
    {.name = "set_vhost_tags",
     .meaning = "Replaces all tags of a virtual host; without tags, removes them",
     .arguments = {{"name"}, {"tags", Presence::rest}},
     .banner = "Setting tags for vhost \"{name}\" to {tags} ...",
     .run = set_vhost_tags},
    {.name = "trace_on",
     .meaning = "Enables the firehose tracer, which copies all messages in a virtual host to amq.rabbitmq.trace",
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Starting tracing for vhost \"{vhost}\" ...",
     .run = trace_on},
    {.name = "trace_off",
     .meaning = "Disables the firehose tracer for a virtual host",
     .takes_vhost = true,
     .shape = ResultShape::text,
     .banner = "Stopping tracing for vhost \"{vhost}\" ...",
     .run = trace_off},
    {.name = "delete_vhost",
     .meaning = "Deletes a virtual host and everything in it",
     .arguments = {{"name"}},
     .banner = "Deleting vhost \"{name}\" ...",
     .run = delete_vhost,
     .routes = {{"DELETE", "/api/vhosts/{name}"}}},
    {.name = "enable_vhost_protection_from_deletion",
     .meaning = "Protects a virtual host from deletion",
     .arguments = {{"name"}},
     .banner = "Protecting vhost \"{name}\" from deletion ...",
     .run = set_protection<true>},
    {.name = "disable_vhost_protection_from_deletion",
     .meaning = "Removes deletion protection from a virtual host",
     .arguments = {{"name"}},
     .banner = "Removing deletion protection from vhost \"{name}\" ...",
     .run = set_protection<false>},
    {.name = "restart_vhost",
     .meaning = "Only checks that the virtual host exists, because virtual hosts are always running on every node",
     .takes_vhost = true,
     .banner = "Trying to restart vhost '{vhost}' ...",
     .run = restart_vhost},
    {.name = "start_vhost",
     .meaning = "Only checks that the node is running, because a running node always serves every virtual host",
     .arguments = {{"node"}},
     .takes_vhost = true,
     .is_command = false,
     .run = start_vhost,
     .routes = {{.method = "POST", .path = "/api/vhosts/{vhost}/start/{node}", .without_vhost = vhost_is_invalid}}},
    {.name = "list_vhosts",
     .meaning = "Lists virtual hosts",
     .arguments = {{"columns", Presence::rest}},
     .shape = ResultShape::rows,
     .banner = "Listing vhosts ...",
     .columns = vhost_column_specs(),
     .shown = {"name"},
     .run = list_vhosts,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/vhosts", respond_list},
                {.method = "GET",
                 .path = "/api/vhosts/{name}",
                 .respond = respond_object,
                 .tag = RequiredTag::administrator}}},
};

}  // namespace

std::span<const Operation> vhost_operations() { return kVhostOperations; }

}  // namespace warren::manage
