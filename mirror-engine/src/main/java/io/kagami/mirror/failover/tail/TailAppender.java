package io.kagami.mirror.failover.tail;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.Failpoint;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.core.push.SavedTarget.Range;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.peer.PushCalls.Append;
import io.kagami.mirror.peer.PushCalls.AppendStep;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.Transactions;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.sync.covered.RowCodec;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Appends the source's records to stopped topics, each once and without a file. It stores how far each source partition is appended, and the leader
 * finds in its log what an interrupted step has added since. Used on the mirror's loop only.
 */
public final class TailAppender {
    private static final long RETRY_MS = 20_000;
    private static final int LOGS_AT_ONCE = 8;

    /** @param scanOffset see {@link Append} */
    private record Progress(long stopId, Uuid sourceTopicId, long nextOffset, long scanOffset, int lastHash) {
        ByteBuffer encode() {
            return RowCodec.encode(out -> out.int64(stopId)
                    .uuid(sourceTopicId)
                    .int64(nextOffset)
                    .int64(scanOffset)
                    .int64(lastHash));
        }

        static Progress decode(ByteBuffer in) {
            return new Progress(in.getLong(), RowCodec.readUuid(in), in.getLong(), in.getLong(), (int) in.getLong());
        }
    }

    /**
     * The way of one source partition's records into one log, which has its own progress.
     *
     * @param placement see {@link Append}
     */
    private record Copy(
            MirrorPartition id, String row, int sourcePartition, KeyPlacement placement, Transactions transactions) {}

    private final MirrorContext mirror;
    private final TailComparer comparer;
    private final Flow flow;
    private final StoredRows<Progress> rows;
    private final KeyPlacements placements;
    private final Set<String> busy = new HashSet<>();

    TailAppender(MirrorContext mirror, TailComparer comparer) {
        this.mirror = mirror;
        this.comparer = comparer;
        this.flow = mirror.flow();
        this.rows = new StoredRows<>(mirror, Table.APPENDS, Progress::encode, Progress::decode);
        this.placements = new KeyPlacements(mirror, comparer);
    }

    /**
     * Decides where the keys of the source's ranges go, and fails with a {@link Halt} if one has no place. If the result moves records, the source's
     * partitions must be appended in their order.
     *
     * @param ranges by source partition
     */
    public CompletableFuture<KeyPlacement> place(
            TopicCopy copy, Uuid sourceTopicId, List<Range> ranges, boolean dryRun) {
        LocalTopic topic = copy.topic();
        if (sourceTopicId.equals(topic.sourceTopicId())
                || topic.sourceTopicId().equals(Uuid.ZERO_UUID)
                || ranges.stream().allMatch(range -> range.from() >= range.to())) {
            return completedFuture(KeyPlacement.STAY);
        }
        return flow.retry(
                RETRY_MS,
                () -> rows.load().thenCompose(loaded -> {
                    boolean begun = rows.all().entrySet().stream()
                            .anyMatch(row -> row.getKey().startsWith(topic.name() + "/")
                                    && row.getValue().stopId() == topic.desiredIndex()
                                    && row.getValue().sourceTopicId().equals(sourceTopicId));
                    return placements.of(copy, sourceTopicId, ranges, begun, dryRun);
                }));
    }

    /**
     * Appends the next records of the range that no earlier step has appended. The records' home decides how far the step goes, and the other logs
     * then catch up with it. The step of a dry run begins where the range does.
     */
    public CompletableFuture<AppendStep> step(
            LocalTopic topic,
            int sourcePartition,
            TailRange range,
            KeyPlacement placement,
            Transactions transactions,
            boolean dryRun) {
        List<MirrorPartition> logs = mirror.partitionsOf(topic);
        MirrorPartition home = logs.get(sourcePartition % logs.size());
        if (dryRun) {
            return flow.retry(
                    RETRY_MS,
                    () -> comparer.leader(home)
                            .appendTail(home, new Append(range, sourcePartition, -1, transactions, true, null)));
        }
        String row = topic.name() + "/" + sourcePartition;
        KeyPlacement sent = placement.equals(KeyPlacement.STAY) ? null : placement;
        return step(new Copy(home, row, sourcePartition, sent, transactions), range)
                .thenCompose(first -> flow.each(
                                placement.awayFrom(home.partition(), logs.size()),
                                LOGS_AT_ONCE,
                                away -> catchUp(
                                        new Copy(logs.get(away), row + "/" + away, sourcePartition, sent, transactions),
                                        range.between(range.fromOffset(), first.nextOffset())))
                        .thenApply(others -> sum(first, others, range)));
    }

    /** Another log ends earlier only at a transaction that an interrupted command with other options has passed. */
    private static AppendStep sum(AppendStep first, List<AppendStep> others, TailRange range) {
        long records =
                first.records() + others.stream().mapToLong(AppendStep::records).sum();
        return others.stream()
                .filter(other -> other.nextOffset() < first.nextOffset())
                .findAny()
                .map(stopped -> new AppendStep(range.fromOffset(), -1, 0, records, stopped.transactional()))
                .orElse(new AppendStep(
                        first.nextOffset(), first.scanOffset(), first.lastHash(), records, first.transactional()));
    }

    private CompletableFuture<AppendStep> catchUp(Copy copy, TailRange range) {
        return flow.iterate(
                new AppendStep(range.fromOffset(), -1, 0, 0, 0),
                sum -> sum.nextOffset() >= range.toOffset()
                        || (copy.transactions() == Transactions.STOP && sum.transactional() > 0),
                sum -> step(copy, range.between(sum.nextOffset(), range.toOffset()))
                        .thenApply(step -> new AppendStep(
                                step.nextOffset(), -1, 0, sum.records() + step.records(), step.transactional())));
    }

    private CompletableFuture<AppendStep> step(Copy copy, TailRange range) {
        MirrorPartition id = copy.id();
        String row = copy.row();
        return flow.retry(RETRY_MS, () -> {
            if (!busy.add(row)) {
                throw new Refused(Errors.CONCURRENT_TRANSACTIONS.code(), "another command is appending these records");
            }
            return Flow.attempt(() -> rows.load()
                            .thenCompose(loaded -> resumption(id, copy.sourcePartition(), rows.get(row), range))
                            .thenCompose(from -> {
                                if (from.nextOffset() >= range.toOffset()) {
                                    return completedFuture(new AppendStep(
                                            from.nextOffset(), from.scanOffset(), from.lastHash(), 0, 0));
                                }
                                TailRange rest = range.between(from.nextOffset(), range.toOffset());
                                return flow.on(comparer.leader(id)
                                                .appendTail(
                                                        id,
                                                        new Append(
                                                                rest,
                                                                copy.sourcePartition(),
                                                                from.scanOffset(),
                                                                copy.transactions(),
                                                                false,
                                                                copy.placement())))
                                        .thenApply(step -> {
                                            if (step.records() > 0) {
                                                Failpoint.reached("append:before-progress");
                                            }
                                            return step;
                                        })
                                        .thenCompose(step -> rows.put(Map.of(
                                                        row,
                                                        new Progress(
                                                                range.stopId(),
                                                                range.sourceTopicId(),
                                                                step.nextOffset(),
                                                                step.scanOffset(),
                                                                step.lastHash())))
                                                .thenApply(stored -> step));
                            }))
                    .whenComplete((step, failure) -> busy.remove(row));
        });
    }

    /** The caller's range can begin below the stored progress after a crash, and also because the source has used its offsets again. */
    private CompletableFuture<Progress> resumption(
            MirrorPartition id, int sourcePartition, Optional<Progress> stored, TailRange range) {
        Progress fresh = new Progress(range.stopId(), range.sourceTopicId(), range.fromOffset(), -1, 0);
        Progress last = stored.filter(found -> found.stopId() == range.stopId()
                        && found.sourceTopicId().equals(range.sourceTopicId()))
                .orElse(fresh);
        if (last.nextOffset() < range.fromOffset()) {
            return completedFuture(fresh);
        }
        // Compaction changes a batch too, so its hash proves nothing there.
        if (last.nextOffset() == range.fromOffset() || last.lastHash() == 0 || mirror.compacted(id.topic())) {

            return completedFuture(last);
        }
        MirrorPartition onSource = new MirrorPartition(id.mirror(), id.topic(), id.topicId(), sourcePartition);
        return last.nextOffset() > range.toOffset()
                ? completedFuture(fresh)
                : flow.on(comparer.leader(id).hashBatch(onSource, range.sourceTopicId(), last.nextOffset() - 1))
                        .thenApply(hash -> hash.value() == last.lastHash() || hash.value() == 0 ? last : fresh);
    }

    /** Deletes the progress of the stops that have ended. */
    public CompletableFuture<Void> prune() {
        return rows.load()
                .thenCompose(loaded -> rows.remove(rows.all().entrySet().stream()
                        .filter(row -> mirror.cluster()
                                .topic(row.getKey().substring(0, row.getKey().indexOf('/')))
                                .filter(topic ->
                                        topic.desiredIndex() == row.getValue().stopId())
                                .isEmpty())
                        .map(Map.Entry::getKey)
                        .toList()))
                .thenCompose(pruned -> placements.prune());
    }
}
