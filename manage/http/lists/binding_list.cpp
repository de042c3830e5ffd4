#include "manage/http/lists/binding_list.hpp"

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "manage/http/api_rows.hpp"
#include "manage/http/lists/list_columns.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/listings/catalog_rows.hpp"
#include "manage/listings/parts.hpp"
#include "manage/listings/sorted_runs.hpp"
#include "manage/protocol/url_encoding.hpp"
#include "manage/service/text_source.hpp"

namespace warren::manage {
namespace {

// About a millisecond of work each.
constexpr std::size_t kQueueNamesPerStep = 5000;
constexpr std::size_t kBindingsPerStep = 200;

void append_rows(JsonList rows, JsonList& to) {
  for (JsonValue& row : rows) to.push_back(std::move(row));
}

// The exchanges of all vhosts have few bindings to each other, so they take one step per vhost.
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
    if (vhost_ == vhosts_.size()) return text += ']', TextEnds{};
    if (vhost == nullptr || !step_in(*vhost, context.catalog, text)) {
      names_.clear();
      parts_.reset();
      is_collected_ = false;
      ++vhost_;
    }
    return TextContinues{};
  }

 private:
  // False: all bindings of the vhost have been written.
  bool step_in(const broker::VhostDefinition& vhost, const broker::Catalog& catalog, std::string& text) {
    if (!is_collected_) return collect(vhost, catalog), true;
    JsonList rows;
    while (rows.size() < kBindingsPerStep && !names_.empty())
      if (const broker::QueueDefinition* queue = catalog.find_queue(vhost.id, names_.take()))
        append_rows(binding_rows_to(catalog, *queue, columns_), rows);
    const bool is_last = names_.empty();
    if (is_last)
      catalog.for_each_exchange(vhost.id, [&](const broker::Exchange& exchange) {
        append_rows(binding_rows_to(catalog, exchange, columns_), rows);
      });
    write(rows, text);
    return !is_last;
  }

  void collect(const broker::VhostDefinition& vhost, const broker::Catalog& catalog) {
    if (!parts_) parts_.emplace(catalog.queue_count(vhost.id), kQueueNamesPerStep);
    std::vector<std::string> names;
    catalog.for_each_queue(vhost.id, [&](const broker::QueueDefinition& queue) {
      if (parts_->contains(queue)) names.push_back(queue.name);
    });
    names_.add(std::move(names), SIZE_MAX);
    is_collected_ = !parts_->advance();
  }

  void write(const JsonList& rows, std::string& text) {
    JsonList objects = api_objects(request_, rows);
    select_columns(objects, request_.query);
    for (const JsonValue& object : objects) {
      text += std::exchange(is_first_, false) ? "\n" : ",\n";
      write_json(object, text);
    }
  }

  const ApiRequest request_;
  const ColumnNames columns_ = columns_of(kBindingColumns);
  std::vector<std::string> vhosts_;
  std::size_t vhost_ = 0;       // being written
  std::optional<Parts> parts_;  // of its queues
  SortedRuns<std::string, std::less<>> names_{std::less<>()};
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
  const ColumnNames columns = columns_of(kBindingColumns);
  const std::string_view path = request.route->path;
  if (!request.path.contains("destination")) {
    const broker::Exchange* source = exchange_in("source");
    if (source == nullptr) return AdminResult(AdminError{"Not Found", kUnavailable, "not_found", {}});
    if (source->is_default()) return AdminResult(binding_rows(context.catalog, vhost->name, columns));
    return AdminResult(binding_rows_from(context.catalog, *source, columns));
  }
  if (path.find("/q/") == std::string_view::npos && !path.starts_with("/api/queues/")) {
    const broker::Exchange* exchange = exchange_in("destination");
    if (exchange == nullptr) return AdminResult(AdminError{"Not Found", kUnavailable, "not_found", {}});
    return AdminResult(binding_rows_to(context.catalog, *exchange, columns));
  }
  const broker::QueueDefinition* queue = context.catalog.find_queue(vhost->id, text_of(request.path, "destination"));
  if (queue == nullptr) return AdminResult(AdminError{"Not Found", kUnavailable, "not_found", {}});
  return AdminResult(binding_rows_to(context.catalog, *queue, columns));
}

RequestStep all_bindings_step(const ApiRequest& request, const AdminContext& context) {
  if (parameter(request.query, "sort").empty()) return TextStep{std::make_shared<BindingList>(request, context)};
  JsonList rows;
  context.catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    append_rows(binding_rows(context.catalog, vhost.name, columns_of(kBindingColumns)), rows);
  });
  JsonList objects = api_objects(request, rows);
  sort_objects(objects, request.query);
  select_columns(objects, request.query);
  return AdminResult(JsonValue(to_json(objects)));
}

}  // namespace warren::manage
