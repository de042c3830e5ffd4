logins_tests = files(
  'backend_queue_test.cpp',
  'http_service_test.cpp',
  'ldap_test.cpp',
  'token_test.cpp',
)
