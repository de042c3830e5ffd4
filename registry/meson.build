registry_sources = files(
  'commands.cpp',
  'model.cpp',
  'node/access.cpp',
  'node/expiry.cpp',
  'node/handler.cpp',
  'node/inbox.cpp',
  'node/outbox.cpp',
  'node/probes.cpp',
  'node/queries.cpp',
  'node/registry.cpp',
  'node/watchers.cpp',
  'store/record_writer.cpp',
  'store/services.cpp',
  'store/store.cpp',
  'store/values.cpp',
)
registry_lib = static_library('registry', registry_sources, override_options: lightly_optimised, dependencies: [broker_dep, crypto])
registry_dep = declare_dependency(link_with: registry_lib, dependencies: [broker_dep, crypto])
