// Visits queues, exchanges, users and vhosts of this node's catalog, as many in each step as its work budget allows.
#pragma once

#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "base/regex.hpp"
#include "base/work_budget.hpp"
#include "manage/core/request_step.hpp"
#include "manage/topology/exchange_rows.hpp"

namespace warren::manage {

// A scan in progress. It skips objects that are created after its start or deleted before their visit.
struct CatalogScan {
  template <class Object>
  using Visit = std::function<void(CatalogScan& self, const Object& object, const AdminContext& context)>;

  // The objects still to visit, taken from the back. Queues are visited before exchanges.
  std::vector<QueueId> queues = {};
  std::vector<ExchangeId> exchanges = {};
  Visit<broker::QueueDefinition> on_queue = {};
  Visit<broker::Exchange> on_exchange = {};
  // Computes the request's next step from the rows after the last visit. If null, the rows are the result.
  std::function<RequestStep(Rows& rows, const AdminContext& context)> finish = {};
  Rows rows = {};
  // The position in the current object's bindings. The scan visits the object again until all are listed.
  BindingCursor bindings = {};
  WorkBudget work = {};  // the budget of the current step
};

// Return the objects of a vhost, or of all vhosts if `vhost` is empty.
std::vector<QueueId> queues_in(const broker::Catalog& catalog, std::string_view vhost);
std::vector<ExchangeId> exchanges_in(const broker::Catalog& catalog, std::string_view vhost);

// Selects queues by the arguments "vhost_pattern" and "queue_pattern". An absent pattern matches every name.
class QueuePatterns {
 public:
  // Requires: check_patterns() accepts both patterns.
  explicit QueuePatterns(const JsonMap& arguments);
  bool operator()(const broker::Catalog& catalog, const broker::QueueDefinition& queue) const;

 private:
  std::shared_ptr<const Regex> vhosts_;
  std::shared_ptr<const Regex> queues_;
};

// Does the first step of the scan, and returns the next step of the request.
RequestStep run_scan(CatalogScan scan, const AdminContext& context);

// Lists the bindings of a vhost, or of all vhosts, including each queue's binding to the default exchange.
CatalogScan binding_scan(const broker::Catalog& catalog, std::string_view vhost, const ColumnNames& columns);

// Returns the rows of one user or vhost.
template <class Object>
using RowsOf = std::function<JsonList(const broker::Catalog& catalog, const Object& object)>;

// List the rows of all users or all vhosts, sorted by name. Objects created or deleted meanwhile may be left out.
RequestStep list_by_user(const AdminContext& context, RowsOf<broker::UserDefinition> rows_of);
RequestStep list_by_vhost(const AdminContext& context, RowsOf<broker::VhostDefinition> rows_of);
// Lists the rows of the vhost named in the arguments, if it exists. With the flag "global", lists the rows of all
// vhosts and adds a "vhost" cell.
RequestStep list_in_vhosts(const JsonMap& arguments, const AdminContext& context,
                           RowsOf<broker::VhostDefinition> rows_of);

}  // namespace warren::manage
