#include "manage/service/catalog_scan.hpp"

#include <memory>
#include <utility>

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

}  // namespace warren::manage
