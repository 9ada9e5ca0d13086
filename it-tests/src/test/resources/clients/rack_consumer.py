"""Usage: BOOTSTRAP TOPIC RACK. Prints the committed values of partition 0 until it is killed, and exits at an offset reset."""
import sys

from confluent_kafka import Consumer, KafkaError, TopicPartition

bootstrap, topic, rack = sys.argv[1:]
consumer = Consumer({
    "bootstrap.servers": bootstrap,
    "group.id": topic,
    "client.rack": rack,
    "isolation.level": "read_committed",
    "auto.offset.reset": "error",
    "enable.auto.commit": False,
})
consumer.assign([TopicPartition(topic, 0, 0)])
while True:
    message = consumer.poll(1)
    if message is None:
        continue
    if message.error() is None:
        print(message.value().decode(), flush=True)
    elif message.error().code() == KafkaError._AUTO_OFFSET_RESET:
        sys.exit(str(message.error()))
    else:
        print(message.error(), file=sys.stderr)
