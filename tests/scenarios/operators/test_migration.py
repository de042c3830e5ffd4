"""The commands that docs/guides/migration.md has for a migration, on hosts of their own."""

from tests.support.migration.steps import OldNode, migrate


def test_one_node_is_migrated_and_back(cluster):
    """The commands in docs/guides/migration.md move Debian's RabbitMQ with its clients to three nodes, although each side
    is killed, and back."""
    migrate(cluster, OldNode, ("old1",))
