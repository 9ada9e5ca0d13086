package io.kagami.sim.bucket;

import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.Records;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.cut.CutAudit;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.mirror.Applications;
import io.kagami.sim.mirror.MirrorWorld;
import io.kagami.sim.mirror.Operator;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/** Uses a recovered cluster as applications and an operator do, and compares what they get with its point. */
final class Drill {
    private static final long PATIENCE_MS = 30_000;
    private static final int FETCH_BYTES = 1 << 20;

    private final MirrorWorld world;
    private final PointAudit.Opened point;
    private final Recovered cluster;
    private final Applications reader;
    private final Consumer<BucketFact> facts;

    Drill(MirrorWorld world, PointAudit.Opened point, Recovered cluster, Consumer<BucketFact> facts) {
        this.world = world;
        this.point = point;
        this.cluster = cluster;
        this.reader = cluster.applications;
        this.facts = facts;
    }

    /** The cluster must be frozen. */
    void readBack(Invariant invariant) {
        List<?> settings = PointVerdict.settingsOf(cluster.node.cluster().image());
        List<?> expected = PointVerdict.settingsOf(point.image());
        require(settings.equals(expected), invariant, () -> "has " + settings + " instead of " + expected);
        point.logs().forEach((id, log) -> {
            String topic = point.topic(id).name();
            if (topic.equals(Transactions.OFFSETS)) {
                boolean behind = point.point().behind().containsKey(id);
                log.table().values().forEach(row -> checkOffset(row, behind, invariant));
            } else if (!OwnTopics.contains(topic) && !point.topic(id).stopping()) {
                checkLog(id, log, invariant);
            }
        });
    }

    /** A mirrored partition keeps its open transactions until the failover. In a writable one, those that ended during the round may end either way. */
    private void checkLog(PartitionId id, Contents log, Invariant invariant) {
        TopicImage topic = point.topic(id);
        TopicPartition partition = new TopicPartition(topic.name(), id.partition());
        Contents found = reader.client.retry(PATIENCE_MS, () -> read(partition));
        boolean mirrored =
                cluster.node.cluster().image().topics().get(topic.name()).mirrored();
        long decided = topic.mirrored()
                ? log.end()
                : point.cluster().states(topic, id.partition(), point.begunMs(), point.begunMs()).stream()
                        .mapToLong(Timeline.State::highWatermark)
                        .reduce(log.end(), Math::min);
        long markersEnd =
                mirrored ? Long.MAX_VALUE : topic.mirrored() || point.key().complete() ? decided : 0;
        require(
                found.start() == log.start()
                        && found.withMarkersBelow(markersEnd).equals(log.withMarkersBelow(markersEnd)),
                invariant,
                () -> "has " + found + " in " + partition + " instead of " + log);
        long stable = mirrored
                ? reader.retry(() -> reader.records.offset(partition, Records.LATEST, IsolationLevel.READ_COMMITTED))
                : found.end();
        List<Record> visible =
                reader.client.retry(PATIENCE_MS, () -> reader.records.consume(partition, log.start(), stable));
        List<Record> committed = (topic.mirrored() ? log : found)
                .visible().stream().filter(record -> record.offset() < stable).toList();
        require(
                visible.equals(committed),
                Invariant.ISOLATION,
                () -> "shows " + visible + " in " + partition + " instead of " + committed);
    }

    private Contents read(TopicPartition partition) {
        long start = reader.records.offset(partition, Records.EARLIEST, IsolationLevel.READ_UNCOMMITTED);
        long end = reader.records.offset(partition, Records.LATEST, IsolationLevel.READ_UNCOMMITTED);
        List<RecordBatch> batches = new ArrayList<>();
        for (long next = start;
                next < end;
                next = batches.get(batches.size() - 1).nextOffset()) {
            if (!batches.addAll(reader.records
                    .fetch(partition, next, IsolationLevel.READ_UNCOMMITTED, FETCH_BYTES)
                    .batches())) {
                throw new RequestFailed(Errors.OFFSET_NOT_AVAILABLE, partition + " has nothing at " + next);
            }
        }
        return new Contents(start, end, batches);
    }

    /** An offset beyond a writable log must not skip the records that come next. OffsetFetch does not show the state of share groups. */
    private void checkOffset(Record row, boolean behind, Invariant invariant) {
        if (GroupRecords.decode(row.key(), row.value()).orElse(null) instanceof GroupRecord.Offset offset
                && !offset.value().metadata().startsWith("kagami.share:")) {
            TopicImage topic = point.image().topics().get(offset.topic());
            Contents log = topic == null || topic.stopping()
                    ? null
                    : point.logs().get(new PartitionId(topic.id(), offset.partition()));
            if (log != null && !(behind && isOfPredecessor(row, topic))) {
                TopicPartition partition = new TopicPartition(offset.topic(), offset.partition());
                long found = reader.committed(offset.groupId(), offset.topic(), offset.partition());
                require(
                        offset.value().offset() <= log.end()
                                ? found == offset.value().offset()
                                : topic.mirrored()
                                        || found
                                                <= reader.retry(() -> read(partition))
                                                        .end(),
                        invariant,
                        () -> "has the offset " + found + " instead of " + offset + " for " + log);
            }
        }
    }

    /** A backup that is behind can lack the tombstones of a recreated topic's offsets. A commit's header has its metadata index. */
    private static boolean isOfPredecessor(Record row, TopicImage topic) {
        return Arrays.stream(row.headers())
                .anyMatch(header -> header.value().length == Long.BYTES
                        && ByteBuffer.wrap(header.value()).getLong() < topic.incarnation());
    }

    /**
     * Goes to the cut if that is accepted, and otherwise keeps all records.
     *
     * @param cuts null without pipelines
     */
    void failOver(CutAudit cuts) {
        List<String> topics = point.image().topics().values().stream()
                .filter(TopicImage::mirrored)
                .map(TopicImage::name)
                .sorted()
                .toList();
        Operator operator = new Operator(world.world, MirrorWorld.MIRROR, world.auditor);
        operator.via(cluster.node, () -> {
            if (topics.isEmpty() || (cuts != null && reachesCut(operator, topics, cuts))) {
                return;
            }
            // A refusal of one topic leaves the others at the cut, where the cut's audit judges them.
            Map<String, TopicImage> remaining = cluster.node.cluster().image().topics();
            MirrorResponse response = operator.stop(String.join(",", topics), Permit.FORCE);
            require(Operator.errorOf(response) == 0, Invariant.FAILOVER, () -> "refuses a failover: " + response);
            point.logs().forEach((id, log) -> {
                if (point.topic(id).mirrored()
                        && remaining.get(point.topic(id).name()).mirrored()) {
                    checkLog(id, log, Invariant.BUCKET_POINT);
                }
            });
            judge(operator, topics, cuts);
            facts.accept(BucketFact.FAILOVER);
        });
        point.logs().keySet().stream()
                .filter(id -> !OwnTopics.contains(point.topic(id).name()))
                .forEach(id -> reader.client.retry(
                        Faults.RECOVERY_MS, () -> reader.produce(point.topic(id).name(), id.partition())));
    }

    private boolean reachesCut(Operator operator, List<String> topics, CutAudit cuts) {
        MirrorResponse response = operator.stop(String.join(",", topics), Permit.CONSISTENT);
        world.world.note("RESULT", response.toString());
        if (Operator.errorOf(response) == 0) {
            judge(operator, topics, cuts);
            return true;
        }
        boolean lost = response.topics().stream()
                .flatMap(topic -> topic.causes().stream())
                .flatMap(cause -> Stream.of(cause.code(), cause.values().get(Notice.CAUSE)))
                .anyMatch(code -> StatusCode.CUT_LOG_TRUNCATED.name().equals(code)
                        || StatusCode.CUT_LOG_CLEANED.name().equals(code));
        require(!lost || !point.key().complete(), Invariant.CONSISTENT_CUT, () -> "has lost its cut: " + response);
        return false;
    }

    private void judge(Operator operator, List<String> topics, CutAudit cuts) {
        if (cuts == null) {
            return;
        }
        ClusterImage image = cluster.node.cluster().image();
        List<Receipt> receipts = reader.client.retry(PATIENCE_MS, () -> {
            List<Receipt> found = operator.receipts().stream()
                    .filter(receipt -> topics.contains(receipt.topic())
                            && receipt.stopId()
                                    == image.topics().get(receipt.topic()).desiredIndex())
                    .toList();
            if (found.size() < topics.size()) {
                throw new RequestFailed(Errors.REQUEST_TIMED_OUT, "the only receipts are " + found);
            }
            return found;
        });
        cuts.judgeRecovered(image, receipts, operator.ledger(), reader);
        if (receipts.stream().anyMatch(receipt -> receipt.cut() != null)) {
            facts.accept(BucketFact.CUT);
        }
    }

    private void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        Violation.require(holds, invariant, () -> cluster.node.machine() + " from " + point + " " + otherwise.get());
    }
}
