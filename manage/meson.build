# Shared by warrenctl and the node.
manage_protocol_sources = files(
  'protocol/status.cpp',
  'protocol/json.cpp',
  'protocol/url_encoding.cpp',
  'protocol/utf8.cpp',
  'protocol/operation.cpp',
  'protocol/request.cpp',
)
manage_protocol_lib = static_library('manage-protocol', manage_protocol_sources, override_options: lightly_optimised, cpp_pch: '../base/pch/std.hpp', dependencies: [base_dep, boost_json])
manage_protocol_dep = declare_dependency(link_with: manage_protocol_lib, dependencies: [base_dep, boost_json])

manage_socket_lib = static_library('manage-socket', files('local/run_directory.cpp'), override_options: lightly_optimised,
  dependencies: base_dep)
manage_http_lib = static_library('manage-http', files('http/http_format.cpp'), override_options: lightly_optimised,
  dependencies: manage_protocol_dep)
manage_http_dep = declare_dependency(link_with: manage_http_lib, dependencies: manage_protocol_dep)

manage_socket_dep = declare_dependency(link_with: manage_socket_lib, dependencies: base_dep)

subdir('web')

manage_sources = files(
  'client/amqp_task.cpp',
  'http/access.cpp',
  'http/api_request.cpp',
  'http/api_rows.cpp',
  'http/lists/binding_list.cpp',
  'http/http_response.cpp',
  'http/multipart.cpp',
  'http/rates.cpp',
  'http/lists/page.cpp',
  'http/lists/queue_list.cpp',
  'http/responses.cpp',
  'http/routes.cpp',
  'operations/care.cpp',
  'operations/clients.cpp',
  'operations/cluster.cpp',
  'operations/definitions.cpp',
  'operations/features.cpp',
  'operations/health.cpp',
  'operations/inspection.cpp',
  'operations/limits.cpp',
  'operations/listings.cpp',
  'operations/messages.cpp',
  'operations/mirrors.cpp',
  'operations/node_checks.cpp',
  'operations/permissions.cpp',
  'operations/policies.cpp',
  'operations/process.cpp',
  'operations/rebalance.cpp',
  'operations/statistics.cpp',
  'operations/table.cpp',
  'operations/tool.cpp',
  'operations/topology.cpp',
  'operations/users.cpp',
  'operations/vhosts.cpp',
  'service/amqp_values.cpp',
  'service/arguments.cpp',
  'listings/binding_keys.cpp',
  'listings/erlang_cells.cpp',
  'listings/erlang_hash.cpp',
  'listings/message_rows.cpp',
  'listings/node_cells.cpp',
  'definitions/export.cpp',
  'definitions/import.cpp',
  'definitions/import_run.cpp',
  'definitions/initial.cpp',
  'definitions/line_index.cpp',
  'definitions/object_reader.cpp',
  'definitions/warnings.cpp',
  'service/balance.cpp',
  'service/catalog_scan.cpp',
  'service/request_step.cpp',
  'service/verify_result.cpp',
  'service/errors.cpp',
  'service/shard_query.cpp',
  'listings/catalog_rows.cpp',
  'listings/cluster_status.cpp',
  'listings/columns.cpp',
  'listings/count_cells.cpp',
  'listings/feature_rows.cpp',
  'listings/verify_text.cpp',
  'listings/policy_rows.cpp',
  'listings/queue_rows.cpp',
  'listings/session_columns.cpp',
  'listings/session_rows.cpp',
  'metrics/exposition.cpp',
  'metrics/stats.cpp',
  'metrics/labels.cpp',
  'metrics/metric_samples.cpp',
  'metrics/metric_table.cpp',
  'metrics/scrape_request.cpp',
  'doctor/cluster_report.cpp',
  'doctor/cluster_rules.cpp',
  'doctor/definition_rules.cpp',
  'doctor/node_rules.cpp',
  'doctor/problem.cpp',
  'doctor/process_rules.cpp',
  'doctor/queue_rules.cpp',
  'messages/message_arguments.cpp',
  'messages/route_explanation.cpp',
)
manage_lib = static_library('manage', manage_sources, override_options: lightly_optimised, cpp_pch: '../broker/pch/broker.hpp', dependencies: [cluster_dep, manage_protocol_dep, manage_http_dep, web_dep])
manage_dep = declare_dependency(link_with: manage_lib, dependencies: [cluster_dep, manage_protocol_dep, manage_http_dep, web_dep])

# Only the build and the tests need the generated texts.
manage_reference_dep = declare_dependency(dependencies: manage_dep, link_with: static_library('manage-reference',
  'reference/reference.cpp', dependencies: manage_dep, override_options: ['optimization=0']))
