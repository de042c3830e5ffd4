#include "registry/nacos/grpc_calls.hpp"

#include <algorithm>
#include <utility>

#include "base/limits.hpp"
#include "base/text/utf8.hpp"
#include "registry/nacos/payload.hpp"

namespace warren::registry::nacos {
namespace {

constexpr std::string_view kOnlyWholeValues = "gray and tagged releases and encryption are not supported";

// Another type than text must not be taken for the default namespace.
std::string_view namespace_in(const JsonMap& request, std::string_view key) {
  const JsonValue* value = request.if_contains(key);
  return value == nullptr || value->is_null() || value->is_string() ? text_of(request, key) : "(not a string)";
}

Name service_of(const JsonMap& request) {
  return service_name(namespace_in(request, "namespace"), text_of(request, "groupName"),
                      text_of(request, "serviceName"));
}

Name value_of(const JsonMap& request) {
  return make_name(namespace_in(request, "tenant"), text_of(request, "group"), text_of(request, "dataId"));
}

WriteFields repeat_type(std::string_view type) {
  return [type](const Answer&, ValueCache&) { return fields_of({{"type", type}}); };
}

// ---- services ----

GrpcCall change_instance(const JsonMap& request, Lifetime lifetime) {
  constexpr std::string_view kResponse = "InstanceResponse", kAdd = "registerInstance", kRemove = "deregisterInstance";
  const std::string_view type = text_of(request, "type");
  Result<Instance, Error> instance = read_instance(map_of(request, "instance"));
  if (type == kRemove && lifetime == Lifetime::connection)
    return {kResponse, Call(Deregister{service_of(request)}), repeat_type(kRemove)};
  if (!instance) return {kResponse, instance.error()};
  if (type == kRemove)
    return {kResponse, Call(Deregister{service_of(request), lifetime, instance->address}), repeat_type(kRemove)};
  if (type != kAdd) return {kResponse, invalid("the type must be registerInstance or deregisterInstance")};
  return {kResponse, Call(Register{{0, service_of(request), lifetime, {}, {*std::move(instance)}}}), repeat_type(kAdd)};
}

GrpcCall register_batch(const JsonMap& request) {
  constexpr std::string_view kResponse = "BatchInstanceResponse", kType = "batchRegisterInstance";
  if (text_of(request, "type") != kType) return {kResponse, invalid("the type must be batchRegisterInstance")};
  Registration registration{0, service_of(request)};
  for (const JsonValue& fields : list_of(request, "instances")) {
    Result<Instance, Error> instance =
        fields.is_object() ? read_instance(fields.get_object()) : invalid("an instance must be an object");
    if (!instance) return {kResponse, instance.error()};
    registration.instances.push_back(*std::move(instance));
  }
  if (registration.instances.empty()) return {kResponse, Call(Deregister{registration.service}), repeat_type(kType)};
  return {kResponse, Call(Register{std::move(registration)}), repeat_type(kType)};
}

GrpcCall with_list(std::string_view response, Call call, ListFormat format) {
  if (format.clusters.size() > kClustersBytesMax)
    return {response,
            invalid("the list of clusters is too long (limit: " + std::to_string(kClustersBytesMax) + " bytes)")};
  const auto write = [format](const Answer& answer, ValueCache&) {
    return service_info_field(*std::get<ListPtr>(answer), format);
  };
  return {response, std::move(call), write, std::move(format.clusters)};
}

GrpcCall list_services(const JsonMap& request) {
  if (has_selector(text_of(request, "selector")))
    return {"ServiceListResponse", invalid("selectors are not supported")};
  Name all = service_of(request);
  const PageRange range =
      page_range(integer_of(request, "pageNo").value_or(1), integer_of(request, "pageSize").value_or(0));
  const auto write = [](const Answer& answer, ValueCache&) {
    const auto& page = std::get<Page<ServiceSummary>>(answer);
    JsonList names;
    for (const ServiceSummary& one : page.items) names.emplace_back(one.service.name);
    return fields_of({{"count", page.total}, {"serviceNames", std::move(names)}});
  };
  return {"ServiceListResponse", Call(ListServices{std::move(all.vhost), std::move(all.group), range}), write};
}

// ---- values ----

Text value_fields(const Answer& answer, ValueCache& cache) {
  const ValuePtr& value = std::get<ValuePtr>(answer);
  Text text = fields_of({{"md5", value->md5},
                         {"contentType", value->type},
                         {"lastModified", value->modified_ms},
                         {"encryptedDataKey", ""}});
  text.head += R"(,"content":)";
  text.shared = cache.json_of(value);
  return text;
}

GrpcCall publish(const JsonMap& request) {
  constexpr std::string_view kResponse = "ConfigPublishResponse";
  const JsonMap& more = map_of(request, "additionMap");
  for (const std::string_view key : {"tag", "betaIps", "grayName", "encryptedDataKey"})
    if (!text_of(more, key).empty()) return {kResponse, invalid(std::string(kOnlyWholeValues))};
  Value value = make_value(value_of(request), std::string(text_of(request, "content")), text_of(more, "type"));
  value.application = text_of(more, "appName");
  return {kResponse, Call(SetValue{std::move(value), std::string(text_of(request, "casMd5"))})};
}

GrpcCall remove_value(const JsonMap& request) {
  if (!text_of(request, "tag").empty()) return {"ConfigRemoveResponse", invalid(std::string(kOnlyWholeValues))};
  return {"ConfigRemoveResponse", Call(RemoveValue{value_of(request)})};
}

GrpcCall listen(const JsonMap& request, Spellings& spellings) {
  constexpr std::string_view kResponse = "ConfigChangeBatchListenResponse";
  const JsonValue* on = request.if_contains("listen");
  Listen call{{}, on == nullptr || *on != false};
  std::vector<Name> as_sent;
  for (const JsonValue& context : list_of(request, "configListenContexts")) {
    const JsonMap* fields = context.if_object();
    if (fields == nullptr) return {kResponse, invalid("each entry of configListenContexts must be an object")};
    spellings.add(text_of(*fields, "tenant"));
    call.values.push_back({value_of(*fields), std::string(text_of(*fields, "md5"))});
    as_sent.push_back(call.values.back().name);
    as_sent.back().vhost = text_of(*fields, "tenant");
  }
  auto write = [names = std::move(as_sent)](const Answer& answer, ValueCache&) {
    JsonList changed;
    for (const std::size_t i : std::get<StaleValues>(answer).indexes)
      changed.push_back(JsonMap{{"dataId", names[i].name}, {"group", names[i].group}, {"tenant", names[i].vhost}});
    return fields_of({{"changedConfigs", std::move(changed)}});
  };
  return {kResponse, Call(std::move(call)), std::move(write)};
}

}  // namespace

std::shared_ptr<const std::string> ValueCache::json_of(const ValuePtr& value) {
  if (const auto found = texts_.find(value); found != texts_.end() && !found->second.expired())
    return found->second.lock();
  std::erase_if(texts_, [](const auto& text) { return text.second.expired(); });
  texts_[value] = last_ = std::make_shared<const std::string>(to_json(JsonValue(value->content)));
  return last_;
}

std::optional<GrpcCall> read_grpc_call(std::string_view type, const JsonMap& request, Spellings& spellings) {
  if (type == "InstanceRequest") return change_instance(request, Lifetime::connection);
  if (type == "PersistentInstanceRequest") return change_instance(request, Lifetime::persistent);
  if (type == "BatchInstanceRequest") return register_batch(request);
  if (type == "ServiceQueryRequest")
    return with_list("QueryServiceResponse", GetInstances{service_of(request)},
                     {false, std::string(text_of(request, "cluster")), flag_of(request, "healthyOnly")});
  if (type == "SubscribeServiceRequest")
    return with_list("SubscribeServiceResponse", Subscribe{service_of(request), flag_of(request, "subscribe")},
                     {false, std::string(text_of(request, "clusters"))});
  if (type == "ServiceListRequest") return list_services(request);
  if (type == "ConfigQueryRequest")
    return GrpcCall{"ConfigQueryResponse", Call(GetValue{value_of(request)}), value_fields};
  if (type == "ConfigPublishRequest") return publish(request);
  if (type == "ConfigRemoveRequest") return remove_value(request);
  if (type == "ConfigBatchListenRequest") return listen(request, spellings);
  return std::nullopt;
}

// ---- responses ----

Text fields_of(const JsonMap& object) {
  Text text{to_json(object)};
  text.head.front() = ',';
  text.head.pop_back();
  return text;
}

Text service_info_field(const InstanceList& list, const ListFormat& format) {
  Text text = service_info(list, format);
  text.head.insert(0, R"(,"serviceInfo":)");
  return text;
}

Text success_response(std::string_view type, Text fields) {
  fields.head.insert(0, R"({"resultCode":200,"errorCode":0,"success":true)");
  fields.tail += '}';
  return write_payload(type, std::move(fields));
}

Text error_response(std::string_view type, int code, std::string_view why) {
  return write_payload(type, {to_json(JsonMap{{"resultCode", 500},
                                              {"errorCode", code},
                                              {"success", false},
                                              {"message", shortened_text(why, limits::kEchoedBytesMax)}})});
}

Text error_response(std::string_view type, const Error& error) {
  switch (error.status) {
    case Status::unavailable: return error_response("ErrorResponse", 503, error.text);
    case Status::forbidden: return error_response(type, 403, error.text);
    case Status::not_found: return error_response(type, 300, error.text);
    case Status::conflict: return error_response(type, 500, error.text);
    default: return error_response(type, 400, error.text);
  }
}

}  // namespace warren::registry::nacos
