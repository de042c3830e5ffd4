"""Skips a test, with the reason, if the machine or the user lacks what it needs."""

import shutil
import subprocess

import pytest

# pytest then reports a skip with the line of the caller.
__tracebackhide__ = True

# The Python modules that only some tests import, and their Debian packages.
OPTIONAL_MODULES = {
    "amqp": "python3-amqp",
    "celery": "python3-celery",
    "cryptography": "python3-cryptography",
    "h2": "python3-h2",
    "hpack": "python3-hpack",
    "jsonschema": "python3-jsonschema",
    "jwt": "python3-jwt",
    "kombu": "python3-kombu",
    "pika": "python3-pika",
    "prometheus_client": "python3-prometheus-client",
    "selenium": "python3-selenium",
    "yaml": "python3-yaml",
}


class ModuleWithOptionalImports(pytest.Module):
    """A file of tests that is skipped if it, or its support code, imports an optional module that is missing."""

    def collect(self):
        __tracebackhide__ = False  # the caller is pytest itself
        try:
            return super().collect()
        except self.CollectError as error:
            cause = error.__cause__
            missing = cause.name.partition(".")[0] if isinstance(cause, ModuleNotFoundError) else None
            if missing in OPTIONAL_MODULES:
                pytest.skip(f"needs the package {OPTIONAL_MODULES[missing]}", allow_module_level=True)
            raise


def require_programs(*names):
    for name in names:
        if shutil.which(name) is None:
            pytest.skip(f"needs the program {name}")


def require_file(path, installer):
    """Returns the path. `installer` is the command that creates it."""
    if not path.exists():
        pytest.skip(f"needs {path}; run {installer}")
    return path


def require_permission(what, *command):
    """Runs a command that fails for a user who may not do `what`. In a container, root may lack the permission, too."""
    require_programs(command[0])
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        reason, _, _ = done.stderr.partition("\n")
        pytest.skip(f"needs the permission to {what}: {reason}")
