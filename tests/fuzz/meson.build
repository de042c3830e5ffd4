# Builds each target as a program that runs its corpus once. tools/fuzz searches for new inputs.
foreach target : ['frame_reader', 'method', 'properties', 'store', 'table', 'wal']
  replay = executable(target + '_fuzz_replay', target + '_fuzz.cpp', 'replay.cpp',
    include_directories: root_include, dependencies: [amqp_dep, persist_dep])
  test(target + '_fuzz_replay', replay, args: [meson.current_source_dir() / 'corpus' / target], timeout: 60)
endforeach

batch_replay = executable('batch_fuzz_replay', 'batch_fuzz.cpp', 'replay.cpp', include_directories: root_include, dependencies: shard_dep)
test('batch_fuzz_replay', batch_replay, args: [meson.current_source_dir() / 'corpus' / 'batch'], timeout: 60)

handshake_replay = executable('handshake_fuzz_replay', 'handshake_fuzz.cpp', 'replay.cpp', include_directories: root_include, dependencies: server_dep)
test('handshake_fuzz_replay', handshake_replay, args: [meson.current_source_dir() / 'corpus' / 'handshake'], timeout: 60)
