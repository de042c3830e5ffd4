auth_tests = files(
  'backend_queue_test.cpp',
  'http_service_test.cpp',
  'ldap/conversation_test.cpp',
  'oauth/token_test.cpp',
)
