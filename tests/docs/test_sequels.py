"""Runs guides that need downloads, and continues guides with the slow checks of what they only say."""

from tests.docs.running import follow
from tests.support.paths import CACHE
from tests.support.requirements import require_file, require_programs

INSTALLER = "tests/docs/install.sh --sequels"


def sequel(name):
    return f"tests/docs/sequels/{name}.md"


def test_celery_of_debian_survives_a_killed_and_a_silent_node():
    follow("docs/guides/celery.md", sequel("celery"), sequel("celery-before-5.5"))


def test_celery_5_5_survives_them_too_and_uses_quorum_queues():
    require_file(CACHE / "celery/requirements.txt", INSTALLER)
    follow(sequel("celery-5.5"), "docs/guides/celery.md", sequel("celery"), sequel("celery-quorum"))


def test_countdown_of_celery_counts_towards_the_consumer_timeout():
    follow("docs/guides/celery.md", sequel("celery-countdown"))


def test_spring_survives_a_killed_and_a_silent_node():
    require_programs("mvn", "java")
    require_file(CACHE / "spring/pom.xml", INSTALLER)
    follow(sequel("spring-offline"), "docs/guides/spring.md", sequel("spring"))


def test_haproxy_reports_clients_and_avoids_silent_and_paused_nodes():
    follow("docs/guides/haproxy.md", sequel("haproxy"))


def test_tools_run_stops_all_nodes_if_one_port_is_taken():
    follow(sequel("taken-port"))


def test_tools_run_keeps_the_other_nodes_if_one_is_killed_at_the_start():
    follow(sequel("early-kill"))
