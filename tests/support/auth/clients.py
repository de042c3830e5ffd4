"""Clients that log in with the accounts of a backend."""

from tests.support.amqp.frames import plain_response
from tests.support.api import Api


def connect(node, user, password, **options):
    return node.connect(response=plain_response(user, password), **options)


def begin_login(node, user, password):
    """Returns a connection that has sent its credentials, and has read no answer."""
    connection = node.dial()
    connection.start()
    connection.send_start_ok(response=plain_response(user, password))
    return connection


def is_accepted(node, user, password):
    connection = begin_login(node, user, password)
    answer = connection.next_on(0)
    assert answer.name == "connection.tune" or answer.reply_code == 403
    connection.close_socket()
    return answer.name == "connection.tune"


def with_token(node, token):
    """Returns a client of the HTTP API. The token is the password."""
    return Api(node, f":{token}")
