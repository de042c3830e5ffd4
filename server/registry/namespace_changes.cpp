#include "server/registry/namespace_changes.hpp"

#include <fmt/core.h>

namespace warren::server {

using registry::nacos::HttpReply;
using registry::nacos::NamespaceChange;

Result<manage::OperationRequest, HttpReply> namespace_operation(const NamespaceChange& change, const std::string& user,
                                                                const broker::Catalog& catalog,
                                                                const registry::RegistryStore& store,
                                                                std::uint64_t random) {
  const std::string name = change.vhost.empty() ? fmt::format("{:016x}", random) : change.vhost;
  const broker::VhostDefinition* vhost = catalog.find_vhost(name);
  // Nacos answers like this, so that a script which runs twice does not fail.
  if ((vhost == nullptr) != (change.kind == NamespaceChange::Kind::create)) return HttpReply{200, {"false"}};
  if (change.kind == NamespaceChange::Kind::update)
    return manage::OperationRequest{"update_vhost_metadata", {{"name", name}, {"description", change.description}}};
  if (change.kind == NamespaceChange::Kind::remove) {
    // Nacos deletes only the name, so its users do not expect to lose anything.
    if (catalog.limited_queue_count(vhost->id) != 0 || store.usage_of({name, {}, {}}).bytes != 0)
      return HttpReply{400, {"The namespace has values, services or queues; use warrenctl delete_vhost."}};
    return manage::OperationRequest{"delete_vhost", {{"name", name}}};
  }
  JsonMap file;
  file["vhosts"].emplace_array().emplace_back(JsonMap{{"name", name}, {"description", change.description}});
  file["permissions"].emplace_array().emplace_back(
      JsonMap{{"vhost", name}, {"user", user}, {"configure", ".*"}, {"write", ".*"}, {"read", ".*"}});
  return manage::OperationRequest{"import_definitions", {{"definitions", to_json(file)}}};
}

}  // namespace warren::server
