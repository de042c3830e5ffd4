executable('bench-store', 'main.cpp', 'log_method.cpp', 'store_methods.cpp', include_directories: root_include,
  dependencies: persist_store_dep, build_by_default: false)
