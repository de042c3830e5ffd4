"""Exit codes and output of warrenctl."""

import csv
import subprocess

import nodes
from api import single
from nodes import same, wait_for


def streams(node, *words):
    """Returns the exit code, standard output and standard error of a command."""
    command = [nodes.programs / "warrenctl", "-n", node.name, *words]
    done = subprocess.run(command, env=node.environment, capture_output=True, text=True, timeout=60, check=False)
    return done.returncode, done.stdout, done.stderr


def line_85_unknown_command(cluster):
    """an unknown command ends with 64 and a suggestion"""
    cluster.node("a").ctl("lst_queues", exit_code=64, output="Did you mean 'list_queues'?")


def line_86_missing_argument(cluster):
    """a missing argument ends with 64"""
    cluster.node("a").ctl("add_vhost", exit_code=64, output="not enough arguments")


def line_87_unknown_column(cluster):
    """an unknown column ends with 64"""
    single(cluster).node.ctl("list_queues", "bogus", exit_code=64, output="Info key(s) bogus are not supported")


def line_88_unknown_user(cluster):
    """an unknown user ends with 67"""
    single(cluster).node.ctl("change_password", "nobody", "x", exit_code=67)


def line_89_invalid_value(cluster):
    """an invalid value ends with 65"""
    node = single(cluster).node
    node.ctl("set_disk_free_limit", "5XB", exit_code=65)
    node.ctl("delete_vhost", "v", exit_code=65, output="Virtual host 'v' does not exist")


def line_90_node_down(cluster):
    """a command for a node that is down ends with 69 and diagnostics on standard error"""
    code, _, errors = streams(cluster.node("a"), "status")
    same((code, "unable to perform an operation on node" in errors, "DIAGNOSTICS" in errors), (69, True, True))


def line_91_existing_user(cluster):
    """adding an existing user ends with 70"""
    single(cluster).node.ctl("add_user", "guest", "x", exit_code=70, output='User "guest" already exists')


def line_92_timeout(cluster):
    """a timeout ends with 75"""
    node = single(cluster).node
    node.freeze()
    node.ctl("list_queues", "-t", "1", exit_code=75)


def line_93_quiet_and_silent(cluster):
    """-q leaves out the banner, and -s also the header"""
    node = single(cluster).node
    outputs = [node.ctl("list_vhosts", *options) for options in ((), ("-q",), ("-s",))]
    same(outputs, ["Listing vhosts ...\nname\n/\n", "name\n/\n", "/\n"])


def line_94_tables(cluster):
    """tabs separate the columns of a table, and an empty table has no header"""
    node = single(cluster).node
    same((node.ctl("list_users", "-q"), node.ctl("list_queues", "-q")), ("user\ttags\nguest\t[administrator]\n", ""))


def line_95_json(cluster):
    """a list in JSON is an array of objects"""
    node = single(cluster).node
    same((node.rows("list_users"), node.rows("list_queues")), ([{"user": "guest", "tags": ["administrator"]}], []))


def line_96_csv(cluster):
    """CSV quotes every field"""
    node = single(cluster).node
    node.declare(queue='a,"b')
    lines = node.ctl("list_queues", "-q", "--formatter", "csv").splitlines()
    same((lines[0], next(csv.reader(lines[1:]))), ('"name","messages"', ['a,"b', "0"]))


def line_97_streams(cluster):
    """results go to standard output, and errors to standard error"""
    node = single(cluster).node
    same(streams(node, "list_vhosts", "-s"), (0, "/\n", ""))
    _, output, errors = streams(node, "delete_vhost", "v", "-q")
    same((output, errors[:6]), ("", "Error:"))


def line_98_stopped_broker(cluster):
    """after stop_app, listings end with 64, check_running with 69 and is_running with 0"""
    node = single(cluster).node
    node.ctl("stop_app")
    node.ctl("list_queues", exit_code=64, output="to be running on the target node")
    node.ctl("check_running", exit_code=69)
    node.ctl("is_running", output="not running")


def line_99_maintenance(cluster):
    """drain closes listeners and clients and appears in cluster_status, until revive"""
    node = single(cluster).node
    connection = node.connect()
    node.ctl("drain")
    connection.expect_connection_error(320)
    same((node.serves(), node.status()["maintenance_status"]), (False, {node.name: "marked for maintenance"}))
    node.ctl("revive")
    same((node.serves(), node.status()["maintenance_status"]), (True, {node.name: "not under maintenance"}))


def line_100_join(cluster):
    """join_cluster can be repeated (unlike in RabbitMQ, it also works without stop_app)"""
    a, b = cluster.standalone("ab")
    b.join(a).ctl("stop_app")
    b.ctl("join_cluster", a.name, output="already a member")


def line_101_forget_unknown_node(cluster):
    """forgetting an unknown node ends with 69"""
    single(cluster).node.ctl("forget_cluster_node", "x@localhost", exit_code=69)


def line_102_await_online_nodes(cluster):
    """await_online_nodes ends with 70 after its timeout"""
    node = single(cluster).node
    node.ctl("await_online_nodes", "1")
    node.ctl("await_online_nodes", "2", "-t", "1", exit_code=70)


def line_103_memory_watermark(cluster):
    """the memory watermark is absolute or relative, and 5 ends with 65"""
    api = single(cluster)
    for words, limit in ((("absolute", "1GB"), 10**9), (("0",), 0)):
        api.node.ctl("set_vm_memory_high_watermark", *words)
        wait_for(lambda limit=limit: api.get("nodes")[0]["mem_limit"] == limit, what=f"the limit {limit}")
    api.node.ctl("set_vm_memory_high_watermark", "5", exit_code=65)


def line_105_members_of_quorum_queues(cluster):
    """add_member may be repeated; it ends with 69 for an unknown node and a classic queue, and delete_member for the last member"""
    node = single(cluster).node
    node.declare(queue="q", durable=True)
    node.declare(queue="qq", durable=True, arguments={"x-queue-type": "quorum"})
    node.ctl("add_member", "qq", node.name)
    node.ctl("add_member", "qq", "absent@localhost", exit_code=69, output="node_not_running")
    node.ctl("add_member", "q", node.name, exit_code=69, output="Cannot add members to a classic queue")
    node.ctl("delete_member", "qq", node.name, exit_code=69, output="last_node")


def connections_are_closed_by_pid(cluster):
    """close_connection takes the pid of list_connections, and closes no other connection"""
    node = single(cluster).node
    closed = node.connect()
    (row,) = node.rows("list_connections", "pid")
    kept = node.connect()
    node.ctl("close_connection", "", "bye", exit_code=69)
    node.ctl("close_connection", row["pid"], "bye")
    closed.expect_connection_error(320, "bye")
    kept.channel()


def deprecated_features(cluster):
    """check_if_any_deprecated_features_are_used fails when queues are mirrored"""
    node = single(cluster).node
    node.ctl("check_if_any_deprecated_features_are_used")
    node.ctl("set_policy", "ha", ".*", '{"ha-mode":"all"}')
    node.ctl("check_if_any_deprecated_features_are_used", exit_code=69, output="classic_queue_mirroring")


def names_are_completed(cluster):
    """the completion offers the names of nodes and queues"""
    node = single(cluster).node
    node.declare(queue="orders")
    for line, name in ((f"-n {node.name} purge_queue or", "orders"), (f"-n {node.name} forget_cluster_node ", node.name)):
        command = [nodes.programs / "warrenctl", "autocomplete", "--line"]
        done = subprocess.run(command, input=f"warrenctl {line}", env=node.environment, capture_output=True, text=True, check=True)
        assert name in done.stdout.split(), f"'{line}' is completed with {done.stdout!r}"
