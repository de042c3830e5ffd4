# Code without I/O. Each directory with I/O is a library of its own.
persist_sources = files(
  'crc32c.cpp',
  'cut_directory.cpp',
  'wal/format.cpp',
  'wal/group_commit.cpp',
  'wal/reader.cpp',
  'wal/segment_reader.cpp',
  'wal/quarantine.cpp',
  'wal/segment_pool.cpp',
  'wal/segment_scan.cpp',
  'wal/writer.cpp',
)
persist_lib = static_library('persist', persist_sources, include_directories: root_include, cpp_pch: '../base/pch/std.hpp', dependencies: [base_dep, isal])
persist_dep = declare_dependency(link_with: persist_lib, dependencies: [base_dep, isal])

subdir('disk')
subdir('store')
