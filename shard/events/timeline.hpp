// The recent failures, failovers and alarms of the cluster, as this process has seen them.
#pragma once

#include <string>

#include "base/log_line.hpp"
#include "base/ring.hpp"
#include "base/time.hpp"
#include "broker/catalog/catalog.hpp"
#include "cluster/controller/status/node_event.hpp"
#include "manage/core/shard_query.hpp"

namespace warren::shard {

class Timeline {
 public:
  static constexpr std::size_t kEntriesMax = 200;

  // Records the failures and failovers among the changes. Requires: `applied` is already applied to `catalog`.
  void add(const broker::Catalog& catalog, const broker::CatalogChanges& applied, const Now& now);
  void add(const cluster::NodeEvent& event, const Now& now);
  // Records the line if it reports a connection that was closed for a limit.
  void add(const LogLine& line, const Now& now);

  // Returns one row per entry, with the columns "time" (milliseconds since 1970) and "text". The sort keys put the
  // newest entry first.
  manage::Rows rows() const;

 private:
  // One row of the timeline. Queues that move between the same nodes within a second share an entry.
  struct Entry {
    WallMs time = 0;
    std::string text;
    NodeId from = {};
    NodeId to = {};
    std::uint64_t more_queues = 0;
    std::uint64_t repeats = 0;
  };

  void add(Entry entry);
  // Like add(), for events that can repeat so often that they would push all other entries out.
  void add_frequent(std::string text, WallMs time);
  void add(const broker::Catalog& catalog, const broker::CatalogChanges& applied, const broker::OwnerChanged& change,
           WallMs time);

  Ring<Entry> entries_;
};

}  // namespace warren::shard
