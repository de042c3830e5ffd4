"""Columns, pages, filters, order and samples of lists."""

from api import names, single
from nodes import same, wait_for


def with_queues(api):
    for name, length in (("q1", 20), ("q2", 3), ("aq", 100), ("b", 1), ("c", 2)):
        api.put(f"queues/%2F/{name}", {"arguments": {"x-max-length": length}})
    return api


def line_31_columns(cluster):
    """columns selects fields, also nested ones"""
    rows = with_queues(single(cluster)).get("queues?columns=name,message_stats.publish_details.rate")
    same(rows[0], {"name": "aq", "message_stats": {"publish_details": {"rate": 0}}})


def line_32_pages(cluster):
    """a page has its items and the counts of the list"""
    page = with_queues(single(cluster)).get("queues?page=2&page_size=2")
    same(names(page.pop("items")), ["c", "q1"])
    same(page, {"filtered_count": 5, "item_count": 2, "page": 2, "page_count": 3, "page_size": 2, "total_count": 5})


def line_33_page_out_of_range(cluster):
    """a page behind the last one gets 400 page_out_of_range"""
    api = with_queues(single(cluster))
    for subject in ("queues", "exchanges", "vhosts"):
        same(api.get(f"{subject}?page=99", 400)["error"], "page_out_of_range")


def line_34_invalid_pages(cluster):
    """an invalid page or page size gets 400"""
    api = single(cluster)
    for query in ("page=1&page_size=501", "page=0"):
        same(api.get(f"queues?{query}", 400)["error"], "invalid_pagination_parameters")
    api.fails("GET", "queues?page=a", None, 400, "Pagination parameters are invalid")


def line_35_name_filter(cluster):
    """name filters by a substring or a regular expression, ignoring case"""
    api = with_queues(single(cluster))
    same(names(api.get("queues?page=1&name=Q")["items"]), ["aq", "q1", "q2"])
    same(names(api.get("queues?page=1&name=%5EQ&use_regex=true")["items"]), ["q1", "q2"])
    api.get("queues?page=1&name=(&use_regex=true", 400)


def line_36_filtered_count(cluster):
    """total_count includes the items that the filter removes"""
    page = with_queues(single(cluster)).get("queues?page=1&name=q")
    same((page["filtered_count"], page["total_count"]), (3, 5))


def line_37_order(cluster):
    """sort and sort_reverse order by a nested field"""
    api = with_queues(single(cluster))
    same(names(api.get("queues?sort=arguments.x-max-length")), ["b", "c", "q2", "q1", "aq"])
    same(names(api.get("queues?sort=arguments.x-max-length&sort_reverse=true")), ["aq", "q1", "q2", "c", "b"])


def line_38_no_pages_of_bindings(cluster):
    """bindings have no pages"""
    api = with_queues(single(cluster))
    same(api.get("bindings?page=1&page_size=1"), api.get("bindings"))


def line_39_without_statistics(cluster):
    """disable_stats leaves out counters, and enable_queue_totals adds the lengths"""
    api = with_queues(single(cluster))
    light = api.get("queues?disable_stats=true")[0]
    same(light.keys() & {"name", "node", "state", "messages", "message_stats"}, {"name", "node", "state"})
    totals = api.get("queues?disable_stats=true&enable_queue_totals=true")[0]
    same([totals.get(name) for name in ("messages", "messages_ready", "messages_unacknowledged", "message_stats")], [0, 0, 0, None])


def line_40_samples(cluster):
    """age and increment select aligned samples, the newest first; more than 500 get 400"""
    api = with_queues(single(cluster))
    times = [one["timestamp"] for one in api.get("queues/%2F/b?lengths_age=60&lengths_incr=5")["messages_details"]["samples"]]
    same((times[0] % 5000, times), (0, [times[0] - 5000 * step for step in range(13)]))
    api.get("overview?msg_rates_age=600&msg_rates_incr=1", 400)


def line_65_reset(cluster):
    """a reset of the statistics clears rates and keeps messages"""
    api = with_queues(single(cluster))

    def rate():
        return api.get("queues/%2F/b")["message_stats"]["publish_details"]["rate"]

    wait_for(lambda: api.publish("b") and rate() > 0, what="a rate")
    api.delete("reset")
    same((rate(), api.get("queues/%2F/b")["messages"]), (0, 1))
