// Translates between the tasks that a Nacos client gives as an administrator, and the broker's operations.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/protocol/request.hpp"
#include "registry/nacos/http_calls.hpp"
#include "registry/store/store.hpp"

namespace warren::server {

// Any client can be the anonymous user, so its tag alone is not enough. Returns whether it has all permissions in the
// vhost of the task, or in "/" if the task creates one.
bool is_open_to_anonymous(const registry::nacos::AdminTask& task, const std::string& user,
                          const broker::Catalog& catalog);

// Returns the operation that does the task, or the reply if there is none. `user`: an administrator, who gets all
// permissions in a new vhost. `random`: for the name of a vhost, if the task has none.
Result<manage::OperationRequest, registry::nacos::HttpReply> operation_for(const registry::nacos::AdminTask& task,
                                                                           const std::string& user,
                                                                           const broker::Catalog& catalog,
                                                                           const registry::RegistryStore& store,
                                                                           std::uint64_t random);

// Returns the reply of the API v1 for the result of that operation, whose name is the first argument.
registry::nacos::HttpReply nacos_reply_to(std::string_view operation, const manage::AdminResult& result);

}  // namespace warren::server
