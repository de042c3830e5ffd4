// Commands that read or write files: definitions, configuration values and backups.
#include <fmt/core.h>

#include "base/base64.hpp"
#include "manage/protocol/limits.hpp"
#include "tools/ctl/command.hpp"
#include "tools/ctl/restore/restore.hpp"

namespace warren::ctl {
namespace {

using manage::limits::kDefinitionsBytesMax;

manage::AdminError file_error(const FileContent& file) {
  return {file.error().text, manage::kDataError, "bad_file", {}};
}

// Returns a line such as "Created queues: 2, bindings: 1", or nothing if there are no counts.
std::string counts_line(std::string_view label, const JsonMap& counts) {
  std::string line;
  for (const auto& [kind, count] : counts)
    line += fmt::format("{} {}: {}", line.empty() ? label : ",", std::string_view(kind), to_json(count));
  return line;
}

}  // namespace

int CommandRun::export_definitions() {
  JsonMap arguments = invocation_.arguments;
  const std::string file(text_of(arguments, "file"));
  arguments.erase("file");
  const bool to_file = !file.empty() && file != "-";
  if (to_file) print_progress(fmt::format("Exporting definitions in JSON to a file at \"{}\" ...", file));
  show_waiting("Exporting definitions");
  auto answer = client_.send_request({"export_definitions", std::move(arguments)}, timeout_ms());
  if (!answer) return print_error(answer.error());
  if (!*answer) return print_error(answer->error());
  const auto* text = (*answer)->if_string();
  if (text == nullptr) return print_error("Error:\nthe node sent no definitions", manage::kUnavailable);
  if (!to_file) {
    environment_.out(*text);
    return manage::kOk;
  }
  if (environment_.write_file(file, *text)) return manage::kOk;
  return print_error(fmt::format("Error:\ncannot write file '{}'", file), manage::kDataError);
}

int CommandRun::import_definitions() {
  JsonMap arguments = invocation_.arguments;
  const std::string file(text_of(arguments, "definitions"));
  const bool from_file = !file.empty() && file != "-";
  print_progress(from_file ? fmt::format("Importing definitions in JSON from a file at \"{}\" ...", file)
                           : "Importing definitions in JSON from standard input ...");
  const FileContent text = environment_.read_text(from_file ? file : "-", kDefinitionsBytesMax);
  if (!text) return print_error(file_error(text));
  arguments["definitions"] = *text;
  show_waiting(fmt::format("Importing {} bytes of definitions", text->size()));
  auto answer = client_.send_request({"import_definitions", std::move(arguments)}, timeout_ms());
  if (!answer) return print_error(answer.error());
  if (!*answer) return print_error(answer->error());
  const JsonValue report = **answer;
  print_warnings(**answer);
  if (!report.is_object()) return manage::kOk;
  if (invocation_.common.format == Format::json) print(report);
  for (const auto& [key, label] :
       {std::pair{"created", "Created"}, std::pair{"replaced", "Replaced"}, std::pair{"existing", "Already existing"}})
    if (const std::string line = counts_line(label, map_of(report.get_object(), key)); !line.empty())
      print_progress(line);
  return manage::kOk;
}

int CommandRun::check_definitions() {
  const std::string file(text_of(invocation_.arguments, "definitions"));
  const FileContent text = environment_.read_text(file.empty() ? "-" : file, kDefinitionsBytesMax);
  if (!text) return print_error(file_error(text));
  return request_and_print({{"definitions", *text}});
}

int CommandRun::set_config() {
  JsonMap arguments = invocation_.arguments;
  if (!arguments.contains("content") || text_of(arguments, "content") == "-") {
    const FileContent bytes = environment_.read_file("-", kDefinitionsBytesMax);
    if (!bytes) return print_error(file_error(bytes));
    arguments["content"] = *bytes;
  }
  // Applications get the content with its own line ends. But the JSON of the request would replace invalid bytes.
  if (const FileContent text = to_user_text(std::string(text_of(arguments, "content")), "the content"); !text)
    return print_error(file_error(text));
  return request_and_print(std::move(arguments));
}

int CommandRun::import_configs() {
  JsonMap arguments = invocation_.arguments;
  const std::string file(text_of(arguments, "archive"));
  const FileContent zip = environment_.read_file(file, kDefinitionsBytesMax);
  if (!zip) return print_error(file_error(zip));
  arguments["archive"] = encode_base64(*zip);
  show_waiting(fmt::format("Importing the configs in {}", file));
  auto answer = client_.send_request({"import_configs", std::move(arguments)}, timeout_ms());
  if (!answer) return print_error(answer.error());
  if (!*answer) return print_error(answer->error());
  const JsonMap& summary = (*answer)->as_object();
  for (const JsonValue& other : list_of(summary, "other_files"))
    environment_.err(fmt::format("Warning: {} was skipped because its path is not GROUP/NAME\n", to_json(other)));
  print_progress(fmt::format("Configs imported: {}, skipped: {}", integer_of(summary, "imported").value_or(0),
                             list_of(summary, "skipped").size()));
  return manage::kOk;
}

int CommandRun::export_configs() {
  JsonMap arguments = invocation_.arguments;
  const std::string file(text_of(arguments, "file"));
  arguments.erase("file");
  auto answer = client_.send_request({"export_configs", std::move(arguments)}, timeout_ms());
  if (!answer) return print_error(answer.error());
  if (!*answer) return print_error(answer->error());
  const JsonMap& result = (*answer)->as_object();
  const std::optional<std::string> zip = decode_base64(text_of(result, "archive"));
  if (!zip || zip->empty()) return print_error("Error:\nthe node sent no archive", manage::kUnavailable);
  if (file.empty() || file == "-") {
    environment_.out(*zip);
    return manage::kOk;
  }
  if (!environment_.write_file(file, *zip))
    return print_error(fmt::format("Error:\ncannot write file '{}'", file), manage::kDataError);
  print_progress(fmt::format("Configs exported: {}", integer_of(result, "values").value_or(0)));
  return manage::kOk;
}

// The node resolves the path. On this host it may still see other directories than the tool, as a service or container.
int CommandRun::backup() {
  const std::string directory(text_of(invocation_.arguments, "directory"));
  const bool is_on_this_host = client_.pid().has_value();
  const auto sees_backup = [&] { return environment_.read_file(directory + "/manifest", kDefinitionsBytesMax).ok(); };
  if (is_on_this_host && sees_backup())
    return print_error(manage::AdminError{
        fmt::format("no backup was written: {} is not empty", directory), manage::kUnavailable, "backup_failed", {}});
  show_waiting(fmt::format("Copying definitions and messages to {}", directory));
  auto answer = client_.send_request({"backup", invocation_.arguments}, timeout_ms());
  if (!answer) return print_error(answer.error());
  if (!*answer) return print_error(answer->error());
  if (is_on_this_host && !sees_backup())
    return print_error(manage::AdminError{
        fmt::format(
            "there is no backup in {0}: the node wrote it to its own private {0}, which this command cannot see and "
            "which may be deleted when the node's service or container stops. Use a directory that both can access",
            directory),
        manage::kUnavailable,
        "backup_failed",
        {}});
  print(**answer);
  return manage::kOk;
}

int CommandRun::restore_queues() {
  if (!invocation_.common.url.empty())
    return print_error("Error:\nqueues cannot be restored over HTTP; run this command on a node's host",
                       manage::kUsage);
  const auto request = [this](const manage::OperationRequest& one) -> manage::AdminResult {
    auto answer = client_.send_request(one, remaining_ms());
    if (!answer) return manage::AdminError{"the node did not respond", print_error(answer.error()), "unreachable", {}};
    accept_incomplete(*answer);
    if (*answer) print_warnings(**answer);
    return std::move(*answer);
  };
  const auto report =
      restore_into_cluster(invocation_.arguments, {request, [this](std::string_view text) { show_waiting(text); }});
  if (!report) return print_error(report.error());
  print_table(report->rows);
  if (flag("dry_run")) print_progress("This was a dry run: nothing was restored.");
  if (report->has_added_vhost) print_progress("The vhost was created. Grant its users access with set_permissions.");
  for (const std::string& gap : report->gaps) environment_.err(fmt::format("Warning: {}\n", gap));
  return report->gaps.empty() ? manage::kOk : manage::kDataError;
}

}  // namespace warren::ctl
