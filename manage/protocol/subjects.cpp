#include "manage/protocol/subjects.hpp"

#include <algorithm>

namespace warren::manage {
namespace {

constexpr HelpSubject kHelpSubjects[] = {
    {"nodes", "Starting and stopping a node", R"(
status --unit mb
start_app
stop_app
stop --idempotent
shutdown --timeout 60
await_startup --timeout 60
wait --pid 4711 --timeout 60
drain
revive
suspend_listeners
resume_listeners
set_vm_memory_high_watermark absolute 2GiB
set_disk_free_limit 5GB
set_consumer_timeout 36000000
reload_configuration
force_gc
)"},
    {"cluster", "Cluster and upgrades", R"(
cluster_status --formatter json
join_cluster warren@host1
change_cluster_node_type ram
rebalance all --dry-run
cancel_rebalance
decommission warren@host3
cancel_decommission warren@host3
placement_status
forget_cluster_node warren@host3
reset
force_reset
force_boot
set_cluster_name production
reload_cluster_secret
list_cluster_secrets
await_online_nodes 3 --timeout 120
await_online_synchronized_mirror --timeout 300
await_online_quorum_plus_one --timeout 300
post_upgrade
list_feature_flags name state
enable_feature_flag all
list_deprecated_features --used
)",
     R"(
get_overview
list_nodes
get_cluster_name
list_extensions
run_command
)"},
    {"users", "Users and permissions", R"(
add_user alice 'a long password'
delete_user alice
change_password alice 'another long password'
clear_password alice
authenticate_user alice 'a long password'
explain_login alice 'a long password' -p shop --queue orders --permission read
hash_password 'a long password'
list_hashes
set_user_tags alice monitoring
list_users
set_permissions -p shop alice '^orders' '.*' '.*'
set_permissions_globally alice '^$' '^$' '.*'
clear_permissions -p shop alice
list_permissions -p shop
list_user_permissions alice
set_topic_permissions -p shop alice amq.topic '^order' '.*'
clear_topic_permissions -p shop alice amq.topic
list_topic_permissions -p shop
list_user_topic_permissions alice
set_user_limits alice '{"max-connections": 100}'
clear_user_limits alice max-connections
list_user_limits --user alice
)",
     R"(
put_user
delete_users
list_users_without_permissions
get_password_hash
set_user_limit
whoami
get_rights
change_login
get_login
change_own_password
)"},
    {"vhosts", "Virtual hosts", R"(
add_vhost shop --default-queue-type quorum
update_vhost_metadata shop --description 'Orders and invoices'
set_vhost_tags shop production
enable_vhost_protection_from_deletion shop
disable_vhost_protection_from_deletion shop
delete_vhost shop
restart_vhost -p shop
list_vhosts name default_queue_type
set_vhost_limits -p shop '{"max-queues": 1000}'
clear_vhost_limits -p shop
list_vhost_limits --global
trace_on -p shop
trace_off -p shop
)",
     R"(
put_vhost
start_vhost
set_vhost_limit
)"},
    {"policies", "Policies and parameters", R"(
set_policy mirrored '^orders' '{"ha-mode": "all"}' --apply-to queues
clear_policy mirrored
preview_policy mirrored '^orders' '{"max-length": 1000}' --apply-to queues
list_policies -p shop
list_policies_that_match orders
set_operator_policy limited '.*' '{"max-length": 1000000}' --apply-to queues
clear_operator_policy limited
list_operator_policies -p shop
set_stream_retention_policy events 7D
set_parameter federation-upstream branch '{"uri": "amqp://branch.example.com"}'
clear_parameter federation-upstream branch
list_parameters -p shop
set_global_parameter region '"north"'
clear_global_parameter region
list_global_parameters
)",
     R"(
get_known_keys
list_exchange_sources
)"},
    {"queues", "Queues, exchanges and bindings", R"(
list_queues -p shop name messages consumers
list_unresponsive_queues --queue-timeout 5
list_unacked orders
declare_queue orders --arguments '{"x-queue-type": "quorum"}'
delete_queue orders --if-empty
purge_queue orders
update_queue orders '{"x-max-length": 5000, "x-message-ttl": null}'
pause_queue orders
resume_queue orders
list_exchanges name type
declare_exchange shop --type topic
delete_exchange shop --if-unused
list_bindings -p shop
declare_binding shop --queue orders --routing-key 'order.#'
delete_binding shop --queue orders --routing-key 'order.#'
list_partitions orders
set_partitions orders 4
move_slots orders 0-99 1
key_slot customer-17
)"},
    {"messages", "Messages", R"(
publish_message shop '{"delivery_mode": 2}' order.paid hello string
get_messages orders 1 ack_requeue_true auto
browse_queue orders --headers message_id=4711
peek orders 1
explain_route shop order.paid
redrive orders.dead --newer-than 2h --rate 100
move_messages orders parked --routing-key order.test
purge_messages orders --routing-key order.test --dry-run
list_message_jobs orders
cancel_message_job orders
list_delayed
browse_delayed later --count 5
purge_delayed later --routing-key order.test
cancel_purge_delayed later
)"},
    {"replication", "Mirrors, quorum queues and streams", R"(
sync_queue orders
cancel_sync_queue orders
sync_state orders
verify_queue orders --within 60
transfer_queue orders warren@host2
move_state orders
convert_queue orders quorum
preview_conversion orders quorum
list_members orders
add_member orders warren@host4
delete_member orders warren@host1
grow warren@host4 all
shrink warren@host1
quorum_status orders
reclaim_quorum_memory orders
add_replica events warren@host4
delete_replica events warren@host1
restart_stream events
stream_status events
)",
     R"(
run_queue_action
)"},
    {"clients", "Clients", R"(
list_connections name user state
list_channels name messages_unacknowledged
list_consumers -p shop
close_connection '10.0.0.7:41234 -> 10.0.0.1:5672' maintenance
close_all_connections -p shop maintenance
close_all_user_connections alice 'new password'
list_node_auth_attempt_stats
)",
     R"(
get_connection
get_channel
close_user_connections
get_auth_attempts
list_auth_attempt_sources
)"},
    {"definitions", "Definitions and backups", R"(
export_definitions definitions.json
import_definitions definitions.json
check_definitions definitions.json
backup /var/backups/warren/monday
list_backups path age_s restore_command
restore /var/backups/warren/monday /var/lib/warren
restore_queue /var/backups/warren/monday orders --dry-run
restore_vhost /var/backups/warren/monday shop --to-vhost shop-monday
restore_messages orders BATCH
)"},
    {"links", "Shovels, federation and migration", R"(
shovel_status
restart_shovel archiver
delete_shovel archiver
federation_status --only-down
restart_federation_link 4f2a9c1e
migrate --from http://operator:PASSWORD@old1:15672 --check
migration_status
list_migrations
set_migration -p shop old1 '{}'
)"},
    {"registry", "Service registry and configuration values", R"(
list_services --global
list_instances greeter
set_instance greeter 10.0.0.7 9002 --enabled false
list_configs --global
get_config greeting
set_config greeting 'Good morning'
clear_config greeting
config_history greeting
rollback_config greeting 42
import_configs nacos_config_export.zip --if-exists overwrite
export_configs configs.zip
)"},
    {"checks", "Health checks", R"(
ping --timeout 5
is_running
is_booting
check_running
check_majority
check_alarms
check_local_alarms
check_aliveness -p shop
check_ready_for_clients
check_virtual_hosts
check_port_listener 5672
check_protocol_listener amqp
check_port_connectivity
check_certificate_expiration --within 4 --unit weeks
check_target_cluster_size
node_health_check
check_if_node_is_mirror_sync_critical
check_if_node_is_quorum_critical
check_caught_up
check_if_metadata_store_is_initialized
check_if_metadata_store_is_initialized_with_data
check_if_any_deprecated_features_are_used
)",
     R"(
check_in_service
check_connection_limit
)"},
    {"diagnostics", "Troubleshooting", R"(
doctor
cluster_report
report --file report.txt
alarms
listeners
memory_breakdown --unit mb
log_location
log_tail --number 100
log_tail_stream --duration 60
rotate_logs
set_log_level connection=debug
environment
os_env
command_line_arguments
server_version
certificates
cipher_suites
list_ciphers
tls_versions
resolve_hostname host2 --address-family ipv4
)",
     R"(
queue_problems
node_problems
connection_problems
get_node_memory
reset_statistics
)"},
    {"tool", "This tool", R"(
completion bash
autocomplete list_
manual
eval 'node().'
erlang_version
)"},
    {"plugins", "Plugins", R"(
list --minimal
enable rabbitmq_management
disable rabbitmq_shovel
set rabbitmq_management rabbitmq_prometheus
is_enabled rabbitmq_management
directories
)"},
};

std::vector<std::string_view> subject_lines(std::string_view text) {
  std::vector<std::string_view> lines;
  for (std::string_view rest = text; !rest.empty();) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    if (end > 0) lines.push_back(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  return lines;
}

std::string_view command_in_example(std::string_view example) { return example.substr(0, example.find(' ')); }

}  // namespace

std::vector<std::string_view> HelpSubject::commands() const {
  std::vector<std::string_view> names = subject_lines(examples);
  for (std::string_view& line : names) line = command_in_example(line);
  return names;
}

std::vector<std::string_view> HelpSubject::operations() const {
  std::vector<std::string_view> names = commands();
  for (const std::string_view name : subject_lines(routes_only)) names.push_back(name);
  return names;
}

std::span<const HelpSubject> help_subjects() { return kHelpSubjects; }

std::string_view example_of(std::string_view command) {
  for (const HelpSubject& subject : kHelpSubjects)
    for (const std::string_view example : subject_lines(subject.examples))
      if (command_in_example(example) == command) return example;
  return {};
}

}  // namespace warren::manage
