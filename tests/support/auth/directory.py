"""OpenLDAP's server, with a few users and groups."""

import os
import pathlib
import shutil
import socket
import subprocess

from tests.support.ports import free_port
from tests.support.requirements import require_file
from tests.support.waiting import wait_for

PASSWORD = "canary"
PEOPLE = "ou=people,o=example"
GROUPS = "ou=groups,o=example"
MEMBERS = {"admins": [f"uid=ann,{PEOPLE}"], "shop": [f"uid=bob,{PEOPLE}"], "staff": [f"cn=shop,{GROUPS}"]}


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Directory:
    """Has the users ann, bob and reader. `port` has StartTLS, and `tls_port` TLS; the certificate is for localhost."""

    def __init__(self, cluster, authority):
        self.program = shutil.which("slapd", path=f"{os.environ['PATH']}:/usr/sbin") or "/usr/sbin/slapd"
        require_file(pathlib.Path(self.program), "tests/scenarios/auth/install.sh")
        directory = cluster.directory / "directory"
        directory.mkdir()
        certificate, key = authority.certify("localhost")
        self.config = directory / "slapd.conf"
        lines = [f"include /etc/ldap/schema/{name}.schema" for name in ("core", "cosine", "inetorgperson")]
        lines += ["moduleload back_mdb", f"TLSCertificateFile {certificate}", f"TLSCertificateKeyFile {key}"]
        lines += ["database mdb", "suffix o=example", f"directory {directory}", "access to * by users read by anonymous auth"]
        self.config.write_text("\n".join(lines) + "\n")
        entries = ["o=example\nobjectClass: organization"]
        entries += [f"{unit}\nobjectClass: organizationalUnit" for unit in (PEOPLE, GROUPS)]
        for name in ("ann", "bob", "reader"):
            person = f"objectClass: inetOrgPerson\ncn: {name}\nsn: {name}\nmail: {name}@example.org"
            entries.append(f"uid={name},{PEOPLE}\n{person}\nuserPassword: {PASSWORD}")
        for name, members in MEMBERS.items():
            entries.append(f"cn={name},{GROUPS}\nobjectClass: groupOfNames" + "".join(f"\nmember: {one}" for one in members))
        ldif = "".join(f"dn: {entry}\n\n" for entry in entries)
        subprocess.run([self.program, "-T", "add", "-f", self.config], input=ldif, text=True, check=True, capture_output=True)
        self.port, self.tls_port = free_port(), free_port()
        self.start()
        cluster.cleanup.callback(self.kill)

    def start(self):
        urls = f"ldap://127.0.0.1:{self.port} ldaps://127.0.0.1:{self.tls_port}"
        self.process = subprocess.Popen([self.program, "-d", "0", "-f", self.config, "-h", urls])
        wait_for(lambda: listens(self.port) and listens(self.tls_port), what="slapd listens")

    def kill(self):
        self.process.kill()
        self.process.wait()
