"""A remote procedure call: the client sends a request and waits for one of the servers to reply.

    python3 rpc.py serve             # answers until Ctrl-C; start as many servers as you like
    python3 rpc.py call 'hello' 5    # prints HELLO, or times out after 5 seconds

Set AMQP_URL to the broker's URL. It defaults to the node that `tools/run` starts.
"""

import os
import sys
import uuid

import pika

URL = os.environ.get("AMQP_URL", "amqp://localhost:5672")
QUEUE = "to-upper"
REPLY_TO = "amq.rabbitmq.reply-to"  # not a real queue: the broker passes replies directly to the caller's channel


def serve(channel):
    channel.basic_qos(prefetch_count=1)  # each request goes to an idle server
    for delivery, request, body in channel.consume(QUEUE):
        reply = pika.BasicProperties(correlation_id=request.correlation_id)
        if request.reply_to:
            channel.basic_publish("", request.reply_to, body.decode().upper(), reply)
        channel.basic_ack(delivery.delivery_tag)  # if this server fails first, the request is redelivered


def call(channel, text, timeout_s):
    call_id = str(uuid.uuid4())

    def on_reply(_channel, _delivery, reply, body):
        if reply.correlation_id == call_id:
            print(body.decode())
            channel.stop_consuming()

    def give_up():
        sys.exit(f"no reply within {timeout_s} s")

    # The consumer must exist before the request is published, and on the same channel.
    channel.basic_consume(REPLY_TO, on_reply, auto_ack=True)
    # The request expires when the caller times out, so that no server starts processing it afterwards.
    request = pika.BasicProperties(reply_to=REPLY_TO, correlation_id=call_id, expiration=str(int(timeout_s * 1000)))
    channel.basic_publish("", QUEUE, text, request)
    channel.connection.call_later(timeout_s, give_up)
    channel.start_consuming()


if __name__ == "__main__":
    with pika.BlockingConnection(pika.URLParameters(URL)) as connection:
        channel = connection.channel()
        channel.queue_declare(QUEUE, durable=True)
        match sys.argv[1:]:
            case ["serve"]:
                serve(channel)
            case ["call", text, timeout_s]:
                call(channel, text, float(timeout_s))
            case _:
                sys.exit(__doc__)
