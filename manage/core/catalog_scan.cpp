#include "manage/core/catalog_scan.hpp"

#include <memory>
#include <utility>

#include "manage/core/columns.hpp"
#include "manage/core/errors.hpp"
#include "manage/protocol/limits.hpp"

namespace warren::manage {
namespace {

// Finding an object. Rows and searches for regular expressions count by themselves.
constexpr std::uint64_t kScannedObjectUnits = 20;

// find(id) returns the object, or null.
template <class Id, class Find, class Object>
void scan_some(CatalogScan& scan, std::vector<Id>& ids, const Find& find, const CatalogScan::Visit<Object>& visit,
               const AdminContext& context) {
  while (!ids.empty() && !scan.work.spent()) {
    scan.work.spend(kScannedObjectUnits);
    if (const Object* object = find(ids.back()))
      visit(scan, *object, context);
    else
      scan.bindings = {};
    if (!scan.bindings.is_midway()) ids.pop_back();
  }
}

RequestStep continue_scan(const std::shared_ptr<CatalogScan>& held, const AdminContext& context) {
  CatalogScan& scan = *held;
  const auto find_queue = [&](QueueId id) { return context.catalog.queue(id); };
  const auto find_exchange = [&](ExchangeId id) { return context.catalog.exchange(id); };
  scan.work.refill(limits::kStepUnits);
  scan_some(scan, scan.queues, find_queue, scan.on_queue, context);
  scan_some(scan, scan.exchanges, find_exchange, scan.on_exchange, context);
  if (!scan.queues.empty() || !scan.exchanges.empty())
    return LaterStep{[held](const AdminContext& now) { return continue_scan(held, now); }};
  return scan.finish ? scan.finish(scan.rows, context) : rows_result(std::move(scan.rows));
}

// A list with rows for each of some names.
struct NameScan {
  std::function<JsonList(const broker::Catalog& catalog, const std::string& name)> rows_of;
  std::vector<std::string> names = {};
  std::size_t next = 0;
  JsonList rows = {};
};

RequestStep continue_scan(const std::shared_ptr<NameScan>& scan, const AdminContext& context) {
  constexpr std::uint64_t kNamedRowUnits = 100;
  WorkBudget work;
  work.refill(limits::kStepUnits);
  for (; scan->next < scan->names.size() && !work.spent(); work.spend(kScannedObjectUnits))
    for (JsonValue& row : scan->rows_of(context.catalog, scan->names[scan->next++])) {
      scan->rows.push_back(std::move(row));
      work.spend(kNamedRowUnits);
    }
  if (scan->next == scan->names.size()) return AdminResult(std::move(scan->rows));
  return LaterStep{[scan](const AdminContext& now) { return continue_scan(scan, now); }};
}

}  // namespace

std::vector<QueueId> queues_in(const broker::Catalog& catalog, std::string_view vhost) {
  std::vector<QueueId> ids;
  catalog.for_each_vhost([&](const broker::VhostDefinition& one) {
    if (vhost.empty() || one.name == vhost)
      catalog.for_each_queue(one.id, [&](const broker::QueueDefinition& queue) { ids.push_back(queue.ref.id); });
  });
  return ids;
}

std::vector<ExchangeId> exchanges_in(const broker::Catalog& catalog, std::string_view vhost) {
  std::vector<ExchangeId> ids;
  catalog.for_each_vhost([&](const broker::VhostDefinition& one) {
    if (vhost.empty() || one.name == vhost)
      catalog.for_each_exchange(one.id,
                                [&](const broker::Exchange& exchange) { ids.push_back(exchange.definition.id); });
  });
  return ids;
}

QueuePatterns::QueuePatterns(const JsonMap& arguments)
    : vhosts_(std::make_shared<const Regex>(std::move(*Regex::compile(text_of(arguments, "vhost_pattern"))))),
      queues_(std::make_shared<const Regex>(std::move(*Regex::compile(text_of(arguments, "queue_pattern"))))) {}

bool QueuePatterns::operator()(const broker::Catalog& catalog, const broker::QueueDefinition& queue) const {
  return vhosts_->matches(vhost_name(catalog, queue.vhost)) && queues_->matches(queue.name);
}

RequestStep run_scan(CatalogScan scan, const AdminContext& context) {
  return continue_scan(std::make_shared<CatalogScan>(std::move(scan)), context);
}

CatalogScan binding_scan(const broker::Catalog& catalog, std::string_view vhost, const ColumnNames& columns) {
  CatalogScan scan{queues_in(catalog, vhost), exchanges_in(catalog, vhost)};
  scan.on_queue = [columns](CatalogScan& self, const broker::QueueDefinition& queue, const AdminContext& now) {
    self.rows.push_back(default_binding_row(now.catalog, queue, columns));
  };
  scan.on_exchange = [columns](CatalogScan& self, const broker::Exchange& exchange, const AdminContext& now) {
    self.bindings.add_rows(now.catalog, exchange.outgoing, columns, self.work, self.rows);
  };
  return scan;
}

RequestStep list_by_user(const AdminContext& context, RowsOf<broker::UserDefinition> rows_of) {
  const auto scan = std::make_shared<NameScan>();
  scan->rows_of = [rows_of = std::move(rows_of)](const broker::Catalog& catalog, const std::string& name) {
    const broker::UserDefinition* user = catalog.find_user(name);
    return user == nullptr ? JsonList() : rows_of(catalog, *user);
  };
  context.catalog.for_each_user([&](const broker::UserDefinition& user) { scan->names.push_back(user.name); });
  return continue_scan(scan, context);
}

RequestStep list_by_vhost(const AdminContext& context, RowsOf<broker::VhostDefinition> rows_of) {
  const auto scan = std::make_shared<NameScan>();
  scan->rows_of = [rows_of = std::move(rows_of)](const broker::Catalog& catalog, const std::string& name) {
    const broker::VhostDefinition* vhost = catalog.find_vhost(name);
    return vhost == nullptr ? JsonList() : rows_of(catalog, *vhost);
  };
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) { scan->names.push_back(vhost.name); });
  return continue_scan(scan, context);
}

RequestStep list_in_vhosts(const JsonMap& arguments, const AdminContext& context,
                           RowsOf<broker::VhostDefinition> rows_of) {
  if (!flag_of(arguments, "global")) {
    const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhost_in(arguments));
    if (vhost == nullptr) return AdminResult(no_such_vhost(vhost_in(arguments)));
    return AdminResult(rows_of(context.catalog, *vhost));
  }
  return list_by_vhost(
      context, [rows_of = std::move(rows_of)](const broker::Catalog& catalog, const broker::VhostDefinition& vhost) {
        JsonList rows = rows_of(catalog, vhost);
        for (JsonValue& row : rows) row.get_object()["vhost"] = vhost.name;
        return rows;
      });
}

}  // namespace warren::manage
