// Lists of queues, which may be long: the catalog decides the order, and only the owners of the next rows are queried.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/work_budget.hpp"
#include "manage/core/catalog_slices.hpp"
#include "manage/core/sorted_runs.hpp"
#include "manage/core/text_source.hpp"
#include "manage/http/api_rows.hpp"
#include "manage/http/lists/page.hpp"
#include "manage/http/routes.hpp"

namespace warren::manage {

// The queues that the request selects, as JSON: a list, or a page with its numbers.
class QueueList final : public TextSource {
 public:
  // The error is that of an invalid page or filter. Requires: sample_ranges() accepts the request.
  static Result<std::shared_ptr<QueueList>, AdminError> create(const ApiRequest& request, const AdminContext& context);

  TextProgress step(Rows rows, const AdminContext& context, std::string& text) override;

  // Use create().
  QueueList(ApiRequest request, std::optional<Page> page, NameFilter filter, const AdminContext& context);

 private:
  struct Entry {
    JsonValue key;  // the value by which the request sorts; null: none
    std::uint32_t vhost = 0;
    std::string name;
  };
  struct Order {
    bool is_reverse = false;
    bool operator()(const Entry& a, const Entry& b) const;
  };
  enum class Phase : std::uint8_t { collecting, awaiting_keys, selecting, awaiting_rows };

  TextProgress collect(const AdminContext& context, std::string& text);
  void find_queues(const AdminContext& context);
  TextProgress collect_some(const AdminContext& context, WorkBudget& work);
  std::uint64_t variable_units(const broker::QueueDefinition& queue, const AdminContext& context) const;
  void add_keys(const Rows& rows, const AdminContext& context);
  JsonValue known_key(const broker::QueueDefinition& queue) const;
  TextProgress begin(const AdminContext& context, std::string& text);
  TextProgress select(const AdminContext& context, std::string& text);
  void write(Rows rows, const AdminContext& context, std::string& text);
  void write_end(std::string& text);

  const ApiRequest request_;
  const std::optional<Page> page_;
  const NameFilter filter_;
  const std::string sort_;
  const std::vector<std::string> sort_columns_;  // that have the value by which the request sorts
  const std::vector<std::string> columns_;       // that the response has
  std::vector<std::string> vhosts_;              // in order
  const std::size_t samples_;                    // of a counter, at most
  Phase phase_ = Phase::collecting;
  std::size_t vhost_ = 0;                // being collected
  std::optional<CatalogSlices> slices_;  // of that vhost; none: not begun
  std::vector<QueueId> found_;           // in the last slice of that vhost, and not collected yet
  std::vector<Entry> unsorted_;          // wait for their keys
  SortedRuns<Entry, Order> entries_;
  std::vector<QueueId> queried_;  // with unsorted_, or in the order of the response
  std::size_t total_ = 0;         // visible queues
  std::size_t matching_ = 0;      // of them, with a matching name
  std::size_t skip_ = 0;          // before the page
  std::size_t left_ = 0;          // may still be written
  std::size_t written_ = 0;
};

// The steps of the routes for lists of queues and for one queue.
RequestStep queues_step(const ApiRequest& request, const AdminContext& context);
RequestStep queue_step(const ApiRequest& request, const AdminContext& context);

}  // namespace warren::manage
