package io.kagami.sim.cut;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.client.ReadCommitted;
import io.kagami.sim.client.Records;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Node;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;

/**
 * What applications find in one partition of the destination.
 *
 * @param visible to a {@code read_committed} consumer
 * @param offsets by group
 */
record Snapshot(long startOffset, List<Record> visible, Map<String, Long> offsets) {
    /** A partition that the destination does not have. */
    static final Snapshot ABSENT = new Snapshot(0, List.of(), Map.of());

    private static final long PATIENCE_MS = 120_000;

    /** From the auditor's copies of the logs. Empty while one of them may be outdated. */
    static Optional<Snapshot> ofLogs(MirrorWorld world, TopicPartition partition) {
        TopicImage groups = world.topic(Transactions.OFFSETS);
        if (!isFollowed(world, world.topic(partition.topic()), partition.partition())
                || (groups != null
                        && !IntStream.range(0, groups.partitions())
                                .allMatch(each -> isFollowed(world, groups, each)))) {
            return Optional.empty();
        }
        ReplicaLog log = world.log(partition.topic(), partition.partition()).reread();
        Map<String, Long> offsets = new HashMap<>();
        world.auditor
                .stores()
                .offsets(partition.topic(), partition.partition())
                .forEach((group, commit) -> offsets.put(group, commit.offset()));
        List<Record> visible = ReadCommitted.visible(
                log.batches().values().stream().map(ReplicaLog.Stored::header).toList());
        return Optional.of(new Snapshot(
                log.start(),
                visible.stream()
                        .filter(record -> record.offset() >= log.start())
                        .toList(),
                offsets));
    }

    private static boolean isFollowed(MirrorWorld world, TopicImage topic, int number) {
        int leader = topic.partition(number).leader();
        Node node = leader < 0 ? null : world.world.node(leader);
        ReplicaLog log = world.auditor.log(leader, topic, number);
        return node != null
                && node.ready()
                && log != null
                && node.partitions().image().index() == world.auditor.image().index()
                && node.partitions()
                        .get(topic.name(), number)
                        .filter(replica -> replica.view().endOffset() == log.end())
                        .isPresent();
    }

    /** By the requests of a new consumer. */
    static Snapshot ofRequests(Applications reader, TopicPartition partition, List<String> groups) {
        return reader.client.retry(PATIENCE_MS, () -> {
            long start = reader.records.offset(partition, Records.EARLIEST, IsolationLevel.READ_COMMITTED);
            long end = reader.records.offset(partition, Records.LATEST, IsolationLevel.READ_COMMITTED);
            Map<String, Long> offsets = new HashMap<>();
            groups.forEach(
                    group -> offsets.put(group, reader.committed(group, partition.topic(), partition.partition())));
            return new Snapshot(start, reader.records.consume(partition, start, end), offsets);
        });
    }

    /** A group at the end of an offset gap reads the same records as one at its start. */
    Snapshot withoutGap(Receipt.PartitionReceipt stop) {
        Map<String, Long> moved = new HashMap<>(offsets);
        moved.replaceAll((group, offset) ->
                stop.offsetGap() != null && offset == stop.endOffset() ? stop.lastMirroredOffset() : offset);
        return new Snapshot(startOffset, visible, moved);
    }

    /**
     * The log start follows the source's some time after the cut, so the remains of the records before a retention gap can still be there.
     *
     * @param endOffset of the gap, which then counts as the log start
     */
    Snapshot afterPurge(long endOffset) {
        return endOffset > startOffset
                ? new Snapshot(
                        endOffset,
                        visible.stream()
                                .filter(record -> record.offset() >= endOffset)
                                .toList(),
                        offsets)
                : this;
    }

    /** A group without an offset begins at the start of the log. */
    long position(String group) {
        return Math.max(startOffset, offsets.getOrDefault(group, -1L));
    }
}
