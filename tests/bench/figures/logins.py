"""Measures external authentication: throughput relative to a local user, logins per second compared with RabbitMQ, and
the latency of a connected client while logins wait for an unresponsive backend. All backends run on this machine.
"""

import argparse
import concurrent.futures
import resource
import statistics
import subprocess

from tests.bench.figures.brokers import RabbitMQ, Warren
from tests.support.amqp.connection import Connection
from tests.support.amqp.frames import plain_response
from tests.support.api import quote
from tests.support.certificates import Authority
from tests.support.cluster import Cluster
from tests.support.auth.directory import PASSWORD, PEOPLE, Directory
from tests.support.auth.servers import Provider, Service
from tests.support.paths import ROOT

USERS = ("ann", "bob", "reader")  # several, because Warren asks equal questions once
WAITING_LOGINS = 1000
LOADS = {
    "one routing key": "--backlog 20000",
    "topic exchange, cycling through 10 routing keys": "--backlog 20000 --exchange topic --bindings 10",
}


class Backends:
    def __init__(self, cluster):
        authority = Authority(cluster)
        self.provider, self.service = Provider(cluster, authority), Service(cluster)
        ldap = f"auth_ldap.servers.1 = 127.0.0.1\nauth_ldap.port = {Directory(cluster, authority).port}\n"
        self.settings = {
            "oauth2": self.provider.settings,
            "http": self.service.settings,
            "ldap": f"{ldap}auth_ldap.user_dn_pattern = uid=${{username}},{PEOPLE}\n",
        }

    def start(self, broker, backend):
        settings = f"auth_backends.1 = internal\nauth_backends.2 = rabbit_auth_backend_{backend}\n{self.settings[backend]}"

        class Configured(broker):
            def backend_settings(self):
                (self.directory / "plugins").write_text(f"[rabbitmq_auth_backend_{backend}].")
                return settings

        return Configured(["backend"])

    def uris(self, node, backend):
        """Returns the options of warren-perf for the users of the backend."""
        secret = {"oauth2": lambda user: self.provider.sign(seconds=3600, sub=user), "http": lambda _: Service.PASSWORD, "ldap": lambda _: PASSWORD}[backend]
        return " ".join(f"--uri amqp://{user}:{quote(secret(user))}@127.0.0.1:{node.port}/%2F" for user in USERS)


def print_publish_ratios(backends, options):
    print("| workload | OAuth 2.0 token | HTTP service |\n| --- | ---: | ---: |")
    with backends.start(Warren, "oauth2") as with_tokens, backends.start(Warren, "http") as with_service:
        for name, arguments in LOADS.items():

            def ratio(node, backend, load=f"{arguments} --duration {options.seconds} --warmup 0.5"):
                external = node.load(f"{load} {backends.uris(node, backend)}")["published_per_s"]
                return external / node.load(load)["published_per_s"]

            pairs = [(ratio(with_tokens, "oauth2"), ratio(with_service, "http")) for _ in range(options.reps)]
            print(f"| {name} |", *(f"{statistics.median(column):.2f} |" for column in zip(*pairs)), flush=True)


def print_login_rates(backends, options):
    print("| backend | Warren, logins/s | RabbitMQ 3.13.7, logins/s |\n| --- | ---: | ---: |")
    for backend in backends.settings:
        rates = []
        for broker in (Warren,) if options.no_peer else (Warren, RabbitMQ):
            with backends.start(broker, backend) as node:
                churn = f"--churn connection --workers {len(USERS)} --duration {options.seconds} {backends.uris(node, backend)}"
                rates.append(statistics.median(node.load(churn)["cycles_per_s"] for _ in range(3)))
        print(f"| {backend} |", *(f"{rate:,.0f} |" for rate in rates), flush=True)


def print_wait_beside_unresponsive_backend(backends):
    backends.service.is_awake.clear()
    with backends.start(Warren, "http") as node, concurrent.futures.ThreadPoolExecutor() as pool:
        load = pool.submit(node.load, "--rate 1000 --warmup 0 --duration 20")
        for number in range(WAITING_LOGINS):
            connection = Connection((node.host, node.port))
            node.callback(connection.close_socket)
            connection.start()
            connection.send_start_ok(response=plain_response(f"user-{number}", "password"))
        longest_ms = load.result()["latency_us"]["max"] / 1000
    print(f"While {WAITING_LOGINS:,} logins wait for an unresponsive service and time out, message latency is at most {longest_ms:.1f} ms.")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=1.5)
    parser.add_argument("--reps", type=int, default=7)
    parser.add_argument("--no-peer", action="store_true", help="without RabbitMQ")
    options = parser.parse_args()
    subprocess.run([ROOT / "tests/scenarios/auth/install.sh"], check=True)
    if not options.no_peer:
        subprocess.run([ROOT / "tests/differential/install.sh"], check=True)
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with Cluster() as cluster:
        backends = Backends(cluster)
        print_publish_ratios(backends, options)
        print_login_rates(backends, options)
        print_wait_beside_unresponsive_backend(backends)


if __name__ == "__main__":
    main()
