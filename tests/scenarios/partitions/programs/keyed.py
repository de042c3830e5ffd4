"""The client of ../test_under_load.py for pika."""

import itertools
import sys
import time

import pika

port, name = sys.argv[1:]
connection = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", int(port)))


def on_delivery(channel, method, _, body):
    print("delivered", time.monotonic_ns(), "again" if method.redelivered else "first", body.decode(), flush=True)
    channel.basic_ack(method.delivery_tag)


consumer = connection.channel()
consumer.basic_qos(prefetch_count=10)
consumer.basic_consume("q", on_delivery)
publisher = connection.channel()
publisher.confirm_delivery()
for number in itertools.count():
    key = f"k{number % 50}"
    try:
        publisher.basic_publish("", "q", f"{name} {number} {key}", pika.BasicProperties(delivery_mode=2, headers={"x-partition-key": key}))
        print("confirmed", name, number, key, flush=True)
    except pika.exceptions.NackError:
        pass
    connection.sleep(0.005)
