package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.configs.DestinationConfigs;
import io.kagami.mirror.core.configs.Offloading;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.failover.LogRewrite.Rewind;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.PastCut;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.sync.covered.CoveredStore;
import io.kagami.protocol.ledger.LedgerEntry;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;

/**
 * The state of some topics in a point of the backup. With transactions, it is that of the point's consistent cut, if the point has one.
 *
 * @param transactional whether any of the topics has transactions
 */
record PastState(MirrorContext mirror, BackupPoints.Point point, Optional<PastCut> cut, boolean transactional) {
    static PastState of(MirrorContext mirror, BackupPoints.Point point, boolean transactional) {
        Map<String, Uuid> ids = new TreeMap<>();
        point.topics().forEach((name, topic) -> ids.put(name, topic.topicId()));
        return new PastState(mirror, point, PastCut.of(point.cutRows(), ids), transactional);
    }

    long timeMs() {
        return cut.map(past -> Math.min(past.atMs(), point.timeMs())).orElse(point.timeMs());
    }

    private BackupPoints.Topic topic(String name) {
        return point.topics().get(name);
    }

    Uuid topicId(String name) {
        return topic(name).topicId();
    }

    int partitions(String name) {
        return topic(name).logs().size();
    }

    private Optional<PartitionCut> cutOf(String name, int partition) {
        return cut.map(past -> past.partitions().get(name))
                .map(cuts -> partition < cuts.size() ? cuts.get(partition) : PartitionCut.EMPTY);
    }

    /** A partition that was added since is empty. */
    Rewind rewind(String name, int partition) {
        BackupPoints.Log log =
                partition < partitions(name) ? topic(name).logs().get(partition) : new BackupPoints.Log(0, 0, 0, 0);
        Optional<PartitionCut> atCut = cutOf(name, partition);
        long endOffset = Math.max(
                log.startOffset(),
                Math.min(log.endOffset(), atCut.map(PartitionCut::endOffset).orElse(Long.MAX_VALUE)));
        DestinationConfigs configs = mirror.destinationConfigs(topic(name).overrides());
        String policy = configs.value("cleanup.policy");
        long retentionMs = policy.contains("delete") ? Long.parseLong(configs.value("retention.ms")) : -1;
        long nowMs = mirror.executor().nowMs();
        long compactedMax = policy.contains("compact")
                ? Math.min(endOffset, atCut.map(PartitionCut::stableOffset).orElse(transactional ? 0 : endOffset))
                : 0;
        return new Rewind(
                point.key(),
                topic(name).topicId(),
                point.timeMs(),
                nowMs,
                log.startOffset(),
                endOffset,
                Math.max(compactedMax, Math.max(log.compactedOffset(), log.removedOffset())),
                log.removedOffset(),
                retentionMs < 0 ? Long.MIN_VALUE : nowMs - retentionMs,
                atCut.map(PartitionCut::committed).orElse(List.of()));
    }

    /** The changes that give the topic the point's synced configs. A null value removes an override. */
    Map<String, String> configChanges(String name) {
        DestinationConfigs now =
                mirror.destinationConfigs(mirror.cluster().configs().overrides(name));
        Map<String, String> changes = now.changesTo(topic(name).overrides());
        changes.keySet()
                .removeIf(now.excluded().or(RetentionRules.MARKERS::contains).or(Offloading.KEYS::contains));
        return changes;
    }

    /** By group and partition. */
    Map<String, Map<Integer, GroupPosition>> offsets(String name) {
        if (isAtCut(name)) {
            return cut.orElseThrow().groups().stream()
                    .filter(group -> group.topic().equals(name))
                    .collect(Collectors.toMap(GroupOffsets::group, GroupOffsets::offsets));
        }
        Map<Uuid, List<Long>> ends = new HashMap<>();
        point.topics().values().stream()
                .filter(topic -> !transactional)
                .forEach(topic -> ends.put(
                        topic.topicId(),
                        topic.logs().stream().map(BackupPoints.Log::endOffset).toList()));
        CoveredStore covered = new CoveredStore(mirror);
        Map<String, ByteBuffer> rows = new HashMap<>(point.coveredRows());
        rows.replaceAll((row, value) -> value.duplicate());
        covered.load(rows);
        return covered.offsetsWithin(topic(name).topicId(), ends);
    }

    /** If so, a group without an offset had committed nothing. Otherwise its first commit may not have been synced yet. */
    boolean isAtCut(String name) {
        return cut.filter(past -> past.partitions().containsKey(name)).isPresent();
    }

    /** Whether the entry is that of a later undo, which has removed records that this state has. */
    boolean reverses(LedgerEntry entry) {
        return entry.kind() == LedgerEntry.Kind.UNDONE
                && entry.mark() > point.index()
                && entry.timeMs() > point.timeMs()
                && point.topics().containsKey(entry.topic())
                && topic(entry.topic()).topicId().equals(entry.topicId())
                && entry.firstOffset()
                        < rewind(entry.topic(), entry.partition()).endOffset();
    }
}
