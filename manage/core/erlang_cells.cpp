#include "manage/core/erlang_cells.hpp"

#include <initializer_list>

namespace warren::manage {
namespace {

JsonMap zeros(std::initializer_list<std::string_view> names) {
  JsonMap cells;
  for (const std::string_view name : names) cells[name] = 0;
  return cells;
}

}  // namespace

void add_erlang_cells(JsonMap& node) {
  for (const std::string_view name : kErlangNodeCounters) node[name] = 0;
  node["metrics_gc_queue_length"] =
      zeros({"connection_closed", "channel_closed", "consumer_deleted", "exchange_deleted", "queue_deleted",
             "vhost_deleted", "node_node_deleted", "channel_consumer_deleted"});
  node["ra_open_file_metrics"] = zeros({"ra_log_wal", "ra_log_segment_writer"});
}

JsonMap garbage_collection_cell() {
  return zeros({"fullsweep_after", "max_heap_size", "min_bin_vheap_size", "min_heap_size", "minor_gcs"});
}

}  // namespace warren::manage
