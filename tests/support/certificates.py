"""Certificates for nodes and clients, which openssl makes."""

import subprocess

from tests.support.requirements import require_programs


def openssl(*words):
    subprocess.run(["openssl", *map(str, words)], check=True, capture_output=True)


class Authority:
    """A certificate authority for the nodes."""

    def __init__(self, cluster, name="ca"):
        require_programs("openssl")
        self.directory, self.name = cluster.directory, name
        self.certificate, self.key = self.directory / f"{name}.pem", self.directory / f"{name}.key"
        usage = ("-addext", "keyUsage=critical,keyCertSign")  # Python 3.13 trusts no authority without it
        self.request("-x509", *usage, "-out", self.certificate, key=self.key, subject=name)

    @staticmethod
    def request(*words, key, subject):
        curve = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")
        openssl("req", *curve, "-keyout", key, "-subj", f"/CN={subject}", *words)

    def certify(self, name):
        """Returns the files of a new certificate for this name, and of its key."""
        key, request, certificate = (self.directory / f"{name}-{self.name}.{end}" for end in ("key", "csr", "pem"))
        self.request("-out", request, key=key, subject=name)
        signer = ("-CA", self.certificate, "-CAkey", self.key, "-CAcreateserial")
        openssl("x509", "-req", "-in", request, *signer, "-out", certificate)
        return certificate, key

    def settings(self, name, trusted=None):
        """Writes a configuration file with a new certificate for this node. Returns its path."""
        certificate, key = self.certify(name)
        return configuration(
            self.directory / f"{name}-{self.name}.conf",
            cacertfile=(trusted or self).certificate,
            certfile=certificate,
            keyfile=key,
        )


def configuration(path, **files):
    path.write_text("".join(f"cluster.ssl_options.{key} = {file}\n" for key, file in files.items()))
    return path


def certified(cluster, authority, names):
    return [cluster.node(name, "--config", str(authority.settings(name))) for name in names]
