foreach directory : ['amqp', 'base', 'broker', 'cluster', 'cluster/raft/sim', 'auth', 'manage', 'mirror', 'persist', 'registry', 'server', 'shard', 'shovel', 'sim', 'tools']
  subdir(directory)
endforeach

test_args = ['-DDOCTEST_CONFIG_SUPER_FAST_ASSERTS']
# A test runs once, so optimising it costs more time than it saves.
test_options = ['optimization=0']
test_support_sources = files(
  'broker/queue/model/queue_disk.cpp',
  'broker/queue/model/queue_model.cpp',
  'broker/queue/model/queue_model_state.cpp',
  'broker/queue/model/random_queue.cpp',
  'broker/session/message_text.cpp',
  'broker/session/method_reader.cpp',
  'broker/session/transcript.cpp',
  'mirror/pair.cpp',
)
test_support = [
  static_library('test-main', 'main_test.cpp', dependencies: doctest, include_directories: root_include,
    cpp_args: '-DWARREN_SOURCE_DIR="' + meson.project_source_root() + '"', override_options: test_options, build_by_default: false),
  static_library('test-support', test_support_sources, dependencies: [broker_dep, doctest], cpp_args: test_args,
    override_options: test_options, build_by_default: false),
]

# Before version 1.7, Meson adds the programs of all tests to the default target. So a test names its targets only as text, and
# this script builds them. One test runs at a time, and uses all cores.
build_and_run = find_program('build_and_run.sh')
each_test = {
  'workdir': meson.project_source_root(),
  'env': {'WARREN_BUILD': meson.project_build_root()},
  'is_parallel': false,
  'timeout': 3600,
}

# One program per row: its name, sources and the code that it tests.
foreach row : [
  ['base', base_tests + amqp_tests, amqp_json_dep],
  ['broker', broker_tests + mirror_tests, shard_dep],
  ['cluster', cluster_tests + raft_sim_sources, shard_dep],
  ['manage', manage_tests + registry_tests, [manage_reference_dep, nacos_dep, manage_socket_dep, manage_secret_dep, mirror_dep]],
  ['shard', shard_tests + shovel_tests + persist_tests + sim_test_sources, [sim_dep, persist_store_dep]],
  ['server', server_tests + auth_tests + tools_tests, [server_dep, perf_dep, logdump_dep, ctl_dep]],
]
  program = executable(row[0] + '-tests', row[1], include_directories: root_include, link_with: test_support,
    dependencies: [row[2], doctest], cpp_args: test_args, cpp_pch: 'pch/tests.hpp', override_options: test_options,
    build_by_default: false)
  test(row[0], build_and_run, suite: 'unit', kwargs: each_test,
    args: ['tests' / program.name(), 'tests/run_units.sh', program.full_path()])
endforeach

subdir('fuzz')
subdir('bench')

test('corpus', build_and_run, suite: 'unit', kwargs: each_test,
  args: ['fuzz-replays', 'tests/fuzz/replay.sh', meson.project_build_root()])

test('seeds', build_and_run, suite: 'sim', kwargs: each_test,
  args: ['warren-sim cluster-sim tests/cluster/raft/sim/raft-sim', 'tests/sim/seeds.py', 'run', meson.project_build_root()])

foreach directory : ['conformance', 'scenarios/cluster', 'scenarios/mirror']
  test(fs.name(directory), build_and_run, suite: 'live', kwargs: each_test,
    args: ['warren warrenctl', 'tests/run_pytest.sh', '-n', '4', 'tests' / directory])
endforeach
