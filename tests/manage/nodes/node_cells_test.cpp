#include "manage/nodes/node_cells.hpp"

#include <doctest/doctest.h>

namespace warren::manage {

TEST_CASE("a node's resources have the names of the HTTP API") {
  ProcessStatus process;
  process.pid = 7;
  process.uptime_s = 2;
  process.memory_resident_bytes = 5;
  process.descriptors_limit = 1024;
  const JsonMap cells = node_cells(process);
  CHECK(cells.at("os_pid") == "7");
  CHECK(cells.at("uptime") == 2000);
  CHECK(cells.at("mem_used") == 5);
  CHECK(cells.at("fd_total") == 1024);
  CHECK(to_json(cells.at("log_files")) == R"(["<stdout>"])");
}

TEST_CASE("the parts of a node's memory add up to its resident memory") {
  ProcessStatus process;
  process.memory_used_bytes = 30;
  process.memory_resident_bytes = 100;
  const JsonMap parts = map_of(node_cells(process), kMemoryParts);
  std::int64_t sum = 0;
  for (const auto& [name, part] : parts)
    if (part.is_number()) sum += part.to_number<std::int64_t>();
  CHECK(sum == 100);
  CHECK(parts.at("other_proc") == 30);
  CHECK(map_of(parts, "total").at("rss") == 100);
}

TEST_CASE("the used part of a node's processes is small, so that monitoring tools do not warn") {
  ProcessStatus process;
  process.shards = 8;
  const JsonMap cells = node_cells(process);
  CHECK(cells.at("proc_used") == 8);
  CHECK(cells.at("proc_total") == 1'048'576);
}

}  // namespace warren::manage
