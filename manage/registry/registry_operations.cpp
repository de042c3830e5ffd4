// Operations on the services and configuration values of the registry (docs/guides/registry.md).
#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <utility>

#include "manage/core/columns.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/limits.hpp"
#include "manage/registry/archive_steps.hpp"
#include "manage/registry/registry_rows.hpp"
#include "registry/node/registry.hpp"

namespace warren::manage {
namespace {

using registry::Answer;
using registry::HistoryPtr;
using registry::ListPtr;
using registry::ValuePtr;

// The checksum and the copies of a longer text are made on another thread.
constexpr std::size_t kShortContentBytesMax = 64 << 10;

// ---- shared by the handlers ----

// Precedes every handler of this file.
template <Handler kRun>
RequestStep with_registry(const JsonMap& arguments, const AdminContext& context) {
  if (!has_registry(context))
    return refuse(fmt::format("the registry is disabled on node {}: set registry.tcp.port and restart the node, or use "
                              "a node where it is enabled",
                              context.node),
                  kConfig, "registry_off");
  if (auto failure = unknown_vhost(arguments, context); failure && !flag_of(arguments, "global"))
    return AdminResult(std::move(*failure));
  return kRun(arguments, context);
}

// `argument`: the one that has the name.
registry::Name registry_name_in(const JsonMap& arguments, std::string_view argument) {
  const std::string_view group = text_of(arguments, "group");
  return {vhost_in(arguments), std::string(group.empty() ? registry::kDefaultGroup : group),
          text_in(arguments, argument)};
}

// `what`: "service" or "config".
AdminError absent_in_registry(std::string_view what, const registry::Name& name) {
  return {fmt::format("{} '{}' of group '{}' does not exist in vhost '{}'", what, name.name, name.group, name.vhost),
          kDataError,
          fmt::format("no_such_{}", what),
          {}};
}

// Continues with then(answer). `if_absent` replaces the registry's words, which are those that Nacos clients expect.
RequestStep ask_registry(registry::Call call, std::function<RequestStep(Answer)> then,
                         std::optional<AdminError> if_absent = {}) {
  return RegistryStep{std::move(call), false,
                      [then = std::move(then), if_absent = std::move(if_absent)](registry::Outcome outcome) {
                        if (outcome) return then(*std::move(outcome));
                        const bool is_absent = if_absent && outcome.error().status == registry::Status::not_found;
                        return RequestStep(AdminResult(is_absent ? *if_absent : admin_error(outcome.error())));
                      }};
}

// Ends the request with `when_done`, or with the registry's error.
RequestStep change_registry(registry::Call call, AdminResult when_done = JsonValue()) {
  return RegistryStep{std::move(call), true, [when_done = std::move(when_done)](const registry::Outcome& outcome) {
                        return RequestStep(outcome ? when_done : AdminResult(admin_error(outcome.error())));
                      }};
}

// The items are immutable, so another thread may read them.
template <class Item, class RowOf>
RequestStep registry_listing(std::vector<Item> items, RowOf row_of) {
  const bool takes_long = items.size() > limits::kShortRowsMax;
  return compute_result(takes_long, [held = std::make_shared<std::vector<Item>>(std::move(items)), row_of] {
    JsonList rows;
    for (const Item& item : std::exchange(*held, {})) rows.emplace_back(row_of(item));
    return AdminResult(JsonValue(std::move(rows)));
  });
}

// Asks the registry for one vhost after the other.
template <class Item>
struct RegistrySearch {
  registry::Call (*call_for)(std::string vhost, std::string group) = nullptr;
  std::string group;  // empty: all
  ColumnNames columns;
  std::vector<std::string> vhosts = {};  // not asked yet; the last one comes first
  std::vector<Item> items = {};
};

template <class Item>
RequestStep continue_search(const std::shared_ptr<RegistrySearch<Item>>& search) {
  if (search->vhosts.empty())
    return registry_listing(std::move(search->items),
                            [columns = search->columns](const Item& item) { return registry_row(columns, item); });
  registry::Call call = search->call_for(std::move(search->vhosts.back()), search->group);
  search->vhosts.pop_back();
  return ask_registry(std::move(call), [search](Answer answer) {
    std::ranges::move(std::get<registry::Page<Item>>(answer).items, std::back_inserter(search->items));
    return continue_search(search);
  });
}

// Lists the vhost of the arguments; with the flag "global", all in which the user has permissions.
template <class Item>
RequestStep search_registry(const JsonMap& arguments, const AdminContext& context,
                            registry::Call (*call_for)(std::string vhost, std::string group)) {
  RegistrySearch<Item> search{call_for, text_in(arguments, "group"), columns_in(arguments)};
  if (flag_of(arguments, "global")) {
    context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      if (context.user->may_open(context.catalog, vhost)) search.vhosts.push_back(vhost.name);
    });
    std::ranges::reverse(search.vhosts);
    if (std::ranges::count(search.columns, "vhost") == 0) search.columns.insert(search.columns.begin(), "vhost");
  } else {
    search.vhosts.push_back(vhost_in(arguments));
  }
  return continue_search(std::make_shared<RegistrySearch<Item>>(std::move(search)));
}

// ---- services ----

RequestStep list_services(const JsonMap& arguments, const AdminContext& context) {
  return search_registry<registry::ServiceSummary>(arguments, context, [](std::string vhost, std::string group) {
    return registry::Call(registry::ListServices{std::move(vhost), std::move(group)});
  });
}

RequestStep list_instances(const JsonMap& arguments, const AdminContext&) {
  const auto list_them = [columns = columns_in(arguments)](const Answer& answer) -> RequestStep {
    const ListPtr list = std::get<ListPtr>(answer);
    if (!list->exists) return AdminResult(absent_in_registry("service", list->service));
    return compute_result(list->instances.size() > limits::kShortRowsMax,
                          [list, columns] { return AdminResult(JsonValue(instance_rows(columns, *list))); });
  };
  return ask_registry(registry::GetInstances{registry_name_in(arguments, "service")}, list_them);
}

// An override has both values, so the one that the request lacks is the present one.
RequestStep override_instance(const registry::InstanceList& list, const registry::Address& address,
                              std::optional<double> weight, std::optional<bool> is_enabled) {
  if (!list.exists) return AdminResult(absent_in_registry("service", list.service));
  const auto found = std::ranges::lower_bound(list.instances, address, {}, &registry::Instance::address);
  if (found == list.instances.end() || (*found)->address != address)
    return refuse(fmt::format("service '{}' has no instance {}:{} in cluster '{}'", list.service.name, address.host,
                              address.port, address.cluster),
                  kDataError, "no_such_instance");
  const registry::Instance values{address, weight ? registry::Real::of(*weight) : (*found)->weight,
                                  is_enabled ? !*is_enabled : (*found)->is_disabled};
  return change_registry(registry::SetOverride{{0, list.service, values}});
}

RequestStep set_instance(const JsonMap& arguments, const AdminContext&) {
  const std::int64_t port = *integer_of(arguments, "port");
  if (port != static_cast<std::uint16_t>(port))
    return AdminResult(invalid_argument(fmt::format("the port must be from 0 to 65535, but is '{}'", port)));
  std::optional<double> weight;
  if (arguments.contains("weight")) {
    const std::string_view text = text_of(arguments, "weight");
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), weight.emplace());
    if (error != std::errc() || end != text.data() + text.size())
      return AdminResult(invalid_argument("the weight must be a number"));
  }
  const auto is_enabled = arguments.contains("enabled") ? std::optional(flag_of(arguments, "enabled")) : std::nullopt;
  if (!weight && !is_enabled) return refuse("set 'weight', 'enabled' or both", kUsage, "bad_argument");
  const std::string_view cluster = text_of(arguments, "cluster");
  const registry::Address address{text_in(arguments, "ip"), static_cast<std::uint16_t>(port),
                                  std::string(cluster.empty() ? registry::kDefaultCluster : cluster)};
  return ask_registry(registry::GetInstances{registry_name_in(arguments, "service")}, [=](const Answer& answer) {
    return override_instance(*std::get<ListPtr>(answer), address, weight, is_enabled);
  });
}

// ---- values ----

RequestStep list_configs(const JsonMap& arguments, const AdminContext& context) {
  return search_registry<ValuePtr>(arguments, context, [](std::string vhost, std::string group) {
    return registry::Call(registry::SearchValues{{std::move(vhost), std::move(group), {}}});
  });
}

RequestStep config_result(ValuePtr value) {
  return compute_result(value->content.size() > kShortContentBytesMax,
                        [value] { return AdminResult(JsonValue(config_object(value))); });
}

// Continues with then(entry), for the history entry that the argument "entry" names.
RequestStep with_history_entry(const JsonMap& arguments, std::function<RequestStep(const HistoryPtr&)> then) {
  const registry::Name name = registry_name_in(arguments, "name");
  const std::int64_t id = *integer_of(arguments, "entry");
  AdminError absent{
      fmt::format("the history of config '{}' has no entry {}", name.name, id), kDataError, "no_such_entry", {}};
  if (id <= 0) return AdminResult(std::move(absent));
  return ask_registry(
      registry::GetHistory{name, {}, static_cast<registry::RecordId>(id)},
      [then = std::move(then)](const Answer& answer) {
        return then(std::get<registry::Page<HistoryPtr>>(answer).items.front());
      },
      std::move(absent));
}

RequestStep get_config(const JsonMap& arguments, const AdminContext&) {
  if (arguments.contains("entry"))
    return with_history_entry(arguments, [](const HistoryPtr& entry) { return config_result({entry, &entry->value}); });
  const registry::Name name = registry_name_in(arguments, "name");
  return ask_registry(
      registry::GetValue{name}, [](const Answer& answer) { return config_result(std::get<ValuePtr>(answer)); },
      absent_in_registry("config", name));
}

RequestStep set_config(const JsonMap& arguments, const AdminContext& context) {
  // An empty text from a script's variable must not turn the comparison off.
  const std::string expected = text_in(arguments, "expected_md5");
  if (arguments.contains("expected_md5") &&
      (expected.size() != 32 || expected.find_first_not_of("0123456789abcdef") != expected.npos))
    return AdminResult(invalid_argument("the expected MD5 must be 32 lowercase hexadecimal digits"));
  const auto value = std::make_shared<registry::Value>(
      registry::Value{.name = registry_name_in(arguments, "name"), .content = text_in(arguments, "content")});
  const auto add_md5 = [value] { *value = registry::make_value(value->name, std::move(value->content), {}); };
  return compute_then(value->content.size() > kShortContentBytesMax, add_md5, context,
                      [value, expected, type = text_in(arguments, "type")](const AdminContext& now) {
                        if (const ValuePtr former = now.node_registry->store().values().find(value->name)) {
                          value->type = former->type;
                          value->application = former->application;
                        }
                        if (!type.empty()) value->type = type;
                        return change_registry(registry::SetValue{std::move(*value), expected});
                      });
}

// The registry is asked in any case, so that only a user who may remove the value learns that it is absent.
RequestStep clear_config(const JsonMap& arguments, const AdminContext& context) {
  const registry::Name name = registry_name_in(arguments, "name");
  if (context.node_registry->store().values().find(name)) return change_registry(registry::RemoveValue{name});
  return change_registry(registry::RemoveValue{name}, absent_in_registry("config", name));
}

RequestStep config_history(const JsonMap& arguments, const AdminContext&) {
  return ask_registry(
      registry::GetHistory{registry_name_in(arguments, "name")}, [columns = columns_in(arguments)](Answer answer) {
        return registry_listing(std::move(std::get<registry::Page<HistoryPtr>>(answer).items),
                                [columns](const HistoryPtr& entry) { return registry_row(columns, entry); });
      });
}

RequestStep rollback_config(const JsonMap& arguments, const AdminContext&) {
  return with_history_entry(arguments, [](const HistoryPtr& entry) {
    return change_registry(registry::RollBack{entry->value.name, entry->id});
  });
}

constexpr Option kOfGroup{"group", 0, "group", "the group (default: DEFAULT_GROUP)"};
constexpr Option kOnlyGroup{"group", 0, "group", "only this group"};
constexpr Option kOfAllVhosts{.name = "global", .meaning = "include all virtual hosts"};
constexpr Argument kRegistryColumns{"columns", Presence::rest};

const Operation kRegistryOperations[] = {
    {.name = "list_services",
     .meaning = "Lists the services in the registry",
     .arguments = {kRegistryColumns},
     .options = {kOnlyGroup, kOfAllVhosts},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing services for vhost \"{vhost}\" ...",
     .columns = service_column_specs(),
     .shown = {"group", "name", "instances", "healthy"},
     .run = with_registry<list_services>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/registry/services", respond_list},
                {"GET", "/api/registry/services/{vhost}", respond_list},
                {"GET", "/api/registry/services/{vhost}/{group}", respond_list}}},
    {.name = "list_instances",
     .meaning = "Lists the instances of a service, including disabled ones",
     .arguments = {{"service"}, kRegistryColumns},
     .options = {kOfGroup},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing instances of service \"{service}\" in vhost \"{vhost}\" ...",
     .columns = instance_column_specs(),
     .shown = {"ip", "port", "cluster", "weight", "enabled", "healthy"},
     .run = with_registry<list_instances>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/registry/services/{vhost}/{group}/{service}/instances", respond_list}}},
    {.name = "set_instance",
     .meaning = "Sets the weight of an instance or disables it, overriding the values that it registers",
     .arguments = {{"service"}, {"ip"}, {.name = "port", .type = ValueType::integer, .accepted = kPortNumbers}},
     .options = {kOfGroup,
                 {"cluster", 0, "cluster", "the cluster label of the instance (default: DEFAULT)"},
                 {.name = "weight",
                  .value = "weight",
                  .meaning = "the instance's relative share of requests, from 0 to 10000",
                  .accepted = {.kind = FieldKind::number, .least = 0, .most = 10000}},
                 {"enabled", 0, "enabled", "true, or false to hide the instance from clients", ValueType::boolean}},
     .takes_vhost = true,
     .banner = "Setting instance {ip}:{port} of service \"{service}\" in vhost \"{vhost}\" ...",
     .run = with_registry<set_instance>,
     .required_tag = RequiredTag::management,
     .routes = {{"PUT", "/api/registry/services/{vhost}/{group}/{service}/instances/{cluster}/{ip}/{port}"}}},
    {.name = "list_configs",
     .meaning = "Lists the configuration values in the registry, without their content",
     .arguments = {kRegistryColumns},
     .options = {kOnlyGroup, kOfAllVhosts},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing configs for vhost \"{vhost}\" ...",
     .columns = config_column_specs(),
     .shown = {"group", "name", "type", "bytes", "md5"},
     .run = with_registry<list_configs>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/registry/configs", respond_list},
                {"GET", "/api/registry/configs/{vhost}", respond_list},
                {"GET", "/api/registry/configs/{vhost}/{group}", respond_list}}},
    // The result is an object, of which warrenctl prints "content".
    {.name = "get_config",
     .meaning = "Prints the content of a configuration value, exactly as it is stored",
     .arguments = {{"name"}},
     .options = {kOfGroup, {"entry", 0, "entry", "print the content of this config_history entry", ValueType::integer}},
     .takes_vhost = true,
     .shape = ResultShape::text,
     .run = with_registry<get_config>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/registry/configs/{vhost}/{group}/{name}"},
                {"GET", "/api/registry/configs/{vhost}/{group}/{name}/history/{entry}"}}},
    {.name = "set_config",
     .meaning = "Sets a configuration value; reads the content from standard input if omitted",
     .arguments = {{"name"}, {"content", Presence::optional}},
     .options = {kOfGroup,
                 {"type", 0, "type",
                  "the format, such as yaml, json or properties (default: the current type, or text)"},
                 {"expected_md5", 0, "md5", "fail if the value exists with a different MD5"}},
     .takes_vhost = true,
     .banner = "Setting config \"{name}\" in vhost \"{vhost}\" ...",
     .adds = Adds::definitions,
     .run = with_registry<set_config>,
     .required_tag = RequiredTag::management,
     .routes = {{"PUT", "/api/registry/configs/{vhost}/{group}/{name}"}}},
    {.name = "clear_config",
     .meaning = "Deletes a configuration value, but keeps its history",
     .arguments = {{"name"}},
     .options = {kOfGroup},
     .takes_vhost = true,
     .banner = "Clearing config \"{name}\" in vhost \"{vhost}\" ...",
     .run = with_registry<clear_config>,
     .required_tag = RequiredTag::management,
     .routes = {{"DELETE", "/api/registry/configs/{vhost}/{group}/{name}"}}},
    {.name = "config_history",
     .meaning = "Lists the changes to a configuration value, newest first",
     .arguments = {{"name"}, kRegistryColumns},
     .options = {kOfGroup},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Listing the history of config \"{name}\" in vhost \"{vhost}\" ...",
     .columns = history_column_specs(),
     .shown = {"entry", "edit", "time", "user"},
     .run = with_registry<config_history>,
     .required_tag = RequiredTag::management,
     .routes = {{"GET", "/api/registry/configs/{vhost}/{group}/{name}/history", respond_list}}},
    {.name = "rollback_config",
     .meaning = "Rolls a configuration value back to its state before a config_history entry, as a new change",
     .arguments = {{"name"}, {"entry", Presence::required, ValueType::integer}},
     .options = {kOfGroup},
     .takes_vhost = true,
     .banner = "Undoing entry {entry} of config \"{name}\" in vhost \"{vhost}\" ...",
     .adds = Adds::definitions,
     .run = with_registry<rollback_config>,
     .required_tag = RequiredTag::management,
     .routes = {{"POST", "/api/registry/configs/{vhost}/{group}/{name}/history/{entry}/rollback"}}},
    // In a request, `archive` is the content of the file in Base64.
    {.name = "import_configs",
     .meaning = "Imports configuration values from a zip archive created by Nacos or export_configs",
     .arguments = {{"archive"}},
     .options = {{.name = "if_exists",
                  .value = "action",
                  .meaning = "if a value exists with different content: abort, skip or overwrite (default: abort)",
                  .accepted = one_of("abort, skip, overwrite")}},
     .takes_vhost = true,
     .adds = Adds::definitions,
     .run = with_registry<import_config_archive>,
     .routes = {{"POST", "/api/registry/archive/{vhost}"}}},
    {.name = "export_configs",
     .meaning = "Exports configuration values as a Nacos-compatible zip archive, to a file or standard output",
     .arguments = {{"file", Presence::optional}},
     .options = {kOnlyGroup, {"name", 0, "name", "only these names; '*' matches any text"}},
     .takes_vhost = true,
     .run = with_registry<export_config_archive>,
     .routes = {{"GET", "/api/registry/archive/{vhost}"}}},
};

}  // namespace

std::span<const Operation> registry_operations() { return kRegistryOperations; }

}  // namespace warren::manage
