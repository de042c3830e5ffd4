#include "tools/ctl/rabbitmqadmin/run.hpp"

#include <fmt/core.h>

#include <optional>
#include <utility>

#include "base/base64.hpp"
#include "base/text/json.hpp"
#include "base/text/utf8.hpp"
#include "manage/protocol/limits.hpp"
#include "tools/ctl/rabbitmqadmin/help.hpp"
#include "tools/ctl/rabbitmqadmin/listing.hpp"
#include "tools/ctl/rabbitmqadmin/options.hpp"
#include "tools/ctl/rabbitmqadmin/plan.hpp"

namespace warren::ctl::rabbitmqadmin {
namespace {

// The complete text for the standard error.
struct Failure {
  std::string text;
};
using TextOrFailure = Result<std::string, Failure>;

Failure misuse(std::string_view why) {
  return {fmt::format("ERROR: {}\n'{} --help' lists the options and commands.\n", printable_text(why), kProgram)};
}

Failure failure(std::string_view why) { return {fmt::format("*** {}\n\n", printable_text(why))}; }

Failure foreign_response() { return failure("the response is not from the HTTP API; check --host and --port"); }

Result<Options, std::string> load_options(Settings settings, const ToolEnvironment& environment, const char* home) {
  const bool is_named = settings.contains("config");
  if (!is_named && home == nullptr) return check_settings(settings);
  const std::string path = is_named ? settings["config"] : fmt::format("{}/.rabbitmqadmin.conf", home);
  if (const FileContent file = environment.read_text(path)) {
    auto section = read_section(*file, settings.contains("node") ? settings["node"] : "default");
    if (!section) return fmt::format("{}: {}", path, section.error());
    settings.merge(*section);
  } else if (file.error().kind != FileError::Kind::missing) {
    return file.error().text;
  } else if (is_named || (settings.contains("node") && settings["node"] != "default")) {
    // Otherwise a command for another node would go to localhost.
    return fmt::format("cannot read the configuration file {}", path);
  }
  return check_settings(settings);
}

TextOrFailure make_body(Plan& plan, const ToolEnvironment& environment) {
  const CommandRow& command = *plan.command;
  if (command.action == Action::import_file) {
    FileContent definitions = environment.read_text(plan.file, manage::limits::kDefinitionsBytesMax);
    if (!definitions) return failure(definitions.error().text);
    return *std::move(definitions);
  }
  if (command.action == Action::publish && !plan.fields.contains("payload")) {
    const FileContent payload =
        environment.read_file(std::string(kStandardInput), manage::limits::kDefinitionsBytesMax);
    if (!payload) return failure(payload.error().text);
    set_payload(plan, *payload);
  }
  return command.method == HttpMethod::put || command.method == HttpMethod::post ? to_json(plan.fields) : "";
}

// Scripts search for the words that RabbitMQ's script has for these statuses.
Failure rejection(const ReceivedResponse& response, const std::string& path) {
  const auto body = read_trusted_json(response.body);
  const std::string_view reason = body && body->is_object() ? text_of(body->get_object(), "reason") : "";
  if (response.status == 400 && !reason.empty()) return failure(reason);
  if (response.status == 401) return failure("Access refused: " + path);
  if (response.status == 404) return failure("Not found: " + path);
  if (response.status == 405) return failure(fmt::format("Method not allowed: {}", reason));
  return failure(fmt::format("{} returned status {}{}{}", path, response.status, reason.empty() ? "" : ": ", reason));
}

TextOrFailure send_request(const Plan& plan, std::string body, const Options& options) {
  const NodeUrl& node = options.node;
  auto response = send_http(node, plan.command->method, plan.path, std::move(body), options.timeout_ms);
  if (response && response->status / 100 == 2) return std::move(response->body);
  if (response) return rejection(*response, node.prefix + plan.path);
  const ConnectError& error = response.error();
  if (error.kind == ConnectError::Kind::timed_out)
    return failure(fmt::format("{}:{} did not respond within {} s", node.host, node.port, options.timeout_ms / 1000));
  if (error.kind == ConnectError::Kind::broken)
    return failure(fmt::format("the connection to {}:{} was lost: {}", node.host, node.port, error.why));
  return failure(fmt::format("Could not connect: {}:{}: {}", node.host, node.port, error.why));
}

Result<Done, Failure> save_payload(std::string_view response, const std::string& path,
                                   const ToolEnvironment& environment) {
  const auto list = read_trusted_json(response);
  if (!list || !list->is_array()) return foreign_response();
  if (list->get_array().empty()) return failure(fmt::format("the queue has no message to write to {}", path));
  const JsonMap* message = list->get_array().front().if_object();
  if (message == nullptr) return foreign_response();
  std::optional<std::string> payload(text_of(*message, "payload"));
  if (text_of(*message, "payload_encoding") == "base64") payload = decode_base64(*payload);
  if (!payload) return foreign_response();
  if (!environment.write_file(path, *payload)) return failure(fmt::format("cannot write {}", path));
  return Done{};
}

TextOrFailure show_listing(std::string_view response, const Plan& plan, const Options& options,
                           const ToolEnvironment& environment) {
  if (!plan.file.empty()) {
    if (const auto saved = save_payload(response, plan.file, environment); !saved) return saved.error();
  }
  if (auto text = format_listing(response, plan, options, environment.is_terminal)) return *std::move(text);
  return foreign_response();
}

// Completes a command that prints no listing. Returns its confirmation.
TextOrFailure conclude(std::string_view response, const Plan& plan, const std::string& host,
                       const ToolEnvironment& environment) {
  switch (plan.command->action) {
    case Action::publish: {
      const auto answer = read_trusted_json(response);
      if (!answer || !answer->is_object()) return foreign_response();
      return fmt::format("Message published{}\n", flag_of(answer->get_object(), "routed") ? "" : " but NOT routed");
    }
    case Action::export_file:
      if (!environment.write_file(plan.file, response)) return failure(fmt::format("cannot write {}", plan.file));
      return fmt::format("Exported definitions for {} to \"{}\"\n", host, plan.file);
    case Action::import_file:
      // RabbitMQ's script also has the host and the file in this order.
      return fmt::format(
          "Uploaded definitions from \"{}\" to {}. The import process may take some time. Consult server logs to "
          "track progress.\n",
          host, plan.file);
    default: return fmt::format("{} {}\n", plan.command->kind, plan.command->result);
  }
}

TextOrFailure show_help(const std::vector<std::string>& words) {
  std::optional<std::string> text = help_text(words.size() > 1 ? words[1] : "");
  if (!text || words.size() > 2) return misuse("the topics of 'help' are subcommands and config");
  return *std::move(text);
}

TextOrFailure output_of(const std::vector<std::string>& words, const ToolEnvironment& environment, const char* home) {
  const auto line = split_command_line(words);
  if (!line) return Failure{misuse(line.error()).text + version_2_hint(words)};
  if (line->settings.contains("help")) return show_help({});
  if (line->settings.contains("version")) return fmt::format("{} {}\n", kProgram, environment.version);
  if (!line->words.empty() && line->words.front() == "help") return show_help(line->words);
  const auto options = load_options(line->settings, environment, home);
  if (!options) return misuse(options.error());
  if (!options->warning.empty()) environment.err(fmt::format("WARNING: {}\n", options->warning));
  auto plan = plan_request(line->words, *options);
  if (!plan) return Failure{misuse(plan.error()).text + version_2_hint(words)};
  TextOrFailure body = make_body(*plan, environment);
  if (!body) return body;
  const TextOrFailure response = send_request(*plan, std::move(*body), *options);
  if (!response) return response.error();
  if (plan->command->action == Action::list || plan->command->action == Action::get)
    return show_listing(*response, *plan, *options, environment);
  TextOrFailure confirmation = conclude(*response, *plan, options->node.host, environment);
  if (confirmation && options->is_quiet) confirmation->clear();
  return confirmation;
}

}  // namespace

int run(const std::vector<std::string>& words, const ToolEnvironment& environment, const char* home) {
  const TextOrFailure output = output_of(words, environment, home);
  if (!output) {
    environment.err(output.error().text);
    return 1;
  }
  environment.out(*output);
  return 0;
}

}  // namespace warren::ctl::rabbitmqadmin
