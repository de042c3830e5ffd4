#include "server/registry/admin_tasks.hpp"

#include <fmt/core.h>

#include "base/base64.hpp"

namespace warren::server {
namespace {

using registry::nacos::HttpReply;
using registry::nacos::json_reply;
using registry::nacos::NamespaceChange;

Result<manage::OperationRequest, HttpReply> namespace_operation(const NamespaceChange& change, const std::string& user,
                                                                const broker::Catalog& catalog,
                                                                const registry::RegistryStore& store,
                                                                std::uint64_t random) {
  const std::string name = change.vhost.empty() ? fmt::format("{:016x}", random) : change.vhost;
  const broker::VhostDefinition* vhost = catalog.find_vhost(name);
  // Nacos answers like this, so that a script which runs twice does not fail.
  if ((vhost == nullptr) != (change.kind == NamespaceChange::Kind::create)) return json_reply(false);
  if (change.kind == NamespaceChange::Kind::update)
    return manage::OperationRequest{"update_vhost_metadata", {{"name", name}, {"description", change.description}}};
  if (change.kind == NamespaceChange::Kind::remove) {
    // Nacos deletes only the name, so its users do not expect to lose anything.
    if (catalog.limited_queue_count(vhost->id) != 0 || store.usage_of({name, {}, {}}).bytes != 0)
      return HttpReply{400, {"The namespace still contains configs, services or queues; use warrenctl delete_vhost."}};
    return manage::OperationRequest{"delete_vhost", {{"name", name}}};
  }
  JsonMap file;
  file["vhosts"].emplace_array().emplace_back(JsonMap{{"name", name}, {"description", change.description}});
  file["permissions"].emplace_array().emplace_back(
      JsonMap{{"vhost", name}, {"user", user}, {"configure", ".*"}, {"write", ".*"}, {"read", ".*"}});
  return manage::OperationRequest{"import_definitions", {{"definitions", to_json(file)}}};
}

JsonList nacos_names(const JsonList& values) {
  JsonList names;
  for (const JsonValue& value : values)
    names.emplace_back(
        JsonMap{{"group", text_of(value.as_object(), "group")}, {"dataId", text_of(value.as_object(), "name")}});
  return names;
}

HttpReply import_reply(const JsonMap& summary, const JsonList& conflicts) {
  JsonList others;
  for (const JsonValue& path : list_of(summary, "other_files")) others.emplace_back(JsonMap{{"itemName", path}});
  JsonMap data{{"succCount", integer_of(summary, "imported").value_or(0)},
               {"skipCount", list_of(summary, "skipped").size()}};
  if (!list_of(summary, "skipped").empty()) data["skipData"] = nacos_names(list_of(summary, "skipped"));
  if (!conflicts.empty()) data["failData"] = nacos_names(conflicts);
  if (!others.empty()) {
    data["unrecognizedCount"] = others.size();
    data["unrecognizedData"] = std::move(others);
  }
  return json_reply(
      JsonMap{{"code", 200}, {"message", conflicts.empty() ? "imported" : "aborted"}, {"data", std::move(data)}});
}

std::string_view guarded_vhost(const registry::nacos::AdminTask& task) {
  if (const auto* in = std::get_if<registry::nacos::ArchiveImport>(&task)) return in->vhost;
  if (const auto* out = std::get_if<registry::nacos::ArchiveExport>(&task)) return out->pattern.vhost;
  const auto& change = std::get<NamespaceChange>(task);
  return change.kind == NamespaceChange::Kind::create ? std::string_view("/") : change.vhost;
}

}  // namespace

bool is_open_to_anonymous(const registry::nacos::AdminTask& task, const std::string& user,
                          const broker::Catalog& catalog) {
  const broker::VhostDefinition* vhost = catalog.find_vhost(guarded_vhost(task));
  const broker::PermissionDefinition* granted = vhost == nullptr ? nullptr : catalog.find_permission(vhost->id, user);
  return granted != nullptr && granted->configure == ".*" && granted->write == ".*" && granted->read == ".*";
}

Result<manage::OperationRequest, HttpReply> operation_for(const registry::nacos::AdminTask& task,
                                                          const std::string& user, const broker::Catalog& catalog,
                                                          const registry::RegistryStore& store, std::uint64_t random) {
  if (const auto* in = std::get_if<registry::nacos::ArchiveImport>(&task))
    return manage::OperationRequest{
        "import_configs", {{"vhost", in->vhost}, {"archive", encode_base64(in->zip)}, {"if_exists", in->if_exists}}};
  if (const auto* out = std::get_if<registry::nacos::ArchiveExport>(&task))
    return manage::OperationRequest{
        "export_configs", {{"vhost", out->pattern.vhost}, {"group", out->pattern.group}, {"name", out->pattern.name}}};
  return namespace_operation(std::get<NamespaceChange>(task), user, catalog, store, random);
}

HttpReply nacos_reply_to(std::string_view operation, const manage::AdminResult& result) {
  if (!result) {
    const manage::AdminError& error = result.error();
    // Nacos reports an aborted import with status 200.
    if (error.kind == "config_exists") return import_reply({}, error.details.as_array());
    const bool is_invalid = error.code == manage::kDataError || error.code == manage::kUsage;
    HttpReply reply{is_invalid ? 400u : 503u, {error.message}};
    if (error.kind == "no_such_vhost") reply.code = registry::nacos::codes::kUnknownNamespace;
    if (error.kind == "bad_archive") reply.code = registry::nacos::codes::kInvalidArchive;
    return reply;
  }
  if (operation == "import_configs") return import_reply(result->as_object(), {});
  if (operation != "export_configs") return json_reply(true);
  return {.body = {decode_base64(text_of(result->as_object(), "archive")).value()},
          .content_type = registry::nacos::kZipType,
          .headers = {{"Content-Disposition", "attachment;filename=nacos_config_export.zip"}}};
}

}  // namespace warren::server
