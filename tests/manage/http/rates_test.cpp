#include "manage/http/rates.hpp"

#include <doctest/doctest.h>

#include "manage/http/routes.hpp"
#include "tests/manage/core/ask.hpp"

namespace warren::manage::testing {
namespace {

ApiRequest request_for(std::string_view target) {
  auto request = find_route(routes(), "GET", target);
  REQUIRE(request.ok());
  request->now_s = 1'700'000'003;
  return *std::move(request);
}

std::string detailed(std::string_view target, std::string_view object) {
  JsonMap map = *read_json(object)->if_object();
  CounterDetails(request_for(target)).add(map);
  return to_json(std::move(map));
}

}  // namespace

TEST_CASE("a counter has the rate of the last interval") {
  CHECK(detailed("/api/queues", R"({"messages":[7,5,8],"name":"q"})") ==
        R"({"messages":7,"name":"q","messages_details":{"rate":-0.6}})");
  CHECK(detailed("/api/queues", R"({"message_stats":{"publish":3}})") ==
        R"({"message_stats":{"publish":3,"publish_details":{"rate":0}}})");
}

TEST_CASE("a range adds samples, the newest first, and the newest one is the value of the counter") {
  CHECK(detailed("/api/queues?msg_rates_age=20&msg_rates_incr=10", R"({"message_stats":{"ack":[9,6,4,0]}})") ==
        R"({"message_stats":{"ack":6,"ack_details":{"rate":0.2,"samples":[{"sample":6,"timestamp":1700000000000},)"
        R"({"sample":4,"timestamp":1699999990000},{"sample":0,"timestamp":1699999980000}],"avg_rate":0.3,)"
        R"("avg":3.3333333333333335}}})");
}

TEST_CASE("the times of samples are multiples of their distance") {
  const SampleRanges ranges = *sample_ranges(request_for("/api/queues?lengths_age=3600&lengths_incr=60"));
  CHECK(ranges.lengths.newest_s == 1'699'999'980);
  CHECK(ranges.lengths.count == 61);
  CHECK(ranges.msg_rates.newest_s == 1'700'000'000);
  CHECK(ranges.msg_rates.count == 2);
}

TEST_CASE("ranges with too many samples or without a distance are rejected") {
  for (const char* query : {"msg_rates_age=600&msg_rates_incr=1", "data_rates_age=60&data_rates_incr=0",
                            "node_stats_age=-5&node_stats_incr=5"}) {
    CAPTURE(query);
    CHECK_FALSE(sample_ranges(request_for(std::string("/api/queues?") + query)).ok());
  }
}

}  // namespace warren::manage::testing
