// The rows of exchanges and bindings.
#pragma once

#include <cstdint>

#include "base/text/json.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/core/columns.hpp"
#include "manage/core/shard_query.hpp"

namespace warren::manage {

// The columns of list_exchanges and list_bindings.
ColumnSpecs exchange_column_specs();
ColumnSpecs binding_column_specs();

// Return the row of an exchange or binding. Rows sort by vhost, and then by name or by source, destination and routing
// key.
Row exchange_row(const broker::Catalog& catalog, const broker::Exchange& exchange, const ColumnNames& columns);
Row binding_row(const broker::Catalog& catalog, const broker::Binding& binding, const ColumnNames& columns);
// The binding of the queue to the default exchange.
Row default_binding_row(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                        const ColumnNames& columns);

// A position in a list of bindings, which stays valid while the list changes.
class BindingCursor {
 public:
  // Whether the last add_rows() stopped before the end of its list. If not, the next call starts a new list.
  bool is_midway() const { return after_ != 0; }

  // Appends the rows of the next bindings until the work budget is spent, but at least one row.
  template <class Bindings>
  void add_rows(const broker::Catalog& catalog, const Bindings& bindings, const ColumnNames& columns,
                const WorkBudget& work, Rows& rows) {
    for (const broker::Binding& binding : bindings) {
      if (binding.number <= after_) continue;
      rows.push_back(binding_row(catalog, binding, columns));
      after_ = binding.number;
      if (work.spent() && &binding != &bindings.back()) return;
    }
    after_ = 0;
  }

 private:
  std::uint64_t after_ = 0;  // number of the last listed binding
};

}  // namespace warren::manage
