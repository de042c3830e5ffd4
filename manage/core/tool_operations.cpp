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
     .meaning = "Says that there is none",
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "eval",
     .meaning =
         "Answers the few Erlang expressions that deployment tools use, such as 'node().'; another one lists them",
     .arguments = {{"expression"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "hash_password",
     .meaning = "Shows the hash of a password, for a definitions file or add_user --pre-hashed-password",
     .arguments = {{"password"}},
     .options = {{.name = "hashing_algorithm", .value = "algorithm", .meaning = "sha256, or the slow pbkdf2_sha256"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Will hash password ...",
     .run = kRunByTool},
    {.name = "list_hashes",
     .meaning = "Lists the algorithms of password hashes that definitions may have",
     .app = AppState::any,
     .shape = ResultShape::text,
     .banner = "Listing supported hash algorithms ...",
     .run = kRunByTool},
    {.name = "resolve_hostname",
     .meaning = "Shows the addresses of a host, as this machine resolves its name",
     .arguments = {{"hostname"}},
     .options = {{.name = "address_family", .letter = 'a', .value = "family", .meaning = "ipv4 or ipv6 (both)"}},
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
     .meaning = "Prints a script that completes commands, options and names in a shell; shell: bash, zsh or fish",
     .arguments = {{"shell"}},
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "manual",
     .meaning = "Prints the manual page of this tool, in roff",
     .app = AppState::any,
     .shape = ResultShape::text,
     .run = kRunByTool},
    {.name = "run_command",
     .meaning = "Runs a command of warrenctl; the response is the line of the control socket",
     .arguments = {{"operation"}, {"arguments", Presence::optional, ValueType::object}},
     .is_command = false,
     .app = AppState::any,
     .run = run_named_command,
     .routes = {{"POST", kOperationsPath, respond_operation}}},
};

}  // namespace

std::span<const Operation> tool_operations() { return kToolOperations; }

}  // namespace warren::manage
