# librdkafka's Python binding does what StockClientsIT asks of every client: stock_confluent.py BOOTSTRAP TOPIC CODEC...
import json
import os
import sys
import time

from confluent_kafka import Consumer, Producer, TopicPartition

bootstrap, topic, codecs = sys.argv[1], sys.argv[2], sys.argv[3:]
security = json.loads(os.environ.get("CLIENT_SECURITY", "{}"))
PARTITIONS, PER_CODEC, PATIENCE = 3, 30, 60


def consumer(**more):
    return Consumer({
        "bootstrap.servers": bootstrap, **security,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        "heartbeat.interval.ms": 200,
        **{key.replace("_", "."): value for key, value in more.items()},
    })


def until(condition, step):
    end = time.time() + PATIENCE
    while not condition():
        if time.time() > end:
            sys.exit(f"not done after {PATIENCE} s")
        step()


seen, members = set(), [consumer(group_id=topic) for _ in range(PARTITIONS)]


def read():
    for member in members:
        for message in member.consume(100, 0.05):
            if message.error():
                sys.exit(str(message.error()))
            codec = dict(message.headers())["codec"].decode()
            if not message.value().decode().startswith(codec + " "):
                sys.exit(f"{message.value()} has the header {codec}")
            seen.add(message.value())


for member in members:
    member.subscribe([topic])
until(lambda: all(len(member.assignment()) == 1 for member in members), read)
for codec in codecs:
    producer = Producer({"bootstrap.servers": bootstrap, **security, "compression.type": codec, "acks": "all"})
    for i in range(PER_CODEC):
        producer.produce(topic, key=f"key-{i}", value=f"{codec} {i}", partition=i % PARTITIONS, headers={"codec": codec})
    if producer.flush(PATIENCE):
        sys.exit(f"{codec} is not written")
until(lambda: len(seen) == PER_CODEC * len(codecs), read)
for member in members:
    member.commit(asynchronous=False)
for member in members:
    member.close()

seeker = consumer(group_id=topic + "-seek")
seeker.assign([TopicPartition(topic, 1, 0)])
until(lambda: seeker.poll(0.1), lambda: None)
for offset in (7, 2):
    seeker.seek(TopicPartition(topic, 1, offset))
    found = []
    until(lambda: found, lambda: found.extend(seeker.consume(1, 0.1)))
    if found[0].offset() != offset:
        sys.exit(f"after a seek to {offset} came {found[0].offset()}")

group = topic + "-txn"
member = consumer(group_id=group)
transactional = Producer({"bootstrap.servers": bootstrap, **security, "transactional.id": group})
transactional.init_transactions(PATIENCE)
for outcome, offset in (("committed", 5), ("aborted", 9)):
    transactional.begin_transaction()
    for i in range(5):
        transactional.produce(group, value=f"{outcome} {i}")
    transactional.flush(PATIENCE)
    transactional.send_offsets_to_transaction([TopicPartition(topic, 0, offset)], member.consumer_group_metadata(), PATIENCE)
    if outcome == "committed":
        transactional.commit_transaction(PATIENCE)
    else:
        transactional.abort_transaction(PATIENCE)
