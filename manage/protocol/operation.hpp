// The row that describes an administrative operation: its command, routes, permission, columns and handler. The rows
// are in the files *_operations.cpp of manage/. warrenctl gets a generated copy without handlers and routes.
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "manage/protocol/field_type.hpp"
#include "manage/protocol/request.hpp"

namespace warren::manage {

// The tag that a user needs for a route. On the control socket every operation is allowed.
enum class RequiredTag : std::uint8_t { none, management, policymaker, monitoring, administrator };

// The state that the broker inside the process must have.
enum class AppState : std::uint8_t { any, running, stopped };

// The kind of data that an operation adds to the broker. As a publisher of AMQP is blocked, it fails while a node has
// an alarm: for definitions that of the memory, for messages also that of the disk.
enum class Adds : std::uint8_t { nothing, definitions, messages };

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

// The type of a value as the handler gets it. Text is converted to each type, since forms and command lines have no
// other values; a value that cannot be converted ends the request before the handler.
enum class ValueType : std::uint8_t {
  text,     // numbers and booleans become text
  boolean,  // also every option without a value
  integer,  // of 64 bits
  list,     // of texts; "a, b" has two. Also every Presence::rest
  object,   // an empty list or text is an empty object
  json,     // any value; a word of the command line must be JSON
  any,      // any value; a word of the command line that is not JSON stays text
};

struct Argument {
  std::string_view name;
  Presence presence = Presence::required;
  ValueType type = ValueType::text;
  std::string_view api_name = {};  // in the HTTP API, if it differs
  AcceptedValues accepted = {};
};

struct Option {
  std::string_view name;        // in requests; the command line has '-' instead of '_'
  char letter = 0;              // 0: none
  std::string_view value = {};  // name of the option's value; empty: a flag
  std::string_view meaning = {};
  ValueType type = ValueType::text;
  std::string_view api_name = {};  // in the HTTP API, if it differs
  AcceptedValues accepted = {};
};

// A column of a listing, and the field that shows it in the objects of the HTTP API. If a table computes the cells,
// this is a part of its rows (manage/core/columns.hpp).
struct ColumnSpec {
  using Convert = JsonValue (*)(const JsonValue& cell);

  constexpr ColumnSpec(const char* both) : name(both), field(both) {}
  constexpr ColumnSpec(std::string_view column, std::string_view api_field, Convert to_field = nullptr)
      : name(column), field(api_field), convert(to_field) {}

  std::string_view name;
  std::string_view field;     // "a.b": b within the object a; empty: the API does not have it
  Convert convert = nullptr;  // null: the field has the value of the cell
  bool is_in_command = true;
  bool omits_null = false;  // the field is left out if its value is null
  // The type of the field. None: its table of columns computes it; without a table, the field is a text.
  std::optional<FieldType> type = {};
};
using ColumnSpecs = std::initializer_list<ColumnSpec>;

constexpr ColumnSpec command_only(std::string_view name) { return {name, {}}; }
constexpr ColumnSpec api_only(ColumnSpec column) {
  column.is_in_command = false;
  return column;
}
constexpr ColumnSpec unless_null(ColumnSpec column) {
  column.omits_null = true;
  return column;
}

// These declare the type of a field that no C++ type shows: a handler builds the row, or `convert` changes the type.
constexpr ColumnSpec column_of_kind(FieldKind kind, ColumnSpec column) {
  column.type = FieldType{kind};
  return column;
}
constexpr ColumnSpec boolean_column(ColumnSpec column) { return column_of_kind(FieldKind::boolean, column); }
constexpr ColumnSpec integer_column(ColumnSpec column) { return column_of_kind(FieldKind::integer, column); }
constexpr ColumnSpec number_column(ColumnSpec column) { return column_of_kind(FieldKind::number, column); }
constexpr ColumnSpec texts_column(ColumnSpec column) { return column_of_kind(FieldKind::texts, column); }
constexpr ColumnSpec object_column(ColumnSpec column) { return column_of_kind(FieldKind::object, column); }
constexpr ColumnSpec json_column(ColumnSpec column) { return column_of_kind(FieldKind::json, column); }
// The field has the declared type, or else is a text, or it is null.
constexpr ColumnSpec nullable(ColumnSpec column) {
  column.type = FieldType{column.type.value_or(FieldType{}).kind, true};
  return column;
}

// Only nodes need these types: see manage/core/request_step.hpp and manage/http/routes.hpp.
struct AdminContext;
struct ShardQueryStep;
struct NodeCommandStep;
struct AmqpStep;
struct TextStep;
struct LaterStep;
struct RegistryStep;
struct BackendStep;
struct Route;
// An AdminResult ends the request.
using RequestStep = std::variant<AdminResult, ShardQueryStep, NodeCommandStep, AmqpStep, TextStep, LaterStep,
                                 RegistryStep, BackendStep>;

// Returns the first step of an operation. Requires: the required arguments are present, and all have their declared
// types; those of a listing include "columns". It runs on the thread of a shard, so it visits queues, exchanges and
// bindings with a CatalogScan (manage/core/catalog_scan.hpp).
using Handler = RequestStep (*)(const JsonMap& arguments, const AdminContext& context);
// In place of a handler: warrenctl runs the command itself, or with other operations.
inline constexpr Handler kRunByTool = nullptr;

// Rows do not own their lists, so they must be constants at namespace scope. They are const and not constexpr, because
// GCC 12 rejects a constexpr initializer_list of string_views; do not read them before main().
struct Operation {
  std::string_view name;
  std::string_view meaning;
  std::initializer_list<Argument> arguments = {};
  std::initializer_list<Option> options = {};
  bool takes_vhost = false;  // has an argument "vhost", by default "/"
  bool is_command = true;    // false: only its routes reach it
  AppState app = AppState::running;
  ResultShape shape = ResultShape::nothing;
  std::string_view banner = {};  // {name} is replaced with that argument, {node} with the node's name
  int timeout_s = 0;             // 0: no timeout
  ColumnSpecs columns = {};      // for ResultShape::rows
  std::initializer_list<std::string_view> shown = {};  // the columns if a command names none; empty: all
  // Without columns: returns the objects of its routes, computed from made-up inputs by the code that computes real
  // ones. The references take the names and types of the fields from them. A field that may be null is null in one of
  // them.
  JsonList (*examples)() = nullptr;
  Adds adds = Adds::nothing;
  Handler run;
  RequiredTag required_tag = RequiredTag::administrator;
  std::initializer_list<Route> routes = {};
};

// The columns that the command can print, and those that it prints if none is named.
std::vector<std::string_view> command_columns(const Operation& operation);
std::vector<std::string_view> default_columns(const Operation& operation);

// "--apply-to <kind>"
std::string option_usage(const Option& option);
// "clear_policy [--vhost <vhost>] <name>"
std::string command_usage(const Operation& operation);

// Checks the words of a command line. Returns an error if names, required arguments or columns are wrong, or a value is
// neither a word, a list of words nor a flag as its name requires.
std::optional<AdminError> check_arguments(const Operation& operation, const JsonMap& arguments);

// Shared by all messages about a wrong node type.
inline constexpr std::string_view kBadNodeKind = "The node type must be either disc or ram.";

}  // namespace warren::manage
