"""Hosts with their own names and networks, so that every program can have its standard ports. Needs root and `ip`."""

import pathlib
import shutil

from tests.support.cluster import Node
from tests.support.network import Network


class Hosts:
    """Network namespaces that know each other by these names."""

    def __init__(self, cluster, names):
        self.network = Network(cluster, len(names))
        self.numbers = {name: number for number, name in enumerate(names, 1)}
        lines = [f"{self.address(name)} {name}\n" for name in names]
        for name in names:
            files = pathlib.Path("/etc/netns") / self.space(name)  # `ip netns exec` shows these files as those in /etc
            files.mkdir(parents=True)
            cluster.cleanup.callback(shutil.rmtree, files)
            (files / "hosts").write_text(f"127.0.0.1 localhost\n{''.join(lines)}")

    def address(self, name):
        return f"{self.network.net}.{self.numbers[name]}"

    def space(self, name):
        return self.network.space(self.numbers[name])

    def command(self, name, *words):
        """Returns the command that runs these words on a host."""
        rename = ("unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', name)
        return ("ip", "netns", "exec", self.space(name), *rename, *words)


class HostedNode(Node):
    """A node alone on its host, with the ports of its configuration."""

    def __init__(self, cluster, hosts, name, *options):
        self.host = self.address = hosts.address(name)
        self.space, self.prefix = hosts.space(name), hosts.command(name)
        super().__init__(cluster, name, options)
        self.name, self.ports = f"rabbit@{name}", []
