#include "cluster/membership/majority_watch.hpp"

#include <doctest/doctest.h>

namespace warren::majority_watch_test {

using warren::cluster::MajorityWatch;
using Change = MajorityWatch::Change;

TEST_CASE("a lasting loss of the majority is reported once, and so is its end") {
  MajorityWatch watch;
  CHECK(watch.update(false, 0) == Change::none);
  CHECK(watch.update(true, 1000) == Change::none);
  CHECK(watch.update(false, 1100) == Change::none);
  CHECK_FALSE(watch.is_lost(1200));
  CHECK(watch.is_lost(1100 + MajorityWatch::kLostAfter_ms));
  CHECK(watch.update(false, 1100 + MajorityWatch::kReportAfter_ms) == Change::lost);
  CHECK(watch.update(false, 9000) == Change::none);
  CHECK(watch.update(true, 9100) == Change::regained);
  CHECK(watch.update(true, 9200) == Change::none);
}

}  // namespace warren::majority_watch_test
