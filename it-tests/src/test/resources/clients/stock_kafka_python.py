# kafka-python does what StockClientsIT asks of every client, without transactions: stock_kafka_python.py BOOTSTRAP TOPIC CODEC...
import json
import os
import sys
import threading
import time

from kafka import KafkaConsumer, KafkaProducer, TopicPartition

bootstrap, topic, codecs = sys.argv[1], sys.argv[2], sys.argv[3:]
security = json.loads(os.environ.get("CLIENT_SECURITY", "{}"))
PARTITIONS, PER_CODEC, PATIENCE = 3, 30, 60


def consumer(**more):
    return KafkaConsumer(
        bootstrap_servers=bootstrap, **security, auto_offset_reset="earliest", enable_auto_commit=False, heartbeat_interval_ms=200, **more)


def until(condition, step):
    end = time.time() + PATIENCE
    while not condition():
        if time.time() > end:
            sys.exit(f"not done after {PATIENCE} s")
        step()


seen, members = set(), []


def read(member):
    for records in member.poll(50).values():
        for record in records:
            codec = dict(record.headers)["codec"].decode()
            if not record.value.decode().startswith(codec + " "):
                sys.exit(f"{record.value} has the header {codec}")
            seen.add(record.value)


# a poll of this client waits for all other members: each member has a thread
over, committed, owned = threading.Event(), threading.Barrier(PARTITIONS), {}


def join(number):
    member = consumer(group_id=topic)
    member.subscribe([topic])
    while not over.is_set():
        read(member)
        owned[number] = len(member.assignment())
    member.commit()
    # the first that leaves takes the partitions of the others away, for a moment
    committed.wait(PATIENCE)
    member.close()


def alive():
    time.sleep(0.02)
    if not all(thread.is_alive() for thread in members):
        sys.exit("a member ended")


for number in range(PARTITIONS):
    members.append(threading.Thread(target=join, args=(number,), daemon=True))
    members[-1].start()
until(lambda: list(owned.values()) == [1] * PARTITIONS, alive)
for codec in codecs:
    producer = KafkaProducer(bootstrap_servers=bootstrap, **security, compression_type=None if codec == "none" else codec, acks="all", linger_ms=5)
    sent = [
        producer.send(topic, key=f"key-{i}".encode(), value=f"{codec} {i}".encode(), partition=i % PARTITIONS, headers=[("codec", codec.encode())])
        for i in range(PER_CODEC)
    ]
    for answer in sent:
        answer.get(PATIENCE)
    producer.close()
until(lambda: len(seen) == PER_CODEC * len(codecs), alive)
over.set()
for thread in members:
    thread.join(PATIENCE)
if committed.broken:
    sys.exit("a member did not commit")

seeker, partition = consumer(), TopicPartition(topic, 1)
seeker.assign([partition])
for offset in (7, 2):
    seeker.seek(partition, offset)
    found = next(seeker)
    if found.offset != offset:
        sys.exit(f"after a seek to {offset} came {found.offset}")
seeker.close()
