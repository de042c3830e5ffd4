# Shared by warrenctl and the node.
manage_protocol_sources = files(
  'amqp_values.cpp',
  'status.cpp',
  'json.cpp',
  'url_encoding.cpp',
  'utf8.cpp',
  'operation.cpp',
  'request.cpp',
)
manage_protocol_lib = static_library('manage-protocol', manage_protocol_sources, override_options: lightly_optimised, cpp_pch: '../../base/pch/std.hpp', dependencies: [amqp_dep, boost_json])
manage_protocol_dep = declare_dependency(link_with: manage_protocol_lib, dependencies: [amqp_dep, boost_json])
