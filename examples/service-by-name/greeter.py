"""Service discovery: registers a service and looks it up by name, using the Nacos Python client.

Start Warren with `tools/run --config examples/service-by-name/registry.conf`. Then, in this directory:

    python3 -m venv venv && venv/bin/pip install -r requirements.txt
    venv/bin/python greeter.py serve    # listens on a free port until Ctrl-C; start as many as you like
    venv/bin/python greeter.py call     # calls one of them

NACOS_SERVERS is a comma-separated list of the nodes' registry addresses. The client fails over automatically.
It requires the host to have an IPv4 address other than 127.0.0.1.
"""

import asyncio
import os
import random
import sys

from v2 import nacos

SERVERS = os.environ.get("NACOS_SERVERS", "127.0.0.1:8848")
SERVICE = "greeter"


async def greet(_reader, writer):
    _ip, port = writer.get_extra_info("sockname")
    writer.write(f"Hello from port {port}\n".encode())
    writer.close()


async def serve(naming):
    server = await asyncio.start_server(greet, "127.0.0.1", 0)
    ip, port = server.sockets[0].getsockname()
    # The instance belongs to the client's connection, so the registry removes it when this process ends.
    await naming.register_instance(nacos.RegisterInstanceParam(service_name=SERVICE, ip=ip, port=port))
    print("serving on port", port, flush=True)
    await server.serve_forever()


async def call(naming):
    instances = await naming.list_instances(nacos.ListInstanceParam(service_name=SERVICE, healthy_only=True))
    if not instances:
        sys.exit(f"no instance of {SERVICE} is running")
    [chosen] = random.choices(instances, weights=[instance.weight for instance in instances])
    reader, writer = await asyncio.open_connection(chosen.ip, chosen.port)
    print((await reader.readline()).decode(), end="")
    writer.close()


async def main(action):
    builder = nacos.ClientConfigBuilder().server_address(SERVERS).username("guest").password("guest")
    builder.load_cache_at_start(False)  # the list cached by an earlier run may be stale
    naming = await nacos.NacosNamingService.create_naming_service(builder.build())
    try:
        await action(naming)
    finally:
        await naming.shutdown()


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["serve"]:
            asyncio.run(main(serve))
        case ["call"]:
            asyncio.run(main(call))
        case _:
            sys.exit(__doc__)
