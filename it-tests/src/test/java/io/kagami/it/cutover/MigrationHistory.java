package io.kagami.it.cutover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.history.Judge;
import io.kagami.it.history.Op;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Reading;
import io.kagami.it.support.security.ClientProperties;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ThrowingRunnable;

/** What the applications of one topic did on both clusters, and the checks on it. Times are those of {@link System#nanoTime}. Thread-safe. */
final class MigrationHistory {
    static final int PARTITIONS = 6;
    static final Duration PATIENCE = Duration.ofMinutes(2);

    private record Activity(String group, Side side, long time) {}

    private final String topic;
    private final boolean kills;
    private final Queue<Op> ops = new ConcurrentLinkedQueue<>();
    private final Queue<Activity> activities = new ConcurrentLinkedQueue<>();

    /** When each reader on Kafka got its partitions. */
    private final Map<String, Long> assignedOnKafka = new ConcurrentHashMap<>();

    private final Queue<String> errors = new ConcurrentLinkedQueue<>();

    MigrationHistory(String topic, boolean kills) {
        this.topic = topic;
        this.kills = kills;
    }

    static String value(String producer, long number) {
        return producer + ":" + number;
    }

    String topic() {
        return topic;
    }

    void sent(String producer, long number, int partition, long offset, long from, long to) {
        ops.add(new Op.Send(
                producer,
                Op.Kind.IDEMPOTENT,
                number,
                -1,
                partition,
                value(producer, number),
                Op.Result.OK,
                offset,
                from,
                to));
    }

    void error(String text) {
        errors.add(text);
    }

    /** A lost connection, commit or membership, which the kill of a broker can cause in any Kafka cluster. Without kills it is an error. */
    void disturbed(String text) {
        if (kills) {
            Announce.say(text);
        } else {
            error(text);
        }
    }

    /** One run of a consumer, on one thread. */
    final class Member {
        private final String group;
        private final Side side;
        private final String name;
        private final Map<Integer, String> readers = new HashMap<>();
        private final Map<Integer, Long> positions = new HashMap<>();

        Member(String group, int instance, Side side) {
            this.group = group;
            this.side = side;
            name = group + "-" + instance + "-" + side;
        }

        void assigned(int partition, long time) {
            readers.put(partition, name + "@" + time);
            if (side == Side.KAFKA) {
                assignedOnKafka.put(readers.get(partition), time);
            }
            positions.remove(partition);
            activities.add(new Activity(group, side, time));
        }

        void received(int partition, long offset, String value, long time) {
            long position = Objects.requireNonNullElse(positions.put(partition, offset + 1), offset);
            ops.add(new Op.Poll(
                    readers.get(partition),
                    group,
                    false,
                    partition,
                    position,
                    offset + 1,
                    List.of(new Op.Seen(offset, value)),
                    time,
                    time));
            activities.add(new Activity(group, side, time));
        }

        void committed(int partition, long offset, long time) {
            ops.add(new Op.Commit(group, partition, offset, Op.Result.OK, time, time));
        }

        @Override
        public String toString() {
            return name;
        }
    }

    /** Waits until each producer has written new records to every partition, and each group has read them. */
    void awaitProgress(List<String> producers, List<String> groups) {
        long now = System.nanoTime();
        await(() -> {
            for (String producer : producers) {
                int[] sent = new int[PARTITIONS];
                all(Op.Send.class)
                        .filter(send -> send.from() > now && send.producer().equals(producer))
                        .forEach(send -> sent[send.partition()]++);
                assertThat(IntStream.of(sent))
                        .as("new records of %s by partition", producer)
                        .allMatch(count -> count > 0);
            }
        });
        awaitConsumed(groups);
    }

    /** Waits until each group has reached the last acknowledged record of every partition. */
    void awaitConsumed(List<String> groups) {
        Map<Integer, Long> written =
                all(Op.Send.class).collect(Collectors.toMap(Op.Send::partition, Op.Send::offset, Math::max));
        await(() -> {
            for (String group : groups) {
                Map<Integer, Long> read =
                        polls(group).collect(Collectors.toMap(Op.Poll::partition, Op.Poll::next, Math::max));
                written.forEach((partition, offset) -> assertThat(read.getOrDefault(partition, 0L))
                        .as("position of %s in partition %d", group, partition)
                        .isGreaterThan(offset));
            }
        });
    }

    private void await(ThrowingRunnable assertion) {
        Eventually.within(PATIENCE)
                .pollInterval(Duration.ofMillis(300))
                .failFast(this::assertNoErrors)
                .untilAsserted(assertion);
    }

    private void assertNoErrors() {
        assertThat(errors.stream().limit(10)).as("errors in applications").isEmpty();
    }

    /**
     * Reads the final log and checks the history. All applications must have stopped.
     *
     * @param route the clusters on which each group must have been active, one after the other
     */
    void verify(ClientProperties cluster, List<String> groups, List<Side> route) {
        assertNoErrors();
        readLog(cluster);
        assertThat(Judge.judge(List.copyOf(ops)).stream().limit(10))
                .as("anomalies in %s", topic)
                .isEmpty();
        for (String group : groups) {
            assertThat(route(group))
                    .as("clusters on which %s was active", group)
                    .isEqualTo(route);
            assertReadOnce(group);
        }
        LongSummaryStatistics waits = all(Op.Send.class)
                .mapToLong(send -> TimeUnit.NANOSECONDS.toMillis(send.to() - send.from()))
                .summaryStatistics();
        Announce.say(
                "%s: verified %d records; the slowest took %d ms".formatted(topic, waits.getCount(), waits.getMax()));
    }

    /** A group may read again what it could not commit: after a kill, or in a rebalance on Kafka before it has read from Kagami. */
    private void assertReadOnce(String group) {
        Set<String> read = new HashSet<>();
        List<Op.Poll> repeated = new ArrayList<>();
        long moved = polls(group)
                .filter(poll -> poll.reader().contains(Side.KAGAMI.name()))
                .mapToLong(Op.Poll::from)
                .min()
                .orElseThrow();
        for (Op.Poll poll :
                polls(group).sorted(Comparator.comparingLong(Op.Poll::from)).toList()) {
            if (!read.add(poll.records().get(0).value())) {
                repeated.add(poll);
            }
        }
        assertThat(all(Op.Send.class)
                        .filter(send -> !read.contains(send.value()))
                        .limit(10))
                .as("records that %s missed", group)
                .isEmpty();
        assertThat(repeated.stream()
                        .filter(poll -> (!kills && poll.from() >= moved) || wasCommitted(poll))
                        .limit(10))
                .as("records that %s read again", group)
                .isEmpty();
        Announce.say("%s read %d uncommitted records again".formatted(group, repeated.size()));
    }

    /** On Kafka, a commit must precede the assignment: librdkafka repeats one that met the rebalance, and may fetch the offsets first. */
    private boolean wasCommitted(Op.Poll poll) {
        long before = assignedOnKafka.getOrDefault(poll.reader(), poll.from());
        return all(Op.Commit.class)
                .anyMatch(commit -> commit.group().equals(poll.group())
                        && commit.partition() == poll.partition()
                        && commit.offset() >= poll.next()
                        && commit.to() < before);
    }

    private void readLog(ClientProperties cluster) {
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(topic, partition))
                .toList();
        for (boolean committedOnly : List.of(false, true)) {
            ClientProperties client =
                    cluster.with("isolation.level", committedOnly ? "read_committed" : "read_uncommitted");
            try (var consumer = Reading.consumer(client.address(), client.configs())) {
                consumer.assign(partitions);
                Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
                List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
                Eventually.within(PATIENCE)
                        .pollInterval(Duration.ofMillis(1))
                        .pollInSameThread()
                        .until(() -> {
                            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                            return partitions.stream()
                                    .allMatch(partition -> consumer.position(partition) >= ends.get(partition));
                        });
                ends.forEach((partition, end) ->
                        ops.add(new Op.Log(partition.partition(), committedOnly, seen(records, partition), end)));
            }
        }
    }

    private static List<Op.Seen> seen(List<ConsumerRecord<byte[], byte[]>> records, TopicPartition partition) {
        return records.stream()
                .filter(record -> record.partition() == partition.partition())
                .map(record -> new Op.Seen(record.offset(), new String(record.value(), StandardCharsets.UTF_8)))
                .toList();
    }

    private List<Side> route(String group) {
        List<Side> route = new ArrayList<>();
        activities.stream()
                .filter(each -> each.group().equals(group))
                .sorted(Comparator.comparingLong(Activity::time))
                .forEachOrdered(each -> {
                    if (route.isEmpty() || route.get(route.size() - 1) != each.side()) {
                        route.add(each.side());
                    }
                });
        return route;
    }

    private Stream<Op.Poll> polls(String group) {
        return all(Op.Poll.class).filter(poll -> poll.group().equals(group));
    }

    private <T extends Op> Stream<T> all(Class<T> type) {
        return ops.stream().filter(type::isInstance).map(type::cast);
    }
}
