"""Which module may include which, and which modules may do I/O (ARCHITECTURE.md, modules)."""

# Longer names first: a file belongs to the first that fits.
MAY_INCLUDE = {
    "persist/store": {"persist", "base"},
    "persist/disk": {"persist", "base"},
    "manage/local": {"manage/local", "base"},
    "manage/http": {"manage", "broker", "base"},
    "manage": {"manage", "shovel", "cluster", "registry", "broker", "amqp", "base"},
    "registry/nacos": {"registry", "manage/protocol", "base"},
    "registry": {"registry", "broker", "base"},
    "shovel": {"shovel", "cluster", "broker", "amqp", "base"},
    "base": {"base"},
    "amqp": {"amqp", "base"},
    "mirror": {"mirror", "broker", "amqp", "base"},
    "cluster/raft": {"cluster/raft", "base"},
    "cluster": {"cluster", "broker", "amqp", "base"},
    "persist": {"persist", "base"},
    "broker": {"broker", "amqp", "base"},
    "shard": {"shard", "manage", "broker", "mirror", "registry", "cluster", "persist", "amqp", "base"},
    "server": {"server", "registry", "shard", "manage", "broker", "mirror", "cluster", "persist", "amqp", "base"}
    | {"shovel"},
    "tools/logdump": {"tools/logdump", "shard/storage", "broker", "persist", "amqp", "base"},
    "tools": {"tools", "persist", "manage", "amqp", "base"},
}
IO_MODULES = {"persist/disk", "persist/store", "manage/http", "manage/local", "server", "tools", "tools/logdump"}
FOLDERS = [
    "amqp",
    "base",
    "broker",
    "cluster",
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
    "base/text/json": "boost/json/",
    "base/text/url": "boost/url/",
}
PURE_LIBRARIES["broker/definitions/slots"] = "boost/crc.hpp"
PURE_LIBRARIES["persist/crc32c"] = "isa-l/"
PURE_LIBRARIES |= {"registry/model": "openssl/", "broker/session/checks/login_token": "openssl/"}
PURE_LIBRARIES |= {"registry/nacos/payload": "protozero/", "registry/nacos/grpc_streams": "nghttp2/"}


def module_of(path):
    return next((module for module in MAY_INCLUDE if path.startswith(module + "/")), None)


def check(source):
    module = module_of(source.path)
    if module is None or not source.is_cpp:
        return
    for include in source.includes():
        if include.own:
            if not any(include.name.startswith(allowed + "/") for allowed in MAY_INCLUDE[module]):
                yield source.violation("include", include.line, f"{module} may not include {include.name}")
        elif module not in IO_MODULES and not is_pure(source.path, include.name):
            yield source.violation("io", include.line, f"<{include.name}> in a module without I/O")


def is_pure(path, header):
    library = PURE_LIBRARIES.get(path.rsplit(".", 1)[0])
    if header.startswith(("fmt/", "boost/intrusive/")) or (library and header.startswith(library)):
        return True
    return "/" not in header and "." not in header and header not in IO_HEADERS
