// Operations that find and move messages, and that diagnose and back up a node.
#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {
namespace {

std::vector<Option> with_filter(std::initializer_list<Option> others) {
  std::vector<Option> options = {
      {.name = "headers",
       .value = "name=value|json",
       .meaning = "only messages with these headers, or properties such as message_id"},
      {.name = "routing_key", .value = "key", .meaning = "only messages with this routing key"},
      {.name = "body", .value = "text", .meaning = "only messages whose body contains this text"},
      {.name = "older_than", .value = "age", .meaning = "by x-death or timestamp; such as 90s, 15m, 2h or 7d"},
      {.name = "newer_than", .value = "age", .meaning = "the opposite of --older-than"}};
  options.insert(options.end(), others);
  return options;
}

Operation job_operation(std::string_view name, std::string_view meaning, std::vector<Argument> arguments,
                        std::string_view banner) {
  return {
      .name = name,
      .meaning = meaning,
      .arguments = std::move(arguments),
      .options = with_filter({{.name = "count", .value = "number", .meaning = "at most this many messages"},
                              {.name = "rate", .value = "number", .meaning = "at most this many messages per second"},
                              {.name = "dry_run", .meaning = "only count the messages"},
                              {.name = "no_wait", .meaning = "do not wait for the end; see list_message_jobs"}}),
      .takes_vhost = true,
      .required_tag = RequiredTag::management,
      .shape = ResultShape::job,
      .banner = banner};
}

std::vector<Operation> job_operations() {
  return {
      job_operation("redrive", "Moves dead letters back to the queues in which they died", {{"queue"}},
                    "Redriving dead letters of queue '{queue}' in vhost '{vhost}' ..."),
      job_operation("move_messages", "Moves ready messages to another queue", {{"queue"}, {"destination"}},
                    "Moving messages from queue '{queue}' to '{destination}' in vhost '{vhost}' ..."),
      job_operation("purge_messages", "Removes the ready messages that match a filter", {{"queue"}},
                    "Purging messages of queue '{queue}' in vhost '{vhost}' ..."),
      {.name = "list_message_jobs",
       .meaning = "Shows the progress of redrive, move_messages and purge_messages",
       .arguments = {{"queue", Presence::optional}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::rows,
       .banner = "Listing message jobs in vhost '{vhost}' ...",
       .columns = {.all = {"queue", "id", "user", "action", "dry_run", "state", "total", "scanned", "done", "skipped",
                           "message"}}},
      {.name = "cancel_message_job",
       .meaning = "Stops the redrive, move_messages or purge_messages of a queue",
       .arguments = {{"queue"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .banner = "Cancelling the job of queue '{queue}' in vhost '{vhost}' ..."},
  };
}

std::vector<Operation> search_operations() {
  return {
      {.name = "browse_queue",
       .meaning = "Shows ready messages of a queue, and changes nothing",
       .arguments = {{"queue"}},
       .options = with_filter(
           {{.name = "count", .value = "number", .meaning = "at most this many messages (20)"},
            {.name = "after", .value = "cursor", .meaning = "continue behind the message with this cursor"},
            {.name = "truncate", .value = "bytes", .meaning = "show only the first bytes of each payload (4096)"}}),
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::tables,
       .banner = "Browsing queue '{queue}' in vhost '{vhost}' ..."},
      {.name = "explain_route",
       .meaning = "Shows which bindings match a message and why other bindings do not, and publishes nothing",
       .arguments = {{"exchange"}, {"routing_key", Presence::optional}},
       .options = {{.name = "headers", .value = "name=value|json", .meaning = "the headers of the message"},
                   {.name = "queue", .value = "queue", .meaning = "leave out bindings to other queues"}},
       .takes_vhost = true,
       .required_tag = RequiredTag::management,
       .shape = ResultShape::report,
       .banner = "Routing through exchange '{exchange}' in vhost '{vhost}' ..."},
  };
}

std::vector<Operation> care_operations() {
  return {
      {.name = "doctor",
       .meaning = "Lists the problems of the cluster with the commands that repair them; fails unless all are notices",
       .required_tag = RequiredTag::monitoring,
       .app = AppState::any,
       .shape = ResultShape::report,
       .banner = "Examining the cluster of node {node} ..."},
      {.name = "cluster_report",
       .meaning = "Shows the links between nodes, what would happen if a node stopped, and recent failovers",
       .required_tag = RequiredTag::monitoring,
       .app = AppState::any,
       .shape = ResultShape::report,
       .banner = "Describing the cluster of node {node} ..."},
      {.name = "backup",
       .meaning = "Lets the node copy its definitions and persistent messages to a new directory, as of one instant",
       .arguments = {{"directory"}},
       .app = AppState::any,
       .shape = ResultShape::report,
       .banner = "Backing up node {node} to {directory} ..."},
      {.name = "restore",
       .meaning =
           "Checks a backup and copies it to the empty data directory of a stopped node; without one, only checks",
       .arguments = {{"directory"}, {"data_directory", Presence::optional}},
       .app = AppState::any,
       .shape = ResultShape::text,
       .by_tool = true},
      {.name = "manual",
       .meaning = "Prints the manual page of this tool, in roff",
       .app = AppState::any,
       .shape = ResultShape::text,
       .by_tool = true},
  };
}

}  // namespace

std::vector<Operation> inspection_operations() {
  return join({search_operations(), job_operations(), care_operations()});
}

}  // namespace warren::manage
