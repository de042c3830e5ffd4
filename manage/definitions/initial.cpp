#include "manage/definitions/initial.hpp"

#include <fmt/core.h>

#include <optional>
#include <utility>

#include "base/password.hpp"
#include "manage/definitions/import_run.hpp"
#include "manage/protocol/names.hpp"

namespace warren::manage {
namespace {

// Catalogs give this id to their first node.
constexpr NodeId kFirstNode{1};

}  // namespace

Result<std::vector<broker::Command>, std::string> initial_definitions(const std::vector<DefinitionsFile>& files,
                                                                      ShardIndex shards, std::uint32_t salt,
                                                                      const AdminRules& rules) {
  // Has the ids that the cluster's catalog will assign.
  broker::Catalog catalog;
  std::vector<broker::Command> all;
  for (const DefinitionsFile& file : files) {
    auto commands = read_definitions(file.text, {.catalog = catalog, .salt = salt, .rules = rules});
    if (!commands) return fmt::format("definitions file {}: {}", file.path, commands.error());
    ImportRun run(*std::move(commands), {kFirstNode, shards}, salt);
    while (!run.is_finished())
      for (broker::Command& command : run.take(catalog)) {
        const auto applied = catalog.apply(command);
        run.on_reply(applied ? std::nullopt : std::optional(applied.error()));
        all.push_back(std::move(command));
      }
    if (!run.error().empty()) return fmt::format("definitions file {}: {}", file.path, run.error());
  }
  return all;
}

std::vector<OperationRequest> import_requests(const std::vector<DefinitionsFile>& files, bool skip_if_unchanged,
                                              const broker::Catalog& catalog) {
  std::vector<OperationRequest> requests;
  for (const DefinitionsFile& file : files) requests.push_back({"import_definitions", {{"definitions", file.text}}});
  if (!skip_if_unchanged) return requests;
  std::string hash;
  for (const DefinitionsFile& file : files) hash = hash_password(hash + file.text, 0);
  const std::string value = to_json(JsonValue(hash));
  const auto* stored = broker::find_parameter(catalog.parameters(VhostId()), {}, names::kImportedHash);
  if (stored != nullptr && stored->value == value) return {};
  requests.push_back({"set_global_parameter", {{"name", names::kImportedHash}, {"value", value}}});
  return requests;
}

}  // namespace warren::manage
