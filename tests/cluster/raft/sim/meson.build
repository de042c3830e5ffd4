raft_sim_sources = files('conclusion.cpp', 'faults.cpp', 'checks.cpp', 'node.cpp', 'scenarios.cpp', 'work.cpp', 'world.cpp')
executable('raft-sim', raft_sim_sources + files('main.cpp'), override_options: lightly_optimised, dependencies: cluster_dep,
  build_by_default: false)
