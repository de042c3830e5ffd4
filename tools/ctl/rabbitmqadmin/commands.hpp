// The commands of rabbitmqadmin, one row each.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "tools/ctl/node/http_client.hpp"

namespace warren::ctl::rabbitmqadmin {

// The kind of a command: which arguments it takes, and what it does with the HTTP response.
enum class Action : std::uint8_t {
  list,         // takes columns, and prints a listing
  change,       // takes KEY=VALUE arguments, and prints a confirmation
  publish,      // takes KEY=VALUE arguments, and prints whether the message was routed
  get,          // takes KEY=VALUE arguments, and prints the messages
  export_file,  // takes a file, and writes the response into it
  import_file,  // takes a file, and sends its contents as the request body
};

// A KEY=VALUE argument of a command. It becomes a field of the request body, and may be part of the URL path.
struct Key {
  std::string_view name;
  bool is_required = false;
  bool is_json = false;                        // the value is parsed as JSON; otherwise it is sent as a string
  std::optional<std::string_view> usual = {};  // the default value; without one, the field is omitted
  std::string_view alternative = {};           // a key that makes this one unnecessary
};

struct CommandRow {
  std::string_view verb;
  std::string_view kind;  // the command's second word, if it has one
  Action action;
  HttpMethod method;
  // The path below /api. {KEY} stands for the value of that key, and {KEY:1} for its first letter.
  std::string_view path;
  std::vector<Key> keys = {};
  std::string_view result = {};           // the verb in the confirmation, as in "queue declared"
  bool is_per_vhost = false;              // --vhost adds its value to the path
  std::vector<std::string> columns = {};  // the default columns; empty for all
  std::string_view json_column = {};      // an object shown as one column, instead of one column per field
};

// Returns all commands, in the order of the help.
const std::vector<CommandRow>& command_rows();

}  // namespace warren::ctl::rabbitmqadmin
