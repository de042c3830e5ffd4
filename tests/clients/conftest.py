"""Gives the tests of each file a broker."""

import pytest

from tests.support.fixtures import broker_with_http
from tests.support.http_calls import HttpClient


@pytest.fixture(scope="module")
def broker(request):
    with broker_with_http(request) as running:
        yield running


@pytest.fixture
def api(broker):
    return HttpClient(broker)
