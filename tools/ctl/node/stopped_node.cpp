#include "tools/ctl/node/stopped_node.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <map>
#include <system_error>

#include "cluster/membership/removal_loss.hpp"
#include "manage/core/errors.hpp"
#include "manage/local/boot_request.hpp"
#include "tools/ctl/restore/saved_data.hpp"

namespace warren::ctl {
namespace {

using cluster::MembershipErrorKind;

manage::AdminError stopped_node_error(std::string text) {
  return {std::move(text), manage::kUnavailable, "data_dir_not_found", {}};
}

void add_subdirectories(const std::string& parent, std::vector<std::string>& found) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(parent, error), end; !error && at != end; at.increment(error))
    found.push_back(at->path().string());
}

// The tool completes a name with the short host name, and scripts call the default node "rabbit".
bool is_same_node(const std::string& named, const std::string& stored) {
  const bool is_default = named.starts_with("rabbit@") && stored == manage::default_node_name();
  return stored == named || stored.starts_with(named + '.') || is_default;
}

Result<manage::ForgottenNode, manage::AdminError> check_forget(const JsonMap& arguments, const SavedData& saved) {
  const broker::NodeDefinition* node = saved.catalog().find_node(text_of(arguments, "member"));
  if (node == nullptr) return manage::admin_error(cluster::membership_error(MembershipErrorKind::not_a_cluster_node));
  if (node->name == saved.identity().name)
    return manage::invalid_argument("a node cannot forget itself; run the command on a node that stays in the cluster");
  const auto loss = cluster::loss_by_offline_removal(saved.catalog(), node->id);
  if (loss && !flag_of(arguments, "accept_loss")) return manage::admin_error(*loss);
  return manage::ForgottenNode{node->id, node->incarnation};
}

}  // namespace

std::vector<std::string> possible_data_directories(manage::GetEnv environment) {
  if (const char* named = environment("RABBITMQ_MNESIA_DIR"); named != nullptr && *named != 0) return {named};
  std::vector<std::string> found;
  if (const char* base = environment("RABBITMQ_MNESIA_BASE"); base != nullptr && *base != 0) {
    add_subdirectories(base, found);
    if (!found.empty()) return found;
  }
  for (const std::string& run_dir : manage::run_directories(environment))
    if (manage::is_private(run_dir))
      for (std::string& recorded : manage::recorded_data_directories(run_dir)) found.push_back(std::move(recorded));
  found.insert(found.end(), {"/var/lib/warren", "var"});
  add_subdirectories("/var/lib/rabbitmq/mnesia", found);
  return found;
}

Result<std::string, manage::AdminError> find_data_directory(const std::string& node,
                                                            const std::vector<std::string>& possible) {
  std::map<std::string, std::string> names;  // of the nodes, by directory
  for (const std::string& directory : possible) {
    const std::string name = read_saved_identity(directory).name;
    std::error_code ignored;
    if (!name.empty() && (node.empty() || is_same_node(node, name)))
      names.emplace(std::filesystem::weakly_canonical(directory, ignored).string(), name);
  }
  if (names.size() == 1) return names.begin()->first;
  if (const std::string other = possible.size() == 1 ? read_saved_identity(possible.front()).name : "";
      names.empty() && !other.empty())
    return stopped_node_error(fmt::format("{} belongs to node {}, not to node {}", possible.front(), other, node));
  if (names.empty())
    return stopped_node_error(fmt::format(
        "the node is not running, and no data directory of {} was found. Run the command on the node's host, as root "
        "or as the node's user, and pass the directory with --data-dir",
        node.empty() ? "a node" : "node " + node));
  std::string text = "the node is not running, and there are several data directories. Select one with --data-dir:";
  for (const auto& [directory, name] : names) text += fmt::format("\n  {} (node {})", directory, name);
  return stopped_node_error(std::move(text));
}

manage::AdminResult run_on_stopped_node(const manage::OperationRequest& request, const std::string& data_dir) {
  const SavedIdentity identity = read_saved_identity(data_dir);
  if (is_in_use(data_dir))
    return manage::invalid_argument(
        fmt::format("node {} is running in {}; select it with -n, and omit --data-dir", identity.name, data_dir));
  if (!identity.is_disc)
    return manage::invalid_argument(fmt::format(
        "node {} is not a disc node, so it cannot start alone; run the command on a disc node", identity.name));
  manage::BootRequest boot;
  std::string text = fmt::format("At its next start, node {} will not wait for the other nodes", identity.name);
  if (request.operation == "forget_cluster_node") {
    const auto saved = SavedData::open(data_dir);
    if (!saved) return manage::invalid_argument(saved.error());
    const auto forgotten = check_forget(request.arguments, **saved);
    if (!forgotten) return forgotten.error();
    boot.forgotten.push_back(*forgotten);
    text += fmt::format(", and will remove node {}", text_of(request.arguments, "member"));
  }
  if (const auto added = manage::add_boot_request(data_dir, boot); !added)
    return manage::AdminError{added.error(), manage::kUnavailable, "failed", {}};
  return JsonValue(text + '.');
}

}  // namespace warren::ctl
