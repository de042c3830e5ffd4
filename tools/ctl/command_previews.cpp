// Commands whose effect on policies the node can predict: they warn of harm, and --dry-run shows the whole effect.
#include <fmt/core.h>

#include <utility>

#include "base/text/utf8.hpp"
#include "tools/ctl/command.hpp"

namespace warren::ctl {

std::optional<manage::OperationRequest> CommandRun::preview_request() const {
  JsonMap arguments = invocation_.arguments;
  if (is("convert_queue")) {
    arguments.erase("no_wait");
    return manage::OperationRequest{"preview_conversion", std::move(arguments)};
  }
  const bool is_of_operators = is("set_operator_policy") || is("clear_operator_policy");
  if (!is_of_operators && !is("set_policy") && !is("clear_policy")) return std::nullopt;
  if (is_of_operators) arguments["operator"] = true;
  return manage::OperationRequest{"preview_policy", std::move(arguments)};
}

int CommandRun::run_with_preview(const manage::OperationRequest& request) {
  constexpr std::size_t kWarningsMax = 20;
  auto preview = client_.send_request(request, remaining_ms());
  if (!preview) return print_error(preview.error());
  accept_incomplete(*preview);
  if (invocation_.common.is_dry_run) {
    if (!*preview) return print_error(preview->error());
    print_table((*preview)->as_array());
    environment_.err("This was a dry run: nothing was changed.\n");
    return manage::kOk;
  }
  // If the preview has failed, the command itself reports why, with the exit code that scripts expect.
  const int code = is("convert_queue") ? change_members() : request_and_print();
  if (code != manage::kOk || !*preview || !(*preview)->is_array()) return code;
  std::size_t harmed = 0;
  for (const JsonValue& row : (*preview)->get_array())
    if (const std::string_view harm = text_of(row.as_object(), "harm"); !harm.empty() && ++harmed <= kWarningsMax)
      environment_.err(fmt::format("Warning: {}\n", printable_text(harm)));
  if (harmed > kWarningsMax)
    environment_.err(
        fmt::format("Warning: {} more queues or exchanges lose replicas or messages\n", harmed - kWarningsMax));
  return code;
}

}  // namespace warren::ctl
