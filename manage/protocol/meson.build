# Shared by warrenctl and the node.
manage_protocol_sources = files(
  'status.cpp',
  'operation.cpp',
  'request.cpp',
  'subjects.cpp',
)
manage_protocol_lib = static_library('manage-protocol', manage_protocol_sources, override_options: small_code, cpp_pch: '../../base/pch/std.hpp', dependencies: amqp_json_dep)
manage_protocol_dep = declare_dependency(link_with: manage_protocol_lib, dependencies: amqp_json_dep)
