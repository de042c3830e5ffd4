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

// Whether an operation requires the broker application to be running or stopped (as by start_app and stop_app).
enum class AppState : std::uint8_t { any, running, stopped };

// The kind of data that an operation adds to the broker. Just as alarms block AMQP publishers, adding definitions fails
// during a memory alarm, and adding messages during a memory or disk alarm.
enum class Adds : std::uint8_t { nothing, definitions, messages };

// The form of an operation's result.
enum class ResultShape : std::uint8_t {
  nothing,         // the result is null
  text,            // the result is a string
  report,          // a map with human-readable text in "message"; warrenctl fails if it contains "failed": true
  job,             // a row of list_message_jobs; warrenctl waits for the end of the job
  rows,            // a list of maps with the requested columns
  tables,          // a map from titles to lists of rows
  cluster_status,  // a ClusterStatus as JSON
  status,          // a ProcessStatus as JSON
};

// Whether an argument must be given. `rest` collects all remaining arguments in a list.
enum class Presence : std::uint8_t { required, optional, rest };

// The type in which the handler receives a value. Strings convert to every type, since forms and command lines contain
// only strings. A value that cannot be converted fails the request before the handler runs.
enum class ValueType : std::uint8_t {
  text,     // a string; numbers and booleans are converted to strings
  boolean,  // true or false; also the type of every option that takes no value
  integer,  // a 64-bit integer
  // A list of strings; "a, b" converts to two elements. Every Presence::rest argument has this type.
  list,
  object,  // a JSON object; an empty list or string converts to an empty object
  json,    // any value; a word of the command line must be JSON
  any,     // any value; a word of the command line that is not JSON stays text
};

struct Argument {
  std::string_view name;
  Presence presence = Presence::required;
  ValueType type = ValueType::text;
  std::string_view api_name = {};  // the name in the HTTP API, if it differs
  AcceptedValues accepted = {};
};

struct Option {
  std::string_view name;        // the option's name in requests; the command line uses '-' instead of '_'
  char letter = 0;              // the short option, or 0
  std::string_view value = {};  // the name of the option's value; empty for a flag
  std::string_view meaning = {};
  ValueType type = ValueType::text;
  std::string_view api_name = {};  // the name in the HTTP API, if it differs
  AcceptedValues accepted = {};
};

// A column of a listing, and the HTTP API field that shows it. Also part of each row of a column table
// (manage/core/columns.hpp).
struct ColumnSpec {
  using Convert = JsonValue (*)(const JsonValue& cell);

  constexpr ColumnSpec(const char* both) : name(both), field(both) {}
  constexpr ColumnSpec(std::string_view column, std::string_view api_field, Convert to_field = nullptr)
      : name(column), field(api_field), convert(to_field) {}

  std::string_view name;
  std::string_view field;     // the API field, where "a.b" is b inside the object a; empty if the API omits the column
  Convert convert = nullptr;  // converts the cell to the API field's value; if null, the cell is used unchanged
  bool is_in_command = true;
  bool omits_null = false;  // the field is left out if its value is null
  // The field's type. If unset, the column table derives it; without a table, the field is a string.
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

// These declare a field's type where no C++ type reveals it: a handler builds the row, or `convert` changes the type.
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
// Marks the field as nullable. Its type is otherwise the declared one, or string by default.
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
// One step of a request. An AdminResult ends the request.
using RequestStep = std::variant<AdminResult, ShardQueryStep, NodeCommandStep, AmqpStep, TextStep, LaterStep,
                                 RegistryStep, BackendStep>;

// Returns the first step of an operation. Requires: the required arguments are present, and all have their declared
// types; a listing's arguments include "columns". It runs on the thread of a shard, so it visits queues, exchanges and
// bindings with a CatalogScan (manage/core/catalog_scan.hpp).
using Handler = RequestStep (*)(const JsonMap& arguments, const AdminContext& context);
// Used in place of a handler if warrenctl implements the command itself, possibly by calling other operations.
inline constexpr Handler kRunByTool = nullptr;

// Describes one administrative operation. It does not own its lists, so every Operation must be a constant at namespace
// scope. They are const and not constexpr, because GCC 12 rejects a constexpr initializer_list of string_views; do not
// read them before main().
struct Operation {
  std::string_view name;
  std::string_view meaning;
  std::initializer_list<Argument> arguments = {};
  std::initializer_list<Option> options = {};
  bool takes_vhost = false;  // takes an argument "vhost", which defaults to "/"
  bool is_command = true;    // if false, the operation is available only through its HTTP routes
  AppState app = AppState::running;
  ResultShape shape = ResultShape::nothing;
  // The progress line that warrenctl prints. {name} is replaced with that argument, {node} with the node's name.
  std::string_view banner = {};
  int timeout_s = 0;                                   // the default timeout; 0 for none
  ColumnSpecs columns = {};                            // the columns of a ResultShape::rows result
  std::initializer_list<std::string_view> shown = {};  // the default columns; empty for all
  // For an operation without columns: returns sample response objects, which the real code computes from made-up
  // inputs. The references take field names and types from them. A nullable field is null in at least one sample.
  JsonList (*examples)() = nullptr;
  Adds adds = Adds::nothing;
  Handler run;
  RequiredTag required_tag = RequiredTag::administrator;
  std::initializer_list<Route> routes = {};
};

// The columns that the command can print, and those that it prints if none is named.
std::vector<std::string_view> command_columns(const Operation& operation);
std::vector<std::string_view> default_columns(const Operation& operation);

// Returns an option's usage, such as "--apply-to <kind>".
std::string option_usage(const Option& option);
// Returns a command's usage, such as "clear_policy [--vhost <vhost>] <name>".
std::string command_usage(const Operation& operation);

// Checks the words of a command line. Returns an error if names, required arguments or columns are wrong, or a value is
// neither a word, a list of words nor a flag as its name requires.
std::optional<AdminError> check_arguments(const Operation& operation, const JsonMap& arguments);

// The error message for a node type other than disc or ram.
inline constexpr std::string_view kBadNodeKind = "The node type must be either disc or ram.";

}  // namespace warren::manage
