// Builds rows from the requested columns only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "amqp/table.hpp"
#include "base/text/json.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"

namespace warren::manage {

// Computes the value of one column.
template <class Listing>
struct Column {
  // `Get`: a lambda without captures that takes the listing and returns something that a JsonValue can hold.
  template <class Get>
  constexpr Column(std::string_view column, Get)
      : name(column), value([](const Listing& listing) { return JsonValue(Get{}(listing)); }) {}
  constexpr Column(std::string_view column, JsonValue (*get)(const Listing&)) : name(column), value(get) {}

  std::string_view name;
  JsonValue (*value)(const Listing&);
};

// The requested cells in their order. Unknown names give empty cells. Counts against the work budgets of the thread.
template <class Listing>
JsonMap select_columns(std::span<const Column<Listing>> columns, const std::vector<std::string>& wanted,
                       const Listing& listing) {
  constexpr std::uint64_t kRowUnits = 50;
  constexpr std::uint64_t kCellUnits = 15;
  WorkBudget::spend_from_all(kRowUnits + kCellUnits * wanted.size());
  JsonMap cells(wanted.size());
  for (const std::string& name : wanted) {
    const auto found = std::ranges::find(columns, std::string_view(name), &Column<Listing>::name);
    cells[name] = found == columns.end() ? JsonValue() : found->value(listing);
  }
  return cells;
}

// Converts an AMQP table to JSON; timestamps become numbers and byte arrays text.
JsonValue value_of(const amqp::Table& table);

// "<node.a.b.0>", for columns named "pid". Opaque; equal for the same object.
std::string opaque_pid(std::string_view node, std::uint64_t a, std::uint64_t b);
// The pid of a connection, which stays the same when its session moves to another shard.
inline std::string session_pid(std::string_view node, SessionId session) { return opaque_pid(node, 0, session.value); }

// "(unknown)" for a node that is no longer a member.
std::string_view node_name(const broker::Catalog& catalog, NodeId node);
std::string_view vhost_name(const broker::Catalog& catalog, VhostId vhost);

}  // namespace warren::manage
