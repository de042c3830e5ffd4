"""Drives nacos-sdk-python with the lines of its input, which ../test_client_libraries.py describes."""

import asyncio
import sys
import traceback

from v2 import nacos
from v2.nacos.utils.net_util import NetUtils

GROUP = "DEFAULT_GROUP"
# The client does not work on a host that has only a loopback address.
NetUtils.get_local_ip = lambda: "127.0.0.1"


class Driven:
    naming = config = None

    async def open(self, servers, user=None, password=None):
        if self.naming:
            await self.naming.shutdown()  # that of the other service would take 5 s
        builder = nacos.ClientConfigBuilder().server_address(servers).log_dir("logs").cache_dir("cache")
        settings = (builder.username(user).password(password) if user else builder).build()
        settings.set_update_cache_when_empty(True)
        self.naming = await nacos.NacosNamingService.create_naming_service(settings)
        self.config = await nacos.NacosConfigService.create_config_service(settings)

    async def register(self, name, port):
        return await self.naming.register_instance(nacos.RegisterInstanceParam(service_name=name, ip="10.0.0.1", port=int(port)))

    async def deregister(self, name, port):
        return await self.naming.deregister_instance(nacos.DeregisterInstanceParam(service_name=name, ip="10.0.0.1", port=int(port)))

    async def subscribe(self, name):
        async def on_list(instances):
            print("list", name, ",".join(map(str, sorted(one.port for one in instances))))

        await self.naming.subscribe(nacos.SubscribeServiceParam(service_name=name, subscribe_callback=on_list))

    async def listen(self, name):
        async def on_value(_tenant, _group, _name, text):
            print("value", name, text)

        await self.config.add_listener(name, GROUP, on_value)

    async def publish(self, name, text):
        return await self.config.publish_config(nacos.ConfigParam(data_id=name, group=GROUP, content=text))

    async def get(self, name):
        return await self.config.get_config(nacos.ConfigParam(data_id=name, group=GROUP))


async def hasten_redo(driven):
    """The client registers and subscribes again only every 30 s, and has no setting for that."""
    while not await asyncio.sleep(0.3):
        if driven.naming:
            await driven.naming.grpc_client_proxy.redo_service.start_redo_task()


async def main():
    driven = Driven()
    driven.task = asyncio.create_task(hasten_redo(driven))
    while line := await asyncio.to_thread(sys.stdin.readline):
        command, *words = line.split()
        try:
            result = await getattr(driven, command)(*words)
        except nacos.NacosException:
            traceback.print_exc()
            result = False
        print("result", {None: "true", True: "true", False: "false"}.get(result, result))


asyncio.run(main())
