#include "registry/nacos/http_calls.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>

#include "base/limits.hpp"
#include "base/text/url.hpp"
#include "base/text/utf8.hpp"
#include "registry/nacos/newer_routes.hpp"

namespace warren::registry::nacos {
namespace {

// Separate the fields and the records of a long poll.
constexpr char kFieldEnd = '\x02', kRecordEnd = '\x01';
constexpr std::size_t kPolledValuesMax = 10'000;
// A page of values with their content ends after this size.
constexpr std::size_t kPageBytesMax = 8 << 20;

HttpReply reply_ok(const Answer&) { return {200, {"ok"}}; }
HttpReply reply_true(const Answer&) { return json_reply(true); }

// ---- instances ----

Instance read_instance_parameters(Form& form) {
  return {read_address(form), Real::of(form.real("weight", 1)), !form.flag("enabled", form.flag("enable", true)),
          !form.flag("healthy", true), form.metadata("metadata")};
}

Lifetime read_lifetime(Form& form) { return form.flag("ephemeral", true) ? Lifetime::beats : Lifetime::persistent; }

HttpCall register_instance(Form& form) {
  return {Register{{0, read_service(form), read_lifetime(form), {}, {read_instance_parameters(form)}}}, reply_ok};
}

HttpCall deregister_instance(Form& form) {
  return {Deregister{read_service(form), read_lifetime(form), read_address(form)}, reply_ok};
}

HttpCall override_instance(Form& form) {
  return {SetOverride{{0, read_service(form), read_instance_parameters(form)}}, reply_ok};
}

HttpCall get_instance(Form& form) {
  const auto reply = [address = read_address(form)](const Answer& answer) {
    const InstanceList& list = *std::get<ListPtr>(answer);
    const auto found = std::ranges::find(list.instances, address, &Instance::address);
    if (found == list.instances.end()) return unknown_instance_reply();
    return json_reply(JsonMap{{"service", grouped_name(list.service)},
                              {"ip", address.host},
                              {"port", address.port},
                              {"clusterName", address.cluster},
                              {"weight", (*found)->weight.value()},
                              {"healthy", !(*found)->is_unhealthy},
                              {"instanceId", instance_id(list.service, address)},
                              {"metadata", metadata_json((*found)->metadata)}});
  };
  return {GetInstances{read_service(form)}, reply};
}

HttpCall list_instances(Form& form) {
  const ListFormat format = read_list_format(form, "clusters");
  return {GetInstances{read_service(form)}, [format](const Answer& answer) {
            return HttpReply{200, service_info(*std::get<ListPtr>(answer), format), kJsonType};
          }};
}

HttpCall beat(Form& form) {
  Beat call{read_service(form), {}, !form.text("beat").empty()};
  if (call.may_register) {
    const Result<JsonMap, Error> fields = read_object(form.text("beat"));
    Result<Instance, Error> instance = fields ? read_instance(*fields) : fields.error();
    if (instance) call.instance = *std::move(instance);
    if (!instance) form.fail("Param 'beat': " + instance.error().text);
  } else {
    call.instance.address = read_address(form);
  }
  return {std::move(call), [](const Answer& answer) {
            const auto [is_known, interval_ms] = std::get<BeatAnswer>(answer);
            return json_reply(JsonMap{{"clientBeatInterval", interval_ms},
                                      {"code", is_known ? kBeatKnown : kBeatUnknown},
                                      {"lightBeatEnabled", true}});
          }};
}

// ---- services ----

HttpCall list_services(Form& form) {
  if (has_selector(form.text("selector"))) form.fail("Selectors are not supported.", codes::kInvalidSelector);
  Name all = make_name(form.text("namespaceId"), form.text("groupName"), {});
  return {ListServices{std::move(all.vhost), std::move(all.group), read_page(form)}, [](const Answer& answer) {
            const auto& page = std::get<Page<ServiceSummary>>(answer);
            JsonList names;
            for (const ServiceSummary& one : page.items) names.emplace_back(one.service.name);
            return json_reply(JsonMap{{"count", page.total}, {"doms", std::move(names)}});
          }};
}

HttpReply service_reply(const Answer& answer) {
  const InstanceList& list = *std::get<ListPtr>(answer);
  return list.exists ? json_reply(service_json(list)) : unknown_service_reply(list.service);
}

template <Expect kExpect>
HttpCall set_service(Form& form) {
  if (has_selector(form.text("selector"))) form.fail("Selectors are not supported.", codes::kInvalidSelector);
  const ServiceKind kind = form.flag("ephemeral", false) ? ServiceKind::ephemeral : ServiceKind::persistent;
  return {SetService{{0, read_service(form), kExpect == Expect::absent ? kind : ServiceKind::any,
                      Real::of(form.real("protectThreshold", 0)), form.metadata("metadata")},
                     kExpect},
          reply_ok};
}

// ---- values ----

JsonMap value_json(RecordId id, const Value& value) {
  return {{"id", std::to_string(id)},
          {"dataId", value.name.name},
          {"group", value.name.group},
          {"tenant", namespace_of(value.name.vhost)},
          {"md5", value.md5},
          {"type", value.type},
          {"appName", value.application}};
}

JsonMap history_json(const HistoryEntry& entry) {
  JsonMap fields = value_json(entry.id, entry.value);
  fields["opType"] = entry.edit == Edit::created ? "I" : entry.edit == Edit::changed ? "U" : "D";
  fields["srcUser"] = entry.author.user;
  fields["srcIp"] = entry.author.address;
  fields["lastModifiedTime"] = entry.time_ms;
  return fields;
}

HttpCall search_values(Form& form) {
  const SearchValues search = read_search(form);
  form.refuse({"appName", "config_tags"});
  return {search, [range = search.range](const Answer& answer) {
            const auto& page = std::get<Page<ValuePtr>>(answer);
            JsonList items;
            std::size_t bytes = 0;
            for (const ValuePtr& value : page.items) {
              if ((bytes += value->content.size()) > kPageBytesMax)
                return HttpReply{
                    400,
                    {fmt::format("The page is larger than {} MiB; request a smaller pageSize.", kPageBytesMax >> 20)}};
              items.emplace_back(value_json(value->id, *value)).get_object()["content"] = value->content;
            }
            return page_reply(page.total, range, std::move(items));
          }};
}

HttpCall call_of(AdminTask task) { return {.call = IssueToken{}, .reply = reply_true, .admin_task = std::move(task)}; }

HttpCall export_values(Form& form) {
  form.refuse({"appName", "ids"});
  Name pattern = make_name(form.text("tenant"), {}, form.text("dataId"));
  pattern.group = form.text("group");
  return call_of(ArchiveExport{std::move(pattern)});
}

HttpCall import_values(Form& form) {
  std::string if_exists(form.text("policy").empty() ? "abort" : form.text("policy"));
  for (char& letter : if_exists) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  const std::string_view name_space = form.text(form.text("namespace").empty() ? "tenant" : "namespace");
  return call_of(
      ArchiveImport{make_name(name_space, {}, {}).vhost, std::string(form.required("file")), std::move(if_exists)});
}

HttpCall get_value(Form& form) {
  if (form.flag("export", false) || form.flag("exportV2", false)) return export_values(form);
  if (!form.text("search").empty()) return search_values(form);
  form.refuse({"show", "beta"});
  return {GetValue{read_value_name(form)}, [](const Answer& answer) {
            const ValuePtr& value = std::get<ValuePtr>(answer);
            return HttpReply{.body = {.shared = {value, &value->content}},
                             .headers = {{"Content-MD5", value->md5}, {"Config-Type", value->type}}};
          }};
}

HttpCall set_value(Form& form) {
  if (form.flag("import", false)) return import_values(form);
  form.refuse({"tag", "betaIps", "grayName", "encryptedDataKey"});
  Value value = make_value(read_value_name(form), std::string(form.required("content")), form.text("type"));
  value.application = form.text("appName");
  return {SetValue{std::move(value), std::string(form.text("casMd5"))}, reply_true};
}

HttpCall remove_value(Form& form) {
  form.refuse({"tag", "beta", "grayName", "casMd5"});
  return {RemoveValue{read_value_name(form)}, reply_true};
}

HttpCall get_history(Form& form) {
  const std::int64_t id = form.integer("nid", 0);
  if (id <= 0 && form.text("search").empty()) form.fail("Param 'nid' or 'search' is required.");
  const PageRange range = id > 0 ? PageRange() : read_page(form);
  return {GetHistory{read_value_name(form), range, static_cast<RecordId>(id)}, [id, range](const Answer& answer) {
            const auto& page = std::get<Page<HistoryPtr>>(answer);
            JsonList items;
            for (const HistoryPtr& entry : page.items) items.push_back(history_json(*entry));
            if (id == 0) return page_reply(page.total, range, std::move(items));
            items.front().get_object()["content"] = page.items.front()->value.content;
            return json_reply(items.front());
          }};
}

std::string changed_record(const Name& value, std::string_view tenant) {
  std::string record = value.name + kFieldEnd + value.group;
  if (!tenant.empty()) (record += kFieldEnd) += tenant;
  return encode_percent(record + kRecordEnd);
}

HttpCall poll_values(Form& form) {
  constexpr Instant kHoldMin_ms = 10'000, kHoldMax_ms = 120'000, kMargin_ms = 500;
  Listen call;
  Spellings spellings;
  std::vector<std::string> records;
  for (std::string_view rest = form.required("Listening-Configs"); !rest.empty() && !form.error();) {
    std::string_view tenant = take_until(rest, kRecordEnd);
    if (std::ranges::count(tenant, kFieldEnd) < 2) form.fail("Param 'Listening-Configs' has an invalid record.");
    if (records.size() == kPolledValuesMax)
      form.fail(fmt::format("Param 'Listening-Configs' has too many records (limit: {}).", kPolledValuesMax));
    const std::string_view id = take_until(tenant, kFieldEnd);
    const std::string_view group = take_until(tenant, kFieldEnd);
    const std::string_view md5 = take_until(tenant, kFieldEnd);
    call.values.push_back({make_name(tenant, group, id), std::string(md5)});
    records.push_back(changed_record(call.values.back().name, tenant));
    spellings.add(tenant);
  }
  auto reply = [records = std::move(records)](const Answer& answer) {
    HttpReply stale;
    for (const std::size_t i : std::get<StaleValues>(answer).indexes) stale.body.head += records[i];
    return stale;
  };
  const auto reply_to_change = [spellings](const Name& value) {
    HttpReply changed;
    for (const std::string_view tenant : spellings.of(value)) changed.body.head += changed_record(value, tenant);
    return changed;
  };
  const Instant timeout_ms = std::min(form.integer("Long-Pulling-Timeout", 0), kHoldMax_ms);
  const bool holds = timeout_ms > 0 && !form.flag("Long-Pulling-Timeout-No-Hangup", false);
  return {std::move(call), std::move(reply), holds ? std::max(kHoldMin_ms, timeout_ms - kMargin_ms) : 0,
          reply_to_change};
}

// ---- the server ----

HttpCall log_in(Form& form) {
  if (form.text("username").empty()) form.fail("Param 'username' is required.");
  return {IssueToken{}, [](const Answer& answer) {
            const Token& token = std::get<Token>(answer);
            return json_reply(JsonMap{{"accessToken", token.text},
                                      {"tokenTtl", token.lifetime_s},
                                      {"globalAdmin", token.is_administrator},
                                      {"username", token.user}});
          }};
}

constexpr std::string_view kDescriptionSeparator = ": ";

// `id`, `name`: the parameters that have them. Nacos allows letters, digits, '_' and '-' in the id of a new one.
HttpCall change_namespace(Form& form, NamespaceChange::Kind kind, std::string_view id, std::string_view name) {
  constexpr std::size_t kIdBytesMax = 128;
  const bool is_new = kind == NamespaceChange::Kind::create;
  NamespaceChange change{kind, std::string(is_new ? form.text(id) : form.required(id)), {}};
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-'; };
  if (change.vhost.size() > kIdBytesMax || !std::ranges::all_of(change.vhost, is_allowed) || change.vhost == "public")
    form.fail(
        fmt::format("Param '{}' must consist of at most {} letters, digits, '_' and '-', and must not be 'public'.", id,
                    kIdBytesMax),
        codes::kInvalidNamespace);
  if (!name.empty()) change.description = form.required(name);
  if (const std::string_view more = form.text("namespaceDesc"); !more.empty())
    change.description.append(kDescriptionSeparator).append(more);
  return call_of(std::move(change));
}

HttpReply namespaces_reply(const Answer& answer) {
  JsonList all;
  for (const auto& [vhost, values, description] : std::get<Page<Namespace>>(answer).items) {
    const std::size_t name_end = std::min(description.find(kDescriptionSeparator), description.size());
    const std::string name = description.empty() ? vhost : description.substr(0, name_end);
    all.push_back(JsonMap{
        {"namespace", namespace_of(vhost)},
        {"namespaceShowName", vhost == "/" ? "public" : name},
        {"namespaceDesc", description.substr(std::min(name_end + kDescriptionSeparator.size(), description.size()))},
        {"configCount", values},
        {"type", vhost == "/" ? 0 : 2}});
  }
  return json_reply(JsonMap{{"code", 200}, {"data", std::move(all)}});
}

constexpr std::string_view kNoConsole =
    "This port serves the Nacos API of Warren's registry. To browse the registry, use the management UI.";
constexpr std::string_view kStatusUp = R"({"status":"UP"})";
constexpr std::string_view kResultOk = R"({"code":0,"message":"success","data":"ok"})";

constexpr HttpRoute kRoutes[] = {
    {"GET", "/v1/ns/instance/list", list_instances},
    {"PUT", "/v1/ns/instance/beat", beat},
    {"GET", "/v1/ns/instance", get_instance},
    {"POST", "/v1/ns/instance", register_instance},
    {"PUT", "/v1/ns/instance", override_instance},
    {"DELETE", "/v1/ns/instance", deregister_instance},
    {"GET", "/v1/ns/service/list", list_services},
    {"GET", "/v1/ns/service",
     [](Form& form) {
       return HttpCall{GetInstances{read_service(form)}, service_reply};
     }},
    {"POST", "/v1/ns/service", set_service<Expect::absent>},
    {"PUT", "/v1/ns/service", set_service<Expect::present>},
    {"DELETE", "/v1/ns/service",
     [](Form& form) {
       return HttpCall{DeleteService{read_service(form)}, reply_ok};
     }},
    {"GET", "/v1/cs/configs", get_value},
    {"POST", "/v1/cs/configs", set_value},
    {"DELETE", "/v1/cs/configs", remove_value},
    {"POST", "/v1/cs/configs/listener", poll_values},
    {"GET", "/v1/cs/history", get_history},
    {"POST", "/v1/auth/login", log_in},
    {"POST", "/v1/auth/users/login", log_in},
    {"POST", "/v3/auth/user/login", log_in},
    {"GET", "/v1/console/namespaces",
     [](Form&) {
       return HttpCall{ListNamespaces{}, namespaces_reply};
     }},
    {"POST", "/v1/console/namespaces",
     [](Form& form) {
       return change_namespace(form, NamespaceChange::Kind::create, "customNamespaceId", "namespaceName");
     }},
    {"PUT", "/v1/console/namespaces",
     [](Form& form) {
       return change_namespace(form, NamespaceChange::Kind::update, "namespace", "namespaceShowName");
     }},
    {"DELETE", "/v1/console/namespaces",
     [](Form& form) { return change_namespace(form, NamespaceChange::Kind::remove, "namespaceId", {}); }},
    // Health checks of compose files and charts. Many ask for the page of Nacos's console.
    {"GET", "", nullptr, kNoConsole},
    {"GET", "/index.html", nullptr, kNoConsole},
    {"GET", "/actuator/health", nullptr, kStatusUp},
    {"GET", "/actuator/health/readiness", nullptr, kStatusUp},
    {"GET", "/actuator/health/liveness", nullptr, kStatusUp, false},
    {"GET", "/v1/ns/operator/metrics", nullptr, kStatusUp},
    {"GET", "/v1/console/health/readiness", nullptr, "OK"},
    {"GET", "/v1/console/health/liveness", nullptr, "OK", false},
    {"GET", "/v2/console/health/readiness", nullptr, kResultOk},
    {"GET", "/v2/console/health/liveness", nullptr, kResultOk, false},
    {"GET", "/v3/console/health/readiness", nullptr, kResultOk},
    {"GET", "/v3/console/health/liveness", nullptr, kResultOk, false},
    {"GET", "/v3/admin/core/state/readiness", nullptr, kResultOk},
    {"GET", "/v3/admin/core/state/liveness", nullptr, kResultOk, false},
};

ResultCode code_of_refusal(Error::Cause cause) {
  switch (cause) {
    case Error::Cause::unknown_service: return codes::kUnknownService;
    case Error::Cause::service_exists: return codes::kExistingService;
    case Error::Cause::service_has_instances: return codes::kServiceInUse;
    case Error::Cause::other_service_kind: return codes::kServerError;
    case Error::Cause::invalid_weight: return codes::kInvalidWeight;
    case Error::Cause::other: break;
  }
  return codes::kInvalidParameter;
}

}  // namespace

Result<const HttpRoute*, HttpReply> find_route(std::string_view method, std::string_view path) {
  constexpr std::string_view kContext = "/nacos";
  if (!path.starts_with(kContext)) return HttpReply{404, {"All routes start with /nacos."}};
  path.remove_prefix(kContext.size());
  while (path.starts_with("//")) path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  bool has_path = false;
  for (const std::span<const HttpRoute> routes : {std::span<const HttpRoute>(kRoutes), newer_routes()})
    for (const HttpRoute& route : routes) {
      const bool is_check_by_head = method == "HEAD" && route.read == nullptr;
      if (route.path == path && (route.method == method || is_check_by_head)) return &route;
      has_path |= route.path == path;
    }
  if (has_path) return HttpReply{405, {"This route does not support this method."}};
  if (path.starts_with("/v2/") || path.starts_with("/v3/")) return HttpReply{501, {"This route is not supported."}};
  return HttpReply{404, {"This route is not supported."}};
}

bool is_newer_route(const HttpRoute& route) {
  return std::ranges::any_of(newer_routes(), [&route](const HttpRoute& one) { return &one == &route; });
}

Name read_service(Form& form) {
  return service_name(form.text("namespaceId"), form.text("groupName"), form.required("serviceName"));
}

Address read_address(Form& form) {
  const std::string_view cluster = form.text(form.text("clusterName").empty() ? "cluster" : "clusterName");
  const std::string_view host = form.required("ip");
  form.required("port");
  const std::int64_t port = form.integer("port", 0);
  if (port != static_cast<std::uint16_t>(port)) form.fail("Param 'port' must be from 0 to 65535.");
  return {std::string(host), static_cast<std::uint16_t>(port),
          std::string(cluster.empty() ? kDefaultCluster : cluster)};
}

Name read_value_name(Form& form) {
  return make_name(form.text("tenant"), form.required("group"), form.required("dataId"));
}

ListFormat read_list_format(Form& form, std::string_view clusters) {
  ListFormat format{true, std::string(form.text(clusters)), form.flag("healthyOnly", false)};
  if (format.clusters.size() > kClustersBytesMax)
    form.fail(fmt::format("Param '{}' is too long (limit: {} bytes).", clusters, kClustersBytesMax));
  return format;
}

PageRange read_page(Form& form) { return page_range(form.integer("pageNo", 1), form.integer("pageSize", 100)); }

SearchValues read_search(Form& form) {
  const PageRange range = read_page(form);
  Name pattern = make_name(form.text("tenant"), {}, form.text("dataId"));
  pattern.group = form.text("group");
  const bool has_wildcards = form.text("search") == "blur";
  if (!has_wildcards && form.text("search") != "accurate") form.fail("Param 'search' must be accurate or blur.");
  return {std::move(pattern), has_wildcards, range};
}

JsonMap service_json(const InstanceList& list) {
  std::vector<std::string_view> names;
  for (const auto& instance : list.instances) names.push_back(instance->address.cluster);
  std::ranges::sort(names);
  JsonList clusters;
  for (auto at = names.begin(), end = std::unique(names.begin(), names.end()); at != end; ++at)
    clusters.push_back(JsonMap{{"name", *at}, {"healthChecker", JsonMap{{"type", "TCP"}}}, {"metadata", JsonMap()}});
  const ServiceSettings settings = list.settings.value_or(ServiceSettings());
  return {{"namespaceId", list.service.vhost == "/" ? "public" : list.service.vhost},
          {"groupName", list.service.group},
          {"name", list.service.name},
          {"protectThreshold", settings.protect_threshold.value()},
          {"metadata", metadata_json(settings.metadata)},
          {"selector", JsonMap{{"type", "none"}}},
          {"clusters", std::move(clusters)}};
}

HttpReply unknown_service_reply(const Name& service) {
  return error_reply(Error{Status::invalid, fmt::format("service {} does not exist", grouped_name(service)),
                           Error::Cause::unknown_service});
}

HttpReply unknown_instance_reply() { return {404, {"no matched ip found!"}}; }

HttpReply json_reply(const JsonValue& value) { return {200, {to_json(value)}, kJsonType}; }

HttpReply page_reply(std::size_t total, const PageRange& range, JsonList items) {
  const std::size_t size = std::max<std::size_t>(1, range.size);
  return json_reply(JsonMap{{"totalCount", total},
                            {"pageNumber", range.skipped / size + 1},
                            {"pagesAvailable", (total + size - 1) / size},
                            {"pageItems", std::move(items)}});
}

HttpReply error_reply(const Error& error) {
  const std::string text = shortened_text(error.text, limits::kEchoedBytesMax);
  switch (error.status) {
    case Status::unavailable: return {503, {text}};
    case Status::forbidden: return {403, {text}};
    case Status::not_found: return {404, {text}};
    case Status::conflict: return {.status = 500, .body = {text}, .code = codes::kConflict};
    case Status::invalid: return {.status = 400, .body = {text}, .code = code_of_refusal(error.cause)};
    default: return {400, {text}};
  }
}

HttpReply error_reply(const Form& form) {
  return {
      .status = 400, .body = {shortened_text(form.error()->text, limits::kEchoedBytesMax)}, .code = form.error_code()};
}

}  // namespace warren::registry::nacos
