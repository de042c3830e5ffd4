"""reader.py DIRECTORY PAGE...: does what a reader of the pages does. Prints 'ok ...' for each block, until one fails.

running.py starts it as the first process of new namespaces: the default ports are free, and its end kills all that
the page started.
"""

import os
import pathlib
import shlex
import socket
import subprocess
import sys
import time

from tests.docs import pages
from tests.support.paths import BUILD, CACHE, ROOT
from tests.support.waiting import PATIENCE

HOSTS = ("host1", "host2", "host3")
PATIENCE_S = 10 * PATIENCE


class Failure(Exception):
    pass


def shell(script):
    subprocess.run(["bash", "-ec", script], check=True)


def make_machine(directory):
    """Makes `directory` look like a clone in which everything is installed and built."""
    for name in ("home", "clone/build", "clone/tools", "clone/var"):
        (directory / name).mkdir(parents=True)
    os.chdir(directory / "clone")
    os.symlink(ROOT / "etc", "etc")
    os.symlink(ROOT / "examples", "examples")
    os.symlink(BUILD, "build/release")
    for tool in (ROOT / "tools").iterdir():
        os.symlink("/bin/true" if tool.name in ("install", "build") else tool, f"tools/{tool.name}")
    hosts = "".join(f"10.0.0.{number} {host}\n" for number, host in enumerate(HOSTS, 1))
    (directory / "hosts").write_text("127.0.0.1 localhost laptop\n" + hosts)
    os.environ.clear()
    os.environ.update(
        PATH="/usr/sbin:/usr/bin:/sbin:/bin", HOME=str(directory / "home"), LC_ALL="C.UTF-8", WARREN_RUN_DIR="/run/laptop"
    )
    os.environ["WARREN_TEST_CACHE"] = str(CACHE)
    socket.sethostname("laptop")
    shell(f"ip link set lo up; mount --bind {shlex.quote(str(directory))}/hosts /etc/hosts; mount -t tmpfs none /run")


def make_hosts():
    shell("ip link add switch type bridge; ip link set switch up")
    for number, host in enumerate(HOSTS, 1):
        shell(
            f"ip netns add {host}; ip link add {host} type veth peer name eth0 netns {host}; ip link set {host} master switch up;"
            f"ip -n {host} address add 10.0.0.{number}/24 dev eth0; ip -n {host} link set eth0 up; ip -n {host} link set lo up;"
            f"mkdir var/{host}"
        )


def on_host(host, command):
    """Hosts share all files but those in ./var and the run directory."""
    script = f"hostname {host}; mount --bind var/{host} var; export WARREN_RUN_DIR=/run/{host}\n{command}"
    return f"ip netns exec {host} unshare --uts bash -ec {shlex.quote(script)}"


def wait_until(attempt, within_s=PATIENCE_S):
    """Repeats `attempt` while it raises a Failure."""
    deadline = time.monotonic() + within_s
    while True:
        try:
            return attempt()
        except Failure:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.1)


class Terminal:
    """One shell for the whole page, so that variables and jobs last from block to block."""

    def __init__(self, directory):
        self.directory, self.count = directory, 0
        self.bash = subprocess.Popen(
            ["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        )
        self.bash.stdin.write("trap 'any_failed=1' ERR\n")

    def file(self, text):
        self.count += 1
        path = self.directory / f"input{self.count}"
        path.write_text(text + "\n")
        return path

    def type(self, commands):
        """Returns whether all commands succeeded, and their output."""
        path = self.file(commands)
        self.bash.stdin.write(f"any_failed=0; source '{path}' </dev/null >'{path}.out' 2>&1; echo $any_failed\n")
        self.bash.stdin.flush()
        return self.bash.stdout.readline() == "0\n", pathlib.Path(f"{path}.out").read_text(errors="replace")

    def run(self, commands):
        succeeded, output = self.type(commands)
        if not succeeded:
            raise Failure(f"a command failed:\n{commands}\n-- printed:\n{output}")

    def expect(self, command, shown):
        """A command may fail only if the page shows its error."""
        succeeded, output = self.type(command)
        if not pages.shows(shown, output) or not (succeeded or "error" in shown.lower()):
            raise Failure(
                f"$ {command}\n-- the page shows:\n{shown}-- it {'printed' if succeeded else 'failed with'}:\n{output}"
            )


class Reader:
    def __init__(self, directory):
        self.terminal = Terminal(directory)
        self.foreground = None  # the command in the reader's other terminal
        self.has_hosts = False

    def follow(self, block):
        if "keeps running" in block.marks:
            self.start_in_other_terminal(block.code, block.marks["keeps running"].split())
        elif "file" in block.marks:
            self.terminal.run(f"cp '{self.terminal.file(block.code)}' {shlex.quote(block.marks['file'])}")
        elif block.language in ("sh", "setup"):
            for commands in self.per_host(block, block.code):
                self.terminal.run(commands)
        elif block.language == "console":
            for command, shown in pages.transcript(block.code):
                for placed in self.per_host(block, command):
                    attempt = lambda: self.terminal.expect(placed, shown)
                    if "eventually" in block.marks:
                        wait_until(attempt, float(block.marks["eventually"] or PATIENCE_S))
                    else:
                        attempt()
        elif block.language == "python":
            shown = "".join(line.partition("# prints: ")[2] for line in block.code.splitlines(keepends=True))
            self.terminal.expect(f"python3 '{self.terminal.file(block.code)}'", shown)
        elif block.language == "ini":
            self.terminal.run(f"'{BUILD}/warren' --check-config '{self.terminal.file(block.code)}'")
        else:
            raise Failure(f"cannot run a block of the language '{block.language}'; see tests/docs/README.md")

    def per_host(self, block, command):
        if "on hosts" not in block.marks:
            return [command]
        if not self.has_hosts:
            make_hosts()
            self.has_hosts = True
        return [on_host(host, command) for host in block.marks["on hosts"].split()]

    def start_in_other_terminal(self, command, ports):
        """Stops the previous such command, as Ctrl-C does, and waits until the new one listens."""
        if self.foreground:
            os.killpg(self.foreground.pid, 2)
            self.foreground.wait()
        with open("foreground.log", "w") as log:
            self.foreground = subprocess.Popen(["bash", "-ec", command], stdout=log, stderr=log, start_new_session=True)
        for port in ports:
            wait_until(lambda: self.terminal.run(f": </dev/tcp/localhost/{port}"))


def main(directory, *names):
    make_machine(pathlib.Path(directory))
    reader = Reader(pathlib.Path(directory))
    for page, block in [(name, block) for name in names for block in pages.blocks((ROOT / name).read_text())]:
        if "not run" in block.marks or not block.is_command:
            continue
        try:
            reader.follow(block)
        except (Failure, ValueError) as failure:
            print(f"FAIL {page}:{block.line}: {failure}")
            for log in sorted(pathlib.Path().rglob("*.log")):
                print(f"-- the end of {log}:", *log.read_text(errors="replace").splitlines()[-4:], sep="\n")
            return 1
        if block.language != "setup":
            print(f"ok {page}:{block.line}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
