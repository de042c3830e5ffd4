#include "tests/server/settings/configured.hpp"

namespace warren::resource_rows_test {

using namespace warren::server;

TEST_CASE("the memory watermark is a fraction of the memory, or an amount") {
  const Settings relative = configured("vm_memory_high_watermark.relative = 0.4");
  CHECK_FALSE(relative.memory_watermark_absolute);
  CHECK(relative.memory_watermark_relative == 0.4);
  CHECK_FALSE(is_valid("vm_memory_high_watermark.relative = 1.1"));
  const Settings absolute = configured("vm_memory_high_watermark.absolute = 1GiB");
  CHECK(absolute.memory_watermark_absolute);
  CHECK(absolute.memory_watermark_bytes == 1 << 30);
}

TEST_CASE("the disk limit is a multiple of the memory, or an amount") {
  CHECK(configured("disk_free_limit.relative = 1.5").disk_free_limit_relative == 1.5);
  CHECK(configured("disk_free_limit.absolute = 500KB").disk_free_limit_bytes == 500'000);
}

}  // namespace warren::resource_rows_test
