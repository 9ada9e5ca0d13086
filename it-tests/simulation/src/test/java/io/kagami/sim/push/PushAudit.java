package io.kagami.sim.push;

import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.SourceLog;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** Remembers every committed batch of one partition on Kagami, and compares the target with them. It uses Kafka's decoder, and nothing of the product's comparer. */
public final class PushAudit {
    private final MirrorWorld world;
    private final String topic;
    private final int partition;
    private final List<RecordBatch> history = new ArrayList<>();
    private final Map<Long, SimpleRecord> acknowledged = new TreeMap<>();
    private long start;
    private long end;

    PushAudit(MirrorWorld world, String topic, int partition) {
        this.world = world;
        this.topic = topic;
        this.partition = partition;
        world.auditor.always(this::follow);
    }

    private void follow() {
        TopicImage image = world.topic(topic);
        int leader = image.partition(partition).leader();
        if (leader == PartitionImage.NO_LEADER || !world.world.node(leader).ready()) {
            return;
        }
        ReplicaLog log = world.auditor.log(leader, image, partition);
        Partition replica =
                world.world.node(leader).partitions().get(topic, partition).orElse(null);
        if (log == null || replica == null || !replica.readable()) {
            return;
        }
        // A mirror follows the target's log start, which would excuse records that the push has deleted there.
        start = image.mirrored() ? start : Math.max(start, log.start());
        if (replica.highWatermark() > end) {
            for (ReplicaLog.Stored batch : log.batches().values()) {
                if (batch.base() >= end && batch.next() <= replica.highWatermark()) {
                    history.add(batch.header());
                    end = batch.next();
                }
            }
        }
    }

    long start() {
        return start;
    }

    /** The highest high watermark so far. */
    long end() {
        return end;
    }

    void onAcknowledged(long baseOffset, SimpleRecord[] records) {
        for (int i = 0; i < records.length; i++) {
            acknowledged.put(baseOffset + i, records[i]);
        }
    }

    /** The first offset below the end at which a {@code read_committed} consumer of the target sees the wrong thing. */
    Optional<String> difference(long to) {
        SourceLog log = world.source.log(topic, partition);
        return difference(
                log.history.values().stream()
                        .filter(batch -> batch.next() > log.start)
                        .map(SourceLog.Batch::decode)
                        .toList(),
                log.start,
                to);
    }

    /** The same for any log. */
    Optional<String> difference(List<RecordBatch> batches, long startOffset, long to) {
        NavigableMap<Long, SimpleRecord> expected = visible(history);
        Map<Long, SimpleRecord> actual = visible(batches).tailMap(startOffset);
        TreeSet<Long> offsets = new TreeSet<>(expected.keySet());
        offsets.addAll(actual.keySet());
        return offsets.stream()
                .filter(offset -> offset < to)
                .filter(offset -> actual.containsKey(offset)
                        ? !actual.get(offset).equals(expected.get(offset))
                        : offset >= start && !isSuperseded(expected, offset))
                .findFirst()
                .map(offset -> this + " has " + expected.get(offset) + " at offset " + offset + ", but the copy has "
                        + actual.get(offset));
    }

    boolean hasCompactionGap() {
        SourceLog log = world.source.log(topic, partition);
        return visible(history).tailMap(start).keySet().stream()
                .map(log.history::get)
                .anyMatch(batch -> batch != null && batch.decode().isControlBatch());
    }

    private boolean isSuperseded(NavigableMap<Long, SimpleRecord> records, long offset) {
        return world.topic(topic).configs().getOrDefault("cleanup.policy", "").contains("compact")
                && records.tailMap(offset, false).values().stream()
                        .anyMatch(later ->
                                Objects.equals(later.key(), records.get(offset).key()));
    }

    /** The acknowledged offsets that the history lacks below this end. Timestamps are not compared, because the broker may set them. */
    List<Long> lostBelow(long endOffset) {
        Map<Long, SimpleRecord> records = visible(history).headMap(endOffset);
        return acknowledged.keySet().stream()
                .filter(offset -> offset >= start)
                .filter(offset -> !records.containsKey(offset)
                        || !Arrays.equals(
                                records.get(offset).headers(),
                                acknowledged.get(offset).headers()))
                .toList();
    }

    public static NavigableMap<Long, SimpleRecord> visible(Iterable<? extends RecordBatch> batches) {
        NavigableMap<Long, SimpleRecord> visible = new TreeMap<>();
        Map<Long, Map<Long, SimpleRecord>> open = new HashMap<>();
        for (RecordBatch batch : batches) {
            for (Record record : batch) {
                if (batch.isControlBatch()) {
                    Map<Long, SimpleRecord> ended = open.remove(batch.producerId());
                    if (ended != null && ControlRecordType.parse(record.key()) == ControlRecordType.COMMIT) {
                        visible.putAll(ended);
                    }
                } else {
                    (batch.isTransactional()
                                    ? open.computeIfAbsent(batch.producerId(), id -> new HashMap<>())
                                    : visible)
                            .put(record.offset(), new SimpleRecord(record));
                }
            }
        }
        return visible;
    }

    @Override
    public String toString() {
        return topic + "-" + partition;
    }
}
