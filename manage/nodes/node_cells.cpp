#include "manage/nodes/node_cells.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <string>
#include <string_view>

#include "amqp/emulated_release.hpp"
#include "manage/protocol/plugins.hpp"

namespace warren::manage {

namespace {

// RabbitMQ's usual limit of Erlang processes. Monitoring tools compute the used part, and warn when it is near 1.
constexpr std::uint64_t kMostProcesses = 1 << 20;

// Warren knows only how much memory is in use, so RabbitMQ's other parts are 0.
JsonMap memory_parts(const ProcessStatus& process) {
  JsonMap parts;
  for (const std::string_view name : {"connection_readers",
                                      "connection_writers",
                                      "connection_channels",
                                      "connection_other",
                                      "queue_procs",
                                      "queue_slave_procs",
                                      "quorum_queue_procs",
                                      "quorum_queue_dlx_procs",
                                      "stream_queue_procs",
                                      "stream_queue_replica_reader_procs",
                                      "stream_queue_coordinator_procs",
                                      "plugins",
                                      "metadata_store",
                                      "metrics",
                                      "mgmt_db",
                                      "mnesia",
                                      "quorum_ets",
                                      "metadata_store_ets",
                                      "other_ets",
                                      "binary",
                                      "msg_index",
                                      "code",
                                      "atom",
                                      "other_system",
                                      "reserved_unallocated"})
    parts[name] = 0;
  const std::uint64_t resident = process.memory_resident_bytes;
  const std::uint64_t used = std::min(process.memory_used_bytes, resident);
  parts["other_proc"] = used;
  parts["allocated_unused"] = resident - used;
  parts["strategy"] = "rss";
  parts["total"] = JsonMap{{"erlang", used}, {"rss", resident}, {"allocated", resident}};
  return parts;
}

}  // namespace

JsonMap node_cells(const ProcessStatus& process) {
  JsonList mechanisms;
  for (const std::string& name : process.auth_mechanisms)
    mechanisms.emplace_back(JsonMap{{"name", name}, {"description", ""}, {"enabled", true}});
  JsonMap cells{
      {"os_pid", std::to_string(process.pid)},
      {"uptime", process.uptime_s * 1000},
      {"run_queue", 0},
      {"processors", process.shards},
      {"mem_used", process.memory_resident_bytes},
      {"mem_limit", process.memory_limit_bytes},
      {"mem_calculation_strategy", "rss"},
      {"disk_free", process.disk_free_bytes},
      {"disk_free_limit", process.disk_free_limit_bytes},
      {"fd_used", process.descriptors_used},
      {"fd_total", process.descriptors_limit},
      {"sockets_used", process.connections + kListeningSockets},
      {"sockets_total", process.descriptors_limit},
      {"proc_used", process.shards},
      {"proc_total", kMostProcesses},
      {"net_ticktime", 60},
      {"enabled_plugins", JsonList(std::begin(kBuiltInPlugins), std::end(kBuiltInPlugins))},
      {"applications", JsonList{JsonMap{{"name", "rabbit"}, {"description", "Warren"}, {"version", kEmulatedRelease}}}},
      {"auth_mechanisms", std::move(mechanisms)},
      {kMemoryParts, memory_parts(process)},
      {"db_dir", process.data_directory},
      {"config_files", process.config_file.empty() ? JsonList{} : JsonList{process.config_file}},
      {"log_files", JsonList{process.log_file.empty() ? "<stdout>" : process.log_file}}};
  add_health_cells(cells, process);
  return cells;
}

JsonMap secret_cells(const SecretStatus& secrets) {
  const char* file = !secrets.file_error.empty() ? "invalid" : secrets.is_file_changed ? "changed" : "loaded";
  return {{"first", secrets.first}, {"second", secrets.second}, {"file", file}};
}

}  // namespace warren::manage
