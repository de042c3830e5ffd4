// The definitions in the files that the configuration names.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/admin_rules.hpp"
#include "manage/protocol/request.hpp"

namespace warren::manage {

struct DefinitionsFile {
  std::string path;
  std::string text;
};

// Returns the commands that create the files' definitions, in file order, in an empty catalog. The queues are owned by
// the cluster's first node, which has `shards` shards and is added after these commands. A file may refer to
// definitions in earlier files. The error names the file.
Result<std::vector<broker::Command>, std::string> initial_definitions(const std::vector<DefinitionsFile>& files,
                                                                      ShardIndex shards, std::uint32_t salt,
                                                                      const AdminRules& rules = kNoAdminRules);

// Returns the requests that import the files into a running cluster, in this order. With `skip_if_unchanged` the last
// request stores the hash of the files, and no requests are returned if the catalog already contains that hash.
std::vector<OperationRequest> import_requests(const std::vector<DefinitionsFile>& files, bool skip_if_unchanged,
                                              const broker::Catalog& catalog);

}  // namespace warren::manage
