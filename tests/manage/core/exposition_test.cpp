#include "manage/core/exposition.hpp"

#include "tests/manage/core/surroundings.hpp"

namespace warren::manage::testing {
namespace {

NodeStats example_node() {
  NodeStats node;
  node.process.node = "a@h";
  node.process.version = "1.2";
  node.process.alarms = {"disk"};
  node.process.descriptors_used = 17;
  node.cluster_name = "the \"cluster\"";
  node.cluster_id = "id";
  node.controller.commit_latency_ms = 2;
  return node;
}

std::string written(MetricSamples samples) {
  Exposition exposition(std::move(samples));
  std::string text;
  while (exposition.write_piece(text)) {}
  return text;
}

bool has_line(std::string_view text, std::string_view line) {
  return text.find("\n" + std::string(line) + "\n") != std::string_view::npos;
}

}  // namespace

TEST_CASE("the names of node and cluster are in every registry") {
  MetricSamples samples({MetricRegistry::detailed});
  samples.add_node(example_node());
  CHECK(written(std::move(samples)) ==
        "# TYPE rabbitmq_build_info untyped\n"
        "# HELP rabbitmq_build_info Version information for this node\n"
        "rabbitmq_build_info{rabbitmq_version=\"3.13.7\",prometheus_plugin_version=\"3.13.7\","
        "prometheus_client_version=\"not used\",erlang_version=\"not used\",product_name=\"Warren\","
        "product_version=\"1.2\"} 1\n"
        "# TYPE rabbitmq_identity_info untyped\n"
        "# HELP rabbitmq_identity_info Names of this node and its cluster\n"
        "rabbitmq_identity_info{rabbitmq_node=\"a@h\",rabbitmq_cluster=\"the \\\"cluster\\\"\","
        "rabbitmq_cluster_permanent_id=\"id\",rabbitmq_endpoint=\"detailed\"} 1\n");
}

TEST_CASE("a node without clients and queues has all series with 0") {
  MetricSamples samples({MetricRegistry::aggregated});
  samples.add_node(example_node());
  const std::string text = written(std::move(samples));
  CHECK(has_line(text, "rabbitmq_connections 0"));
  CHECK(has_line(text, "rabbitmq_queue_messages_ready 0"));
  CHECK(has_line(text, "rabbitmq_process_open_fds 17"));
  CHECK(has_line(text, "rabbitmq_alarms_free_disk_space_watermark 1"));
  CHECK(has_line(text, "rabbitmq_alarms_memory_used_watermark 0"));
  CHECK(has_line(text, "rabbitmq_raft_entry_commit_latency_seconds 0.002"));
}

TEST_CASE("each link to another node has its state under the name of the Erlang VM") {
  MetricSamples samples({MetricRegistry::aggregated});
  NodeStats node = example_node();
  node.peers = {{"b@h", true}, {"c@h", false}};
  samples.add_node(node);
  const std::string text = written(std::move(samples));
  CHECK(has_line(text, "erlang_vm_dist_node_state{peer=\"b@h\"} 3"));
  CHECK(has_line(text, "erlang_vm_dist_node_state{peer=\"c@h\"} 1"));
  CHECK(has_line(text, "rabbitmq_unreachable_cluster_peers_count 1"));
}

TEST_CASE("a series names its object") {
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "a");
  const broker::QueueStats stats{3, 2, 1, 300, 5000};
  MetricSamples per_object({MetricRegistry::per_object});
  per_object.add(QueueListing{fixture.catalog, fixture.queue("a"), &stats});
  per_object.add_node(example_node());
  const std::string text = written(std::move(per_object));
  CHECK(has_line(text, R"(rabbitmq_queue_messages{vhost="/",queue="a"} 5)"));
  CHECK(has_line(text, "rabbitmq_queues 1"));
  MetricSamples detailed({MetricRegistry::detailed, {"queue_coarse_metrics", "vhost_status"}});
  detailed.add(QueueListing{fixture.catalog, fixture.queue("a"), &stats});
  detailed.add(VhostStats{*fixture.catalog.find_vhost("/")});
  detailed.add_node(example_node());
  const std::string families = written(std::move(detailed));
  CHECK(has_line(families, R"(rabbitmq_detailed_queue_messages{vhost="/",queue="a"} 5)"));
  CHECK(has_line(families, R"(rabbitmq_cluster_vhost_status{vhost="/"} 1)"));
}

TEST_CASE("long texts are written in pieces that join to the same text") {
  constexpr std::size_t kQueues = 2500;
  AdminFixture fixture;
  fixture.declare_on(NodeId(1), "a");
  const broker::QueueStats stats;
  MetricSamples samples({MetricRegistry::detailed, {"queue_coarse_metrics"}});
  for (std::size_t i = 0; i < kQueues; ++i) samples.add(QueueListing{fixture.catalog, fixture.queue("a"), &stats});
  samples.add_node(example_node());
  Exposition exposition(std::move(samples));
  std::string text;
  std::size_t pieces = 0;
  for (bool has_more = true; has_more; ++pieces) {
    std::string piece;
    has_more = exposition.write_piece(piece);
    CHECK(piece.size() < Exposition::kPieceBytes + 1000);
    text += piece;
  }
  CHECK(pieces > 3);
  std::size_t lines = 0;
  for (std::size_t at = 0; (at = text.find("\nrabbitmq_detailed_queue_messages_ready{", at)) != std::string::npos; ++at)
    ++lines;
  CHECK(lines == kQueues);
  CHECK(text.find("# TYPE rabbitmq_detailed_queue_messages ") ==
        text.rfind("# TYPE rabbitmq_detailed_queue_messages "));
}

}  // namespace warren::manage::testing
