#include "server/descriptor_limit.hpp"

#include <doctest/doctest.h>

namespace warren::descriptor_limit_test {

using warren::server::DescriptorLimit;

TEST_CASE("some file descriptors are reserved") {
  DescriptorLimit few(256);
  CHECK(few.admits(191));
  CHECK_FALSE(few.admits(192));
  DescriptorLimit usual(4096);
  CHECK(usual.admits(4096 - 257));
  CHECK_FALSE(usual.admits(4096 - 256));
  DescriptorLimit many(1 << 20);
  CHECK(many.admits((1 << 20) - 4097));
  CHECK_FALSE(many.admits((1 << 20) - 4096));
}

TEST_CASE("descriptors count as exhausted from the first rejected client until enough are free") {
  DescriptorLimit limit(256);
  CHECK_FALSE(limit.exhausted(191));
  CHECK_FALSE(limit.admits(200));
  CHECK(limit.exhausted(191));
  CHECK(limit.exhausted(180));
  CHECK_FALSE(limit.exhausted(179));
  CHECK_FALSE(limit.exhausted(191));
}

}  // namespace warren::descriptor_limit_test
