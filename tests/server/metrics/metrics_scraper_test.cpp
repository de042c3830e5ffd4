#include "server/metrics/metrics_scraper.hpp"

#include "manage/core/exposition.hpp"
#include "tests/shard/lone_shard.hpp"

namespace warren::server::testing {

TEST_CASE("a scrape adds up the values of all shards, each on its own thread") {
  shard::testing::SingleShard first;
  shard::testing::SingleShard second;
  first.connect();
  second.connect();
  boost::asio::io_context first_thread;
  boost::asio::io_context second_thread;
  const MetricsScraper scraper(
      {{first_thread, *first.shard}, {second_thread, *second.shard}},
      [] {
        manage::ProcessStatus process;
        process.node = "n1";
        return process;
      },
      "cluster");
  std::string text;
  scraper.collect({}, [&](manage::MetricSamples samples) {
    manage::Exposition exposition(std::move(samples));
    while (exposition.write_piece(text)) {}
  });
  second_thread.run();
  CHECK(text.empty());
  first_thread.run();
  CHECK(text.find("\nrabbitmq_connections 2\n") != std::string::npos);
  CHECK(text.find("rabbitmq_node=\"n1\"") != std::string::npos);
}

}  // namespace warren::server::testing
