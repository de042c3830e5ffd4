mirror_tests = files(
  'catch_up_test.cpp',
  'digest_scan_test.cpp',
  'mirror_host_test.cpp',
  'mirror_paging_test.cpp',
  'mirror_progress_test.cpp',
  'mirror_test.cpp',
  'owner_transfers_test.cpp',
  'pair_test.cpp',
  'replicator_test.cpp',
  'two_mirrors_test.cpp',
  'verification_test.cpp',
)
