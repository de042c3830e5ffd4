// Commands of warrenctl that need no node, and the route by which it sends commands over HTTP.
#include "manage/core/operation_table.hpp"
#include "manage/http/http_format.hpp"
#include "manage/http/responses.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {
namespace {

RequestStep run_named_command(const JsonMap& arguments, const AdminContext& context) {
  return first_step({text_in(arguments, "operation"), map_of(arguments, "arguments")}, context);
}

const Operation kToolOperations[] = {
    {.name = "erlang_version",
     .meaning = "Reports that Warren does not run on Erlang",
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "eval",
     .meaning = "Evaluates the few Erlang expressions that deployment tools use, such as 'node().'. Any other "
                "expression prints the supported list",
     .arguments = {{"expression"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "hash_password",
     .meaning = "Hashes a password for use in a definitions file or add_user --pre-hashed-password",
     .arguments = {{"password"}},
     .options = {{.name = "hashing_algorithm",
                  .value = "algorithm",
                  .meaning = "sha256, or the deliberately slow pbkdf2_sha256"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Will hash password ...",
     .run = kRunByTool},
    {.name = "list_hashes",
     .meaning = "Lists the password hashing algorithms supported in definitions",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing supported hash algorithms ...",
     .run = kRunByTool},
    {.name = "resolve_hostname",
     .meaning = "Resolves a hostname on this machine and prints its addresses",
     .arguments = {{"hostname"}},
     .options =
         {{.name = "address_family", .letter = 'a', .value = "family", .meaning = "ipv4 or ipv6 (default: both)"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Resolving hostname {hostname} ...",
     .run = kRunByTool},
    {.name = "autocomplete",
     .meaning = "Lists the commands that begin with a prefix",
     .arguments = {{"prefix", Presence::optional}},
     .options = {{.name = "line", .meaning = "completes the last word of the command line on standard input"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "completion",
     .meaning = "Prints a shell completion script for bash, zsh or fish",
     .arguments = {{"shell"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "manual",
     .meaning = "Prints this tool's man page in roff format",
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "run_command",
     .meaning = "Runs a warrenctl command and returns the same JSON response as the control socket",
     .arguments = {{"operation"}, {"arguments", Presence::optional, ValueType::object}},
     .is_command = false,
     .app = AppState::any,
     .run = run_named_command,
     .routes = {{"POST", kOperationsPath, respond_operation}}},
};

}  // namespace

std::span<const Operation> tool_operations() { return kToolOperations; }

}  // namespace warren::manage
