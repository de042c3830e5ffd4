auth_sources = files(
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
auth_lib = static_library('auth', auth_sources, override_options: small_code, dependencies: [broker_dep, text_dep, crypto, dl, jose])
auth_dep = declare_dependency(link_with: auth_lib, dependencies: [broker_dep, text_dep, crypto, dl, jose])
