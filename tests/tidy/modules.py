"""The order of the modules, and which of them may do I/O (ARCHITECTURE.md, modules)."""

# Lowest first. A module includes only itself and modules of lower levels. It has the files of its directories, unless a longer
# directory of this list has them.
LEVELS = [
    ["base"],
    ["amqp", "persist", "cluster/raft"],
    ["broker"],  # messages, definitions and counters
    ["broker/queue"],
    ["broker/catalog broker/exchange"],  # one module: the catalog has the exchanges, and their routing reads it
    ["broker/access"],
    ["broker/session"],
    ["cluster", "auth", "mirror", "registry"],
    ["shovel"],
    ["manage"],
    ["shard"],
    ["server", "tools"],
]
LEVEL_OF = {module: level for level, modules in enumerate(LEVELS) for module in modules}
MODULE_OF_DIRECTORY = {directory: module for module in LEVEL_OF for directory in module.split()}
IO_DIRECTORIES = ("persist/disk/", "persist/store/", "manage/local/", "manage/secret/", "server/", "tools/")
# It does once what the dynamic linker would have done at the start.
IO_DIRECTORIES += ("auth/shared_library.hpp",)
DIRECTORIES = [
    "amqp",
    "base",
    "broker",
    "cluster",
    "auth",
    "manage",
    "mirror",
    "persist",
    "registry",
    "server",
    "shard",
    "shovel",
    "tools",
]

# Headers of the standard library that do I/O, read a clock or block.
IO_HEADERS = set(
    "thread mutex shared_mutex condition_variable future semaphore latch barrier stop_token coroutine "
    "chrono ctime random filesystem fstream iostream csignal csetjmp clocale locale".split()
)
# Libraries that a module without I/O may use beside the standard library, fmt and Boost.Intrusive.
PURE_LIBRARIES = {
    "base/base64": "openssl/",
    "base/password": "openssl/",
    "base/regex": "pcre2.h",
    "base/secure_rng": "openssl/",
    "base/sha256": "openssl/",
    "base/text/json": "boost/json/",
    "base/text/url": "boost/url/",
}
PURE_LIBRARIES["broker/definitions/slots"] = "boost/crc.hpp"
PURE_LIBRARIES["broker/access/private_address"] = "arpa/inet.h"  # only to parse addresses
PURE_LIBRARIES["persist/crc32c"] = "isa-l/"
PURE_LIBRARIES |= {"registry/model": "openssl/", "broker/access/login_token": "openssl/"}
PURE_LIBRARIES |= {"registry/nacos/payload": "protozero/", "registry/nacos/grpc_streams": "nghttp2/"}
PURE_LIBRARIES |= {"auth/request_key": "openssl/", "auth/oauth/provider": "openssl/"}
PURE_LIBRARIES["auth/oauth/signing_key"] = ("openssl/", "jose/")
# Uses only the fixed locale C.UTF-8, so its results do not depend on the environment variables.
PURE_LIBRARIES["broker/access/directory_name"] = ("iconv.h", "clocale")
PURE_LIBRARIES["manage/registry/config_archive"] = ("zip.h", "yaml.h")


def module_of(path):
    """Returns None for a file of no module, such as a test."""
    directories = [directory for directory in MODULE_OF_DIRECTORY if path.startswith(directory + "/")]
    return MODULE_OF_DIRECTORY[max(directories, key=len)] if directories else None


def may_include(module, path):
    included = module_of(path)
    return included is not None and (included == module or LEVEL_OF[included] < LEVEL_OF[module])


def check(source):
    module = module_of(source.path)
    if module is None or not source.is_cpp:
        return
    for include in source.includes():
        if include.own:
            if not may_include(module, include.name):
                yield source.violation("include", include.line, f"{module} may not include {include.name}")
        elif not source.path.startswith(IO_DIRECTORIES) and not is_pure(source.path, include.name):
            yield source.violation("io", include.line, f"<{include.name}> in a module without I/O")


def is_pure(path, header):
    library = PURE_LIBRARIES.get(path.rsplit(".", 1)[0])
    if header.startswith(("fmt/", "boost/intrusive/")) or (library and header.startswith(library)):
        return True
    return "/" not in header and "." not in header and header not in IO_HEADERS
