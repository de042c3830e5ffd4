executable('bench-stages', 'stages.cpp', 'allocations.cpp', include_directories: root_include, dependencies: shard_dep,
  link_args: '-rdynamic', build_by_default: false)
executable('bench-routing', 'routing.cpp', include_directories: root_include, dependencies: shard_dep, build_by_default: false)
executable('bench-wire', 'wire.cpp', include_directories: root_include, dependencies: shard_dep, build_by_default: false)
executable('bench-limits', 'limits.cpp', include_directories: root_include, dependencies: [base_dep, threads], build_by_default: false)

subdir('store')
