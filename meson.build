project('warren', 'cpp', version: '0.6.0', meson_version: '>=1.0',
  default_options: [
    'cpp_std=c++20',
    'warning_level=2',
    'buildtype=release',
    'b_staticpic=false',
    'b_pie=true',
    # Sources are compiled in groups (decision 22).
    'unity=on',
    'unity_size=32',
    'b_pch=false',
  ])

fs = import('fs')
cpp = meson.get_compiler('cpp')
root_include = include_directories('.')

fmt = dependency('fmt', version: '>=9')
# Up to version 10, the headers that the sources include also declare fmt::format and fmt::join.
if fmt.version().version_compare('>=11')
  fmt = declare_dependency(dependencies: fmt, compile_args: ['-include', 'fmt/ranges.h'])
endif
crypto = dependency('libcrypto', version: '>=3')
ssl = dependency('libssl', version: '>=3')
pcre2 = dependency('libpcre2-8')
isal = dependency('libisal')
nghttp2 = dependency('libnghttp2')
zlib = dependency('zlib')
libzip = dependency('libzip')
libyaml = dependency('yaml-0.1')
# Only the headers: a node loads the library if it needs it (auth/shared_library.hpp).
jose = dependency('jose', version: '>=11').partial_dependency(compile_args: true, includes: true)
# The library is loaded at run time, and only by a node that uses LDAP.
cpp.has_header('openldap.h', required: true)
dl = dependency('dl')
threads = dependency('threads')
boost = dependency('boost', version: '>=1.81')
# These two are linked statically where that is possible, which shortens the start.
has_static_json = cpp.find_library('boost_json', static: true, required: false).found()
boost_json = dependency('boost', version: '>=1.81', modules: ['json'], static: has_static_json)
has_static_url = cpp.find_library('boost_url', static: true, required: false).found()
boost_url = dependency('boost', version: '>=1.81', modules: ['url'], static: has_static_url)

# Not every system has a file for pkg-config for these libraries.
lmdb = dependency('lmdb', required: false)
if not lmdb.found()
  lmdb = cpp.find_library('lmdb', has_headers: 'lmdb.h')
endif
cli11 = dependency('CLI11', required: false)
cpp.has_header('CLI/CLI.hpp', dependencies: cli11, required: true)
cpp.has_header('protozero/pbf_reader.hpp', required: true)
doctest = dependency('doctest', required: false)
has_tests = cpp.has_header('doctest/doctest.h', dependencies: doctest, required: get_option('tests'))

# GCC 12 falsely reports uninitialised members, frees of objects that are not on the heap, overlapping copies and impossible sizes.
add_project_arguments(cpp.get_supported_arguments('-Wno-maybe-uninitialized', '-Wno-free-nonheap-object', '-Wno-restrict',
  '-Wno-stringop-overflow', '-Wno-stringop-overread', '-Wno-array-bounds'), language: 'cpp')
# Without these, ccache does not see the headers inside a precompiled one, and returns outdated objects.
if cpp.get_id() == 'gcc'
  add_project_arguments(get_option('b_pch') ? ['-fpch-preprocess', '-fpch-deps'] : [], language: 'cpp')
  # GCC collects no garbage in its first GiB. The code is the same.
  add_project_arguments('--param=ggc-min-heapsize=1048576', language: 'cpp')
else
  add_project_arguments('-fpch-instantiate-templates', '-Xclang', '-fno-pch-timestamp', language: 'cpp')
endif
# Neither the preprocessor's output nor an option that ccache compares may depend on the place of the tree.
add_project_arguments('-fmacro-prefix-map=' + meson.project_build_root() + '/=', language: 'cpp')
if cpp.get_id() == 'clang' and get_option('b_sanitize').contains('undefined')
  configure_file(input: 'tests/runner/ubsan_ignored.txt', output: 'ubsan_ignored.txt', copy: true)
  add_project_arguments('-fsanitize-blacklist=ubsan_ignored.txt', language: 'cpp')
endif
# GCC copies and clears short blocks with 'rep' instructions, whose start takes longer than a call of memcpy.
add_project_arguments(cpp.get_supported_arguments('-mstringop-strategy=libcall'), language: 'cpp')
# Relative relocations in their packed form: the loader reads 0.2 MB less of the program. What mold 1.10 packs, glibc refuses.
if cpp.get_linker_id() == 'ld.bfd'
  add_project_link_arguments(cpp.get_supported_link_arguments('-Wl,-z,pack-relative-relocs'), language: 'cpp')
endif
# The protections that Debian gives its packages. _FORTIFY_SOURCE needs the optimiser, and some compilers define it themselves.
if get_option('buildtype') == 'release'
  add_project_arguments(cpp.get_supported_arguments('-fstack-protector-strong', '-fstack-clash-protection'), language: 'cpp')
  add_project_arguments('-U_FORTIFY_SOURCE', '-D_FORTIFY_SOURCE=2', language: 'cpp')
  add_project_link_arguments(cpp.get_supported_link_arguments('-Wl,-z,relro', '-Wl,-z,now'), language: 'cpp')
endif
# In a large group of sources GCC reaches its limit for inlining (40 % of growth) before it has inlined what messages pass through.
message_path_args = cpp.get_id() == 'gcc' and get_option('optimization') == '3' ? ['--param=inline-unit-growth=200'] : []
add_project_arguments('-DWARREN_VERSION="' + meson.project_version() + '"', language: 'cpp')

# For code that no message passes through: settings, administration, the controller and tools. It compiles in half the time of -O3.
lightly_optimised = get_option('optimization') in ['2', '3'] ? ['optimization=1'] : []
# Code that runs rarely. Most of it is resident nevertheless, because the kernel maps the neighbours of each page that is used.
small_code = get_option('optimization') in ['2', '3'] ? ['optimization=s'] : []
# Drops the copies of inline functions that nothing calls.
add_project_link_arguments(cpp.get_supported_link_arguments('-Wl,--gc-sections'), language: 'cpp')
# For a library whose headers take long to read, which each further group would repeat.
larger_groups = get_option('unity_size') == 32 ? ['unity_size=48'] : []

subdir('base')
subdir('base/text')
subdir('persist')
subdir('amqp')
subdir('broker')
subdir('cluster')
subdir('mirror')
subdir('auth')
subdir('registry')
subdir('registry/nacos')
subdir('shovel')
subdir('manage/protocol')
subdir('manage')
subdir('shard')
subdir('server')
subdir('tools')

# The programs are defined here, so that they are built into the top of the build directory.
# The linker keeps the first copy of an inline function, so the fully optimised libraries come first.
warren = executable('warren', server_main, dependencies: server_dep, install: true,
  link_whole: [amqp_lib, broker_lib, shard_lib, mirror_lib, server_lib, persist_lib, base_lib, catalog_lib])
warrenctl = executable('warrenctl', ctl_main, override_options: lightly_optimised, dependencies: ctl_dep, install: true)
warren_perf = executable('warren-perf', perf_main, override_options: lightly_optimised, dependencies: perf_dep, install: true)
warren_logdump = executable('warren-logdump', logdump_main, override_options: lightly_optimised, dependencies: logdump_dep,
  install: true)
subdir('etc')

if has_tests
  subdir('tests')
  foreach name, main : {'warren-sim': sim_main, 'cluster-sim': cluster_sim_main}
    executable(name, main, override_options: lightly_optimised, dependencies: sim_dep, build_by_default: false)
  endforeach
endif

summary({'management UI': has_web, 'tests': has_tests}, bool_yn: true)
