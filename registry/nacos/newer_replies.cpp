#include "registry/nacos/newer_replies.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

namespace warren::registry::nacos {
namespace {

// Empty if the reply is no object.
JsonMap reply_fields(const HttpReply& reply) {
  const Result<JsonValue, std::string> value = read_json(reply.body.head);
  return value && value->is_object() ? value->get_object() : JsonMap();
}

void rename_field(JsonMap& fields, std::string_view older, std::string_view newer) {
  JsonValue value = std::move(fields[older]);
  fields.erase(older);
  fields[newer] = std::move(value);
}

// Since Nacos 3 the id of the default namespace is "public". `id`: as v1 shows it.
std::string newer_namespace_id(std::string_view id) { return std::string(id.empty() ? "public" : id); }

// Nacos reports some failures with the status 200, so that only the code distinguishes them from a success.
HttpReply failure_with_status_200(ResultCode code, const JsonValue& data = nullptr) {
  HttpReply reply = json_reply(data);
  reply.code = code;
  return reply;
}

// Changes the reply's object, or each item if it is a page.
void change_items(HttpReply& reply, void (*change)(JsonMap&)) {
  JsonMap fields = reply_fields(reply);
  if (JsonValue* items = fields.if_contains("pageItems")) {
    for (JsonValue& item : items->as_array()) change(item.as_object());
  } else {
    change(fields);
  }
  reply = json_reply(fields);
}

void complete_history_entry(JsonMap& entry) {
  entry["tenant"] = newer_namespace_id(text_of(entry, "tenant"));
  entry["publishType"] = "formal";
  // An entry never changes.
  const JsonValue time = entry["lastModifiedTime"];
  entry["createdTime"] = time;
}

// v1 answers false if the namespace exists.
void refuse_existing_namespace(HttpReply& reply, ResultCode code) {
  if (reply.body.head == "false") reply = {.status = 400, .body = {"The namespace already exists."}, .code = code};
}

ResultCode code_of_status(unsigned status) {
  if (status == 200) return codes::kSuccess;
  if (status == 403) return codes::kAccessDenied;
  if (status == 404) return codes::kNotFound;
  return status < 500 ? codes::kInvalidParameter : codes::kServerError;
}

}  // namespace

HttpReply wrap_result(HttpReply reply) {
  if (reply.content_type == kZipType || !reply.needs_wrapping) return reply;
  Text& body = reply.body;
  if (reply.content_type != kJsonType) body = {to_json(JsonValue(body.head + std::string(body.middle()) + body.tail))};
  const ResultCode code = reply.code.value_or(code_of_status(reply.status));
  body.head.insert(0, fmt::format(R"({{"code":{},"message":"{}","data":)", code.number, code.message));
  body.tail += '}';
  return {reply.status, std::move(body), kJsonType};
}

// ---- from the answer of the registry ----

HttpReply whole_instance_reply(const InstanceList& list, const Address& address) {
  const auto found = std::ranges::find(list.instances, address, &Instance::address);
  if (found == list.instances.end()) return unknown_instance_reply();
  return json_reply(host_json(list, **found, true));
}

HttpReply hosts_reply(const InstanceList& list, const ListFormat& format) {
  const auto is_in_cluster = [&format](const auto& one) { return one->address.cluster == format.clusters; };
  const auto not_found = [](std::string text) {
    return HttpReply{.status = 404, .body = {std::move(text)}, .code = codes::kServerError};
  };
  // A client may ask before the first instance has registered, but an administrator has probably mistyped the name.
  if (format.is_for_administrator && !list.exists) return not_found(unknown_service_reply(list.service).body.head);
  if (format.is_for_administrator && !format.clusters.empty() && std::ranges::none_of(list.instances, is_in_cluster))
    return not_found("the service has no instance in this cluster");
  return {200, {"[", service_info(list, format).shared, "]"}, kJsonType};
}

HttpReply service_details_reply(const Answer& answer) {
  const InstanceList& list = *std::get<ListPtr>(answer);
  if (!list.exists) return unknown_service_reply(list.service);
  JsonMap fields = service_json(list);
  JsonMap clusters;
  for (JsonValue& cluster : fields["clusters"].as_array()) {
    JsonMap& one = cluster.as_object();
    rename_field(one, "name", "clusterName");
    one["useInstancePortForCheck"] = true;
    one["healthyCheckPort"] = 80;  // Nacos's default, which has no effect with the field above
    one["hosts"] = nullptr;
    clusters[text_of(one, "clusterName")] = cluster;
  }
  fields.erase("clusters");
  fields["clusterMap"] = std::move(clusters);
  fields["namespace"] = newer_namespace_id(namespace_of(list.service.vhost));  // the name in Nacos 2
  fields["ephemeral"] = !list.is_persistent;
  fields["selector"].as_object()["contextType"] = "NONE";
  rename_field(fields, "name", "serviceName");
  return json_reply(fields);
}

JsonMap service_summary_json(const ServiceSummary& service) {
  return {{"name", service.service.name},
          {"groupName", service.service.group},
          {"ipCount", service.instances},
          {"healthyInstanceCount", service.healthy}};
}

HttpReply client_value_reply(const Answer& answer) {
  const Value& value = *std::get<ValuePtr>(answer);
  return json_reply(JsonMap{{"resultCode", 200},
                            {"errorCode", 0},
                            {"success", true},
                            {"message", nullptr},
                            {"requestId", nullptr},
                            {"content", value.content},
                            {"contentType", value.type},
                            {"md5", value.md5},
                            {"lastModified", value.modified_ms},
                            {"encryptedDataKey", nullptr},
                            {"tag", nullptr},
                            {"beta", false}});
}

HttpReply value_details_reply(const Answer& answer) {
  const Value& value = *std::get<ValuePtr>(answer);
  JsonMap fields = value_summary_json(value);
  fields["content"] = value.content;
  for (const std::string_view not_stored : {"desc", "configTags", "encryptedDataKey", "createUser", "createIp"})
    fields[not_stored] = nullptr;
  return json_reply(fields);
}

JsonMap value_summary_json(const Value& value) {
  return {{"id", std::to_string(value.id)},
          {"namespaceId", newer_namespace_id(namespace_of(value.name.vhost))},
          {"groupName", value.name.group},
          {"dataId", value.name.name},
          {"md5", value.md5},
          {"type", value.type},
          {"appName", value.application},
          {"createTime", nullptr},  // not stored
          {"modifyTime", value.modified_ms}};
}

// ---- from the reply of v1 ----

void only_data(HttpReply& reply) { reply = json_reply(reply_fields(reply)["data"]); }

void without_wrapping(HttpReply& reply) { reply.needs_wrapping = false; }

void beat_code(HttpReply& reply) {
  const bool is_known = integer_of(reply_fields(reply), "code") == kBeatKnown;
  reply = is_known ? json_reply("ok") : failure_with_status_200(codes::kUnknownInstance);
}

void instance_fields(HttpReply& reply) {
  change_items(reply, [](JsonMap& fields) { rename_field(fields, "service", "serviceName"); });
}

void service_names(HttpReply& reply) {
  change_items(reply, [](JsonMap& fields) { rename_field(fields, "doms", "services"); });
}

void history_fields_v2(HttpReply& reply) { change_items(reply, complete_history_entry); }

void history_fields_v3(HttpReply& reply) {
  change_items(reply, [](JsonMap& entry) {
    complete_history_entry(entry);
    rename_field(entry, "group", "groupName");
    rename_field(entry, "tenant", "namespaceId");
    rename_field(entry, "createdTime", "createTime");
    rename_field(entry, "lastModifiedTime", "modifyTime");
  });
}

void namespace_fields(HttpReply& reply) {
  JsonMap fields = reply_fields(reply);
  for (JsonValue& item : fields["data"].as_array()) {
    JsonMap& one = item.as_object();
    one["namespace"] = newer_namespace_id(text_of(one, "namespace"));
    one["quota"] = 200;  // Nacos shows this number for every namespace, whatever its limits are
  }
  reply = json_reply(fields["data"]);
}

void namespace_creation_v2(HttpReply& reply) { refuse_existing_namespace(reply, codes::kInvalidNamespace); }

void namespace_creation_v3(HttpReply& reply) { refuse_existing_namespace(reply, codes::kExistingNamespace); }

// v1 answers false if the namespace was already absent.
void namespace_removal(HttpReply& reply) { reply = json_reply(true); }

// ---- from an error of v1 ----

void override_error(HttpReply& reply) {
  if (reply.code == codes::kUnknownService) reply.code = codes::kInstanceError;
}

void client_value_error(HttpReply& reply) {
  if (reply.status == 404) reply = failure_with_status_200(codes::kNotFound);
}

void import_error(HttpReply& reply) {
  if (reply.code == codes::kUnknownNamespace || reply.code == codes::kInvalidArchive)
    reply = failure_with_status_200(*reply.code, JsonMap{{"succCount", 0}, {"reason", reply.body.head}});
}

}  // namespace warren::registry::nacos
