"""Values, their listeners and their history."""

import itertools
import select
import threading

from tests.support.registry.grpc_client import Grpc
from tests.support.registry.http_client import CONFIGS, HISTORY, LISTENER, NAMESPACES, Http, changed_keys, finish, md5
from tests.support.registry.nodes import add_vhost, await_earlier_pushes, formed, single
from tests.support.registry.payloads import GROUP
from tests.support.waiting import wait_for


def is_held(poll):
    return not select.select([poll.sock], [], [], 0)[0]


def test_both_protocols_share_values_on_every_node(cluster):
    """A change over either protocol is read at once at its node, and reaches the listeners and long polls of every
    node."""
    members = formed(cluster)
    listeners, text = [Grpc(node) for node in members], None
    assert [listener.listen("v") for listener in listeners] == [[]] * 3
    for count, (node, protocol, removes) in enumerate(itertools.product(members, (Grpc, Http), (False, True)), 1):
        client, polls = protocol(node), [Http(one).poll(("v", md5(text))) for one in members]
        text = None if removes else f"text {count}"
        if text:
            client.publish("v", text)
        elif protocol is Http:
            client.remove("v")
        else:
            client.call("ConfigRemoveRequest", **client.key("v"))
        assert client.value("v") == text, "the value after a client's own change"
        for one, listener, poll in zip(members, listeners, polls):
            assert (changed_keys(poll), Http(one).value("v")) == ([("v", GROUP)], text)
            listener.await_notice("v", count)
            assert (listener.value("v"), listener.listen("v", md5(text))) == (text, [])


def test_texts_come_back_byte_for_byte(cluster):
    """Texts with line ends, form characters, Chinese or a megabyte have the same bytes and MD5 over both protocols."""
    a, b, _ = formed(cluster)
    texts = [
        "a\r\nb\r\n",
        "100% %41 %zz",
        "a+b c&d=e;",
        "\u4e2d\u6587 \U0001f407",
        " x\n\n",
        '"\\\t\1\2\x7f',
        "\u4e2d+ 0123456789\n" * 65536,
    ]
    grpc, http = Grpc(b), Http(b)
    for number, (text, writer) in enumerate(itertools.product(texts, (Grpc(a), Http(a)))):
        name = f"v{number}"
        writer.publish(name, text)
        http.await_value(name, text)
        assert http.config("GET", CONFIGS, name).headers["Content-MD5"] == md5(text)
        found = grpc.call("ConfigQueryRequest", **grpc.key(name))
        assert (found["content"], found["md5"]) == (text, md5(text)), found


def test_values_have_a_type_and_can_be_searched(cluster):
    """A value has the type of its last publish; searches have wildcards and pages; namespaces count their values."""
    node = single(cluster)
    grpc, http = Grpc(node), Http(node)
    grpc.publish(
        "app.yaml", "x", casMd5=None, additionMap={"type": "yaml", "tag": "", "betaIps": "", "encryptedDataKey": ""}
    )
    headers = http.config("GET", CONFIGS, "app.yaml").headers
    assert (headers["Config-Type"], headers["Content-Type"]) == ("yaml", "text/plain;charset=UTF-8")
    http.publish("app.yaml", "y")
    found = grpc.call("ConfigQueryRequest", **grpc.key("app.yaml", tag=None))
    assert (
        found["contentType"] == "text"
        and found["lastModified"] > 0
        and "tag" not in found
        and None not in found.values()
    ), found
    for name in ("app.json", "db.yaml"):
        http.publish(name, name)

    def search(name, how, number=1):
        page = http.config("GET", CONFIGS, name, search=how, pageNo=number, pageSize=2).json
        assert all(row["id"].isdigit() for row in page["pageItems"]), page
        return page["totalCount"], page["pagesAvailable"], [row["content"] for row in page["pageItems"]]

    assert [search("app*", "blur"), search("app*", "accurate")] == [(2, 1, ["app.json", "y"]), (0, 0, [])]
    assert search("", "accurate", 2) == (3, 2, ["db.yaml"])
    assert [(one["namespace"], one["configCount"]) for one in http.call("GET", NAMESPACES).json["data"]] == [("", 3)]


def test_invalid_values_are_refused(cluster):
    """An empty text, an invalid name, and a release that is meant for a few clients are refused with 400."""
    node = single(cluster)
    grpc, http = Grpc(node), Http(node)
    for name, text in (("v", ""), ("", "x"), ("a b", "x"), ("../v", "x"), ("v" * 257, "x")):
        grpc.publish(name, text, 400)
        http.publish(name, text, 400)
    for key in ("tag", "betaIps"):
        grpc.publish("v", "x", 400, additionMap={key: "10.0.0.1"})
    http.publish("v", "x", 400, tag="gray")
    http.publish("v", "x", 400, headers={"betaIps": "10.0.0.1"})
    http.call("POST", LISTENER, 400, headers={"Long-Pulling-Timeout": "30000"})
    assert http.value("v") is None


def test_a_long_poll_is_held_until_a_change(cluster):
    """A long poll is held while its MD5s match, and names only what has changed, also between two polls; the same
    text changes nothing."""
    node = single(cluster)
    add_vhost(node, "t")
    http, listener = Http(node), Grpc(node)
    http.publish("v", "1")
    assert changed_keys(http.poll(("v", md5("1")), holds=False)) == []
    poll = http.poll(("v", md5("1"), ""), ("v", "", "t"), ("w", ""))
    listener.listen("v", md5("1"))
    listener.listen("ended")
    listener.listen("ended", listen=False)
    for name in ("v", "ended"):
        http.publish(name, "1")
    await_earlier_pushes(listener, node)
    assert is_held(poll) and not listener.notices("v") + listener.notices("ended")
    http.publish("v", "1", tenant="t")
    assert changed_keys(poll) == [("v", GROUP, "t")]
    http.publish("v", "2")
    assert finish(http.poll(("v", md5("1")), ("w", ""))).text.strip() == f"v%02{GROUP}%01"
    assert [key["dataId"] for key in Grpc(node).listen("v", md5("1"))] == ["v"]


def test_a_listener_that_changes_node_misses_nothing(cluster):
    """A listener that asks another node at each step gets the last of a burst of texts, without a loop and without
    going back."""
    members = formed(cluster)
    texts, writer = [str(number) for number in range(1, 61)], Http(members[0])
    clients, seen = itertools.cycle([Http(node) for node in members]), [None]
    burst = threading.Thread(target=lambda: [writer.publish("v", text) for text in texts], daemon=True)
    burst.start()
    while seen[-1] != texts[-1]:
        assert changed_keys(next(clients).poll(("v", md5(seen[-1])))) == [("v", GROUP)]
        seen.append(next(clients).value("v"))
        assert len(seen) < 10 * len(texts), f"the listener loops: {seen[-20:]}"
    burst.join()
    assert [changed_keys(Http(node).poll(("v", md5(texts[-1])), holds=False)) for node in members] == [[]] * 3
    notified, asked = Grpc(members[1]), Grpc(members[2])
    notified.listen("w")
    for count, (former, text) in enumerate(zip([None, *texts], texts[:20]), 1):
        published = notified.send("ConfigPublishRequest", **notified.key("w", content=text))
        notified.await_notice("w", count)
        known = len(asked.notices("w"))
        if not asked.listen("w", md5(former)):
            asked.await_notice("w", known + 1)
        assert (asked.value("w"), asked.listen("w", md5(text)), notified.response(published).code) == (text, [], 200)


def test_each_listener_keeps_its_spelling_of_the_namespace(cluster):
    """Listeners of '' and of 'public' learn of the same publish, each in its own spelling."""
    node = single(cluster)
    for number, namespace in enumerate(("", "public")):
        name, listeners, both = (
            f"v{number}",
            {tenant: Grpc(node, namespace=tenant) for tenant in ("", "public")},
            Grpc(node),
        )
        polls = [Http(node).poll((name, "", tenant)) for tenant in listeners]
        for listener in listeners.values():
            listener.listen(name)
        both.call(
            "ConfigBatchListenRequest", listen=True, configListenContexts=[one.key(name) for one in listeners.values()]
        )
        Grpc(node, namespace=namespace).publish(name, "x")
        assert [changed_keys(poll) for poll in polls] == [[(name, GROUP)], [(name, GROUP, "public")]]
        for tenant, listener in listeners.items():
            assert listener.await_notice(name).get("tenant") == (tenant or None)
            assert [key.get("tenant", "") for key in listener.listen(name)] == [tenant]
            assert (listener.value(name), Http(node, namespace=tenant).value(name)) == ("x", "x")
        both.await_notice(name, 2)
        assert sorted(push.get("tenant", "") for push in both.notices(name)) == ["", "public"]


def test_one_of_concurrent_compare_and_sets_wins(cluster):
    """Of nine compare-and-sets at three nodes, as a header, a field or over gRPC, exactly one wins, also on an
    absent value."""
    members = formed(cluster)
    clients, text = [(Grpc(node), Http(node)) for node in members], "absent"
    for turn in range(8):
        streams, requests = {}, {}
        for number, (grpc, http) in enumerate(clients[turn % 3 :] + clients[: turn % 3]):
            one, two, three = (f"{turn} {number} {way}" for way in range(3))
            streams[one] = grpc, grpc.send("ConfigPublishRequest", **grpc.key("v", content=one, casMd5=md5(text)))
            requests[two] = http.begin("POST", CONFIGS, {"casMd5": md5(text)}, **grpc.key("v", content=two))
            requests[three] = http.begin("POST", CONFIGS, **grpc.key("v", content=three, casMd5=md5(text)))
        codes = {key: grpc.response(stream).code for key, (grpc, stream) in streams.items()}
        codes |= {key: finish(request).status for key, request in requests.items()}
        assert sorted(codes.values()) == [200] + [500] * 8
        text = min(codes, key=codes.get)
        for _, http in clients:
            http.await_value("v", text)
    assert len(clients[0][1].history("v")) == 8, "the entries of the history"


def test_history_has_what_a_rollback_needs(cluster):
    """History has the first text and the text before each change, with its author, on every node; publishing an
    entry rolls back."""
    a, b, _ = formed(cluster)
    writer, reader = Http(a), Http(b)
    for text in ("1", "2", "2"):
        writer.publish("v", text)
    writer.remove("v")
    writer.remove("v")
    wanted = [("D", "2"), ("U", "2"), ("U", "1"), ("I", "1")]
    assert writer.history("v") == wanted
    wait_for(lambda: reader.history("v") == wanted, what="the other node has the history")
    page = reader.config("GET", HISTORY, "v", search="accurate", pageNo=2, pageSize=2).json
    assert (page["totalCount"], page["pageNumber"], page["pagesAvailable"]) == (4, 2, 2)
    row = page["pageItems"][0]
    assert (row["srcUser"], row["srcIp"], row["dataId"], row["group"]) == ("guest", "127.0.0.1", "v", GROUP)
    entry = reader.config("GET", HISTORY, "v", nid=row["id"]).json
    assert entry["md5"] == md5("1")
    reader.publish("v", entry["content"])
    assert (reader.value("v"), reader.history("v")) == ("1", [("I", "1"), *wanted])
