sim_sources = files(
  'checks/checks.cpp',
  'checks/conclusion.cpp',
  'checks/content.cpp',
  'checks/deliveries.cpp',
  'client/admin.cpp',
  'client/actions.cpp',
  'client/client.cpp',
  'client/requests.cpp',
  'client/replies.cpp',
  'client/acks.cpp',
  'client/wire.cpp',
  'abort_report.cpp',
  'marks.cpp',
  'workloads/mix.cpp',
  'workloads/run.cpp',
  'workloads/simulation.cpp',
  'workloads/topology.cpp',
  'world/disk/damage.cpp',
  'world/disk/disk.cpp',
  'world/disk/sector_file.cpp',
  'world/disk/sim_file.cpp',
  'world/disk/sim_store.cpp',
  'world/sockets.cpp',
  'world/storage.cpp',
  'world/world.cpp',
)
sim_test_sources = files(
  'determinism_test.cpp',
  'world/disk/disk_test.cpp',
  'world/disk/sector_file_test.cpp',
  'world/disk/sim_file_test.cpp',
  'world/disk/sim_store_test.cpp',
)
subdir('cluster')
sim_lib = static_library('sim', sim_sources, override_options: lightly_optimised, cpp_pch: '../../shard/pch/shard.hpp', dependencies: shard_dep,
  build_by_default: false)
sim_dep = declare_dependency(link_with: sim_lib, dependencies: shard_dep)
sim_main = files('main.cpp')
