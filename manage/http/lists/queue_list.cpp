#include "manage/http/lists/queue_list.hpp"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <map>
#include <tuple>
#include <utility>

#include "manage/clients/session_rows.hpp"
#include "manage/core/arguments.hpp"
#include "manage/http/rates.hpp"
#include "manage/partitioned/partition_rows.hpp"
#include "manage/queues/queue_columns.hpp"
#include "manage/queues/queue_rows.hpp"

namespace warren::manage {
namespace {

// About a millisecond of work each.
constexpr std::size_t kIdsPerStep = 30'000;
constexpr std::size_t kSkippedPerStep = 5000;
constexpr std::size_t kVhostsPerStep = 100;
// In units of WorkBudget: the name of a queue, the value by which it is sorted, and its whole row.
constexpr std::uint64_t kNameUnits = 20;
constexpr std::uint64_t kKeyUnits = 200;
constexpr std::uint64_t kWrittenRowUnits = 1000;
constexpr std::uint64_t kSampleUnits = 400;  // of all counters of a queue
static_assert(limits::kStepUnits / kKeyUnits < limits::kQueriedQueuesMax);

// The columns of the fields that the predicate selects.
template <class IsWanted>
std::vector<std::string> columns_with(IsWanted&& is_wanted) {
  std::vector<std::string> columns;
  for (const QueueColumn& column : queue_columns())
    if (!column.spec.field.empty() && is_wanted(column)) columns.emplace_back(column.spec.name);
  return columns;
}

std::vector<std::string> response_columns(const QueryParameters& query, bool is_detailed) {
  const std::string wanted = parameter(query, "columns");
  const bool without_stats = parameter(query, "disable_stats") == "true";
  const bool with_totals = parameter(query, "enable_queue_totals") == "true";
  const JsonList names = split_list(wanted);
  return columns_with([&](const QueueColumn& column) {
    const std::string_view field = column.spec.field;
    const bool is_total = std::ranges::count(kDepthCounters, field, &DepthCounter::name) != 0;
    if (without_stats && column.source != CellSource::catalog && field != "state" && !(with_totals && is_total))
      return false;
    if (wanted.empty()) return is_detailed || !column.is_detail;
    return std::ranges::any_of(names, [&](const JsonValue& name) { return needs_field(*name.if_string(), field); });
  });
}

bool need_stats(const std::vector<std::string>& columns) { return std::ranges::any_of(columns, needs_stats); }

std::vector<std::string> visible_vhosts(const ApiRequest& request, const broker::Catalog& catalog) {
  const std::string_view wanted = text_of(request.path, "vhost");
  std::vector<std::string> names;
  catalog.for_each_vhost([&](const broker::VhostDefinition& vhost) {
    const bool is_wanted =
        (wanted.empty() || vhost.name == wanted) && (request.vhost.empty() || vhost.name == request.vhost);
    if (is_wanted && (!request.caller.vhosts || request.caller.vhosts->contains(vhost.name)))
      names.push_back(vhost.name);
  });
  return names;
}

// Requires: the ranges of the request are valid.
ShardQuery query_for(const ApiRequest& request, std::vector<std::string> columns) {
  ShardQuery query{QueryKind::queues, {}, std::move(columns)};
  query.samples = *sample_ranges(request);
  return query;
}

// Adds the consumers, and the connection of an exclusive queue. The sort key of the row is the queue's id.
RequestStep with_clients(const Row& row, const broker::Catalog& catalog) {
  ShardQuery consumers{QueryKind::consumers, {}, columns_of(consumer_column_specs())};
  consumers.queue = QueueId(std::strtoull(row.sort_key.c_str(), nullptr, 10));
  const broker::QueueDefinition* queue = catalog.queue(consumers.queue);
  if (queue == nullptr || !queue->exclusive()) return consumers_step(std::move(consumers), row.cells);
  ShardQueryStep step{{QueryKind::connections, {}, {"name", "peer_host", "peer_port"}}};
  step.query.name = session_pid(node_name(catalog, queue->exclusive_owner.node), queue->exclusive_owner.id);
  step.arguments = row.cells;
  step.next_step = [consumers](const Rows& owners, JsonMap cells, const AdminContext&) -> RequestStep {
    if (!owners.empty()) cells[kOwnerDetails] = owners.front().cells;
    return consumers_step(consumers, std::move(cells));
  };
  return step;
}

// The cells of a queue whose owner has not responded, from the catalog.
JsonMap catalog_cells(const ShardQuery& query, const broker::QueueDefinition& queue, const broker::Catalog& catalog) {
  return queue_row(query, {catalog, queue, nullptr, {}, catalog.node_running(queue.owner)}).cells;
}

// A list keeps the sort key of each queue, and one policy can give a long value to all of them. So only the beginning
// of such a value decides the order.
JsonValue shortened(const JsonValue& key) {
  if (!key.is_string() && !key.is_structured()) return key;
  const std::string text = key.is_string() ? std::string(key.get_string()) : to_json(key);
  return text.size() <= warren::limits::kShortStringBytesMax
             ? key
             : JsonValue(text.substr(0, warren::limits::kShortStringBytesMax));
}

}  // namespace

bool QueueList::Order::operator()(const Entry& a, const Entry& b) const {
  const Entry& first = is_reverse ? b : a;
  const Entry& second = is_reverse ? a : b;
  if (!first.key.is_null() || !second.key.is_null()) {
    if (is_less(&first.key, &second.key)) return true;
    if (is_less(&second.key, &first.key)) return false;
  }
  return std::tie(first.vhost, first.name) < std::tie(second.vhost, second.name);
}

Result<std::shared_ptr<QueueList>, AdminError> QueueList::create(const ApiRequest& request,
                                                                 const AdminContext& context) {
  std::optional<Page> page;
  NameFilter filter;
  if (request.query.contains("page")) {
    Result<Page, AdminError> read = Page::read(request.query);
    if (!read) return std::move(read.error());
    Result<NameFilter, AdminError> names = NameFilter::read(request.query);
    if (!names) return std::move(names.error());
    page = *read;
    filter = *std::move(names);
  }
  return std::make_shared<QueueList>(request, page, std::move(filter), context);
}

QueueList::QueueList(ApiRequest request, std::optional<Page> page, NameFilter filter, const AdminContext& context)
    : request_(std::move(request)),
      page_(page),
      filter_(std::move(filter)),
      sort_(parameter(request_.query, "sort")),
      sort_columns_(columns_with(
          [this](const QueueColumn& column) { return !sort_.empty() && needs_field(sort_, column.spec.field); })),
      columns_(response_columns(request_.query, request_.route->path.ends_with("/detailed"))),
      vhosts_(visible_vhosts(request_, context.catalog)),
      samples_(sample_ranges(request_)->most()),
      entries_(Order{parameter(request_.query, "sort_reverse") == "true"}) {}

TextProgress QueueList::step(Rows rows, const AdminContext& context, std::string& text) {
  merge_partitions({QueryKind::queues, {}, phase_ == Phase::awaiting_keys ? sort_columns_ : columns_}, context.catalog,
                   true, rows);
  switch (phase_) {
    case Phase::collecting: return collect(context, text);
    case Phase::awaiting_keys: add_keys(rows, context); return TextContinues{};
    case Phase::selecting: return select(context, text);
    case Phase::awaiting_rows:
      write(std::move(rows), context, text);
      if (left_ > 0) return TextContinues{};
      write_end(text);
      return TextEnds{};
  }
  return TextEnds{};
}

// ---- order ----

TextProgress QueueList::collect(const AdminContext& context, std::string& text) {
  // Many small vhosts take one step together.
  WorkBudget work;
  work.refill(limits::kStepUnits);
  for (std::size_t vhosts = 0; vhosts < kVhostsPerStep && !work.spent(); ++vhosts) {
    if (vhost_ == vhosts_.size()) return begin(context, text);
    TextProgress progress = collect_some(context, work);
    if (phase_ != Phase::collecting) return progress;
  }
  return TextContinues{};
}

// Finds the queues of the vhost's next slice. Resets slices_ after the last one.
void QueueList::find_queues(const AdminContext& context) {
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhosts_[vhost_]);
  if (vhost == nullptr) return slices_.reset();
  if (!slices_) slices_.emplace(context.catalog.queue_count(vhost->id), kIdsPerStep);
  context.catalog.for_each_queue(vhost->id, [this](const broker::QueueDefinition& queue) {
    if (slices_->contains(queue)) found_.push_back(queue.ref.id);
  });
  if (!slices_->advance()) slices_.reset();
}

TextProgress QueueList::collect_some(const AdminContext& context, WorkBudget& work) {
  if (found_.empty()) find_queues(context);
  const bool needs_keys = !sort_columns_.empty() && sort_ != "name" && sort_ != "vhost";
  queried_.clear();
  for (; !found_.empty() && !work.spent(); found_.pop_back()) {
    const broker::QueueDefinition* queue = context.catalog.queue(found_.back());
    work.spend(kNameUnits);
    total_ += queue == nullptr ? 0 : 1;
    if (queue == nullptr || !filter_.matches(queue->name)) continue;
    if (needs_keys) work.spend(kKeyUnits + variable_units(*queue, context));
    unsorted_.push_back({known_key(*queue), static_cast<std::uint32_t>(vhost_), queue->name});
    queried_.push_back(queue->ref.id);
  }
  if (found_.empty() && !slices_) ++vhost_;
  matching_ += unsorted_.size();
  if (needs_keys && !unsorted_.empty() && need_stats(sort_columns_)) {
    phase_ = Phase::awaiting_keys;
    ShardQuery query = query_for(request_, sort_columns_);
    query.only = queried_;
    return TextQuery{std::move(query)};
  }
  if (needs_keys)
    add_keys({}, context);
  else
    entries_.add(std::exchange(unsorted_, {}), page_ ? page_->end() : SIZE_MAX);
  return TextContinues{};
}

// The work for the parts of a row whose size a client decides.
std::uint64_t QueueList::variable_units(const broker::QueueDefinition& queue, const AdminContext& context) const {
  const auto policy = context.catalog.policy_of(queue.ref.id);
  const std::size_t bytes =
      amqp::encoded_size(queue.arguments) + (policy == nullptr ? 0 : amqp::encoded_size(policy->settings));
  const std::size_t hidden = std::max<std::size_t>(queue.partitioning->partitions.size(), 1) - 1;
  return (hidden + 1) * (2 * bytes + (samples_ > 2 ? samples_ * kSampleUnits : 0)) + hidden * kWrittenRowUnits;
}

// Null: unknown, or not needed.
JsonValue QueueList::known_key(const broker::QueueDefinition& queue) const {
  if (sort_ == "name") return JsonValue(queue.name);
  if (sort_ == "vhost") return JsonValue(vhosts_[vhost_]);
  return {};
}

void QueueList::add_keys(const Rows& rows, const AdminContext& context) {
  std::map<std::string_view, const JsonMap*> found;
  for (const Row& row : rows) found[row.sort_key] = &row.cells;
  const ShardQuery query{QueryKind::queues, {}, sort_columns_};
  const CounterDetails details(request_);
  for (std::size_t i = 0; i < unsorted_.size(); ++i) {
    const auto row = found.find(std::to_string(queried_[i].value));
    const broker::QueueDefinition* queue = context.catalog.queue(queried_[i]);
    if (row == found.end() && queue == nullptr) continue;
    JsonMap object = api_object(queue_column_specs(),
                                row == found.end() ? catalog_cells(query, *queue, context.catalog) : *row->second);
    details.add(object);
    if (const JsonValue* key = find_at(object, sort_)) unsorted_[i].key = shortened(*key);
  }
  entries_.add(std::exchange(unsorted_, {}), page_ ? page_->end() : SIZE_MAX);
  phase_ = Phase::collecting;
}

// All queues have been collected.
TextProgress QueueList::begin(const AdminContext& context, std::string& text) {
  phase_ = Phase::selecting;
  if (page_) {
    if (auto error = page_->check(matching_)) return *std::move(error);
    skip_ = page_->begin();
  }
  left_ = page_ ? page_->size : SIZE_MAX;
  text += page_ ? R"({"items":[)" : "[";
  return select(context, text);
}

// ---- rows ----

TextProgress QueueList::select(const AdminContext& context, std::string& text) {
  for (std::size_t i = 0; skip_ > 0 && !entries_.empty(); --skip_, ++i) {
    if (i == kSkippedPerStep) return TextContinues{};
    entries_.take();
  }
  queried_.clear();
  WorkBudget work;
  work.refill(limits::kStepUnits);
  while (!work.spent() && left_ > 0 && !entries_.empty()) {
    const Entry entry = entries_.take();
    const broker::VhostDefinition* vhost = context.catalog.find_vhost(vhosts_[entry.vhost]);
    const broker::QueueDefinition* queue =
        vhost == nullptr ? nullptr : context.catalog.find_queue(vhost->id, entry.name);
    // It may have been deleted meanwhile.
    work.spend(queue == nullptr ? kNameUnits : kWrittenRowUnits + variable_units(*queue, context));
    if (queue == nullptr) continue;
    --left_;
    queried_.push_back(queue->ref.id);
  }
  if (queried_.empty() && work.spent()) return TextContinues{};
  if (queried_.empty()) {
    write_end(text);
    return TextEnds{};
  }
  if (!need_stats(columns_)) {
    write({}, context, text);
    return TextContinues{};
  }
  phase_ = Phase::awaiting_rows;
  ShardQuery query = query_for(request_, columns_);
  query.only = queried_;
  return TextQuery{std::move(query)};
}

void QueueList::write(Rows rows, const AdminContext& context, std::string& text) {
  phase_ = Phase::selecting;
  std::map<std::string_view, JsonMap*> found;
  for (Row& row : rows) found[row.sort_key] = &row.cells;
  ShardQuery query{QueryKind::queues, {}, columns_};
  JsonList ordered;
  for (const QueueId id : queried_) {
    const auto row = found.find(std::to_string(id.value));
    const broker::QueueDefinition* queue = context.catalog.queue(id);
    if (row != found.end())
      ordered.emplace_back(std::move(*row->second));
    else if (queue != nullptr)
      ordered.emplace_back(catalog_cells(query, *queue, context.catalog));
  }
  JsonList objects = api_objects(request_, ordered);
  select_columns(objects, request_.query);
  for (const JsonValue& object : objects) {
    text += written_++ == 0 ? "\n" : ",\n";
    write_json(object, text);
  }
}

void QueueList::write_end(std::string& text) {
  text += ']';
  if (!page_) return;
  JsonMap numbers = page_->numbers(total_, matching_);
  numbers["item_count"] = written_;
  const std::string rest = to_json(numbers);
  text += ',';
  text += std::string_view(rest).substr(1);
}

// ---- routes ----

RequestStep queues_step(const ApiRequest& request, const AdminContext& context) {
  auto list = QueueList::create(request, context);
  if (!list) return AdminResult(std::move(list.error()));
  return TextStep{*std::move(list)};
}

RequestStep queue_step(const ApiRequest& request, const AdminContext& context) {
  const broker::VhostDefinition* vhost = context.catalog.find_vhost(text_of(request.path, "vhost"));
  const broker::QueueDefinition* queue =
      vhost == nullptr ? nullptr : context.catalog.find_queue(vhost->id, text_of(request.path, "name"));
  if (queue == nullptr) return AdminResult(JsonList{});
  ShardQuery query = query_for(request, response_columns(request.query, true));
  query.only = {queue->ref.id};
  ShardQueryStep step{std::move(query)};
  step.arguments = request.path;
  step.next_step = [](const Rows& rows, const JsonMap& path, const AdminContext& now) -> RequestStep {
    if (!rows.empty()) return with_clients(rows.front(), now.catalog);
    const broker::VhostDefinition* of = now.catalog.find_vhost(text_of(path, "vhost"));
    const broker::QueueDefinition* known =
        of == nullptr ? nullptr : now.catalog.find_queue(of->id, text_of(path, "name"));
    if (known == nullptr) return AdminResult(JsonList{});
    return AdminResult(
        JsonList{catalog_cells({QueryKind::queues, {}, response_columns({}, true)}, *known, now.catalog)});
  };
  return step;
}

}  // namespace warren::manage
