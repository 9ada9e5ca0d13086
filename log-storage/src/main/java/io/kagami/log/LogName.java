package io.kagami.log;

/** Names the log of one partition; its directory is called {@code topic-partition}, as in Apache Kafka. */
public record LogName(String topic, int partition) implements Comparable<LogName> {
    /** A hash map needs the order to stay fast if a client chooses colliding keys. */
    @Override
    public int compareTo(LogName other) {
        int byTopic = topic.compareTo(other.topic);
        return byTopic != 0 ? byTopic : Integer.compare(partition, other.partition);
    }

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
