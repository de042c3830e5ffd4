// Health checks and resource limits.
#include "manage/protocol/operation_lists.hpp"

namespace warren::manage {
namespace {

std::vector<Operation> checks() {
  return {
      {.name = "alarms",
       .meaning = "Lists the resource alarms of all nodes",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Asking node {node} to report any known resource alarms..."},
      {.name = "check_alarms",
       .meaning = "Fails when any node of the cluster has a resource alarm",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Asking node {node} to report any resource alarms..."},
      {.name = "check_local_alarms",
       .meaning = "Fails when the node has a resource alarm",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Asking node {node} to report any local resource alarms..."},
      {.name = "check_running",
       .meaning = "Fails when the broker does not run, or its node reaches no majority of the cluster",
       .required_tag = RequiredTag::none,
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Checking if RabbitMQ is running on node {node} ..."},
      {.name = "check_majority",
       .meaning = "Fails when the node does not reach a majority of its cluster",
       .required_tag = RequiredTag::none,
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Checking if node {node} reaches a majority of its cluster ..."},
      {.name = "is_running",
       .meaning = "Reports whether the broker runs",
       .required_tag = RequiredTag::none,
       .app = AppState::any,
       .shape = ResultShape::text,
       .banner = "Asking node {node} for its status ..."},
  };
}

std::vector<Operation> listener_checks() {
  return {
      {.name = "listeners",
       .meaning = "Lists the node's listeners for clients and other nodes",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Asking node {node} to report its protocol listeners ..."},
      {.name = "check_port_listener",
       .meaning = "Fails when the node does not listen on a port",
       .arguments = {{"port"}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Asking node {node} if there's an active listener on port {port} ..."},
      {.name = "check_protocol_listener",
       .meaning = "Fails when the node does not listen for a protocol",
       .arguments = {{"protocol"}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Asking node {node} if there's an active listener for protocol {protocol} ..."},
      {.name = "check_port_connectivity",
       .meaning = "Fails when one of the node's listeners does not accept a TCP connection from this machine",
       .options = {{.name = "address", .letter = 'a', .value = "host", .meaning = "address of the node"}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Testing TCP connections to all active listeners on node {node} ...",
       .timeout_s = 30,
       .by_tool = true},
      {.name = "check_certificate_expiration",
       .meaning = "Fails when a certificate of a listener expires soon",
       .options = {{.name = "within", .value = "period", .meaning = "number of units (4)"},
                   {.name = "unit", .value = "unit", .meaning = "days, weeks, months or years (weeks)"}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Checking certificate expiration on node {node} ..."},
  };
}

std::vector<Operation> node_checks() {
  return {
      {.name = "check_virtual_hosts",
       .meaning = "Fails when a virtual host does not run on the node",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Checking if all vhosts are running on node {node} ..."},
      {.name = "check_if_node_is_quorum_critical",
       .meaning = "Fails if stopping the node would leave quorum queues without a majority",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Checking if node {node} is critical for quorum of any quorum queues ..."},
      {.name = "check_if_metadata_store_is_initialized",
       .meaning = "Fails until the node has the definitions of its cluster",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Checking if the metadata store of node {node} is initialized ..."},
      {.name = "check_if_metadata_store_is_initialized_with_data",
       .meaning = "Fails until the node has the definitions of its cluster, with a virtual host",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Checking if the metadata store of node {node} has data ..."},
      {.name = "check_if_any_deprecated_features_are_used",
       .meaning = "Fails when the cluster uses a feature that RabbitMQ has deprecated",
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Checking if any deprecated features are used ..."},
      {.name = "certificates",
       .meaning = "Lists the certificate files of the node's listeners, and when they expire",
       .required_tag = RequiredTag::monitoring,
       .shape = ResultShape::text,
       .banner = "Certificates of node {node} ..."},
      {.name = "node_health_check",
       .meaning = "Fails when the node does not run or has a resource alarm",
       .arguments = {{"member", Presence::optional}},
       .required_tag = RequiredTag::management,
       .shape = ResultShape::text,
       .banner = "Performing a health check of node {node} ..."},
  };
}

std::vector<Operation> limits_of_resources() {
  return {
      {.name = "set_vm_memory_high_watermark",
       .meaning = "Sets the memory limit until the process ends: a fraction of memory, or 'absolute' and bytes",
       .arguments = {{"limit"}, {"amount", Presence::optional}},
       .banner = "Setting memory threshold on {node} to {limit_in_words} ..."},
      {.name = "set_disk_free_limit",
       .meaning = "Sets the limit of free disk space until the process ends: bytes, or 'mem_relative' and a multiple "
                  "of memory",
       .arguments = {{"limit"}, {"amount", Presence::optional}},
       .banner = "Setting disk free limit on {node} to {limit_in_words} ..."},
  };
}

}  // namespace

std::vector<Operation> health_operations() {
  return join({checks(), listener_checks(), node_checks(), limits_of_resources()});
}

}  // namespace warren::manage
