# Builds each target as a program that runs its corpus once. tools/fuzz searches for new inputs.
replay_main = static_library('replay', 'replay.cpp', override_options: test_options, build_by_default: false)
replays = []
foreach target, tested : {'batch': shard_dep, 'frame_reader': amqp_dep, 'handshake': server_dep, 'method': amqp_dep,
                          'properties': amqp_dep, 'store': persist_store_dep, 'table': amqp_dep, 'term': server_dep,
                          'wal': persist_dep, 'form': nacos_dep, 'grpc': nacos_dep, 'auth': server_dep}
  replays += executable(target + '_fuzz_replay', target + '_fuzz.cpp', link_with: replay_main, dependencies: tested,
    override_options: test_options, build_by_default: false)
endforeach
alias_target('fuzz-replays', replays)
