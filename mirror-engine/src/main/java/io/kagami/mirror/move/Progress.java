package io.kagami.mirror.move;

import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.move.Backlog;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import org.apache.kafka.common.TopicPartition;

/** How much of the source the target has, and how long the rest will take. */
final class Progress {
    private static final long RATE_WINDOW_MS = 15_000;

    /** A topic has caught up when the target has what the source had this long ago. */
    private static final long LAG_MS_MAX = 5_000;

    private static final List<StatusCode> NO_DELAYS =
            List.of(StatusCode.RETENTION_GAP, StatusCode.PUSH_SKIPPED, StatusCode.PUSH_OPEN_TRANSACTION);
    private static final List<StatusCode> TURNS = List.of(StatusCode.STALL_LINK_BUSY, StatusCode.STALL_NO_DATA);

    private record Sample(long atMs, double copied, double left, long leading) {}

    /** The source's end offsets at some time. */
    private record Mark(long atMs, Map<Integer, Long> ends) {}

    private final ArrayDeque<Sample> samples = new ArrayDeque<>();
    private final Map<TopicPartition, Long> confirmed = new HashMap<>();
    private final Map<TopicPartition, Long> firstOffsets = new HashMap<>();
    private final Map<String, Mark> marks = new HashMap<>();
    private final Map<String, Long> completeAtMs = new HashMap<>();
    private final Map<String, Long> seenAtMs = new HashMap<>();
    private final Map<String, Long> confirmedAtMs = new HashMap<>();
    private final Set<String> caughtUp = new HashSet<>();
    private long advancedAtMs;

    /** @param ends the source's last stable offsets */
    Backlog update(
            Map<String, Relay.Topic> topics,
            Map<TopicPartition, Long> ends,
            ToDoubleFunction<String> bytesPerOffset,
            long nowMs) {
        Map<String, Map<Integer, Long>> byTopic = new HashMap<>();
        ends.forEach((partition, end) -> byTopic.computeIfAbsent(partition.topic(), name -> new HashMap<>())
                .put(partition.partition(), end));
        double copied = 0;
        double left = 0;
        long leading = 0;
        caughtUp.clear();
        for (Map.Entry<String, Relay.Topic> entry : topics.entrySet()) {
            String name = entry.getKey();
            Map<Integer, Long> topicEnds = byTopic.getOrDefault(name, Map.of());
            if (!entry.getValue().isPushed()) {
                // It may be starting over.
                topicEnds.keySet().forEach(partition -> confirmed.remove(new TopicPartition(name, partition)));
            }
            seenAtMs.putIfAbsent(name, nowMs);
            for (MirrorPartitionDescription pushed : entry.getValue().pushed()) {
                TopicPartition partition = new TopicPartition(name, pushed.partition());
                if (pushed.sourceOffset() >= 0
                        && !Objects.equals(confirmed.put(partition, pushed.sourceOffset()), pushed.sourceOffset())) {
                    advancedAtMs = nowMs;
                    confirmedAtMs.put(name, nowMs);
                }
            }
            // The node reports a cleaner that makes no progress.
            if (entry.getValue().delays().stream().anyMatch(note -> note.is(StatusCode.PUSH_SWEEPING))) {
                advancedAtMs = nowMs;
            }
            for (MirrorPartitionDescription fetched : entry.getValue().fetched()) {
                TopicPartition partition = new TopicPartition(name, fetched.partition());
                if (fetched.sourceStartOffset() >= 0) {
                    firstOffsets.putIfAbsent(
                            partition,
                            Math.max(
                                    fetched.sourceStartOffset(),
                                    fetched.leftOut() == null
                                            ? 0
                                            : fetched.leftOut().endOffset()));
                }
                long start = firstOffsets.getOrDefault(partition, 0L);
                // Until the target has responded, the records that have left the buffer count as copied.
                long position = confirmed.getOrDefault(partition, Math.max(start, fetched.destinationStartOffset()));
                leading += Math.max(0, start - position);
                copied += Math.max(0, position - start) * bytesPerOffset.applyAsDouble(name);
                left += Math.max(0, topicEnds.getOrDefault(fetched.partition(), 0L) - Math.max(start, position))
                        * bytesPerOffset.applyAsDouble(name);
            }
            judge(name, entry.getValue(), topicEnds, nowMs);
        }
        return backlog(new Sample(nowMs, copied, left, leading));
    }

    private void judge(String name, Relay.Topic topic, Map<Integer, Long> ends, long nowMs) {
        Mark mark = marks.computeIfAbsent(name, any -> new Mark(nowMs, ends));
        if (has(name, ends)) {
            completeAtMs.put(name, nowMs);
            marks.remove(name);
        } else if (ends.isEmpty() || mark.ends().isEmpty() || has(name, mark.ends())) {
            if (!mark.ends().isEmpty() && !ends.isEmpty()) {
                completeAtMs.put(name, mark.atMs());
            }
            marks.put(name, new Mark(nowMs, ends));
        }
        if (completeAtMs.containsKey(name)
                && nowMs - completeAtMs.get(name) <= LAG_MS_MAX
                && topic.isFetching()
                && topic.pushed().size() == ends.size()
                && topic.isSteady()) {
            caughtUp.add(name);
        }
    }

    private boolean has(String topic, Map<Integer, Long> ends) {
        return !ends.isEmpty()
                && ends.entrySet().stream()
                        .allMatch(end ->
                                confirmed.getOrDefault(new TopicPartition(topic, end.getKey()), -1L) >= end.getValue());
    }

    /** The remaining time follows the shrinking of the backlog, so it allows for what the producers add. */
    private Backlog backlog(Sample now) {
        if (!confirmed.isEmpty()) {
            samples.addLast(now);
        }
        while (samples.size() > 2 && now.atMs() - samples.getFirst().atMs() > RATE_WINDOW_MS) {
            samples.removeFirst();
        }
        Sample first = samples.isEmpty() ? now : samples.getFirst();
        long elapsedMs = now.atMs() - first.atMs();
        double remainingMs = Math.max(
                remainingMs(first.left(), now.left(), elapsedMs),
                remainingMs((double) first.leading(), (double) now.leading(), elapsedMs));
        return new Backlog(
                Math.round(now.copied() + now.left()),
                Math.round(now.left()),
                now.leading(),
                elapsedMs == 0 ? -1 : Math.max(0, now.copied() - first.copied()) * 1000 / elapsedMs,
                Double.isInfinite(remainingMs) ? -1 : Math.round(remainingMs));
    }

    private static double remainingMs(double before, double now, long elapsedMs) {
        return now == 0 ? 0 : before > now ? now * elapsedMs / (before - now) : Double.POSITIVE_INFINITY;
    }

    /** The first reason why the topic is behind. While it advances, a partition that waits for its turn is none. */
    Optional<Notice> delay(String name, Relay.Topic topic, long nowMs) {
        boolean advances = confirmedAtMs.containsKey(name) && nowMs - confirmedAtMs.get(name) < RATE_WINDOW_MS;
        return topic.delays().stream()
                .filter(note -> NO_DELAYS.stream().noneMatch(note::is))
                .filter(note -> !advances || TURNS.stream().noneMatch(note::is))
                .findFirst();
    }

    boolean hasCaughtUp(String topic) {
        return caughtUp.contains(topic);
    }

    /** The target has all that the source had this long ago. Until it has caught up once, it is the time for which this command has copied. */
    long lagMs(String topic, long nowMs) {
        return nowMs - completeAtMs.getOrDefault(topic, seenAtMs.getOrDefault(topic, nowMs));
    }

    /** When the target last confirmed records, or was removing fillers; 0 before that. */
    long advancedAtMs() {
        return advancedAtMs;
    }
}
