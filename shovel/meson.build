shovel_sources = files(
  'client.cpp',
  'close_cause.cpp',
  'definitions/definitions.cpp',
  'definitions/key_reader.cpp',
  'definitions/uri.cpp',
  'link.cpp',
  'links/cleanup_link.cpp',
  'links/exchange_link.cpp',
  'links/former_queues.cpp',
  'links/headers.cpp',
  'links/migration_link.cpp',
  'links/queue_link.cpp',
  'links/shovel_link.cpp',
  'links/upstream_bindings.cpp',
  'planner.cpp',
  'relay.cpp',
  'status.cpp',
  'supervisor.cpp',
)
shovel_lib = static_library('shovel', shovel_sources, override_options: lightly_optimised, dependencies: [cluster_dep, amqp_json_dep])
shovel_dep = declare_dependency(link_with: shovel_lib, dependencies: [cluster_dep, amqp_json_dep])
