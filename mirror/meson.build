mirror_sources = files(
  'catch_up.cpp',
  'catch_up_budget.cpp',
  'digest_scan.cpp',
  'election.cpp',
  'election_rules.cpp',
  'invariants.cpp',
  'merge.cpp',
  'mirror.cpp',
  'mirror_host.cpp',
  'mirror_paging.cpp',
  'owner_transfers.cpp',
  'quorum.cpp',
  'replicator.cpp',
  'retained_replicas.cpp',
  'verification.cpp',
)
mirror_lib = static_library('mirror', mirror_sources, include_directories: root_include, cpp_pch: '../broker/catalog/pch/broker.hpp', dependencies: broker_dep)
mirror_dep = declare_dependency(link_with: mirror_lib, dependencies: broker_dep)
