shovel_tests = files(
  'client_test.cpp',
  'definitions/definitions_test.cpp',
  'links/federation_test.cpp',
  'links/migration_link_test.cpp',
  'links/shovel_link_test.cpp',
)
