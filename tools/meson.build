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
perf_lib = static_library('perf', perf_sources, include_directories: root_include, cpp_pch: '../base/pch/std.hpp', dependencies: [amqp_dep, threads, ssl])
perf_dep = declare_dependency(link_with: perf_lib, dependencies: [amqp_dep, threads, ssl])
perf_main = files('warren_perf.cpp')
perf_test_sources = files(
  '../tests/tools/perf/address_test.cpp',
  '../tests/tools/perf/client/confirm_window_test.cpp',
  '../tests/tools/perf/histogram_test.cpp',
  '../tests/tools/perf/integrity_test.cpp',
  '../tests/tools/perf/json_test.cpp',
  '../tests/tools/perf/plan_test.cpp',
)

logdump_sources = files(
  'logdump/journal_dump.cpp',
  'logdump/read_only_folder.cpp',
  'logdump/store_dump.cpp',
  'logdump/value_words.cpp',
  'logdump/text.cpp',
)
logdump_lib = static_library('logdump', logdump_sources, include_directories: root_include, cpp_pch: '../base/pch/std.hpp',
  dependencies: [shard_dep, persist_disk_dep])
logdump_dep = declare_dependency(link_with: logdump_lib, dependencies: [shard_dep, persist_disk_dep])
logdump_main = files('logdump.cpp')
logdump_test_sources = files(
  '../tests/tools/logdump/journal_dump_test.cpp',
  '../tests/tools/logdump/read_only_folder_test.cpp',
  '../tests/tools/logdump/store_dump_test.cpp',
  '../tests/tools/logdump/value_words_test.cpp',
  '../tests/tools/logdump/text_test.cpp',
)

ctl_sources = files(
  'ctl/banner.cpp',
  'ctl/command.cpp',
  'ctl/command_connectivity.cpp',
  'ctl/command_definitions.cpp',
  'ctl/command_diagnostics.cpp',
  'ctl/command_waiting.cpp',
  'ctl/commands.cpp',
  'ctl/common_options.cpp',
  'ctl/completion.cpp',
  'ctl/invocation.cpp',
  'ctl/node/find_node.cpp',
  'ctl/node/http_client.cpp',
  'ctl/node/socket_client.cpp',
  'ctl/offline_commands.cpp',
  'ctl/plugins.cpp',
  'ctl/node/try_connection.cpp',
  'ctl/print/cells.cpp',
  'ctl/print/failures.cpp',
  'ctl/print/rows.cpp',
  'ctl/print/sections.cpp',
  'ctl/print/sizes.cpp',
  'ctl/run.cpp',
  'ctl/usage.cpp',
)
ctl_lib = static_library('ctl', ctl_sources, include_directories: root_include, cpp_pch: '../base/pch/std.hpp', dependencies: [manage_protocol_dep, manage_socket_dep,
  manage_http_dep, persist_disk_dep, boost, threads])
ctl_dep = declare_dependency(link_with: ctl_lib, dependencies: [manage_protocol_dep, manage_socket_dep, manage_http_dep, persist_disk_dep, boost, threads])
ctl_main = files('warren_ctl.cpp')
ctl_test_sources = files(
  '../tests/tools/ctl/banner_test.cpp',
  '../tests/tools/ctl/command_connectivity_test.cpp',
  '../tests/tools/ctl/command_test.cpp',
  '../tests/tools/ctl/command_definitions_test.cpp',
  '../tests/tools/ctl/command_diagnostics_test.cpp',
  '../tests/tools/ctl/command_waiting_test.cpp',
  '../tests/tools/ctl/commands_test.cpp',
  '../tests/tools/ctl/common_options_test.cpp',
  '../tests/tools/ctl/completion_test.cpp',
  '../tests/tools/ctl/invocation_test.cpp',
  '../tests/tools/ctl/node/find_node_test.cpp',
  '../tests/tools/ctl/node/http_client_test.cpp',
  '../tests/tools/ctl/node/socket_client_test.cpp',
  '../tests/tools/ctl/offline_commands_test.cpp',
  '../tests/tools/ctl/plugins_test.cpp',
  '../tests/tools/ctl/node/try_connection_test.cpp',
  '../tests/tools/ctl/print/cells_test.cpp',
  '../tests/tools/ctl/print/failures_test.cpp',
  '../tests/tools/ctl/print/rows_test.cpp',
  '../tests/tools/ctl/print/sections_test.cpp',
  '../tests/tools/ctl/print/sizes_test.cpp',
  '../tests/tools/ctl/run_golden_test.cpp',
  '../tests/tools/ctl/run_test.cpp',
  '../tests/tools/ctl/usage_test.cpp',
)
