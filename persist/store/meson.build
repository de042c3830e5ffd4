persist_store_sources = files(
  'body_file.cpp',
  'file_store.cpp',
  'free_pages.cpp',
  'index_loader.cpp',
  'index_reader.cpp',
  'index_record.cpp',
  'lmdb_environment.cpp',
  'lmdb_index.cpp',
)
persist_store_lib = static_library('persist_store', persist_store_sources, include_directories: root_include,
  dependencies: [persist_disk_dep, lmdb])
persist_store_dep = declare_dependency(link_with: persist_store_lib, dependencies: [persist_disk_dep, lmdb])
