#include "tools/ctl/print/sections.hpp"

#include <doctest/doctest.h>

#include "manage/protocol/status.hpp"

namespace warren::ctl {

TEST_CASE("the status of a cluster is printed in sections") {
  manage::ClusterStatus facts{"prod", "a@h", "a@h", {}};
  facts.members.resize(2);
  facts.members[0].name = "a@h";
  facts.members[0].kind = "disc";
  facts.members[0].running = true;
  facts.members[0].version = "0.1.0";
  facts.members[0].listeners = {{"[::]", 5672, "amqp", "AMQP 0-9-1"}};
  facts.members[0].cannot_see = {"b@h"};
  facts.members[0].sync_latency_us = 1250;
  facts.members[1].name = "b@h";
  facts.members[1].kind = "ram";
  facts.outdated_members = {"b@h"};
  const JsonValue value = manage::value_of(facts);
  CHECK(print_cluster_status(*value.if_object()) ==
        "Basics\n\nCluster name: prod\nLeader: a@h\nFeature level: 1, waiting for the upgrade of b@h\n\n"
        "Disk Nodes\n\na@h\n\n"
        "RAM Nodes\n\nb@h\n\n"
        "Running Nodes\n\na@h\n\n"
        "Missing Nodes\n\nb@h\n\n"
        "Versions\n\na@h: Warren 0.1.0\n\n"
        "Health\n\nNode: a@h, health: healthy, fsync latency: 1.25 ms\n\n"
        "Maintenance status\n\nNode: a@h, status: not under maintenance\n\n"
        "Alarms\n\n(none)\n\n"
        "Network Partitions\n\nNode a@h cannot communicate with b@h\n\n"
        "Listeners\n\nNode: a@h, interface: [::], port: 5672, protocol: amqp, purpose: AMQP 0-9-1\n");
}

TEST_CASE("a node that waits or has no majority says so in the first section") {
  manage::ClusterStatus facts{"prod", "a@h", "", {}};
  facts.waits_for = "a majority of its cluster";
  facts.no_majority = "1 of its 3 nodes can be reached";
  const JsonValue value = manage::value_of(facts);
  CHECK(print_cluster_status(*value.if_object())
            .starts_with("Basics\n\nCluster name: prod\nLeader: (none)\nFeature level: 1\nThis node is waiting for: a "
                         "majority of its cluster\n"
                         "This node cannot reach a majority of the cluster\n\n"));
}

TEST_CASE("alarms are named") {
  manage::ClusterStatus facts;
  facts.members.resize(1);
  facts.members[0].name = "c@h";
  facts.members[0].alarms = {"memory", "disk"};
  const JsonValue value = manage::value_of(facts);
  CHECK(print_cluster_status(*value.if_object())
            .find("Alarms\n\nMemory alarm on node c@h\nFree disk space alarm on node c@h\n") != std::string::npos);
}

TEST_CASE("the status of a node is printed in sections") {
  manage::ProcessStatus facts;
  facts.node = "a@h";
  facts.pid = 7;
  facts.app_running = true;
  facts.data_directory = "/d";
  facts.memory_limit_bytes = 2'500'000'000;
  facts.listeners = {{"[::]", 5672, "amqp", "AMQP 0-9-1"}};
  const JsonValue value = manage::value_of(facts);
  const std::string text = print_status(*value.if_object());
  CHECK(text.starts_with("Runtime\n\nOS PID: 7\n"));
  CHECK(text.find("Data directory\n\nNode data directory: /d\n") != std::string::npos);
  CHECK(text.find("Memory high watermark: 2.5000 gb\n") != std::string::npos);
  CHECK(text.find("Config files\n\n(none)\n") != std::string::npos);
  CHECK(text.ends_with("Listeners\n\nInterface: [::], port: 5672, protocol: amqp, purpose: AMQP 0-9-1\n"));
}

TEST_CASE("a status with missing fields is printed") {
  CHECK_FALSE(print_status({}).empty());
  CHECK_FALSE(print_cluster_status({}).empty());
}

}  // namespace warren::ctl
