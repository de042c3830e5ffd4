// Creates, renames and deletes the vhosts that Nacos clients know as namespaces.
#pragma once

#include <string>

#include "base/result.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/protocol/request.hpp"
#include "registry/nacos/http_calls.hpp"
#include "registry/store/store.hpp"

namespace warren::server {

// Returns the operation that makes the change, or the reply if there is none. `user`: an administrator, who gets all
// permissions in a new vhost. `random`: for the name of a vhost, if the change has none.
Result<manage::OperationRequest, registry::nacos::HttpReply> namespace_operation(
    const registry::nacos::NamespaceChange& change, const std::string& user, const broker::Catalog& catalog,
    const registry::RegistryStore& store, std::uint64_t random);

}  // namespace warren::server
