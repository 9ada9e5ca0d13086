package io.kagami.it.support;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** One of Kafka's own consumers in a group, which polls on a thread of its own until it is closed. */
public final class GroupMember implements AutoCloseable {
    private static final Duration POLL = Duration.ofMillis(50);

    private final Set<TopicPartition> assigned = ConcurrentHashMap.newKeySet();
    private final AtomicInteger records = new AtomicInteger();
    private final AtomicInteger taken = new AtomicInteger();
    private final AtomicBoolean closing = new AtomicBoolean();
    private final Thread thread;
    private volatile Throwable failure;

    /** @param protocol {@code consumer} or {@code classic} */
    public GroupMember(
            String bootstrap,
            String group,
            String protocol,
            BiConsumer<KafkaConsumer<byte[], byte[]>, ConsumerRebalanceListener> subscribe) {
        this(bootstrap, group, protocol, Map.of(), subscribe);
    }

    /** @param more settings of the consumer */
    public GroupMember(
            String bootstrap,
            String group,
            String protocol,
            Map<String, Object> more,
            BiConsumer<KafkaConsumer<byte[], byte[]>, ConsumerRebalanceListener> subscribe) {
        Map<String, Object> settings = new HashMap<>(Map.of(
                "group.id", group,
                "group.protocol", protocol,
                "enable.auto.commit", "true",
                "auto.commit.interval.ms", "100",
                "metadata.max.age.ms", "500"));
        if (protocol.equals("classic")) {
            settings.put("heartbeat.interval.ms", "200");
            settings.put(
                    "partition.assignment.strategy", "org.apache.kafka.clients.consumer.CooperativeStickyAssignor");
        }
        settings.putAll(more);
        KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(bootstrap, settings);
        thread = new Thread(() -> run(consumer, subscribe), "member-of-" + group);
        thread.start();
    }

    private void run(
            KafkaConsumer<byte[], byte[]> consumer,
            BiConsumer<KafkaConsumer<byte[], byte[]>, ConsumerRebalanceListener> subscribe) {
        try (consumer) {
            subscribe.accept(consumer, new ConsumerRebalanceListener() {
                @Override
                public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                    assigned.addAll(partitions);
                }

                @Override
                public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                    partitions.forEach(assigned::remove);
                    taken.addAndGet(partitions.size());
                }
            });
            while (!closing.get()) {
                records.addAndGet(consumer.poll(POLL).count());
            }
        } catch (RuntimeException e) {
            failure = e;
        }
    }

    /** As {@code topic-partition}; fails when the consumer has failed. */
    public Set<String> assigned() {
        if (failure != null) {
            throw new AssertionError("the consumer ended", failure);
        }
        Set<String> names = new TreeSet<>();
        assigned.forEach(partition -> names.add(partition.toString()));
        return names;
    }

    /** How many partitions it had to give up, or has lost. */
    public int taken() {
        return taken.get();
    }

    public int records() {
        return records.get();
    }

    /** Leaves the group. */
    @Override
    public void close() {
        closing.set(true);
        try {
            thread.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while a consumer was closed", e);
        }
        if (failure != null) {
            throw new AssertionError("the consumer ended", failure);
        }
    }
}
