"""Links between Warren and a real RabbitMQ."""

from tests.support.federation import FederatingRabbitMQ, link_with


def test_links_work_in_both_directions(cluster):
    """Shovels work in both directions, with and without TLS, and each broker federates an exchange and a queue of
    the other."""
    link_with(cluster, FederatingRabbitMQ)
