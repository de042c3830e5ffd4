"""Gives each conformance test its broker."""

import contextlib

import pytest

from tests.support.amqp.context import Context
from tests.support.broker import Running
from tests.support.fixtures import running_broker, show_log
from tests.support.instances import INSTANCES


def pytest_addoption(parser):
    parser.getgroup("warren").addoption(
        "--reference-instance",
        action="append",
        default=[],
        metavar="NAME=PORT",
        help="with --reference: a running RabbitMQ with the settings of the instance NAME",
    )


@pytest.fixture(scope="session")
def shared_broker(request):
    """A broker with the default settings. Tests use unique names, so they do not affect each other."""
    with running_broker(request, "plain") as warren:
        yield warren


def reference_broker(request, instance):
    if request.node.get_closest_marker("target_only"):
        pytest.skip("RabbitMQ 3.10 behaves differently")
    if instance is None:
        return Running(request.config.getoption("reference"))
    ports = dict(pair.split("=") for pair in request.config.getoption("reference_instance"))
    if instance not in ports:
        pytest.skip(f"needs --reference-instance {instance}=PORT")
    return Running(int(ports[instance]))


@pytest.fixture
def broker(request):
    """Opens connections to the shared broker, or to one of its own if the test has the marker `instance`."""
    marker = request.node.get_closest_marker("instance")
    instance = marker.args[0] if marker else None
    if request.config.getoption("reference"):
        under_test = contextlib.nullcontext(reference_broker(request, instance))
    elif instance:
        under_test = running_broker(request, instance, INSTANCES[instance])
    else:
        under_test = log_shown_on_failure(request, request.getfixturevalue("shared_broker"))
    with under_test as running, contextlib.closing(Context(running)) as context:
        yield context


@contextlib.contextmanager
def log_shown_on_failure(request, warren):
    failures_before = request.session.testsfailed
    yield warren
    if request.session.testsfailed > failures_before:
        show_log(warren.directory / "log")
