"""Uses the client that test_openapi_tools.py has generated. The argument is the HTTP port of a node."""

import base64
import sys

from warren_client import AuthenticatedClient, models
from warren_client.api.cluster import get_overview, list_nodes
from warren_client.api.messages import get_messages, publish_message
from warren_client.api.queues import declare_binding, declare_queue, delete_queue, get_queue, list_queues_by_vhost
from warren_client.api.users import get_user, put_user

login = base64.b64encode(b"guest:guest").decode()
client = AuthenticatedClient(f"http://127.0.0.1:{sys.argv[1]}", login, prefix="Basic", raise_on_unexpected_status=True)

put_user.sync("alice", client=client, body=models.PutUserBody(password="secret", tags=["monitoring"]))
assert get_user.sync("alice", client=client).tags == ["monitoring"]

declare_queue.sync("/", "orders", client=client, body=models.DeclareQueueBody(durable=True))
declare_binding.sync("/", "amq.direct", "orders", client=client, body=models.DeclareBindingBody(routing_key="paid"))
message = models.PublishMessageBody(
    properties=models.PublishMessageBodyProperties(),
    routing_key="paid",
    payload="hello",
    payload_encoding=models.PublishMessageBodyPayloadEncoding.STRING,
)
assert publish_message.sync("/", "amq.direct", client=client, body=message).routed is True

queue = get_queue.sync("/", "orders", client=client)
assert (queue.durable, queue.messages, queue.policy, queue.message_stats.publish) == (True, 1, None, 1)
assert [one.name for one in list_queues_by_vhost.sync("/", client=client)] == ["orders"]
assert list_queues_by_vhost.sync("/", client=client, page=1).total_count == 1
assert get_overview.sync(client=client).object_totals.queues == 1
assert list_nodes.sync(client=client)[0].running is True

wanted = models.GetMessagesBody(
    count=5, ackmode=models.GetMessagesBodyAckmode.ACK_REQUEUE_FALSE, encoding=models.GetMessagesBodyEncoding.AUTO
)
assert [one.payload for one in get_messages.sync("/", "orders", client=client, body=wanted)] == ["hello"]

delete_queue.sync("/", "orders", client=client, if_empty=True)
assert isinstance(get_queue.sync("/", "orders", client=client), models.Error)
