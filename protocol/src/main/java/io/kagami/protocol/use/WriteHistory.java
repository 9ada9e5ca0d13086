package io.kagami.protocol.use;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;

/**
 * When each producer has recently written to one topic, by the timestamps of the last batches and by DescribeProducers. A busy partition is read only in
 * part, and a pause counts only where no unread batch can lie in it.
 */
public final class WriteHistory {
    /** Three of the longest pauses. */
    private static final long HORIZON_MS = 3 * Rhythm.QUIET_MS_MAX;
    /** A later timestamp is the time of an event, and not that of a clock. */
    private static final long SKEW_MS_MAX = 60_000;
    /** Two writes this close together show a busy producer. */
    private static final long BUSY_MS = 1_000;

    private static final long NO_ID = -1;

    /**
     * The silence after which no producer is expected to write again.
     *
     * @param remainingMs what was left of it at the time of the history
     */
    record Silence(long quietMs, long remainingMs) {
        static final Silence NONE = new Silence(0, 0);
    }

    private static final class Producer {
        private final NavigableSet<Long> batchesMs = new TreeSet<>();
        /** Its last write in each partition, which can be a marker. */
        private final NavigableSet<Long> describedMs = new TreeSet<>();

        private final Set<Integer> partitions = new HashSet<>();

        NavigableSet<Long> allMs() {
            NavigableSet<Long> all = new TreeSet<>(batchesMs);
            all.addAll(describedMs);
            return all;
        }
    }

    private final long wallMs;
    private final Map<Long, Producer> producers = new TreeMap<>();
    /** Of each partition with unread batches, the time from which all are known. */
    private final Map<Integer, Long> knownFromMs = new HashMap<>();

    /** @param wallMs the time at which the reading begins */
    public WriteHistory(long wallMs) {
        this.wallMs = wallMs;
    }

    /** Earlier writes do not matter. */
    public static long horizonMs(long wallMs) {
        return wallMs - HORIZON_MS;
    }

    void onBatch(int partition, long producerId, long timestampMs) {
        if (isRecent(timestampMs)) {
            producer(producerId, partition).batchesMs.add(timestampMs);
        }
    }

    public void onProducers(int partition, List<ProducerState> described) {
        described.stream()
                .filter(state -> isRecent(state.lastTimestamp()))
                .forEach(state ->
                        producer(state.producerId(), partition).describedMs.add(state.lastTimestamp()));
    }

    void onUnread(int partition, long beforeMs) {
        knownFromMs.put(partition, beforeMs);
    }

    private boolean isRecent(long timestampMs) {
        return timestampMs >= horizonMs(wallMs) && timestampMs <= wallMs + SKEW_MS_MAX;
    }

    private Producer producer(long id, int partition) {
        Producer producer = producers.computeIfAbsent(id, any -> new Producer());
        producer.partitions.add(partition);
        return producer;
    }

    /** Forgets a producer that is no application, such as that of a push. */
    public void ignore(LongPredicate own) {
        producers.keySet().removeIf(own::test);
    }

    /** The IDs of the producers whose batches are younger than this, where -1 stands for all without idempotence. */
    public SortedSet<Long> writers(long ageMs) {
        SortedSet<Long> ids = new TreeSet<>(producers.keySet());
        ids.removeIf(id -> producers.get(id).batchesMs.higher(wallMs - ageMs) == null);
        return ids;
    }

    /** What it shows by itself, to a caller that has seen the logs stand still. */
    public TopicUse.Producers producers() {
        Silence silence = silence();
        return silence.remainingMs() > 0
                ? new TopicUse.Producers(TopicUse.Writes.PAUSED, silence.quietMs(), silence.remainingMs())
                : TopicUse.Producers.NONE;
    }

    /** A job that starts anew for each write has a new ID each time, so the writes of all producers together can have a rhythm too. */
    Silence silence() {
        NavigableSet<Long> together = new TreeSet<>();
        producers.values().forEach(producer -> together.addAll(producer.batchesMs));
        Stream<Silence> ofAll = together.isEmpty()
                ? Stream.empty()
                : Stream.of(after(
                        together.last(),
                        rhythm(together, knownFromMs(knownFromMs.keySet())).repeatedQuietMs()));
        return Stream.concat(ofAll, producers.keySet().stream().map(this::silenceOf))
                .filter(silence -> silence.remainingMs() > 0)
                .max(Comparator.comparingLong(Silence::remainingMs))
                .orElse(Silence.NONE);
    }

    private Silence silenceOf(long id) {
        Producer producer = producers.get(id);
        long fromMs = knownFromMs(producer.partitions);
        Rhythm rhythm = rhythm(producer.batchesMs, fromMs);
        NavigableSet<Long> all = producer.allMs();
        long lastMs = producer.batchesMs.ceiling(fromMs) == null ? all.last() : producer.batchesMs.last();
        // The other producers of a busy partition may hide all but its last write.
        boolean hidden = fromMs > Long.MIN_VALUE
                && all.tailSet(Math.min(fromMs, lastMs - BUSY_MS)).size() < 2;
        long unprovenMs = hidden ? Rhythm.UNPROVEN_MS : Math.min(Rhythm.UNPROVEN_MS, rhythm.longestQuietMs());
        return after(lastMs, Math.max(rhythm.repeatedQuietMs(), id == NO_ID ? 0 : unprovenMs));
    }

    private long knownFromMs(Set<Integer> partitions) {
        return partitions.stream()
                .mapToLong(partition -> knownFromMs.getOrDefault(partition, Long.MIN_VALUE))
                .reduce(Long.MIN_VALUE, Math::max);
    }

    private static Rhythm rhythm(NavigableSet<Long> writesMs, long fromMs) {
        Rhythm rhythm = new Rhythm();
        Long previousMs = null;
        for (long atMs : writesMs.tailSet(fromMs)) {
            if (previousMs != null) {
                rhythm.onPause(atMs - previousMs, atMs);
            }
            previousMs = atMs;
        }
        return rhythm;
    }

    private Silence after(long lastMs, long quietMs) {
        return new Silence(quietMs, quietMs - Math.max(0, wallMs - lastMs));
    }
}
