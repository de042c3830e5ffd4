"""One right request for each route. `variants` derives loose and wrong ones from them."""

from tests.differential.case import Case
from tests.differential.fixture import ARGUMENTS, EVERYTHING, NODE, UPSTREAM, queue

# CONNECTION, CHANNEL and AMQP_PORT in a path stand for those of each broker.
READS = f"""
    overview cluster-name whoami extensions nodes nodes/{NODE} nodes/{NODE}/memory nodes/{NODE}/memory/relative
    definitions definitions/v all-configuration feature-flags deprecated-features deprecated-features/used
    vhosts vhosts/v vhosts/v/permissions vhosts/v/topic-permissions vhosts/v/connections vhosts/v/channels
    users users/u users/without-permissions users/u/permissions users/u/topic-permissions
    permissions permissions/v/u topic-permissions topic-permissions/v/u topic-permissions/v/u/x
    vhost-limits vhost-limits/v user-limits user-limits/u
    policies policies/v policies/v/p operator-policies operator-policies/v operator-policies/v/p
    parameters parameters/federation-upstream parameters/federation-upstream/v parameters/federation-upstream/v/p
    global-parameters global-parameters/g
    connections connections/CONNECTION connections/CONNECTION/channels connections/username/policymaker
    channels channels/CHANNEL consumers consumers/v
    exchanges exchanges/v exchanges/v/x exchanges/v/x/bindings/source exchanges/v/y/bindings/destination
    queues queues/detailed queues/v queues/v/busy queues/v/q/bindings
    bindings bindings/v bindings/v/e/x/q/q bindings/v/e/x/e/y bindings/v/e/x/q/q/k bindings/v/e/x/e/y/k
    auth/hash_password/secret auth/attempts/{NODE} auth/attempts/{NODE}/source
    healthchecks/node healthchecks/node/{NODE} health/checks/alarms health/checks/local-alarms health/checks/virtual-hosts
    health/checks/certificate-expiration/1/days health/checks/port-listener/AMQP_PORT health/checks/protocol-listener/amqp
    health/checks/node-is-mirror-sync-critical health/checks/node-is-quorum-critical aliveness-test/v
    shovels shovels/v federation-links federation-links/v federation-links/state/down
""".split()

DELETIONS = f"""
    vhosts/spare users/u permissions/v/u topic-permissions/v/u topic-permissions/v/u/x
    vhost-limits/v/max-queues user-limits/u/max-channels policies/v/p operator-policies/v/p
    parameters/federation-upstream/v/p global-parameters/g
    exchanges/v/y queues/v/q bindings/v/e/x/q/q/k bindings/v/e/x/e/y/k reset reset/{NODE}
""".split()

POLICY = {"pattern": "^none$", "definition": {"max-length": 5}, "priority": 2, "apply-to": "queues"}
BINDING = {"routing_key": "new", "arguments": ARGUMENTS}
MESSAGE = {"properties": {"delivery_mode": 2}, "routing_key": "k", "payload": "text", "payload_encoding": "string"}
FILE = {"queues": [queue("new")]}

PUT_USER = Case("PUT users/new", {"password": "1", "tags": "management"}, login_afterwards="new:1")
PUT_VHOST = Case(
    "PUT vhosts/new", {"description": "text", "tags": "a,b", "default_queue_type": "classic", "tracing": False}
)
PUT_QUEUE = Case(
    "PUT queues/v/new", {"durable": True, "auto_delete": True, "arguments": {"x-max-length": 5}, "node": NODE}
)
PUT_EXCHANGE = Case(
    "PUT exchanges/v/new",
    {"type": "topic", "durable": True, "auto_delete": True, "internal": True, "arguments": {"a": 1}},
)
PUT_POLICY = Case("PUT policies/v/new", POLICY)
PUBLISH = Case("POST exchanges/v/x/publish", MESSAGE, uses_messages=True)
GET_MESSAGES = Case(
    "POST queues/v/q/get",
    {"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto", "truncate": 3},
    uses_messages=True,
)
IMPORT = Case("POST definitions", FILE)

EXAMPLES = [
    *(Case(f"GET {path}") for path in READS),
    *(Case(f"DELETE {path}") for path in DELETIONS),
    PUT_USER,
    PUT_VHOST,
    PUT_QUEUE,
    PUT_EXCHANGE,
    PUT_POLICY,
    PUBLISH,
    GET_MESSAGES,
    IMPORT,
    Case("POST definitions/v", FILE),
    Case("POST all-configuration", FILE),
    Case("PUT cluster-name", {"name": "new"}),
    Case("POST users/bulk-delete", {"users": ["u"]}),
    Case("PUT permissions/spare/u", EVERYTHING),
    Case("PUT topic-permissions/v/manager", {"exchange": "x", "write": "^a", "read": "^b"}),
    Case("PUT vhost-limits/v/max-connections", {"value": 10}),
    Case("PUT user-limits/u/max-connections", {"value": 10}),
    Case("PUT operator-policies/v/new", POLICY),
    Case("PUT parameters/federation-upstream/v/new", {"value": UPSTREAM}),
    Case("PUT global-parameters/new", {"value": {"a": 1}}),
    *(Case(f"POST bindings/v/e/x/{end}", BINDING, typed_fields=("routing_key",)) for end in ("q/q", "e/y")),
    Case("DELETE queues/v/q/contents", uses_messages=True),
    Case("POST queues/v/q/actions", {"action": "sync"}),
    Case("DELETE connections/NEW_CONNECTION", uses_connection=True),
    Case("DELETE connections/username/manager", uses_connection=True),
    Case(f"POST vhosts/v/start/{NODE}"),
    Case("PUT feature-flags/user_limits/enable", {}),
    Case("POST rebalance/queues"),
]

# Routes that only one of the brokers has, or that only repeat another one. They have no variants.
PLAIN_EXAMPLES = [
    Case("PUT topic-permissions/v/manager/x", {"exchange": "x", "write": "^a", "read": "^b"}),
    *(Case(f"GET {path}") for path in ("backups", f"nodes/{NODE}/problems", "queues/v/q/problems", "connections/CONNECTION/problems")),
    *(Case(f"GET {path}") for path in ("doctor", "cluster", "placement", "message-jobs/v", "message-jobs/v/q")),
    *(
        Case(f"GET health/checks/{check}")
        for check in (
            "is-in-service below-node-connection-limit ready-to-serve-clients reached-target-cluster-size "
            "metadata-store/initialized metadata-store/initialized/with-data"
        ).split()
    ),
    *(Case(f"POST queues/v/q/{action}", {}) for action in ("browse", "redrive", "move", "purge")),
    *(Case(f"{method} nodes/{NODE}/decommission") for method in ("POST", "DELETE")),
    Case("DELETE rebalance/queues"),
    Case("POST exchanges/v/x/explain", {"routing_key": "k"}),
    Case("DELETE message-jobs/v/q"),
    Case("POST operations", {"operation": "list_users"}),
    *(Case(f"GET nodes/{NODE}/memory/ets{rest}") for rest in ("", "/relative", "/management", "/management/relative")),
    Case("GET queues/quorum/v/q/status"),
    Case("POST queues/quorum/v/q/replicas/add", {"node": NODE}),
    Case("DELETE queues/quorum/v/q/replicas/delete", {"node": NODE}),
    Case(
        f"POST queues/quorum/replicas/on/{NODE}/grow", {"vhost_pattern": "v", "queue_pattern": "q", "strategy": "all"}
    ),
    Case(f"DELETE queues/quorum/replicas/on/{NODE}/shrink"),
    Case("GET queues/stream/v/q/status"),
    Case("POST queues/stream/v/q/replicas/add", {"node": NODE}),
    Case("DELETE queues/stream/v/q/replicas/delete", {"node": NODE}),
    Case("GET queues/v/q/members"),
    Case("POST queues/v/q/convert", {"type": "classic"}),
    *(Case(f"GET {path}") for path in ("delayed/v", "delayed/v/x", "key-slot/k", "queues/v/q/partitions")),
    *(Case(f"POST {path}", {}) for path in ("delayed/v/x/browse", "delayed/v/x/purge", "queues/v/q/slots")),
    Case("DELETE delayed/v/x/purge"),
    *(Case(f"GET {path}") for path in ("migrations", "shovels/vhost/v/none", "federation-links/v/state/down")),
    *(Case(f"DELETE {path}") for path in ("shovels/vhost/v/none", "shovels/vhost/v/none/restart")),
    Case(f"DELETE federation-links/vhost/v/none/{NODE}/restart"),
    Case("PUT queues/v/q/partitions", {}),
    *(
        Case(f"GET registry/configs{rest}")
        for rest in ("", "/v", "/v/g", "/v/g/n", "/v/g/n/history", "/v/g/n/history/1")
    ),
    *(Case(f"GET registry/services{rest}") for rest in ("", "/v", "/v/g", "/v/g/s/instances")),
    *(Case(f"PUT registry/{path}", {}) for path in ("configs/v/g/n", "services/v/g/s/instances/c/10.0.0.1/80")),
    Case("DELETE registry/configs/v/g/n"),
    Case("GET registry/archive/v"),
    Case("POST registry/archive/v", {"archive": ""}),
    Case("POST registry/configs/v/g/n/history/1/rollback", {}),
    *(Case(f"{method} web-login") for method in ("GET", "POST", "DELETE")),
    # Without a password in the body, so that the fixture keeps its logins.
    *(Case(f"PUT {path}/password") for path in ("web-login", "users/u")),
    *(Case(f"GET {path}") for path in ("known-keys", "rights/v/q", "queues/v/q/unacked", f"nodes/{NODE}/log")),
    Case("POST queues/v/q/transfer", {"node": NODE}),
    # A drained node would close the connection of the fixture.
    Case("POST nodes/absent/drain"),
    Case(f"POST nodes/{NODE}/revive"),
    Case("GET auth"),
    Case("POST auth/explain", {"username": "guest", "password": "guest"}),
    Case("GET health/checks/caught-up"),
    Case("POST login", b"username=guest&password=guest", headers={"content-type": "application/x-www-form-urlencoded"}),
    Case("GET config/effective"),
    Case("GET exchanges/v/x/sources"),
    *(Case(f"POST {kind}/v/new/preview", POLICY) for kind in ("policies", "operator-policies")),
    Case("POST queues/v/q/convert/preview", {"type": "classic"}),
    # These change nothing, because the fixture could not undo an update or a pause.
    *(Case(f"POST {path}", {}) for path in ("queues/v", "queues/v/q/update")),
    Case("PUT queues/v/absent/pause", {}),
    Case("PUT queues/v/q/resume", {}),
]
