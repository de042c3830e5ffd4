"""Columns, pages, filters, order and samples of lists."""

import pytest

from tests.support.api import Api, names, quote, single
from tests.support.clients import confirming
from tests.support.operated import operated
from tests.support.waiting import wait_for


def with_queues(api):
    for name, length in (("q1", 20), ("q2", 3), ("aq", 100), ("b", 1), ("c", 2)):
        api.put(f"queues/%2F/{name}", {"arguments": {"x-max-length": length}})
    return api


@pytest.mark.checklist("management", 31)
def test_columns_select_fields(cluster):
    """columns selects fields, also nested ones."""
    rows = with_queues(single(cluster)).get("queues?columns=name,message_stats.publish_details.rate")
    assert rows[0] == {"name": "aq", "message_stats": {"publish_details": {"rate": 0}}}


@pytest.mark.checklist("management", 32)
def test_page_has_items_and_counts(cluster):
    """A page has its items and the counts of the list."""
    page = with_queues(single(cluster)).get("queues?page=2&page_size=2")
    assert names(page.pop("items")) == ["c", "q1"]
    assert page == {"filtered_count": 5, "item_count": 2, "page": 2, "page_count": 3, "page_size": 2, "total_count": 5}


def test_pages_add_up_to_the_whole_list(cluster):
    """Pages of exchanges, vhosts, connections and channels contain what the whole list shows the same user."""
    nodes = operated(cluster, ("rabbit", "b"))
    admin = Api(nodes[0])
    for vhost in ("b", "a", "hidden"):
        admin.put(f"vhosts/{vhost}")
        for name in ("x2", "y", "X1"):
            admin.put(f"exchanges/{vhost}/{name}", {"type": "topic" if name == "y" else "fanout"})
    admin.user("limited", "management")
    for vhost in ("a", "b"):
        admin.put(f"permissions/{vhost}/limited", {"configure": "", "write": "", "read": ""})
    connections = [node.connect() for node in nodes for _ in range(3)]
    channels = [one.channel(number + 1) for count, one in enumerate(connections) for number in range(count)]
    confirming(channels[0]).publish_confirmed("nowhere", b"x")
    orders = ("", "&sort=name", "&sort=name&sort_reverse=true", "&sort=vhost&sort_reverse=true", "&sort=type", "&sort=number")

    def keys(objects):
        # A channel can become idle between two requests.
        return [(one.get("vhost"), one["name"], sorted(one.keys() - {"idle_since"})) for one in objects]

    for api in (admin, Api(nodes[0], "limited:limited")):
        for subject in ("exchanges", "exchanges/a", "vhosts", "connections", "channels"):
            for order in orders:
                whole = api.get(f"{subject}?{order}")
                first = api.get(f"{subject}?page=1&page_size=4{order}")
                assert first["total_count"] == first["filtered_count"] == len(whole)
                pages = [api.get(f"{subject}?page={n + 1}&page_size=4{order}") for n in range(first["page_count"])]
                assert keys(one for page in pages for one in page["items"]) == keys(whole), (subject, order)
    filtered = admin.get("exchanges/a?page=1&name=x&columns=name")
    assert filtered["items"] == [{"name": "X1"}, {"name": "x2"}]
    name = admin.get("connections?sort=channels")[-1]["name"]
    assert len(admin.get(f"connections/{quote(name)}/channels")) == 5


@pytest.mark.checklist("management", 33)
def test_page_out_of_range_gets_400(cluster):
    """A page behind the last one gets 400 page_out_of_range."""
    api = with_queues(single(cluster))
    for subject in ("queues", "exchanges", "vhosts"):
        assert api.get(f"{subject}?page=99", 400)["error"] == "page_out_of_range"


@pytest.mark.checklist("management", 34)
def test_invalid_page_gets_400(cluster):
    """An invalid page or page size gets 400."""
    api = single(cluster)
    for query in ("page=1&page_size=501", "page=0"):
        assert api.get(f"queues?{query}", 400)["error"] == "invalid_pagination_parameters"
    api.fails("GET", "queues?page=a", None, 400, "Pagination parameters are invalid")


@pytest.mark.checklist("management", 35)
def test_name_filters_the_list(cluster):
    """name filters by a substring or a regular expression, ignoring case."""
    api = with_queues(single(cluster))
    assert names(api.get("queues?page=1&name=Q")["items"]) == ["aq", "q1", "q2"]
    assert names(api.get("queues?page=1&name=%5EQ&use_regex=true")["items"]) == ["q1", "q2"]
    api.get("queues?page=1&name=(&use_regex=true", 400)


@pytest.mark.checklist("management", 36)
def test_total_count_includes_filtered_items(cluster):
    """total_count includes the items that the filter removes."""
    page = with_queues(single(cluster)).get("queues?page=1&name=q")
    assert (page["filtered_count"], page["total_count"]) == (3, 5)


@pytest.mark.checklist("management", 37)
def test_list_is_sorted_by_a_nested_field(cluster):
    """sort and sort_reverse order by a nested field."""
    api = with_queues(single(cluster))
    assert names(api.get("queues?sort=arguments.x-max-length")) == ["b", "c", "q2", "q1", "aq"]
    assert names(api.get("queues?sort=arguments.x-max-length&sort_reverse=true")) == ["aq", "q1", "q2", "c", "b"]


@pytest.mark.checklist("management", 38)
def test_bindings_have_no_pages(cluster):
    """Bindings have no pages."""
    api = with_queues(single(cluster))
    assert api.get("bindings?page=1&page_size=1") == api.get("bindings")


@pytest.mark.checklist("management", 39)
def test_statistics_can_be_left_out(cluster):
    """disable_stats leaves out counters, and enable_queue_totals adds the lengths."""
    api = with_queues(single(cluster))
    light = api.get("queues?disable_stats=true")[0]
    assert light.keys() & {"name", "node", "state", "messages", "message_stats"} == {"name", "node", "state"}
    totals = api.get("queues?disable_stats=true&enable_queue_totals=true")[0]
    assert [
        totals.get(name) for name in ("messages", "messages_ready", "messages_unacknowledged", "message_stats")
    ] == [0, 0, 0, None]


@pytest.mark.checklist("management", 40)
def test_samples_are_aligned(cluster):
    """age and increment select aligned samples, the newest first; more than 500 get 400."""
    api = with_queues(single(cluster))
    times = [
        one["timestamp"] for one in api.get("queues/%2F/b?lengths_age=60&lengths_incr=5")["messages_details"]["samples"]
    ]
    assert (times[0] % 5000, times) == (0, [times[0] - 5000 * step for step in range(13)])
    api.get("overview?msg_rates_age=600&msg_rates_incr=1", 400)


@pytest.mark.checklist("management", 65)
def test_reset_clears_rates(cluster):
    """A reset of the statistics clears rates and keeps messages."""
    api = with_queues(single(cluster))

    def rate():
        return api.get("queues/%2F/b")["message_stats"]["publish_details"]["rate"]

    wait_for(lambda: api.publish("b") and rate() > 0, what="a rate")
    api.delete("reset")
    assert (rate(), api.get("queues/%2F/b")["messages"]) == (0, 1)
