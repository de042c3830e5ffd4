#include "tests/server/settings/configured.hpp"

namespace warren::cluster_rows_test {

using namespace warren::cluster;
using namespace warren::server;

TEST_CASE("cluster_partition_handling has five valid modes, one of them with nodes and a recovery mode") {
  CHECK(configured("cluster_partition_handling = autoheal").cluster.partition.mode == PartitionMode::autoheal);
  CHECK_FALSE(is_valid("cluster_partition_handling = pause"));
  const std::string listed = "cluster_partition_handling.pause_if_all_down";
  CHECK(configured(listed + ".nodes.2 = a@h").cluster.partition.preferred == std::vector<std::string>{"a@h"});
  CHECK(configured(listed + ".recover = autoheal").cluster.partition.autoheals_after_pause);
  CHECK_FALSE(configured(listed + ".recover = ignore").cluster.partition.autoheals_after_pause);
  CHECK_FALSE(is_valid(listed + ".recover = always"));
}

TEST_CASE("seed nodes are node names") {
  CHECK(configured("cluster_formation.classic_config.nodes.1 = a@h").cluster.seeds == std::vector<std::string>{"a@h"});
  CHECK_FALSE(is_valid("cluster_formation.classic_config.nodes.1 = a@"));
}

TEST_CASE("the port for nodes is set as a range of one port") {
  const ClusterSettings cluster = configured("distribution.listener.port_range.min = 7").cluster;
  CHECK(cluster.port == 7);
  CHECK(cluster.port_given);
}

TEST_CASE("TLS between nodes has three files") {
  CHECK(configured("cluster.ssl_options.cacertfile = /a").cluster.tls.authorities == "/a");
  CHECK(configured("cluster.ssl_options.certfile = /b").cluster.tls.certificate == "/b");
  CHECK(configured("cluster.ssl_options.keyfile = /c").cluster.tls.key == "/c");
}

}  // namespace warren::cluster_rows_test
