// Fields that describe RabbitMQ's runtime and storage. Warren has no such parts, but monitoring tools require the
// fields, so they are 0 (docs/reference/limitations.md).
#pragma once

#include <string_view>

#include "base/text/json.hpp"

namespace warren::manage {

inline constexpr std::string_view kErlangNodeCounters[] = {
    "context_switches",       "gc_bytes_reclaimed",     "gc_num",
    "io_read_avg_time",       "io_read_bytes",          "io_read_count",
    "io_reopen_count",        "io_seek_avg_time",       "io_seek_count",
    "io_sync_avg_time",       "io_sync_count",          "io_write_avg_time",
    "io_write_bytes",         "io_write_count",         "mnesia_disk_tx_count",
    "mnesia_ram_tx_count",    "msg_store_read_count",   "msg_store_write_count",
    "queue_index_read_count", "queue_index_write_count"};

// Adds the Erlang-specific counters and fields to a node's object.
void add_erlang_cells(JsonMap& node);
// The field `garbage_collection` of a queue, a connection or a channel.
JsonMap garbage_collection_cell();

}  // namespace warren::manage
