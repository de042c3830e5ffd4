#include "registry/nacos/newer_routes.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "base/check.hpp"
#include "registry/nacos/newer_replies.hpp"

namespace warren::registry::nacos {
namespace {

// Pairs of a name of the newer API and the name that v1 has for it.
using Renames = std::initializer_list<std::pair<std::string_view, std::string_view>>;

void rename_parameters(Form& form, Renames renames) {
  for (const auto& [newer, older] : renames) form.set(std::string(older), std::string(form.text(newer)));
}

// `path`: below /nacos/v1.
HttpCall as_v1(Form& form, std::string_view method, std::string_view path, Reshape reshape = nullptr,
               Reshape reshape_error = nullptr) {
  const Result<const HttpRoute*, HttpReply> route = find_route(method, fmt::format("/nacos/v1{}", path));
  WARREN_CHECK(route && (*route)->read != nullptr, "a newer route stands for one of v1");
  HttpCall call = (*route)->read(form);
  call.reshape = reshape;
  call.reshape_error = reshape_error;
  return call;
}

// ---- pages ----

// v1 takes the nearest valid number instead.
void check_page(Form& form) {
  for (const std::string_view name : {"pageNo", "pageSize"})
    if (form.integer(name, 1) < 1) form.fail(fmt::format("Param '{}' must be at least 1.", name));
}

// For the lists of which Nacos returns a limited number of items at once.
void limit_page(Form& form, std::int64_t default_size) {
  constexpr std::int64_t kSizeMax = 500;
  check_page(form);
  form.set("pageSize", std::to_string(std::min(form.integer("pageSize", default_size), kSizeMax)));
}

// For a query with filters that the registry lacks. If one of them is used, the query asks for all items, and the page
// is cut from those that pass.
template <class Item, class Query>
HttpCall filtered_page(Query query, bool is_filtered, auto is_wanted, auto item_json) {
  const PageRange range = query.range;
  if (is_filtered) query.range = {};
  return {std::move(query), [=](const Answer& answer) {
            const auto& page = std::get<Page<Item>>(answer);
            const std::size_t skipped = is_filtered ? range.skipped : 0;
            std::size_t wanted = 0;
            JsonList items;
            for (const Item& item : page.items)
              if (is_wanted(item) && wanted++ >= skipped && items.size() < range.size)
                items.emplace_back(item_json(item));
            return page_reply(is_filtered ? wanted : page.total, range, std::move(items));
          }};
}

// Returns a filter. It is compared with every item, so its length has a limit.
std::string read_filter(Form& form, std::string_view name) {
  constexpr std::size_t kBytesMax = 512;
  if (form.text(name).size() > kBytesMax)
    form.fail(fmt::format("Param '{}' is too long (limit: {} bytes).", name, kBytesMax));
  return std::string(form.text(name));
}

// ---- instances ----

HttpCall post_instance(Form& form) { return as_v1(form, "POST", "/ns/instance"); }
HttpCall put_instance(Form& form) { return as_v1(form, "PUT", "/ns/instance", nullptr, override_error); }
HttpCall delete_instance(Form& form) { return as_v1(form, "DELETE", "/ns/instance"); }
HttpCall show_instance_v2(Form& form) { return as_v1(form, "GET", "/ns/instance", instance_fields); }
HttpCall put_beat(Form& form) { return as_v1(form, "PUT", "/ns/instance/beat", without_wrapping); }

HttpCall show_instance_v3(Form& form) {
  return {GetInstances{read_service(form)}, [address = read_address(form)](const Answer& answer) {
            return whole_instance_reply(*std::get<ListPtr>(answer), address);
          }};
}

HttpCall post_instance_or_beat(Form& form) {
  return form.flag("heartBeat", false) ? as_v1(form, "PUT", "/ns/instance/beat", beat_code) : post_instance(form);
}

ListFormat read_newer_list_format(Form& form) {
  ListFormat format = read_list_format(form, form.text("clusterName").empty() ? "clusters" : "clusterName");
  format.has_beat_times = true;
  return format;
}

HttpCall show_service_info(Form& form) {
  return {GetInstances{read_service(form)}, [format = read_newer_list_format(form)](const Answer& answer) {
            return HttpReply{200, service_info(*std::get<ListPtr>(answer), format), kJsonType};
          }};
}

template <bool kIsForAdministrator>
HttpCall show_hosts(Form& form) {
  ListFormat format = read_newer_list_format(form);
  format.is_for_administrator = kIsForAdministrator;
  return {GetInstances{read_service(form)},
          [format](const Answer& answer) { return hosts_reply(*std::get<ListPtr>(answer), format); }};
}

// ---- services ----

HttpCall post_service(Form& form) { return as_v1(form, "POST", "/ns/service"); }
HttpCall put_service(Form& form) { return as_v1(form, "PUT", "/ns/service"); }
HttpCall delete_service(Form& form) { return as_v1(form, "DELETE", "/ns/service"); }
HttpCall show_service(Form& form) { return {GetInstances{read_service(form)}, service_details_reply}; }

HttpCall show_service_names(Form& form) {
  limit_page(form, 20);
  return as_v1(form, "GET", "/ns/service/list", service_names);
}

// Nacos searches the names for a regular expression. Only a plain text, in which a dot is a dot, is supported.
std::string read_name_part(Form& form, std::string_view name) {
  std::string part = read_filter(form, name);
  if (part.find_first_of(R"(*+?|^$\()[]{})") != part.npos)
    form.fail(fmt::format("Param '{}' must be a substring of a name; regular expressions are not supported.", name));
  return part;
}

HttpCall show_service_page(Form& form) {
  check_page(form);
  if (form.flag("withInstances", false)) form.refuse({"withInstances"});
  const std::string group = read_name_part(form, "groupNameParam");
  const std::string name = read_name_part(form, "serviceNameParam");
  const bool needs_instances = form.flag("ignoreEmptyService", false);
  const auto is_wanted = [=](const ServiceSummary& one) {
    return one.service.group.find(group) != group.npos && one.service.name.find(name) != name.npos &&
           (!needs_instances || one.instances > 0);
  };
  return filtered_page<ServiceSummary>(
      ListServices{make_name(form.text("namespaceId"), {}, {}).vhost, {}, read_page(form)},
      !group.empty() || !name.empty() || needs_instances, is_wanted, service_summary_json);
}

// ---- values ----

// v1 has several operations on one path, and these parameters would choose another one.
void refuse_other_operations(Form& form) { form.refuse({"search", "import", "export", "exportV2"}); }

void rename_for_v3(Form& form) { rename_parameters(form, {{"namespaceId", "tenant"}, {"groupName", "group"}}); }

// These two adapt a route about one value to the names of their version.
template <HttpCall (*kRead)(Form&)>
HttpCall config_v2(Form& form) {
  rename_parameters(form, {{"namespaceId", "tenant"}});
  refuse_other_operations(form);
  form.refuse({"tag"});
  return kRead(form);
}

template <HttpCall (*kRead)(Form&)>
HttpCall config_v3(Form& form) {
  form.required("groupName");
  rename_for_v3(form);
  return config_v2<kRead>(form);
}

HttpCall post_config(Form& form) {
  // These are not stored, and the author in the history is always the user who has logged in.
  form.refuse({"desc", "configTags", "use", "effect", "schema", "srcUser", "grayRuleExp", "grayVersion"});
  return as_v1(form, "POST", "/cs/configs");
}

HttpCall delete_config(Form& form) { return as_v1(form, "DELETE", "/cs/configs"); }
HttpCall show_content(Form& form) { return as_v1(form, "GET", "/cs/configs"); }
HttpCall show_config_details(Form& form) { return {GetValue{read_value_name(form)}, value_details_reply}; }

HttpCall show_client_config(Form& form) {
  return {.call = GetValue{read_value_name(form)}, .reply = client_value_reply, .reshape_error = client_value_error};
}

HttpCall show_config_page(Form& form) {
  rename_for_v3(form);
  check_page(form);
  form.refuse({"configDetail", "configTags", "config_tags"});
  form.add("search", "blur");
  const std::string types = read_filter(form, "type");
  const std::string application = read_filter(form, "appName");
  const auto is_wanted = [=](const ValuePtr& value) {
    return (types.empty() || is_in(types, value->type)) && (application.empty() || value->application == application);
  };
  return filtered_page<ValuePtr>(read_search(form), !types.empty() || !application.empty(), is_wanted,
                                 [](const ValuePtr& value) { return value_summary_json(*value); });
}

HttpCall post_archive(Form& form) {
  rename_for_v3(form);
  form.refuse({"src_user"});
  form.set("import", "true");
  return as_v1(form, "POST", "/cs/configs", only_data, import_error);
}

HttpCall show_archive(Form& form) {
  rename_for_v3(form);
  form.set("export", "true");
  return as_v1(form, "GET", "/cs/configs");
}

template <Reshape kReshape>
HttpCall show_history_entry(Form& form) {
  form.required("nid");
  if (form.integer("nid", 1) < 1) form.fail("Param 'nid' must be at least 1.");
  return as_v1(form, "GET", "/cs/history", kReshape);
}

template <Reshape kReshape>
HttpCall show_history_page(Form& form) {
  form.refuse({"nid"});
  limit_page(form, 100);
  form.set("search", "accurate");
  return as_v1(form, "GET", "/cs/history", kReshape);
}

// ---- namespaces ----

HttpCall namespace_call(Form& form, std::string_view method, Reshape reshape = nullptr) {
  rename_parameters(
      form,
      {{"namespaceId", "customNamespaceId"}, {"namespaceId", "namespace"}, {"namespaceName", "namespaceShowName"}});
  if (form.text("namespaceName").find_first_of("@#$%^&*") != std::string_view::npos)
    form.fail("Param 'namespaceName' must not contain any of @#$%^&*.", codes::kInvalidNamespace);
  return as_v1(form, method, "/console/namespaces", reshape);
}

template <Reshape kReshape>
HttpCall post_namespace(Form& form) {
  return namespace_call(form, "POST", kReshape);
}

HttpCall put_namespace(Form& form) {
  // The errors of v1 would have its own names for them.
  form.required("namespaceId");
  form.required("namespaceName");
  return namespace_call(form, "PUT");
}

HttpCall delete_namespace(Form& form) { return namespace_call(form, "DELETE", namespace_removal); }
HttpCall show_namespaces(Form& form) { return namespace_call(form, "GET", namespace_fields); }

constexpr HttpRoute kNewerRoutes[] = {
    {"POST", "/v2/ns/instance", post_instance},
    {"PUT", "/v2/ns/instance", put_instance},
    {"DELETE", "/v2/ns/instance", delete_instance},
    {"GET", "/v2/ns/instance", show_instance_v2},
    {"PUT", "/v2/ns/instance/beat", put_beat},
    {"GET", "/v2/ns/instance/list", show_service_info},
    {"POST", "/v2/ns/service", post_service},
    {"PUT", "/v2/ns/service", put_service},
    {"DELETE", "/v2/ns/service", delete_service},
    {"GET", "/v2/ns/service", show_service},
    {"GET", "/v2/ns/service/list", show_service_names},
    {"POST", "/v2/cs/config", config_v2<post_config>},
    {"DELETE", "/v2/cs/config", config_v2<delete_config>},
    {"GET", "/v2/cs/config", config_v2<show_content>},
    {"GET", "/v2/cs/history", config_v2<show_history_entry<history_fields_v2>>},
    {"GET", "/v2/cs/history/list", config_v2<show_history_page<history_fields_v2>>},
    {"POST", "/v2/console/namespace", post_namespace<namespace_creation_v2>},
    {"PUT", "/v2/console/namespace", put_namespace},
    {"DELETE", "/v2/console/namespace", delete_namespace},
    {"GET", "/v2/console/namespace/list", show_namespaces},

    {"POST", "/v3/client/ns/instance", post_instance_or_beat},
    {"DELETE", "/v3/client/ns/instance", delete_instance},
    {"GET", "/v3/client/ns/instance/list", show_hosts<false>},
    {"GET", "/v3/client/cs/config", config_v3<show_client_config>},

    {"POST", "/v3/admin/ns/instance", post_instance},
    {"PUT", "/v3/admin/ns/instance", put_instance},
    {"DELETE", "/v3/admin/ns/instance", delete_instance},
    {"GET", "/v3/admin/ns/instance", show_instance_v3},
    {"GET", "/v3/admin/ns/instance/list", show_hosts<true>},
    {"POST", "/v3/admin/ns/service", post_service},
    {"PUT", "/v3/admin/ns/service", put_service},
    {"DELETE", "/v3/admin/ns/service", delete_service},
    {"GET", "/v3/admin/ns/service", show_service},
    {"GET", "/v3/admin/ns/service/list", show_service_page},
    {"POST", "/v3/admin/cs/config", config_v3<post_config>},
    {"DELETE", "/v3/admin/cs/config", config_v3<delete_config>},
    {"GET", "/v3/admin/cs/config", config_v3<show_config_details>},
    {"GET", "/v3/admin/cs/config/list", show_config_page},
    {"POST", "/v3/admin/cs/config/import", post_archive},
    {"GET", "/v3/admin/cs/config/export", show_archive},
    {"GET", "/v3/admin/cs/history", config_v3<show_history_entry<history_fields_v3>>},
    {"GET", "/v3/admin/cs/history/list", config_v3<show_history_page<history_fields_v3>>},
    {"POST", "/v3/admin/core/namespace", post_namespace<namespace_creation_v3>},
    {"PUT", "/v3/admin/core/namespace", put_namespace},
    {"DELETE", "/v3/admin/core/namespace", delete_namespace},
    {"GET", "/v3/admin/core/namespace/list", show_namespaces},
};

}  // namespace

std::span<const HttpRoute> newer_routes() { return kNewerRoutes; }

}  // namespace warren::registry::nacos
