// The administrative operations of a node. warrenctl derives its commands, help and columns from them, and a node
// checks requests against them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "manage/protocol/request.hpp"

namespace warren::manage {

// The tag that a user needs over HTTP. On the control socket every operation is allowed.
enum class RequiredTag : std::uint8_t { none, management, policymaker, monitoring, administrator };

// The state that the broker inside the process must have.
enum class AppState : std::uint8_t { any, running, stopped };

// The type of the result.
enum class ResultShape : std::uint8_t {
  nothing,         // null
  text,            // text
  report,          // a map with text for people in "message"; warrenctl fails if it has "failed": true
  job,             // a row of list_message_jobs; warrenctl waits for the end of the job
  rows,            // a list of maps with the requested columns
  tables,          // a map from titles to such lists
  cluster_status,  // ClusterStatus
  status,          // ProcessStatus
};

enum class Presence : std::uint8_t { required, optional, rest };  // rest: a list of all remaining arguments

struct Argument {
  std::string_view name;
  Presence presence = Presence::required;
};

struct Option {
  std::string_view name;        // in requests; the command line has '-' instead of '_'
  char letter = 0;              // 0: none
  std::string_view value = {};  // name of the option's value; empty: a flag
  std::string_view meaning = {};
  std::string_view api_name = {};  // in the HTTP API, if it differs
};

// The columns of a listing (management.md 3.5) that a node can fill.
struct Columns {
  std::vector<std::string_view> all = {};
  std::vector<std::string_view> shown = {};  // if the request names none; empty: all

  const std::vector<std::string_view>& defaults() const { return shown.empty() ? all : shown; }
};

struct Operation {
  std::string_view name;
  std::string_view meaning;
  std::vector<Argument> arguments = {};
  std::vector<Option> options = {};
  bool takes_vhost = false;  // has an argument "vhost", by default "/"
  RequiredTag required_tag = RequiredTag::administrator;
  AppState app = AppState::running;
  ResultShape shape = ResultShape::nothing;
  std::string_view banner = {};  // {name} is replaced with that argument, {node} with the node's name
  int timeout_s = 0;             // 0: no timeout
  Columns columns = {};          // for ResultShape::rows
  bool by_tool = false;          // warrenctl runs it with other operations, so nodes have no handler
};

// All operations, in the order of the help.
const std::vector<Operation>& operations();
const Operation* find_operation(std::string_view name);

// Returns an error if names, types, required arguments or columns are wrong.
std::optional<AdminError> check_arguments(const Operation& operation, const JsonMap& arguments);

// Returns an error text with the columns that do not exist, or none.
std::optional<std::string> unknown_columns(const Columns& columns, const JsonList& wanted);

// Shared by all messages about a wrong node type.
inline constexpr std::string_view kBadNodeKind = "The node type must be either disc or ram.";

}  // namespace warren::manage
