// Reads and imports the definitions files that the configuration names.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "manage/definitions/initial.hpp"
#include "server/settings/settings.hpp"

namespace warren::server {

class AdminGateway;

// Reads a file, or the files *.json of a directory in order of their names. The error names the file that cannot be
// read.
Result<std::vector<manage::DefinitionsFile>, std::string> read_definitions_files(const std::string& path);

// The definitions of a new cluster: those of the files, or else the default user and vhost.
Result<std::vector<broker::Command>, std::string> first_definitions(const Settings& settings, ShardIndex shards);

// Imports the configured files, then calls `done`. An error is logged and ends the import, without stopping the node,
// because the cluster already has definitions. Runs on the thread of the first shard. Requires: the gateway outlives
// the import.
void import_definitions_files(const Settings& settings, const broker::Catalog& catalog, AdminGateway& gateway,
                              std::function<void()> done);

}  // namespace warren::server
