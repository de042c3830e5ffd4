#include "registry/nacos/newer_routes.hpp"

#include <fmt/core.h>

#include <initializer_list>
#include <utility>

#include "base/check.hpp"

namespace warren::registry::nacos {
namespace {

// Codes of Nacos's class ErrorCode.
constexpr int kAccessDenied = 10001, kInvalidParameter = 20002, kResourceNotFound = 20004, kInstanceNotFound = 21003,
              kServerError = 30000;

// Pairs of a name of the newer API and the name that v1 has for it.
using Renames = std::initializer_list<std::pair<std::string_view, std::string_view>>;
using Reshape = void (*)(HttpReply& reply);

// ---- replies ----

// Empty if the reply is no object.
JsonMap reply_fields(const HttpReply& reply) {
  const Result<JsonValue, std::string> value = read_json(reply.body.head);
  return value && value->is_object() ? value->get_object() : JsonMap();
}

void rename_fields(JsonMap& fields, Renames renames) {
  for (const auto& [newer, older] : renames) {
    if (!fields.contains(older)) continue;
    JsonValue value = std::move(fields[older]);
    fields.erase(older);
    fields[newer] = std::move(value);
  }
}

void only_data(HttpReply& reply) { reply = json_reply(reply_fields(reply)["data"]); }

// The middle of a ServiceInfo has the elements of its list of hosts.
void only_hosts(HttpReply& reply) {
  reply.body.head = "[";
  reply.body.tail = "]";
}

void instance_fields(HttpReply& reply) {
  JsonMap fields = reply_fields(reply);
  rename_fields(fields, {{"serviceName", "service"}});
  reply = json_reply(fields);
}

void beat_code(HttpReply& reply) {
  const bool is_known = integer_of(reply_fields(reply), "code") == kBeatKnown;
  reply = {.body = {is_known ? "ok" : "the instance is not registered"}, .code = is_known ? 0 : kInstanceNotFound};
}

void service_fields(HttpReply& reply) {
  JsonMap fields = reply_fields(reply);
  JsonMap clusters;
  for (JsonValue& cluster : fields["clusters"].as_array()) {
    rename_fields(cluster.as_object(), {{"clusterName", "name"}});
    clusters[text_of(cluster.as_object(), "clusterName")] = cluster;
  }
  fields.erase("clusters");
  fields["clusterMap"] = std::move(clusters);
  fields["namespace"] = std::string(text_of(fields, "namespaceId"));
  rename_fields(fields, {{"serviceName", "name"}});
  reply = json_reply(fields);
}

void service_names(HttpReply& reply) {
  JsonMap fields = reply_fields(reply);
  rename_fields(fields, {{"services", "doms"}});
  reply = json_reply(fields);
}

// For a value or an entry of its history, and for a page of them.
void value_fields(HttpReply& reply) {
  const auto rename = [](JsonMap& one) {
    rename_fields(one, {{"groupName", "group"}, {"namespaceId", "tenant"}, {"modifyTime", "lastModifiedTime"}});
  };
  JsonMap fields = reply_fields(reply);
  rename(fields);
  if (JsonValue* items = fields.if_contains("pageItems"))
    for (JsonValue& item : items->as_array()) rename(item.as_object());
  reply = json_reply(fields);
}

// Clients and administrators have different names for some fields, so this has both.
HttpReply value_object(const Answer& answer) {
  const Value& value = *std::get<ValuePtr>(answer);
  return json_reply(JsonMap{{"resultCode", 200},
                            {"success", true},
                            {"namespaceId", value.name.vhost == "/" ? "public" : value.name.vhost},
                            {"groupName", value.name.group},
                            {"dataId", value.name.name},
                            {"content", value.content},
                            {"md5", value.md5},
                            {"type", value.type},
                            {"contentType", value.type},
                            {"appName", value.application}});
}

// ---- requests ----

// `path`: below /nacos/v1.
HttpCall as_v1(Form& form, std::string_view method, std::string_view path, Renames renames, Reshape reshape) {
  for (const auto& [newer, older] : renames) form.add(std::string(older), std::string(form.text(newer)));
  const Result<const HttpRoute*, HttpReply> route = find_route(method, fmt::format("/nacos/v1{}", path));
  WARREN_CHECK(route && (*route)->read != nullptr, "a newer route stands for one of v1");
  HttpCall call = (*route)->read(form);
  call.reshape = reshape;
  return call;
}

HttpCall naming_call(Form& form, std::string_view method, std::string_view path, Reshape reshape = nullptr) {
  return as_v1(form, method, fmt::format("/ns{}", path), {{"clusterName", "clusters"}}, reshape);
}

HttpCall config_call(Form& form, std::string_view method, std::string_view path, Reshape reshape = nullptr) {
  return as_v1(form, method, fmt::format("/cs{}", path), {{"namespaceId", "tenant"}, {"groupName", "group"}}, reshape);
}

HttpCall namespace_call(Form& form, std::string_view method, Reshape reshape = nullptr) {
  return as_v1(
      form, method, "/console/namespaces",
      {{"namespaceId", "customNamespaceId"}, {"namespaceId", "namespace"}, {"namespaceName", "namespaceShowName"}},
      reshape);
}

// Adds a parameter by which v1 selects the operation, unless the request has it.
Form& with_parameter(Form& form, std::string name, std::string value) {
  form.add(std::move(name), std::move(value));
  return form;
}

HttpCall post_instance(Form& form) { return naming_call(form, "POST", "/instance"); }
HttpCall put_instance(Form& form) { return naming_call(form, "PUT", "/instance"); }
HttpCall delete_instance(Form& form) { return naming_call(form, "DELETE", "/instance"); }
HttpCall show_instance(Form& form) { return naming_call(form, "GET", "/instance", instance_fields); }
HttpCall put_beat(Form& form) { return naming_call(form, "PUT", "/instance/beat"); }
HttpCall post_instance_or_beat(Form& form) {
  return form.flag("heartBeat", false) ? naming_call(form, "PUT", "/instance/beat", beat_code) : post_instance(form);
}
HttpCall show_service_info(Form& form) { return naming_call(form, "GET", "/instance/list"); }
HttpCall show_hosts(Form& form) { return naming_call(form, "GET", "/instance/list", only_hosts); }

HttpCall post_service(Form& form) { return naming_call(form, "POST", "/service"); }
HttpCall put_service(Form& form) { return naming_call(form, "PUT", "/service"); }
HttpCall delete_service(Form& form) { return naming_call(form, "DELETE", "/service"); }
HttpCall show_service(Form& form) { return naming_call(form, "GET", "/service", service_fields); }
HttpCall show_service_names(Form& form) { return naming_call(form, "GET", "/service/list", service_names); }
HttpCall show_service_page(Form& form) {
  if (!form.text("serviceNameParam").empty()) form.fail("Param 'serviceNameParam' is not supported.");
  const PageRange range = read_page(form);
  return {
      ListServices{make_name(form.text("namespaceId"), {}, {}).vhost, std::string(form.text("groupNameParam")), range},
      [range](const Answer& answer) {
        const auto& page = std::get<Page<ServiceSummary>>(answer);
        JsonList items;
        for (const ServiceSummary& one : page.items)
          items.emplace_back(JsonMap{{"name", one.service.name},
                                     {"groupName", one.service.group},
                                     {"ipCount", one.instances},
                                     {"healthyInstanceCount", one.healthy}});
        return page_reply(page.total, range, std::move(items));
      }};
}

HttpCall post_config(Form& form) { return config_call(form, "POST", "/configs"); }
HttpCall delete_config(Form& form) { return config_call(form, "DELETE", "/configs"); }
HttpCall show_content(Form& form) { return config_call(form, "GET", "/configs"); }
HttpCall show_config(Form& form) {
  return {GetValue{make_name(form.text("namespaceId"), form.required("groupName"), form.required("dataId"))},
          value_object};
}
HttpCall show_config_page(Form& form) {
  return config_call(with_parameter(form, "search", "blur"), "GET", "/configs", value_fields);
}
HttpCall post_archive(Form& form) {
  return config_call(with_parameter(form, "import", "true"), "POST", "/configs", only_data);
}
HttpCall show_archive(Form& form) { return config_call(with_parameter(form, "export", "true"), "GET", "/configs"); }
template <Reshape kReshape>
HttpCall show_history(Form& form) {
  return config_call(with_parameter(form, "search", "accurate"), "GET", "/history", kReshape);
}

HttpCall post_namespace(Form& form) { return namespace_call(form, "POST"); }
HttpCall put_namespace(Form& form) { return namespace_call(form, "PUT"); }
HttpCall delete_namespace(Form& form) { return namespace_call(form, "DELETE"); }
HttpCall show_namespaces(Form& form) { return namespace_call(form, "GET", only_data); }

constexpr HttpRoute kNewerRoutes[] = {
    {"POST", "/v2/ns/instance", post_instance},
    {"PUT", "/v2/ns/instance", put_instance},
    {"DELETE", "/v2/ns/instance", delete_instance},
    {"GET", "/v2/ns/instance", show_instance},
    {"PUT", "/v2/ns/instance/beat", put_beat},
    {"GET", "/v2/ns/instance/list", show_service_info},
    {"POST", "/v2/ns/service", post_service},
    {"PUT", "/v2/ns/service", put_service},
    {"DELETE", "/v2/ns/service", delete_service},
    {"GET", "/v2/ns/service", show_service},
    {"GET", "/v2/ns/service/list", show_service_names},
    {"POST", "/v2/cs/config", post_config},
    {"DELETE", "/v2/cs/config", delete_config},
    {"GET", "/v2/cs/config", show_content},
    {"GET", "/v2/cs/history", show_history<nullptr>},
    {"GET", "/v2/cs/history/list", show_history<nullptr>},
    {"POST", "/v2/console/namespace", post_namespace},
    {"PUT", "/v2/console/namespace", put_namespace},
    {"DELETE", "/v2/console/namespace", delete_namespace},
    {"GET", "/v2/console/namespace/list", show_namespaces},

    {"POST", "/v3/client/ns/instance", post_instance_or_beat},
    {"DELETE", "/v3/client/ns/instance", delete_instance},
    {"GET", "/v3/client/ns/instance/list", show_hosts},
    {"GET", "/v3/client/cs/config", show_config},

    {"POST", "/v3/admin/ns/instance", post_instance},
    {"PUT", "/v3/admin/ns/instance", put_instance},
    {"DELETE", "/v3/admin/ns/instance", delete_instance},
    {"GET", "/v3/admin/ns/instance", show_instance},
    {"GET", "/v3/admin/ns/instance/list", show_hosts},
    {"POST", "/v3/admin/ns/service", post_service},
    {"PUT", "/v3/admin/ns/service", put_service},
    {"DELETE", "/v3/admin/ns/service", delete_service},
    {"GET", "/v3/admin/ns/service", show_service},
    {"GET", "/v3/admin/ns/service/list", show_service_page},
    {"POST", "/v3/admin/cs/config", post_config},
    {"DELETE", "/v3/admin/cs/config", delete_config},
    {"GET", "/v3/admin/cs/config", show_config},
    {"GET", "/v3/admin/cs/config/list", show_config_page},
    {"POST", "/v3/admin/cs/config/import", post_archive},
    {"GET", "/v3/admin/cs/config/export", show_archive},
    {"GET", "/v3/admin/cs/history", show_history<value_fields>},
    {"GET", "/v3/admin/cs/history/list", show_history<value_fields>},
    {"POST", "/v3/admin/core/namespace", post_namespace},
    {"PUT", "/v3/admin/core/namespace", put_namespace},
    {"DELETE", "/v3/admin/core/namespace", delete_namespace},
    {"GET", "/v3/admin/core/namespace/list", show_namespaces},
};

std::pair<int, std::string_view> code_and_message(const HttpReply& reply) {
  if (reply.code == kInstanceNotFound) return {kInstanceNotFound, "instance not found"};
  if (reply.status == 200) return {0, "success"};
  if (reply.status == 403) return {kAccessDenied, "access denied"};
  if (reply.status == 404) return {kResourceNotFound, "resource not found"};
  if (reply.status < 500) return {kInvalidParameter, "parameter validate error"};
  return {kServerError, "server error"};
}

}  // namespace

std::span<const HttpRoute> newer_routes() { return kNewerRoutes; }

HttpReply wrap_result(HttpReply reply) {
  if (reply.content_type == kZipType) return reply;
  Text& body = reply.body;
  if (reply.content_type != kJsonType) body = {to_json(JsonValue(body.head + std::string(body.middle()) + body.tail))};
  const auto [code, message] = code_and_message(reply);
  body.head.insert(0, fmt::format(R"({{"code":{},"message":"{}","data":)", code, message));
  body.tail += '}';
  return {reply.status, std::move(body), kJsonType};
}

}  // namespace warren::registry::nacos
