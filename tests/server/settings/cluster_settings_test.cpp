#include "server/settings/cluster_settings.hpp"

#include <doctest/doctest.h>

namespace warren::cluster_settings_test {

using namespace warren::cluster;
using namespace warren::server;

TEST_CASE("a seed is a node name or a host, with or without a port") {
  CHECK(cluster::parse_seed("w2@host").host == "host");
  CHECK(cluster::parse_seed("w2@host").port == 0);
  CHECK(cluster::parse_seed("w2@host:25673").port == 25673);
  CHECK(cluster::parse_seed("10.0.0.1:5").host == "10.0.0.1");
  CHECK(cluster::parse_seed("").host == "");
  CHECK(cluster::parse_seed("w2@").host == "");
  CHECK(cluster::parse_seed("w2@host:0").host == "");
  CHECK(cluster::parse_seed("w2@host:99999").host == "");
  CHECK(cluster::parse_seed("w2@host:x").host == "");
}

TEST_CASE("the default cluster port is the AMQP port + 20000, or lower if that is not a valid port") {
  CHECK(default_cluster_port(5672) == 25672);
  CHECK(default_cluster_port(45535) == 65535);
  CHECK(default_cluster_port(50000) == 30000);
}

TEST_CASE("node types are parsed by name") {
  broker::NodeKind kind = broker::NodeKind::none;
  CHECK(cluster::parse_node_kind("disk", kind));
  CHECK(kind == broker::NodeKind::disc);
  CHECK(cluster::parse_node_kind("ram", kind));
  CHECK(kind == broker::NodeKind::ram);
  CHECK(cluster::parse_node_kind("witness", kind));
  CHECK_FALSE(cluster::parse_node_kind("tape", kind));
}

TEST_CASE("the error about incomplete TLS settings names the first missing file") {
  CHECK(TlsFiles{}.check().empty());
  CHECK(TlsFiles{"a", "b", "c"}.check().empty());
  CHECK(TlsFiles{"", "b", "c"}.check().find("cluster.ssl_options.cacertfile") != std::string::npos);
  CHECK(TlsFiles{"a", "", ""}.check().find("cluster.ssl_options.certfile") != std::string::npos);
  CHECK(TlsFiles{"a", "b", ""}.check().find("cluster.ssl_options.keyfile") != std::string::npos);
}

}  // namespace warren::cluster_settings_test
