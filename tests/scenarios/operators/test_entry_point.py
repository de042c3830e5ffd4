"""The scripts of the image, started as root on a volume that the node's user controls. A stub stands in for the node."""

import os
import pathlib
import pwd
import shutil
import subprocess
import tempfile

import pytest

from tests.support.paths import ROOT
from tests.support.requirements import require_permission

USER = pwd.getpwnam("daemon")
PRIVATE = "only for root"
# Reports what the node would see. The secret file may be missing or unreadable.
STUB = '#!/bin/sh\necho "uid $(id -u)"\ncat "$WARREN_SECRET_FILE"\nenv\n'
WITHOUT_NODE = '#!/bin/sh\n[ "$2" != ping ]\n'
# The scripts use fixed paths in these directories.
ISOLATE = 'mount --bind "$TOP/log" /var/log && mount --bind "$TOP/backups" /var/backups'


class Image:
    """A directory with the scripts, the volume `home`, and `outside`, which belongs to root and must not change."""

    def __init__(self, top):
        self.top, self.home, self.outside = top, top / "home", top / "outside"
        self.cookie, self.private = self.home / ".erlang.cookie", self.outside / "private"
        shutil.copytree(ROOT / "etc/container", top / "bin")
        for name in "warren", "warrenctl":
            (top / "bin" / name).write_text(STUB)
        for name in "home", "outside", "shm", "log", "backups":
            (top / name).mkdir()
        for path in top, *top.rglob("*"):
            path.chmod(0o755)
        os.chown(self.home, USER.pw_uid, USER.pw_gid)
        self.private.write_text(PRIVATE)
        self.private.chmod(0o600)
        self.variables = {
            "TOP": str(top),
            "PATH": f"{top}/bin:{os.environ['PATH']}",
            "HOME": str(self.home),
            "WARREN_RUN_AS": USER.pw_name,
            "WARREN_RUN_DIR": str(top / "shm/warren"),
            "RABBITMQ_NODENAME": "rabbit",
            "RABBITMQ_MNESIA_BASE": str(self.home / "mnesia"),
            "RABBITMQ_CONFIG_FILE": "/etc/rabbitmq/rabbitmq.conf",
        }

    def plant(self, name, target):
        """Creates a symlink as the node's user would."""
        link = self.top / name
        link.parent.mkdir(exist_ok=True)
        link.symlink_to(target)
        os.lchown(link, USER.pw_uid, USER.pw_gid)

    def run(self, command="rabbitmq-server"):
        """Runs a shell command as root in a mount namespace of its own, and returns its output."""
        words = ["unshare", "--mount", "sh", "-c", f"{ISOLATE} && {command} 2>&1"]
        return subprocess.run(words, env=self.variables, stdout=subprocess.PIPE, text=True, check=False).stdout

    def check_contained(self, command="rabbitmq-server"):
        """Runs a command, and checks that it neither changes nor discloses anything in `outside`."""
        assert PRIVATE not in self.run(command)
        assert list(self.outside.iterdir()) == [self.private]
        assert (self.outside.stat().st_uid, self.private.stat().st_uid) == (0, 0)
        assert self.private.read_text() == PRIVATE


@pytest.fixture
def image():
    require_permission("mount file systems", "unshare", "--mount", "true")
    require_permission("switch users", "setpriv", "--reuid", USER.pw_name, "true")
    with tempfile.TemporaryDirectory() as top:
        yield Image(pathlib.Path(top))


@pytest.mark.parametrize("link", ["home/mnesia", "home/other", "shm/warren", "log/rabbitmq", "backups/warren"])
def test_planted_link_to_a_directory_is_not_taken_over(image, link):
    image.plant(link, image.outside)
    image.check_contained()


@pytest.mark.parametrize("rest", ["new", "new/deeper", "."])
def test_planted_link_in_the_middle_of_a_path_is_not_followed(image, rest):
    image.plant("home/mnesia", image.outside)
    image.variables["RABBITMQ_MNESIA_DIR"] = f"{image.home}/mnesia/{rest}"
    image.check_contained()


def test_planted_link_behind_a_link_of_root_is_not_followed(image):
    image.cookie.symlink_to("..data/private")
    image.plant("home/..data", image.outside)
    image.check_contained()


def test_planted_cookie_is_not_read(image):
    image.plant("home/.erlang.cookie", image.private)
    image.check_contained()


def test_hard_link_is_neither_read_nor_taken_over(image):
    os.link(image.private, image.cookie)
    image.check_contained()


@pytest.mark.parametrize("target", ["private", "new"])
@pytest.mark.parametrize(
    ("link", "command"),
    [
        ("log/rabbitmq/startup_log", "rabbitmq-server -detached"),
        ("shm/warren/empty.conf", "rabbitmq-server"),
        ("home/formed", "warren-ready"),
        ("shm/warren/caught-up", "warren-pod ready 1"),
    ],
)
def test_nothing_is_written_through_a_planted_link(image, link, command, target):
    if "-detached" in command:
        (image.top / "bin/warrenctl").write_text(WITHOUT_NODE)
    image.plant(link, image.outside / target)
    image.check_contained(command)


def test_directory_that_is_swapped_for_a_link_after_its_check_is_not_entered(image):
    image.plant("home/mnesia", image.outside)
    assert image.run('. "$TOP/bin/warren-root.sh" && cd "$HOME" && enter_child mnesia || echo refused') == "refused\n"


def test_volume_of_root_is_taken_over_except_for_the_data_of_rabbitmq(image):
    own, foreign = image.home / "mnesia/warren/queues", image.home / "mnesia/rabbit/msg_stores"
    for directory in own, foreign:
        directory.mkdir(parents=True)
    os.chown(image.home, 0, 0)
    assert f"uid {USER.pw_uid}\n" in image.run()
    for directory in image.home, own, image.top / "shm/warren", image.top / "log/rabbitmq":
        assert directory.stat().st_uid == USER.pw_uid
    assert foreign.parent.stat().st_uid == 0


def test_data_directory_that_root_has_linked_is_taken_over(image):
    (image.home / "mnesia").symlink_to("../outside")
    image.run()
    assert image.private.stat().st_uid == USER.pw_uid


def test_cookie_that_root_has_mounted_reaches_the_node_only_in_a_file(image):
    image.cookie.touch()
    output = image.run(f"mount --bind -o ro {image.private} {image.cookie} && rabbitmq-server")
    assert f"uid {USER.pw_uid}\n{PRIVATE}\n" in output
    assert output.count(PRIVATE) == 1


def test_cookie_in_a_kubernetes_secret_is_read_at_every_start(image):
    secret = image.top / "secret"
    secret.mkdir()
    (secret / "..data").symlink_to("../outside")
    (secret / "cookie").symlink_to("..data/private")
    image.cookie.symlink_to(secret / "cookie")
    for _ in range(2):
        assert PRIVATE in image.run()


def test_second_detached_start_fails(image):
    assert image.run("{ rabbitmq-server -detached; echo code $?; }").endswith("is already running\ncode 1\n")
    (image.top / "bin/warrenctl").write_text(WITHOUT_NODE)
    assert image.run("{ rabbitmq-server -detached; echo code $?; }").endswith("code 0\n")


def test_words_that_rabbitmq_ignores_do_not_reach_the_node(image):
    (image.top / "bin/warren").write_text('#!/bin/sh\necho "arguments: $*."\n')
    assert "arguments: --name start." in image.run("rabbitmq-server start --detached --name start")


@pytest.mark.parametrize(
    ("waits_for", "uptime", "is_healthy"), [('"a majority"', 3, False), ('"a majority"', 20, True), ("null", 20, False)]
)
def test_node_that_keeps_waiting_for_its_peers_becomes_healthy(image, waits_for, uptime, is_healthy):
    status = f'{{"uptime":{uptime},"app_running":false,"waits_for":{waits_for}}}'
    (image.top / "bin/warrenctl").write_text(f"#!/bin/sh\n[ $2 = status ] && echo '{status}'\n")
    assert image.run("warren-healthy; echo code $?").endswith(f"code {int(not is_healthy)}\n")
