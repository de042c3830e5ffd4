#include "manage/http/lists/binding_list.hpp"

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "manage/core/catalog_scan.hpp"
#include "manage/core/catalog_slices.hpp"
#include "manage/core/sorted_runs.hpp"
#include "manage/core/text_source.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/responses.hpp"
#include "manage/protocol/names.hpp"
#include "manage/topology/exchange_rows.hpp"

namespace warren::manage {
namespace {

// About a millisecond of work.
constexpr std::size_t kQueueNamesPerStep = 5000;
// Converting and writing a row takes longer than making it.
constexpr std::int64_t kBindingRowsUnits = limits::kStepUnits / 3;
constexpr std::uint64_t kDestinationUnits = 20;

// Appends the next bindings to the queue. The first is that of the default exchange.
void add_rows_to(const broker::QueueDefinition& queue, const broker::Catalog& catalog, const ColumnNames& columns,
                 BindingCursor& cursor, const WorkBudget& work, Rows& rows) {
  if (!cursor.is_midway()) rows.push_back(default_binding_row(catalog, queue, columns));
  cursor.add_rows(catalog, catalog.bindings_of(queue.ref.id), columns, work, rows);
}

class BindingList final : public TextSource {
 public:
  BindingList(ApiRequest request, const AdminContext& context) : request_(std::move(request)) {
    const std::string_view wanted = text_of(request_.path, "vhost");
    context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
      const bool is_wanted =
          (wanted.empty() || vhost.name == wanted) && (request_.vhost.empty() || vhost.name == request_.vhost);
      if (is_wanted && (!request_.caller.vhosts || request_.caller.vhosts->contains(vhost.name)))
        vhosts_.push_back(vhost.name);
    });
  }

  TextProgress step(Rows, const AdminContext& context, std::string& text) override {
    if (!has_begun_) text += '[';
    has_begun_ = true;
    const broker::VhostDefinition* vhost =
        vhost_ < vhosts_.size() ? context.catalog.find_vhost(vhosts_[vhost_]) : nullptr;
    if (vhost_ == vhosts_.size()) {
      text += ']';
      return TextEnds{};
    }
    if (vhost == nullptr || !step_in(*vhost, context.catalog, text)) {
      names_.clear();
      queue_.clear();
      exchanges_.clear();
      cursor_ = {};
      slices_.reset();
      is_collected_ = false;
      ++vhost_;
    }
    return TextContinues{};
  }

 private:
  // False: all bindings of the vhost have been written.
  bool step_in(const broker::VhostDefinition& vhost, const broker::Catalog& catalog, std::string& text) {
    if (!is_collected_) {
      collect(vhost, catalog);
      return true;
    }
    WorkBudget work;
    work.refill(kBindingRowsUnits);
    Rows rows;
    while (!work.spent() && !is_written()) {
      const auto before = static_cast<std::ptrdiff_t>(rows.size());
      add_next(vhost, catalog, work, rows);
      std::ranges::sort(rows.begin() + before, rows.end(), {}, &Row::sort_key);
      work.spend(kDestinationUnits);
    }
    write(std::move(rows), text);
    return !is_written();
  }

  bool is_written() const { return queue_.empty() && names_.empty() && exchanges_.empty(); }

  // Adds bindings to one queue or exchange.
  void add_next(const broker::VhostDefinition& vhost, const broker::Catalog& catalog, const WorkBudget& work,
                Rows& rows) {
    if (queue_.empty() && !names_.empty()) queue_ = names_.take();
    const broker::QueueDefinition* queue = queue_.empty() ? nullptr : catalog.find_queue(vhost.id, queue_);
    const broker::Exchange* exchange = queue_.empty() ? catalog.exchange(exchanges_.back()) : nullptr;
    if (queue != nullptr)
      add_rows_to(*queue, catalog, columns_, cursor_, work, rows);
    else if (exchange != nullptr)
      cursor_.add_rows(catalog, exchange->incoming, columns_, work, rows);
    else
      cursor_ = {};
    if (!cursor_.is_midway()) {
      if (queue_.empty())
        exchanges_.pop_back();
      else
        queue_.clear();
    }
  }

  void collect(const broker::VhostDefinition& vhost, const broker::Catalog& catalog) {
    if (!slices_) slices_.emplace(catalog.queue_count(vhost.id), kQueueNamesPerStep);
    std::vector<std::string> names;
    catalog.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (slices_->contains(queue)) names.push_back(queue.name);
    });
    names_.add(std::move(names), SIZE_MAX);
    is_collected_ = !slices_->advance();
    if (!is_collected_) return;
    catalog.for_each_exchange(vhost.id, [this](const broker::Exchange& exchange) {
      if (exchange.incoming_count != 0) exchanges_.push_back(exchange.definition.id);
    });
  }

  void write(Rows rows, std::string& text) {
    JsonList cells;
    for (Row& row : rows) cells.emplace_back(std::move(row.cells));
    JsonList objects = api_objects(request_, cells);
    select_columns(objects, request_.query);
    for (const JsonValue& object : objects) {
      text += std::exchange(is_first_, false) ? "\n" : ",\n";
      write_json(object, text);
    }
  }

  const ApiRequest request_;
  const ColumnNames columns_ = columns_of(binding_column_specs());
  std::vector<std::string> vhosts_;
  std::size_t vhost_ = 0;                // being written
  std::optional<CatalogSlices> slices_;  // of its queues
  SortedRuns<std::string, std::less<>> names_{std::less<>()};
  std::string queue_;                  // taken from names_, and being written; empty: none
  std::vector<ExchangeId> exchanges_;  // follow the queues
  BindingCursor cursor_;
  bool is_collected_ = false;  // names_ is complete
  bool has_begun_ = false;
  bool is_first_ = true;
};

}  // namespace

RequestStep bindings_step(const ApiRequest& request, const AdminContext& context) {
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(text_of(request.path, "vhost"));
  if (vhost == nullptr) return AdminResult(no_such_vhost(text_of(request.path, "vhost")));
  const auto exchange_in = [&](std::string_view name) {
    const std::string_view text = text_of(request.path, name);
    return context.catalog.find_exchange(vhost->id, text == kDefaultExchangeName ? std::string_view() : text);
  };
  const ColumnNames columns = columns_of(binding_column_specs());
  const std::string_view path = request.route->path;
  const auto missing = [] { return AdminResult(JsonList{}); };
  CatalogScan scan;
  if (!request.path.contains("destination")) {
    const broker::Exchange* source = exchange_in("source");
    if (source == nullptr) return missing();
    scan = binding_scan(context.catalog, vhost->name, columns);
    scan.exchanges = {source->definition.id};
    if (!source->is_default()) scan.queues.clear();
  } else if (path.find("/q/") == std::string_view::npos && !path.starts_with("/api/queues/")) {
    const broker::Exchange* exchange = exchange_in("destination");
    if (exchange == nullptr) return missing();
    scan.exchanges = {exchange->definition.id};
    scan.on_exchange = [columns](CatalogScan& self, const broker::Exchange& to, const AdminContext& now) {
      self.bindings.add_rows(now.catalog, to.incoming, columns, self.work, self.rows);
    };
  } else {
    const broker::QueueDefinition* queue = context.catalog.find_queue(vhost->id, text_of(request.path, "destination"));
    if (queue == nullptr) return missing();
    scan.queues = {queue->ref.id};
    scan.on_queue = [columns](CatalogScan& self, const broker::QueueDefinition& to, const AdminContext& now) {
      add_rows_to(to, now.catalog, columns, self.bindings, self.work, self.rows);
    };
  }
  return run_scan(std::move(scan), context);
}

RequestStep all_bindings_step(const ApiRequest& request, const AdminContext& context) {
  if (parameter(request.query, "sort").empty()) return TextStep{std::make_shared<BindingList>(request, context)};
  return run_scan(binding_scan(context.catalog, text_of(request.path, "vhost"), columns_of(binding_column_specs())),
                  context);
}

HttpResponse respond_bindings(const ApiRequest& request, const AdminResult& result) {
  return result && result->is_array() ? respond_plain_list(request, result) : respond_text(request, result);
}

}  // namespace warren::manage
