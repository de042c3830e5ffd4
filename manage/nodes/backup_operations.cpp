// Operations that back up and restore a cluster or a node.
#include "manage/core/operation_table.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

// The node creates the folder with its own rights, which users of the HTTP API do not have.
RequestStep backup(const JsonMap& arguments, const AdminContext& context) {
  if (!context.user.empty())
    return AdminResult(
        AdminError{"backups are made on the node's host, not over HTTP", kUnavailable, "not_authorised", {}});
  const std::string folder = text_in(arguments, "directory");
  if (!folder.starts_with('/')) return AdminResult(invalid_argument("the directory must be an absolute path"));
  const WriteBackup command{folder, flag_of(arguments, "node_only"), flag_of(arguments, "skip_unavailable")};
  if (command.is_node_only && command.skips_unavailable)
    return AdminResult(invalid_argument("--skip-unavailable has no effect with --node-only"));
  return NodeCommandStep{command};
}

const Operation kBackupOperations[] = {
    {.name = "backup",
     .meaning = "Writes the definitions and the messages of all durable queues to a new directory on the node's host",
     .arguments = {{"directory"}},
     .options = {{.name = "node_only", .meaning = "copy only this node's data, to restore it as the same member"},
                 {.name = "skip_unavailable",
                  .meaning = "leave out the messages of unavailable queues, and name them"}},
     .app = AppState::any,
     .shape = ResultShape::report,
     .banner = "Writing a backup to {directory} on node {node} ...",
     .run = backup},
    {.name = "restore",
     .meaning = "Checks a backup and copies it to an empty data directory; without one, lists its time and queues",
     .arguments = {{"directory"}, {"data_directory", Presence::optional}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
};

}  // namespace

std::span<const Operation> backup_operations() { return kBackupOperations; }

}  // namespace warren::manage
