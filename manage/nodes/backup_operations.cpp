// Operations that back up and restore a node.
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
  return NodeCommandStep{WriteBackup{folder}};
}

const Operation kBackupOperations[] = {
    {.name = "backup",
     .meaning = "Lets the node copy its definitions and persistent messages to a new directory, as of one instant",
     .arguments = {{"directory"}},
     .app = AppState::any,
     .shape = ResultShape::report,
     .banner = "Backing up node {node} to {directory} ...",
     .run = backup},
    {.name = "restore",
     .meaning = "Checks a backup and copies it to the empty data directory of a stopped node; without one, only checks",
     .arguments = {{"directory"}, {"data_directory", Presence::optional}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
};

}  // namespace

std::span<const Operation> backup_operations() { return kBackupOperations; }

}  // namespace warren::manage
