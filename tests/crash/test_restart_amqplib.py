"""Definitions and messages after a restart, as amqplib sees them."""

import pathlib
import subprocess

from tests.support.programs import amqplib_command, assert_all_checks_pass, environment_for

PROGRAM = pathlib.Path(__file__).with_name("restart_amqplib.js")
WITHIN = 90  # seconds


def test_definitions_and_messages_survive(broker, restart):
    """The program prepares all its checks, prints RESTART, and verifies them when it has read a line."""
    command = ["timeout", str(WITHIN), *amqplib_command("0.10.9", PROGRAM)]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, env=environment_for(broker), text=True, errors="replace", **pipes) as program:
        assert program.stdout.readline() == "RESTART\n"
        restart()
        output, _ = program.communicate("again\n")
    assert_all_checks_pass(program.returncode, output.splitlines())
