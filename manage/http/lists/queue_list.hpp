// Streams long queue lists. The catalog determines the order, so only the owners of the next rows are queried.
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

// Produces the queues that a request selects as JSON: a plain list, or a page with its pagination fields.
class QueueList final : public TextSource {
 public:
  // Creates the list for a request. Returns an error if the page or name filter is invalid. Requires: sample_ranges()
  // accepts the request.
  static Result<std::shared_ptr<QueueList>, AdminError> create(const ApiRequest& request, const AdminContext& context);

  TextProgress step(Rows rows, const AdminContext& context, std::string& text) override;

  // Do not call directly; use create().
  QueueList(ApiRequest request, std::optional<Page> page, NameFilter filter, const AdminContext& context);

 private:
  struct Entry {
    JsonValue key;  // the value by which the request sorts, or null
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
  const std::vector<std::string> sort_columns_;  // the columns needed to compute the sort key
  const std::vector<std::string> columns_;       // the columns that the response contains
  std::vector<std::string> vhosts_;              // the vhosts to list, in order
  const std::size_t samples_;                    // the maximum number of samples per counter
  Phase phase_ = Phase::collecting;
  std::size_t vhost_ = 0;  // the index in vhosts_ of the vhost being collected
  // The progress through the current vhost's queues; nullopt before that vhost is started.
  std::optional<CatalogSlices> slices_;
  std::vector<QueueId> found_;   // queues found in the latest slice that are not collected yet
  std::vector<Entry> unsorted_;  // entries whose sort keys are not known yet
  SortedRuns<Entry, Order> entries_;
  // The queues that the running shard query asks about, in the order of unsorted_ or of the response.
  std::vector<QueueId> queried_;
  std::size_t total_ = 0;     // the number of queues that the user may see
  std::size_t matching_ = 0;  // the number of visible queues that pass the name filter
  std::size_t skip_ = 0;      // entries still to skip before the page starts
  std::size_t left_ = 0;      // entries that may still be written
  std::size_t written_ = 0;
};

// The first steps of the routes that list queues and that show one queue.
RequestStep queues_step(const ApiRequest& request, const AdminContext& context);
RequestStep queue_step(const ApiRequest& request, const AdminContext& context);

}  // namespace warren::manage
