"""Renders the chart with Helm, and starts real nodes as a kubelet would start its pods."""

import re
import subprocess

import yaml

from tests.support.containers import SECRET, Container
from tests.support.paths import CACHE, ROOT
from tests.support.requirements import require_file

CHART = ROOT / "etc/helm/warren"
GUIDE = (ROOT / "docs/guides/kubernetes.md").read_text()


def helm(*words, values):
    program = require_file(CACHE / "helm-4.2.0/bin/helm", "tests/scenarios/helm/install.sh")
    command = [program, *words, CHART, "--values", "-"]
    return subprocess.run(command, input=yaml.safe_dump(values), capture_output=True, text=True, check=False)


def render(release="warren", **values):
    """Returns the objects by kind and name."""
    done = helm("template", "--namespace", "shop", release, values=values)
    assert done.returncode == 0, done.stderr
    return {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(done.stdout) if one}


def guide_values():
    """Returns the values of all examples in the guide, together."""
    blocks = re.findall(r"^ *```yaml\n(.*?)^ *```$", GUIDE, re.MULTILINE | re.DOTALL)
    return {name: value for block in blocks for name, value in yaml.safe_load(block).items()}


def host_names(objects):
    spec = objects["StatefulSet", "warren"]["spec"]
    return [f"warren-{ordinal}.{spec['serviceName']}" for ordinal in range(spec["replicas"])]


class Pod(Container):
    """`secrets`: the keys and texts of further Secrets, by name. `zone`: the label that Kubernetes gives to the pod."""

    def __init__(self, cluster, hosts, host, objects, secrets=None, zone=""):
        spec = objects["StatefulSet", "warren"]["spec"]["template"]["spec"]
        (self.container,) = spec["containers"]
        self.objects = objects
        self.secrets = {"warren": {"cookie": SECRET, "password": SECRET}, **(secrets or {})}
        fields = {"metadata.name": host.split(".")[0], "metadata.labels['topology.kubernetes.io/zone']": zone}
        probe = self.container["readinessProbe"]["exec"]["command"]
        super().__init__(cluster, hosts, host, "", self.variables(fields), probe)
        self.command = self.container["command"]
        self.ports_by_name = {port["name"]: port["containerPort"] for port in self.container["ports"]}
        self.port = self.ports_by_name["amqp"]
        self.mount(spec["volumes"])

    def variables(self, fields):
        found = {}
        for variable in self.container["env"]:
            source = variable.get("valueFrom", {})
            if "fieldRef" in source:
                value = fields[source["fieldRef"]["fieldPath"]]
            elif "secretKeyRef" in source:
                value = self.secrets[source["secretKeyRef"]["name"]][source["secretKeyRef"]["key"]]
            else:
                value = re.sub(r"\$\((\w+)\)", lambda reference: found[reference[1]], variable["value"])
            found[variable["name"]] = value
        return found

    def files_of(self, volume):
        if "secret" in volume:
            return self.secrets[volume["secret"]["secretName"]]
        data = self.objects["ConfigMap", volume["configMap"]["name"]]["data"]
        return {item["path"]: data[item["key"]] for item in volume["configMap"]["items"]}

    def mount(self, volumes):
        """The pod's folder stands for its root, so the paths of the image and of the settings get it as a prefix."""
        places = {mount["name"]: mount["mountPath"] for mount in self.container["volumeMounts"]}
        self.data = self.folder / places["data"].lstrip("/")
        self.data.mkdir(parents=True)
        for volume in volumes:
            for name, text in self.files_of(volume).items():
                path = self.folder / places[volume["name"]].lstrip("/") / name
                path.parent.mkdir(parents=True, exist_ok=True)
                path.write_text(text.replace("= /", f"= {self.folder}/"))
        image = (ROOT / "Dockerfile").read_text()
        for name in ("HOME", "RABBITMQ_CONFIG_FILE", "RABBITMQ_MNESIA_BASE"):
            self.environment[name] = str(self.folder) + re.search(rf" {name}=(\S+)", image)[1]

    def passes(self, probe):
        return self.execute(*self.container[probe]["exec"]["command"]).returncode == 0

    def delete(self):
        """Ends the process as Kubernetes does, whatever the result of preStop is. Returns that result."""
        done = self.execute(*self.container["lifecycle"]["preStop"]["exec"]["command"])
        self.stop()
        return done
