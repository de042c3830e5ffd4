"""The scenarios with Debian's RabbitMQ, repeated with the release whose behaviour Warren has."""

from migrating import OldNode, migrate
from operated import CACHE
from with_rabbitmq import FederatingRabbitMQ, link_with


class Reference:
    programs = (CACHE / "rabbitmq-3.13.7/bin",)


class ReferenceNode(Reference, OldNode):
    pass


class FederatingReference(Reference, FederatingRabbitMQ):
    pass


def migration_of_three_nodes(cluster):
    """the commands in docs/migration.md move a cluster of three, although a node of each side is killed"""
    migrate(cluster, ReferenceNode, ("old1", "old2", "old3"))


def links_with_the_reference(cluster):
    """shovels and federation work in both directions"""
    link_with(cluster, FederatingReference)
