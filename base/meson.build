base_sources = files(
  'base64.cpp',
  'check.cpp',
  'crowd.cpp',
  'exception_guard.cpp',
  'password.cpp',
  'regex.cpp',
  'pool.cpp',
  'secure_rng.cpp',
  'sha256.cpp',
  'shared_bytes.cpp',
  'table_hash.cpp',
)
base_lib = static_library('base', base_sources, include_directories: root_include, cpp_pch: 'pch/std.hpp', dependencies: [fmt, crypto, pcre2])
base_dep = declare_dependency(link_with: base_lib, include_directories: root_include, dependencies: [fmt, crypto, pcre2])
