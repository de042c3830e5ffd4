"""Exit codes and output of warrenctl."""

import csv
import subprocess

import pytest

from tests.support.api import Api, single
from tests.support.auth.servers import scripted_server
from tests.support.mirrored import mirrored
from tests.support.paths import BUILD
from tests.support.waiting import wait_for


def streams(node, *words):
    """Returns the exit code, standard output and standard error of a command."""
    command = [BUILD / "warrenctl", "-n", node.name, *words]
    done = subprocess.run(command, env=node.environment, capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stdout, done.stderr


@pytest.mark.checklist("management", 85)
def test_unknown_command_ends_with_64(cluster):
    """An unknown command ends with 64 and a suggestion."""
    cluster.node("a").ctl("lst_queues", exit_code=64, output="Did you mean 'list_queues'?")


@pytest.mark.checklist("management", 86)
def test_missing_argument_ends_with_64(cluster):
    """A missing argument ends with 64."""
    cluster.node("a").ctl("add_vhost", exit_code=64, output="not enough arguments")


@pytest.mark.checklist("management", 87)
def test_unknown_column_ends_with_64(cluster):
    """An unknown column ends with 64."""
    single(cluster).node.ctl("list_queues", "bogus", exit_code=64, output="Info key(s) bogus are not supported")


@pytest.mark.checklist("management", 88)
def test_unknown_user_ends_with_67(cluster):
    """An unknown user ends with 67."""
    single(cluster).node.ctl("change_password", "nobody", "x", exit_code=67)


@pytest.mark.checklist("management", 89)
def test_invalid_value_ends_with_65(cluster):
    """An invalid value ends with 65."""
    node = single(cluster).node
    node.ctl("set_disk_free_limit", "5XB", exit_code=65)
    node.ctl("delete_vhost", "v", exit_code=65, output="Virtual host 'v' does not exist")


@pytest.mark.checklist("management", 90)
def test_node_that_is_down_ends_with_69(cluster):
    """A command for a node that is down ends with 69 and diagnostics on standard error."""
    code, _, errors = streams(cluster.node("a"), "status")
    assert code == 69
    assert "unable to perform an operation on node" in errors
    assert "DIAGNOSTICS" in errors


@pytest.mark.checklist("management", 91)
def test_existing_user_ends_with_70(cluster):
    """Adding an existing user ends with 70."""
    single(cluster).node.ctl("add_user", "guest", "x", exit_code=70, output='User "guest" already exists')


@pytest.mark.checklist("management", 92)
def test_timeout_ends_with_75(cluster):
    """A timeout ends with 75."""
    node = single(cluster).node
    node.freeze()
    node.ctl("list_queues", "-t", "1", exit_code=75)


@pytest.mark.checklist("management", 93)
def test_quiet_and_silent_leave_out_banner_and_header(cluster):
    """-q leaves out the banner, and -s also the header."""
    node = single(cluster).node
    outputs = [node.ctl("list_vhosts", *options) for options in ((), ("-q",), ("-s",))]
    assert outputs == ["Listing vhosts ...\nname\n/\n", "name\n/\n", "/\n"]


@pytest.mark.checklist("management", 94)
def test_tabs_separate_columns(cluster):
    """Tabs separate the columns of a table, and an empty table has no header."""
    node = single(cluster).node
    assert (node.ctl("list_users", "-q"), node.ctl("list_queues", "-q")) == ("user\ttags\nguest\t[administrator]\n", "")


@pytest.mark.checklist("management", 95)
def test_json_list_is_an_array(cluster):
    """A list in JSON is an array of objects."""
    node = single(cluster).node
    assert (node.rows("list_users"), node.rows("list_queues")) == ([{"user": "guest", "tags": ["administrator"]}], [])


@pytest.mark.checklist("management", 96)
def test_csv_quotes_every_field(cluster):
    """CSV quotes every field."""
    node = single(cluster).node
    node.declare(queue='a,"b')
    lines = node.ctl("list_queues", "-q", "--formatter", "csv").splitlines()
    assert (lines[0], next(csv.reader(lines[1:]))) == ('"name","messages"', ['a,"b', "0"])


@pytest.mark.checklist("management", 97)
def test_errors_go_to_standard_error(cluster):
    """Results go to standard output, and errors to standard error."""
    node = single(cluster).node
    assert streams(node, "list_vhosts", "-s") == (0, "/\n", "")
    _, output, errors = streams(node, "delete_vhost", "v", "-q")
    assert (output, errors[:6]) == ("", "Error:")


@pytest.mark.checklist("management", 98)
def test_stopped_broker_has_its_exit_codes(cluster):
    """After stop_app, listings end with 64, check_running with 69 and is_running with 0."""
    node = single(cluster).node
    node.ctl("stop_app")
    node.ctl("list_queues", exit_code=64, output="to be running on the target node")
    node.ctl("check_running", exit_code=69)
    node.ctl("is_running", output="not running")


@pytest.mark.checklist("management", 99)
def test_drain_lasts_until_revive(cluster):
    """drain closes listeners and clients and appears in cluster_status, until revive."""
    node = single(cluster).node
    connection = node.connect()
    node.ctl("drain")
    connection.expect_connection_error(320)
    assert (node.serves(), node.status()["maintenance_status"]) == (False, {node.name: "marked for maintenance"})
    node.ctl("revive")
    assert (node.serves(), node.status()["maintenance_status"]) == (True, {node.name: "not under maintenance"})


@pytest.mark.checklist("management", 100)
def test_join_can_be_repeated(cluster):
    """join_cluster can be repeated (unlike in RabbitMQ, it also works without stop_app)."""
    a, b = cluster.standalone("ab")
    b.join(a).ctl("stop_app")
    b.ctl("join_cluster", a.name, output="already a member")


@pytest.mark.checklist("management", 101)
def test_forgetting_an_unknown_node_ends_with_69(cluster):
    """Forgetting an unknown node ends with 69."""
    single(cluster).node.ctl("forget_cluster_node", "x@localhost", exit_code=69)


@pytest.mark.checklist("management", 102)
def test_await_online_nodes_times_out_with_70(cluster):
    """await_online_nodes ends with 70 after its timeout."""
    node = single(cluster).node
    node.ctl("await_online_nodes", "1")
    node.ctl("await_online_nodes", "2", "-t", "1", exit_code=70)


@pytest.mark.checklist("management", 103)
def test_watermark_is_absolute_or_relative(cluster):
    """The memory watermark is absolute or relative, and 5 ends with 65."""
    api = single(cluster)
    for words, limit in ((("absolute", "1GB"), 10**9), (("0",), 0)):
        api.node.ctl("set_vm_memory_high_watermark", *words)
        wait_for(lambda limit=limit: api.get("nodes")[0]["mem_limit"] == limit, what=f"the limit {limit}")
    api.node.ctl("set_vm_memory_high_watermark", "5", exit_code=65)


@pytest.mark.checklist("management", 105)
def test_invalid_member_changes_end_with_69(cluster):
    """add_member may be repeated; it ends with 69 for an unknown node and a classic queue, and delete_member for the
    last member."""
    node = single(cluster).node
    node.declare(queue="q", durable=True)
    node.declare(queue="qq", durable=True, arguments={"x-queue-type": "quorum"})
    node.ctl("add_member", "qq", node.name)
    node.ctl("add_member", "qq", "absent@localhost", exit_code=69, output="node_not_running")
    node.ctl("add_member", "q", node.name, exit_code=69, output="Cannot add members to a classic queue")
    node.ctl("delete_member", "qq", node.name, exit_code=69, output="last_node")


def test_connections_are_closed_by_pid(cluster):
    """close_connection takes the pid of list_connections, and closes no other connection."""
    node = single(cluster).node
    closed = node.connect()
    (row,) = node.rows("list_connections", "pid")
    kept = node.connect()
    node.ctl("close_connection", "", "bye", exit_code=69)
    node.ctl("close_connection", row["pid"], "bye")
    closed.expect_connection_error(320, "bye")
    closed.close_socket()
    wait_for(lambda: len(node.rows("list_connections", "pid")) == 1)
    node.ctl("close_connection", row["pid"], "it has gone")
    kept.channel()


def test_log_has_the_lines_that_tools_wait_for(cluster):
    """The log announces the listener and the end of the start in RabbitMQ's words."""
    node = single(cluster).node
    for words in ("started TCP listener on", " completed with ", "Server startup complete", "Time to start RabbitMQ"):
        wait_for(lambda words=words: words in node.log(), what=words)


def test_status_lists_the_plugins(cluster):
    """status lists the built-in plugins, which include that for deduplication."""
    assert "rabbitmq_message_deduplication" in single(cluster).node.rows("status")["active_plugins"]


def test_mirrored_queues_count_as_deprecated(cluster):
    """check_if_any_deprecated_features_are_used fails when queues are mirrored."""
    node = single(cluster).node
    node.ctl("check_if_any_deprecated_features_are_used")
    node.ctl("set_policy", "ha", ".*", '{"ha-mode":"all"}')
    node.ctl("check_if_any_deprecated_features_are_used", exit_code=69, output="classic_queue_mirroring")


def test_names_are_completed(cluster):
    """The completion offers the names of nodes, queues and policies."""
    node = single(cluster).node
    node.declare(queue="orders")
    node.ctl("set_policy", "limited", "^none$", '{"max-length": 1}')
    for line, name in (
        (f"-n {node.name} purge_queue or", "orders"),
        (f"-n {node.name} forget_cluster_node ", node.name),
        (f"-n {node.name} clear_policy li", "limited"),
    ):
        command = [BUILD / "warrenctl", "autocomplete", "--line"]
        done = subprocess.run(
            command, input=f"warrenctl {line}", env=node.environment, capture_output=True, text=True, check=True
        )
        assert name in done.stdout.split(), f"'{line}' is completed with {done.stdout!r}"


def test_suggested_commands_keep_their_target(cluster):
    """Commands in the output of doctor and in errors name the node or the URL that the operator has used."""
    api = single(cluster)
    node = api.node
    node.ctl("trace_on")
    node.ctl("doctor", output=f"warrenctl -n {node.name} trace_off")
    node.ctl("reset", exit_code=64, output=f"'warrenctl -n {node.name} stop_app'")
    node.ctl("add_user", "ann", "secret")
    node.ctl("set_user_tags", "ann", "administrator")
    address = f"localhost:{node.http_port}"
    node.ctl("doctor", "--url", f"http://{address}", output=f"warrenctl --url http://{address} trace_off")
    assert "secret" not in node.ctl("doctor", "--url", f"http://ann:secret@{address}", output="--url http://ann:PASSWORD@")


def test_an_interim_response_is_not_the_answer(cluster):
    """With --url, warrenctl skips the 1xx responses of a proxy."""
    response = b"HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 401 Unauthorized\r\ncontent-length: 0\r\n\r\n"
    with scripted_server(response) as port:
        url = f"http://ann:secret@127.0.0.1:{port}"
        cluster.node("a").ctl("--url", url, "status", exit_code=69, output="rejected user 'ann'")


def test_mirror_columns_have_both_names(cluster):
    """list_queues accepts the column names of RabbitMQ's mirroring guide."""
    a, _ = mirrored(cluster, "disc", "disc")
    (row,) = a.rows("list_queues", "slave_pids", "mirror_pids", "synchronised_mirror_pids")
    assert len(row["slave_pids"]) == 1 and row["mirror_pids"] == row["synchronised_mirror_pids"] == row["slave_pids"]


def test_cluster_report_names_queues_only_to_administrators(cluster):
    """A monitoring user learns how many queues a stop would affect, but not their names."""
    api = single(cluster)
    api.node.declare(queue="secret", durable=True)
    api.user("watcher", "monitoring")
    assert "secret" in str(api.get("cluster"))
    assert "secret" not in str(Api(api.node, "watcher:watcher").get("cluster"))
