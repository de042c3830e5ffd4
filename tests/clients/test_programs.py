"""Real clients in other languages than Python. Each is a program with its own checks."""

import pathlib
import subprocess

import pytest

from tests.support.paths import CACHE
from tests.support.programs import INSTALLER, amqplib_command, assert_all_checks_pass, environment_for
from tests.support.requirements import require_file, require_programs

HERE = pathlib.Path(__file__).parent
BUILD_WITHIN, RUN_WITHIN = 180, 90  # seconds


def build(directory, *command):
    require_programs(command[0])
    subprocess.run(command, cwd=HERE / directory, timeout=BUILD_WITHIN, check=True)


def run_checks(broker, *command):
    """`timeout` also ends the processes that the program has started."""
    limited = ["timeout", "--signal=KILL", str(RUN_WITHIN), *command]
    done = subprocess.run(
        limited, cwd=HERE, env=environment_for(broker), stdout=subprocess.PIPE, text=True, errors="replace", check=False
    )
    assert_all_checks_pass(done.returncode, done.stdout.splitlines())


@pytest.mark.parametrize("version", ["0.5.6", "0.10.3", "0.10.9"])
def test_amqplib_works(broker, version):
    run_checks(broker, *amqplib_command(version, "amqplib_client.js"))


def test_amqp_tools_work(broker):
    require_programs("amqp-publish")
    run_checks(broker, "./amqp_tools.sh")


def test_librabbitmq_works(broker, tmp_path):
    require_file(pathlib.Path("/usr/include/amqp.h"), INSTALLER)
    build("c", "cc", "-Wno-deprecated-declarations", "client.c", "-lrabbitmq", "-o", tmp_path / "client")
    run_checks(broker, tmp_path / "client")


def test_amqp091_go_works(broker, tmp_path):
    build("go", "go", "build", "-buildvcs=false", "-o", tmp_path / "client", ".")
    run_checks(broker, tmp_path / "client")


def test_php_amqplib_works(broker):
    require_programs("php")
    require_file(pathlib.Path("/usr/share/php/PhpAmqpLib"), INSTALLER)
    run_checks(broker, "php", "php_client.php")


def test_java_client_works(broker, tmp_path):
    jars = require_file(CACHE / "java", INSTALLER) / "*"
    build("java", "javac", "-cp", jars, "-d", tmp_path, "Check.java", "Client.java")
    run_checks(broker, "java", "-cp", f"{jars}:{tmp_path}", "Client")
