#include "manage/core/count_cells.hpp"

#include <doctest/doctest.h>

namespace warren::manage {

TEST_CASE("a counter is a number, and with samples a list") {
  CHECK(exchange_counts({{.publish = 2}}).at("publish_in") == JsonValue(2));
  CHECK(exchange_counts({{.publish = 2}, {.publish = 1}}).at("publish_in") == JsonValue(JsonList{2, 1}));
  JsonMap depth;
  add_depth(depth, {{3, 4}});
  CHECK(to_json(std::move(depth)) == R"({"messages":7,"messages_ready":3,"messages_unacknowledged":4})");
}

TEST_CASE("cells are added up, whatever their shape") {
  JsonValue sum;
  add_cells(sum, {{"a", 1}, {"b", {1, 2}}, {"c", "x"}});
  add_cells(sum, {{"a", 2}, {"b", {10, 20}}, {"c", "y"}});
  CHECK(to_json(sum) == R"({"a":3,"b":[11,22],"c":"y"})");
}

TEST_CASE("deletions of queues are counted where the queues are") {
  CHECK(churn_counts({{.queue_declared = 2, .queue_created = 1}}, {{.deleted = 5}}) ==
        JsonMap{{"connection_created", 0},
                {"connection_closed", 0},
                {"channel_created", 0},
                {"channel_closed", 0},
                {"queue_declared", 2},
                {"queue_created", 1},
                {"queue_deleted", 5}});
}

TEST_CASE("dead letters are grouped by strategy and reason") {
  broker::QueueHostCounts queues;
  queues.dead[1][2] = 4;
  const JsonMap cells = dead_letter_counts(queues);
  CHECK(cells.at("at_most_once").at("maxlen") == JsonValue(4));
  CHECK(cells.at("disabled").at("maxlen") == JsonValue(0));
}

TEST_CASE("message sizes have a count for each limit and one for larger messages") {
  broker::MessageSizes sizes;
  sizes.add(5);
  const JsonMap cells = size_counts(sizes);
  CHECK(cells.at("counts").as_array().size() == broker::MessageSizes::kLimits_bytes.size() + 1);
  CHECK(cells.at("bytes") == JsonValue(5));
}

TEST_CASE("an object is idle when a whole interval has passed without use") {
  CHECK(!idle_since({12, 13}));
  CHECK(idle_since({12, 14}) == "1970-01-01T00:01:05.000+00:00");
  CHECK(!idle_since({0, 0}));
}

}  // namespace warren::manage
