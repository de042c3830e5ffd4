// Tables of columns. A row of such a table is the only definition of its column: the command, the HTTP API and the
// references take their names from column_specs(), and select_columns() computes the cells.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "amqp/table.hpp"
#include "base/text/json.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/protocol/operation.hpp"

namespace warren::manage {

using ColumnNames = std::vector<std::string>;

// A cell that is a list of strings. The strings must outlive the call that computes the cell.
using TextList = std::vector<std::string_view>;

// Converts the result of a column's function to JSON. An empty optional becomes null.
template <class Cell>
JsonValue json_of_cell(Cell cell) {
  if constexpr (requires { cell.has_value(); })
    return cell ? json_of_cell(*std::move(cell)) : JsonValue();
  else if constexpr (std::is_same_v<Cell, TextList>)
    return JsonList(cell.begin(), cell.end());
  else
    return JsonValue(std::move(cell));
}

// Returns the API field type for the C++ type `Cell`, or nullopt for JsonValue and JsonList, which do not reveal it.
template <class Cell>
constexpr std::optional<FieldType> field_type_of() {
  if constexpr (requires(Cell cell) { cell.has_value(); })
    return FieldType{field_type_of<typename Cell::value_type>()->kind, true};
  if (std::is_same_v<Cell, bool>) return FieldType{FieldKind::boolean};
  if (std::is_integral_v<Cell>) return FieldType{FieldKind::integer};
  if (std::is_floating_point_v<Cell>) return FieldType{FieldKind::number};
  if (std::is_convertible_v<Cell, std::string_view>) return FieldType{FieldKind::text};
  if (std::is_same_v<Cell, TextList>) return FieldType{FieldKind::texts};
  if (std::is_same_v<Cell, JsonMap>) return FieldType{FieldKind::object};
  return std::nullopt;
}

// The function that computes the cell of one column from the listed object. Its return type is the type of the field.
template <class Listing>
class CellValue {
 public:
  // Creates a column function whose cell is always null.
  constexpr CellValue() : get_(+[](const Listing&) { return JsonValue(); }) {}
  // Wraps a function pointer. Requires: its return type `Cell` is one that the variant `Function` supports.
  template <class Cell>
  constexpr CellValue(Cell (*get)(const Listing&)) : get_(get), type_(field_type_of<Cell>()) {}
  // `Get`: a lambda without captures that takes the listing and returns something that json_of_cell() converts.
  template <class Get>
  requires std::is_empty_v<Get>
  constexpr CellValue(Get)
      : get_(+[](const Listing& listing) { return json_of_cell(Get{}(listing)); }),
        type_(field_type_of<std::invoke_result_t<Get, const Listing&>>()) {}

  JsonValue operator()(const Listing& listing) const {
    return std::visit([&listing](auto get) { return json_of_cell(get(listing)); }, get_);
  }
  // The field's type, or nullopt if the function's return type does not reveal it.
  constexpr std::optional<FieldType> type() const { return type_; }

 private:
  template <class... Cell>
  using FunctionOf = std::variant<JsonValue (*)(const Listing&), Cell (*)(const Listing&)...,
                                  std::optional<Cell> (*)(const Listing&)...>;
  using Function = FunctionOf<std::int64_t, std::uint64_t, double, std::string, std::string_view, TextList, JsonMap>;

  Function get_;
  std::optional<FieldType> type_;
};

// One row of a column table. The row order determines the order in the help and of the fields in the HTTP API.
template <class Listing>
struct Column {
  using Object = Listing;

  ColumnSpec spec;
  // Computes the cell. Empty if this entry only exposes an earlier column under another API field, or if a later step
  // fills the cell.
  CellValue<Listing> value;
};

// Marks a column that only handlers request from shards. Neither commands nor the HTTP API expose it.
constexpr ColumnSpec internal_column(std::string_view name) { return api_only(command_only(name)); }

// Returns the first row of the table with this name; null if there is none.
template <class Table>
const std::ranges::range_value_t<Table>* find_column(const Table& table, std::string_view name) {
  for (const auto& column : table)
    if (column.spec.name == name) return &column;
  return nullptr;
}

// Returns the requested cells in order. Unknown names give empty cells. Counts against the thread's work budgets.
template <class Table>
JsonMap select_columns(const Table& table, const ColumnNames& wanted,
                       const typename std::ranges::range_value_t<Table>::Object& listing) {
  constexpr std::uint64_t kRowUnits = 50;
  constexpr std::uint64_t kCellUnits = 15;
  WorkBudget::spend_from_all(kRowUnits + kCellUnits * wanted.size());
  JsonMap cells(wanted.size());
  for (const std::string& name : wanted) {
    const auto* column = find_column(table, name);
    cells[name] = column == nullptr ? JsonValue() : column->value(listing);
  }
  return cells;
}

// Returns `spec` with its field type set. If it declares no type, the type comes from the table's first column of the
// same name.
template <class Table>
constexpr ColumnSpec with_field_type(const Table& table, ColumnSpec spec) {
  for (const auto& column : table)
    if (!spec.type && column.spec.name == spec.name) spec.type = column.value.type();
  return spec;
}

template <const auto& kTable, std::size_t... kRow>
ColumnSpecs column_specs(std::index_sequence<kRow...>) {
  static_assert(((kTable[kRow].spec.field.empty() || with_field_type(kTable, kTable[kRow].spec).type) && ...),
                "a field needs a function whose return type is not JsonValue, or a type such as integer_column()");
  static const ColumnSpecs kSpecs = {with_field_type(kTable, kTable[kRow].spec)...};
  return kSpecs;
}

// Returns the names and fields of a table, for Operation::columns. They are valid until the process ends. Requires: the
// table is a constexpr array, because the operation table calls this before main().
template <const auto& kTable>
ColumnSpecs column_specs() {
  return column_specs<kTable>(std::make_index_sequence<std::size(kTable)>());
}

// Converts an AMQP table to JSON; timestamps become numbers and byte arrays text.
JsonMap value_of(const amqp::Table& table);

// Returns "<node.a.b.0>" for columns named "pid". The value is opaque, and stable for a given object.
std::string opaque_pid(std::string_view node, std::uint64_t a, std::uint64_t b);
// The pid of a connection, which stays the same when its session moves to another shard.
inline std::string session_pid(std::string_view node, SessionId session) { return opaque_pid(node, 0, session.value); }

// Returns the node's name, or "(unknown)" if it is no longer a member.
std::string_view node_name(const broker::Catalog& catalog, NodeId node);
std::string_view vhost_name(const broker::Catalog& catalog, VhostId vhost);

}  // namespace warren::manage
