perf_sources = files(
  'perf/address.cpp',
  'perf/client/consumer.cpp',
  'perf/client/amqp_connection.cpp',
  'perf/client/publisher.cpp',
  'perf/client/tls_client.cpp',
  'perf/client/topology.cpp',
  'perf/histogram.cpp',
  'perf/integrity.cpp',
  'perf/modes/churn.cpp',
  'perf/modes/idle.cpp',
  'perf/modes/load.cpp',
  'perf/modes/modes.cpp',
  'perf/modes/report.cpp',
  'perf/plan.cpp',
  'perf/process.cpp',
)
perf_lib = static_library('perf', perf_sources, include_directories: root_include, cpp_pch: '../base/pch/std.hpp', dependencies: [amqp_dep, text_dep, cli11, threads, ssl])
perf_dep = declare_dependency(link_with: perf_lib, dependencies: [amqp_dep, text_dep, threads, ssl])
perf_main = files('warren_perf.cpp')

logdump_sources = files(
  'logdump/wal_dump.cpp',
  'logdump/store_dump.cpp',
  'logdump/value_words.cpp',
  'logdump/text.cpp',
)
logdump_lib = static_library('logdump', logdump_sources, override_options: lightly_optimised, cpp_pch: '../base/pch/std.hpp',
  dependencies: [shard_dep, persist_store_dep])
logdump_dep = declare_dependency(link_with: logdump_lib, dependencies: [shard_dep, persist_store_dep])
logdump_main = files('logdump.cpp')

# warrenctl gets its commands from the table of operations, without their handlers and routes.
describe_operations = executable('describe-operations', 'describe_operations.cpp', override_options: lightly_optimised,
  dependencies: manage_reference_dep)
ctl_commands = custom_target('ctl-commands', output: 'node_commands.cpp', command: [describe_operations, '--table', '@OUTPUT@'])

ctl_sources = files(
  'ctl/migrate/brokers.cpp',
  'ctl/migrate/definitions.cpp',
  'ctl/migrate/findings.cpp',
  'ctl/migrate/migrate.cpp',
  'ctl/migrate/plan.cpp',
  'ctl/migrate/progress.cpp',
  'ctl/migrate/quorum_ttl.cpp',
  'ctl/migrate/survey.cpp',
  'ctl/migrate/usage.cpp',
  'ctl/banner.cpp',
  'ctl/command.cpp',
  'ctl/command_connectivity.cpp',
  'ctl/command_definitions.cpp',
  'ctl/command_diagnostics.cpp',
  'ctl/command_membership.cpp',
  'ctl/command_moves.cpp',
  'ctl/command_previews.cpp',
  'ctl/command_waiting.cpp',
  'ctl/commands.cpp',
  'ctl/common_options.cpp',
  'ctl/completion.cpp',
  'ctl/eval.cpp',
  'ctl/help/candidates.cpp',
  'ctl/hide_secrets.cpp',
  'ctl/invocation.cpp',
  'ctl/node/cluster_port.cpp',
  'ctl/node/find_node.cpp',
  'ctl/node/http_client.cpp',
  'ctl/node/socket_client.cpp',
  'ctl/node/stopped_node.cpp',
  'ctl/offline_commands.cpp',
  'ctl/plugins.cpp',
  'ctl/print/cells.cpp',
  'ctl/print/erlang.cpp',
  'ctl/print/progress_line.cpp',
  'ctl/print/rows.cpp',
  'ctl/print/sections.cpp',
  'ctl/print/sizes.cpp',
  'ctl/rabbitmqadmin/commands.cpp',
  'ctl/rabbitmqadmin/help.cpp',
  'ctl/rabbitmqadmin/listing.cpp',
  'ctl/rabbitmqadmin/options.cpp',
  'ctl/rabbitmqadmin/plan.cpp',
  'ctl/rabbitmqadmin/python_json.cpp',
  'ctl/rabbitmqadmin/run.cpp',
  'ctl/restore/plan.cpp',
  'ctl/restore/restore.cpp',
  'ctl/restore/saved_data.cpp',
  'ctl/run.cpp',
  'ctl/target.cpp',
  'ctl/usage.cpp',
)
ctl_needs = [manage_protocol_dep, manage_socket_dep, manage_secret_dep, manage_http_dep, shard_dep, persist_disk_dep, persist_store_dep, boost, threads, ssl]
ctl_lib = static_library('ctl', ctl_sources, ctl_commands, override_options: lightly_optimised + larger_groups, cpp_pch: '../base/pch/std.hpp',
  dependencies: ctl_needs)
ctl_dep = declare_dependency(link_with: ctl_lib, dependencies: ctl_needs)
ctl_main = files('warren_ctl.cpp')
