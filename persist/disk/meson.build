persist_disk_sources = files('backup.cpp', 'disk_file.cpp', 'disk_directory.cpp', 'guarded_open.cpp', 'rabbitmq_data.cpp',
  'read_only_directory.cpp')
persist_disk_lib = static_library('persist_disk', persist_disk_sources, include_directories: root_include,
  dependencies: persist_dep)
persist_disk_dep = declare_dependency(link_with: persist_disk_lib, dependencies: persist_dep)
