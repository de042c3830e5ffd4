// Listings from the catalog alone, sorted by name.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/text/json.hpp"
#include "base/work_budget.hpp"
#include "broker/catalog/catalog.hpp"
#include "manage/service/shard_query.hpp"

namespace warren::manage {

using ColumnNames = std::vector<std::string>;

JsonMap user_cells(const broker::UserDefinition& user, const ColumnNames& columns);
JsonMap vhost_cells(const broker::Catalog& catalog, const broker::VhostDefinition& vhost, const ColumnNames& columns);
// Empty if the vhost does not exist.
JsonList permission_rows(const broker::Catalog& catalog, std::string_view vhost);
JsonList user_permission_rows(const broker::Catalog& catalog, std::string_view user);
JsonList topic_permission_rows(const broker::Catalog& catalog, std::string_view vhost);
JsonList user_topic_permission_rows(const broker::Catalog& catalog, std::string_view user);
// The limits that are set, by names such as "max-queues".
JsonMap limits_map(const broker::VhostLimits& limits);
JsonMap limits_map(const broker::UserLimits& limits);
// Only vhosts with limits; the limits are JSON text.
JsonList vhost_limit_rows(const broker::Catalog& catalog);
// Only users with limits; the limits are JSON text.
JsonList user_limit_rows(const broker::Catalog& catalog);
// The global parameters for VhostId(), without a component; otherwise those of a vhost, which in RabbitMQ include its
// limits and operator policies. The values are JSON text.
JsonList parameter_rows(const broker::Catalog& catalog, VhostId vhost);

// The keys of these rows sort by vhost, and then by name or by source, destination and routing key.
Row exchange_row(const broker::Catalog& catalog, const broker::Exchange& exchange, const ColumnNames& columns);
Row binding_row(const broker::Catalog& catalog, const broker::Binding& binding, const ColumnNames& columns);
// The binding of the queue to the default exchange.
Row default_binding_row(const broker::Catalog& catalog, const broker::QueueDefinition& queue,
                        const ColumnNames& columns);

// A position in a list of bindings, which stays valid while the list changes.
class BindingCursor {
 public:
  // Whether the last add_rows() has stopped before the end of its list. Otherwise the next one starts a list.
  bool is_midway() const { return after_ != 0; }

  // Appends the rows of the next bindings until the work is spent, and at least one.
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
