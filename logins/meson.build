logins_sources = files(
  'answer_cache.cpp',
  'backend_queue.cpp',
  'http_service.cpp',
  'ldap/conversation.cpp',
  'ldap/variables.cpp',
  'oauth/provider.cpp',
  'oauth/signing_key.cpp',
  'oauth/token.cpp',
  'request_key.cpp',
)
logins_lib = static_library('logins', logins_sources, override_options: small_code, dependencies: [broker_dep, text_dep, crypto, dl, jose])
logins_dep = declare_dependency(link_with: logins_lib, dependencies: [broker_dep, text_dep, crypto, dl, jose])
