package io.kagami.sim.undo;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.protocol.status.KeptItem;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.undo.ChangedTopic.Mistake;
import io.kagami.sim.undo.ChangedTopic.Row;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.KeptCopies;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A record that a consumer could read on Kagami can still be read, in the topic or in a kept range, until an accept that has counted it or its expiry.
 * Records are known by their values, so it does not matter at which offset, or under which topic ID, they are kept.
 *
 * <p>The topic's intended compaction may remove a record. A wrong config that is accepted or has expired may remove all that was in the log.
 * A full disk may cost the records of a purge that has passed no group.
 */
final class ReadableAudit {
    /** An import or an election can delay a read. */
    private static final long PATIENCE_MS = 30_000;

    private final UndoWorld world;
    private final ChangedTopic topic;
    private final boolean fillsDisks;

    /** By their place in the order of all writes. */
    private final Map<Integer, Row> served = new TreeMap<>();

    private final Set<String> released = new HashSet<>();

    /** By value, the source's responding time when the record was first missed there. */
    private final Map<String, Long> missedAtMs = new HashMap<>();

    private long respondedMs;
    private long misconfiguredAtMs = Long.MAX_VALUE;
    private boolean configAccepted;
    private long counted;

    ReadableAudit(UndoWorld world, ChangedTopic topic, boolean fillsDisks) {
        this.world = world;
        this.fillsDisks = fillsDisks;
        this.topic = topic;
    }

    /** Takes no simulated time. */
    void observe(long nowRespondedMs) {
        respondedMs = nowRespondedMs;
        TopicImage image = world.mirror.topic(topic.name);
        for (int partition = 0; image != null && partition < image.partitions(); partition++) {
            ReplicaLog log = world.mirror.log(topic.name, partition);
            if (log != null) {
                var batches = world.mirror.auditor.visible(image, partition).stream()
                        .map(ReplicaLog.Stored::header)
                        .toList();
                add(ChangedTopic.rows(partition, ReadCommitted.visible(batches)).stream()
                        .filter(row -> row.offset() >= log.start()));
            }
        }
        Set<String> onSource = values(topic.state().rows().stream());
        missedAtMs.keySet().removeAll(onSource);
        served.values().stream()
                .map(Row::value)
                .filter(value -> !onSource.contains(value))
                .forEach(value -> missedAtMs.putIfAbsent(value, respondedMs));
    }

    private void add(Stream<Row> rows) {
        if (!configAccepted) {
            rows.forEach(row -> served.putIfAbsent(row.number(), row));
        }
    }

    /** @param earlier the source before the mistake */
    void onMistake(Mistake mistake, ChangedTopic.State earlier) {
        if (mistake == Mistake.RETENTION || mistake == Mistake.POLICY) {
            misconfiguredAtMs = Math.min(misconfiguredAtMs, respondedMs);
        } else if (mistake == Mistake.DELETE_RECORDS && fillsDisks) {
            released.addAll(values(earlier.rows().stream().filter(row -> {
                long start = topic.logs().get(row.partition()).start;
                long groupOffset = earlier.offsets().get(row.partition());
                return row.offset() < start && (groupOffset < 0 || groupOffset >= start);
            })));
        }
    }

    /** Something has expired or was accepted just now. It may be any change that is so old. */
    void onLedgerEntry(long ageMs) {
        missedAtMs.forEach((value, sinceMs) -> {
            if (respondedMs - sinceMs >= ageMs) {
                released.add(value);
            }
        });
        if (respondedMs - misconfiguredAtMs >= ageMs) {
            releaseLog();
        }
    }

    /** The operator confirms these rows. */
    void onAccept(List<KeptItem> preview) {
        for (KeptItem item : preview) {
            counted += item.records() < 0 ? Integer.MAX_VALUE : item.records();
            if (item.cause() == KeptItem.Cause.CONFIG_HELD) {
                releaseLog();
            }
        }
    }

    private void releaseLog() {
        KeptCopies kept = world.simulated.kept();
        Set<String> inRanges = values(world.mirror.auditor.image().topicIndex().keptRanges().stream()
                .filter(range -> range.origin().topic().equals(topic.name))
                .flatMap(range -> ChangedTopic.rows(0, ReadCommitted.visible(kept.of(range))).stream()
                        .filter(row -> range.fromOffset() <= row.offset() && row.offset() < range.toOffset())));
        served.values().stream()
                .map(Row::value)
                .filter(value -> !inRanges.contains(value))
                .forEach(released::add);
        configAccepted = true;
    }

    /** The records that must still be readable. */
    List<Row> owed() {
        return topic.live(List.copyOf(served.values()), List.of()).stream()
                .filter(row -> !released.contains(row.value()))
                .toList();
    }

    /** The faults and the accepts must have ended. */
    void check(Object occasion) {
        List<Row> expected = owed();
        for (long endMs = world.mirror.nowMs() + PATIENCE_MS; ; world.mirror.run(1_000)) {
            String problem;
            try {
                List<Row> readable = topic.onKagami();
                add(readable.stream());
                Set<String> present = values(readable.stream());
                List<Row> lost = owed().stream()
                        .filter(row -> expected.contains(row) && !present.contains(row.value()))
                        .toList();
                if (lost.size() <= counted) {
                    released.addAll(values(lost.stream()));
                    counted = 0;
                    return;
                }
                problem = "has lost " + lost + ", although accepts have counted " + counted;
            } catch (RequestFailed e) {
                problem = "cannot be read: " + e.getMessage();
            }
            String text = "After " + occasion + ", " + topic.name + " " + problem;
            world.mirror.auditor.require(
                    world.mirror.nowMs() < endMs,
                    Invariant.KEPT_UNTIL_ACCEPTED,
                    () -> text + ". The ranges are " + world.simulated.kept().rangesOf(topic.name));
        }
    }

    private static Set<String> values(Stream<Row> rows) {
        return rows.map(Row::value).collect(Collectors.toSet());
    }
}
