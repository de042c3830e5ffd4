"""A release of the chart in the Kubernetes of run.sh, and a publisher that knows what was confirmed."""

import json
import logging
import re
import subprocess
import textwrap
import threading
import time

import pika
import yaml

from tests.support.paths import ROOT
from tests.support.waiting import wait_for

GUIDE = "docs/guides/kubernetes.md"
ROLLOUT_S = 600
# The machine has few cores, and no registry.
TEST_VALUES = {"image": {"repository": "warren"}, "resources": {"requests": {"cpu": "100m"}}}

# pika logs each refused connection with a traceback.
logging.getLogger("pika").setLevel(logging.CRITICAL)


def merged(one, other):
    both = {key: merged(one[key], value) for key, value in other.items() if isinstance(one.get(key), dict)}
    return one | other | both


class Release:
    """Has the name warren, as in the guides, and a namespace of its own. Its values are in a file my-values.yaml."""

    def __init__(self, namespace, directory):
        self.directory, self.values = directory, TEST_VALUES
        (directory / "etc").symlink_to(ROOT / "etc")
        self.run(f"kubectl create namespace {namespace}")
        self.run(f"kubectl config set-context --current --namespace {namespace}")
        self.follow(GUIDE, "Install", only="kubectl create secret")

    def attempt(self, script):
        command = ["bash", "-e", "-o", "pipefail", "-c", script]
        return subprocess.run(command, cwd=self.directory, capture_output=True, text=True, timeout=ROLLOUT_S, check=False)

    def run(self, script):
        done = self.attempt(script)
        assert done.returncode == 0, f"{script}: {done.stdout}{done.stderr}{self.attempt('kubectl get pods').stdout}"
        return done.stdout

    def follow(self, guide, heading, only=""):
        """Runs the commands of a section, or those that match `only`. Returns what they have printed."""
        text = (ROOT / guide).read_text().partition(f"## {heading}\n")[2].partition("\n## ")[0]
        blocks = re.findall(r"^ *```sh\n(.*?)^ *```$", text, re.MULTILINE | re.DOTALL)
        lines = [line for block in blocks for line in textwrap.dedent(block).splitlines() if re.search(only, line)]
        assert lines, f"{guide} has no such commands below {heading}"
        return self.run("\n".join(lines))

    def set_values(self, **values):
        self.values = merged(self.values, values)
        (self.directory / "my-values.yaml").write_text(yaml.safe_dump(self.values))

    def upgrade(self, **values):
        self.set_values(**values)
        self.follow(GUIDE, "Install", only="helm upgrade")

    def pods(self):
        found = json.loads(self.run("kubectl get pods --selector app.kubernetes.io/name=warren --output json"))
        return {pod["metadata"]["name"]: pod for pod in found["items"]}

    def uids(self):
        return {pod["metadata"]["uid"] for pod in self.pods().values()}

    def ready(self):
        def is_ready(pod):
            conditions = {one["type"]: one["status"] for one in pod["status"].get("conditions", ())}
            return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]

        return sorted(name for name, pod in self.pods().items() if is_ready(pod))

    def await_ready(self, count):
        wait_for(lambda: len(self.ready()) == count, within=ROLLOUT_S, what=f"{count} pods are ready")

    def ctl(self, words, pod=0):
        return self.attempt(f"kubectl exec warren-{pod} --container warren -- warrenctl -q {words}")

    def answer(self, words, pod=0):
        done = self.ctl(f"{words} --formatter json", pod)
        assert done.stdout, done.stderr
        return json.loads(done.stdout)

    def await_health(self):
        def is_healthy():
            """The queue of the publisher has no consumer, so it does grow."""
            return all(one["severity"] == "notice" or one["rule"] == "queue_growing" for one in self.answer("doctor")["problems"])

        try:
            wait_for(is_healthy, within=120, what="doctor finds no problem")
        except AssertionError as error:
            raise AssertionError(self.ctl("doctor").stdout) from error

    def evict(self, pod):
        eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
        namespace = self.pods()[pod]["metadata"]["namespace"]
        return self.attempt(f"echo '{eviction}' | kubectl create --raw /api/v1/namespaces/{namespace}/pods/{pod}/eviction -f -")

    def address(self):
        return self.run("kubectl get service warren --output 'jsonpath={.spec.clusterIP}'")

    def client_settings(self):
        login = pika.PlainCredentials("admin", self.follow(GUIDE, "Install", only="kubectl get secret"))
        return pika.ConnectionParameters(self.address(), credentials=login, heartbeat=10, socket_timeout=2, stack_timeout=5)

    def messages(self, queue):
        """Returns the numbers of the messages in the queue, and leaves them there."""
        with pika.BlockingConnection(self.client_settings()) as connection:
            channel = connection.channel()
            count = channel.queue_declare(queue, passive=True).method.message_count
            deliveries = channel.consume(queue, inactivity_timeout=30)
            return {int(body) for _, (_, _, body) in zip(range(count), deliveries)}

    def logs(self):
        return self.attempt("kubectl logs --selector app.kubernetes.io/name=warren --all-containers --prefix --tail 100").stdout

    def remove(self):
        self.attempt("helm uninstall warren; kubectl delete pods --all --grace-period 1 --wait=false")


class Publisher:
    """Publishes numbers to the quorum queue `orders` through the Service, and connects again after each error."""

    PAUSE_S = 0.02

    def __init__(self, release, sent=0):
        self.release, self.settings = release, release.client_settings()
        self.confirmed, self.sent, self.is_stopped = set(), sent, False
        self.thread = threading.Thread(target=self.run, daemon=True)

    def __enter__(self):
        self.thread.start()
        self.await_progress()
        return self

    def __exit__(self, error, *_):
        if error is None:
            self.await_progress()
        self.is_stopped = True
        self.thread.join(60)
        if error is None:
            lost = self.confirmed - self.release.messages("orders")
            assert not lost, f"confirmed messages are lost: {sorted(lost)}\n{self.release.logs()}"

    def await_progress(self):
        before = len(self.confirmed)
        wait_for(lambda: len(self.confirmed) > before + 10, within=120, what="messages are confirmed")

    def run(self):
        while not self.is_stopped:
            try:
                with pika.BlockingConnection(self.settings) as connection:
                    self.publish(connection.channel())
            except (pika.exceptions.AMQPError, pika.adapters.utils.connection_workflow.AMQPConnectorException):
                time.sleep(self.PAUSE_S)

    def publish(self, channel):
        channel.queue_declare("orders", durable=True)
        channel.confirm_delivery()
        while not self.is_stopped:
            self.sent += 1
            channel.basic_publish("", "orders", str(self.sent), pika.BasicProperties(delivery_mode=2), mandatory=True)
            self.confirmed.add(self.sent)
            time.sleep(self.PAUSE_S)
