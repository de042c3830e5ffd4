amqp_sources = files(
  'assembler.cpp',
  'codec.cpp',
  'frame_reader.cpp',
  'frame_writer.cpp',
  'properties.cpp',
  'table.cpp',
  'wire/erlang_hash.cpp',
  'wire/erlang_text.cpp',
  'wire/frame_rules.cpp',
  'wire/method_text.cpp',
  'wire/table_decode.cpp',
  'wire/table_encode.cpp',
  'wire/table_text.cpp',
  'wire/utf8.cpp',
)
amqp_lib = static_library('amqp', amqp_sources, include_directories: root_include, cpp_pch: '../base/pch/std.hpp', dependencies: base_dep)
amqp_dep = declare_dependency(link_with: amqp_lib, dependencies: base_dep)

# Apart from the codec, which does not depend on Boost.JSON.
amqp_json_lib = static_library('amqp-json', 'json_values.cpp', override_options: lightly_optimised, dependencies: [amqp_dep, text_dep])
amqp_json_dep = declare_dependency(link_with: amqp_json_lib, dependencies: [amqp_dep, text_dep])
