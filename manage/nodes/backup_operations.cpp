// Operations that back up and restore a cluster or a node.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "base/base64.hpp"
#include "broker/queue/storage/message_codec.hpp"
#include "broker/session/session_state.hpp"
#include "manage/core/operation_table.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {
namespace {

// The node creates the directory with its own rights, which users of the HTTP API do not have.
RequestStep backup(const JsonMap& arguments, const AdminContext& context) {
  if (!context.user->is_operator())
    return AdminResult(AdminError{
        "backups can only be started on the node's host, not over HTTP", kUnavailable, "not_authorised", {}});
  const std::string directory = text_in(arguments, "directory");
  if (!directory.starts_with('/')) return AdminResult(invalid_argument("the directory must be an absolute path"));
  const WriteBackup command{directory, flag_of(arguments, "node_only"), flag_of(arguments, "skip_unavailable")};
  if (command.is_node_only && command.skips_unavailable)
    return AdminResult(invalid_argument("--skip-unavailable has no effect with --node-only"));
  return NodeCommandStep{command};
}

RequestStep list_backups(const JsonMap& arguments, const AdminContext&) {
  const auto select_columns = [](Rows rows, const JsonMap& wanted, const AdminContext&) {
    for (Row& row : rows) {
      JsonMap cells;
      for (const JsonValue& column : list_of(wanted, "columns"))
        cells[column.as_string()] = std::move(row.cells[column.as_string()]);
      row.cells = std::move(cells);
    }
    return rows_result(std::move(rows));
  };
  return ShardQueryStep{.query = {QueryKind::backups, {}, {}}, .next_step = select_columns, .arguments = arguments};
}

// A confirm with `multiple` covers all earlier messages that have none yet.
std::size_t count_accepted(const AmqpReplies& replies) {
  std::map<std::uint64_t, bool> is_accepted;  // by delivery tag
  const auto note = [&](const auto& confirm, bool is_ack) {
    for (std::uint64_t tag = confirm.multiple ? 1 : confirm.delivery_tag; tag <= confirm.delivery_tag; ++tag)
      is_accepted.try_emplace(tag, is_ack);
  };
  for (const AmqpReply& reply : replies) {
    if (amqp::BasicAck ack; reply.id == ack.id && amqp::decode(reply.arguments, ack) == amqp::DecodeStatus::ok)
      note(ack, true);
    if (amqp::BasicNack nack; reply.id == nack.id && amqp::decode(reply.arguments, nack) == amqp::DecodeStatus::ok)
      note(nack, false);
  }
  return static_cast<std::size_t>(std::ranges::count_if(is_accepted, [](const auto& one) { return one.second; }));
}

AdminResult were_all_accepted(const AmqpReplies& replies, const JsonMap&) {
  if (std::ranges::count(replies, amqp::BasicNack::id, &AmqpReply::id) == 0) return JsonValue();
  return AdminError{"the queue rejected messages because it is full or unavailable", kUnavailable, "refused",
                    JsonMap{{"accepted", count_accepted(replies)}}};
}

// The messages keep their exchange, routing key and user id, for which no permission is checked.
RequestStep restore_messages(const JsonMap& arguments, const AdminContext& context) {
  if (!context.user->is_operator())
    return AdminResult(AdminError{
        "messages can only be restored on a node's host, not over HTTP", kUnavailable, "not_authorised", {}});
  const std::string_view queue = text_of(arguments, "queue");
  if (queue.size() > warren::limits::kShortStringBytesMax)
    return AdminResult(invalid_argument(
        fmt::format("the queue name must be at most {} bytes long", warren::limits::kShortStringBytesMax)));
  AmqpStep step{{}, vhost_in(arguments), were_all_accepted};
  step.changes_definitions = true;
  step.task.is_migration = true;
  step.task.step().send(amqp::QueueDeclare{.queue = queue, .passive = true});
  step.task.step().send(amqp::ConfirmSelect{});
  step.task.step();

  const std::string batch = decode_base64(text_of(arguments, "messages")).value_or("");
  broker::VarintReader reader(batch);
  for (std::size_t count = 0; count == 0 || !reader.at_end(); ++count) {
    broker::MessageParts message;
    if (count == limits::kRestoredMessagesMax || !broker::read_whole_message(reader, message))
      return AdminResult(invalid_argument("the messages are not a valid batch as sent by restore_queue"));
    const std::uint16_t death = message.traits.dead_lettered ? broker::session::kDeadLetterTicket : 0;
    step.task.publish({.ticket = static_cast<std::uint16_t>(broker::session::kRedeliveredTicket | death),
                       .exchange = message.exchange,
                       .routing_key = message.routing_key},
                      message.properties, message.body);
  }
  return step;
}

constexpr Option kRestoreToVhost{
    .name = "to_vhost", .value = "vhost", .meaning = "restore into this virtual host instead"};
constexpr Option kRestoreAppends{.name = "append", .meaning = "append the messages to a queue that is not empty"};
constexpr Option kRestoreDryRun{.name = "dry_run", .meaning = "only list what would be restored"};

const Operation kBackupOperations[] = {
    {.name = "backup",
     .meaning = "Writes the definitions and the messages of all durable queues to a new directory on the node's host",
     .arguments = {{"directory"}},
     .options = {{.name = "node_only",
                  .meaning = "copy only this node's data, to restore it as the same cluster member"},
                 {.name = "skip_unavailable",
                  .meaning = "skip the messages of unavailable queues, and list those queues"}},
     .app = AppState::any,
     .shape = ResultShape::report,
     .banner = "Writing a backup to {directory} on node {node} ...",
     .run = backup},
    {.name = "list_backups",
     .meaning = "Lists the backups in the backup.directory of each node, the newest first",
     .arguments = {{"columns", Presence::rest}},
     .app = AppState::any,
     .shape = ResultShape::rows,
     .banner = "Listing backups ...",
     .columns = {"node", "path", nullable("created_at"), nullable(integer_column("age_s")), integer_column("bytes"),
                 nullable("kind"), "state", nullable("restore_command"), nullable("restore_queue_command"),
                 nullable("error")},
     .shown = {"node", "path", "created_at", "bytes", "state"},
     .run = list_backups,
     .routes = {{"GET", "/api/backups", respond_plain_list}}},
    {.name = "restore",
     .meaning = "Verifies a backup and copies it to an empty data directory; if none is given, shows the backup's time "
                "and queues",
     .arguments = {{"directory"}, {"data_directory", Presence::optional}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "restore_queue",
     .meaning = "Restores a queue into the running cluster from a backup or from a stopped node's data directory",
     .arguments = {{"directory"}, {"queue"}},
     .options = {{.name = "to_queue", .value = "queue", .meaning = "restore under this name, and without bindings"},
                 kRestoreToVhost,
                 kRestoreAppends,
                 kRestoreDryRun},
     .takes_vhost = true,
     .shape = ResultShape::rows,
     .banner = "Restoring queue '{queue}' in vhost '{vhost}' from {directory} ...",
     .columns = {"vhost", "name", "action", "messages"},
     .run = kRunByTool},
    {.name = "restore_vhost",
     .meaning = "Restores all durable queues and exchanges of a virtual host, like restore_queue",
     .arguments = {{"directory"}, {"name"}},
     .options = {kRestoreToVhost, kRestoreAppends, kRestoreDryRun},
     .shape = ResultShape::rows,
     .banner = "Restoring vhost '{name}' from {directory} ...",
     .columns = {"vhost", "name", "action", "messages"},
     .run = kRunByTool},
    // `messages`: a sequence of broker::append_message(), in base64.
    {.name = "restore_messages",
     .meaning = "Adds one encoded batch of messages to a queue; used by restore_queue and restore_vhost",
     .arguments = {{"queue"}, {"messages"}},
     .takes_vhost = true,
     .adds = Adds::messages,
     .run = restore_messages},
};

}  // namespace

std::span<const Operation> backup_operations() { return kBackupOperations; }

}  // namespace warren::manage
