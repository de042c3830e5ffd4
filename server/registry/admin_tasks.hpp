// Translates between the administrative tasks of Nacos clients and the broker's operations.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/protocol/request.hpp"
#include "registry/nacos/http_calls.hpp"
#include "registry/store/store.hpp"

namespace warren::server {

// Returns whether the anonymous user has all permissions in the task's vhost, or in "/" if the task creates a vhost.
// Any client can act as that user, so its tag alone is not enough.
bool is_open_to_anonymous(const registry::nacos::AdminTask& task, const std::string& user,
                          const broker::Catalog& catalog);

// Returns the operation that does the task, or the HTTP reply if there is no operation to run. `user`: an
// administrator, who gets all permissions in a new vhost. `random`: used to name the vhost if the task does not.
Result<manage::OperationRequest, registry::nacos::HttpReply> operation_for(const registry::nacos::AdminTask& task,
                                                                           const std::string& user,
                                                                           const broker::Catalog& catalog,
                                                                           const registry::RegistryStore& store,
                                                                           std::uint64_t random);

// Converts the result of the named operation to a Nacos v1 API reply.
registry::nacos::HttpReply nacos_reply_to(std::string_view operation, const manage::AdminResult& result);

}  // namespace warren::server
