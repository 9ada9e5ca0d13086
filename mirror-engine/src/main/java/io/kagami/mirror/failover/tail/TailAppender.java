package io.kagami.mirror.failover.tail;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.operation.StoredRows;
import io.kagami.mirror.peer.PushCalls.Append;
import io.kagami.mirror.peer.PushCalls.AppendStep;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.Transactions;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.sync.covered.RowCodec;
import java.nio.ByteBuffer;
import java.util.HashSet;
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

    private final MirrorContext mirror;
    private final TailComparer comparer;
    private final Flow flow;
    private final StoredRows<Progress> rows;
    private final Set<String> busy = new HashSet<>();

    TailAppender(MirrorContext mirror, TailComparer comparer) {
        this.mirror = mirror;
        this.comparer = comparer;
        this.flow = mirror.flow();
        this.rows = new StoredRows<>(mirror, Table.APPENDS, Progress::encode, Progress::decode);
    }

    /** Appends the next records of the range that no earlier step has appended. The step of a dry run begins where the range does. */
    public CompletableFuture<AppendStep> step(
            LocalTopic topic, int sourcePartition, TailRange range, Transactions transactions, boolean dryRun) {
        MirrorPartition id = mirror.partitionsOf(topic).get(sourcePartition % topic.partitions());
        String row = topic.name() + "/" + sourcePartition;
        if (dryRun) {
            return flow.retry(RETRY_MS, () -> comparer.leader(id)
                    .appendTail(id, new Append(range, sourcePartition, -1, transactions, true)));
        }
        return flow.retry(RETRY_MS, () -> {
            if (!busy.add(row)) {
                throw new Refused(Errors.CONCURRENT_TRANSACTIONS.code(), "another command is appending these records");
            }
            return Flow.attempt(() -> rows.load()
                            .thenCompose(loaded -> resumption(id, sourcePartition, rows.get(row), range))
                            .thenCompose(from -> {
                                if (from.nextOffset() >= range.toOffset()) {
                                    return completedFuture(new AppendStep(
                                            from.nextOffset(), from.scanOffset(), from.lastHash(), 0, 0));
                                }
                                TailRange rest = new TailRange(
                                        range.stopId(),
                                        range.sourceTopicId(),
                                        range.commonOffset(),
                                        range.aborted(),
                                        from.nextOffset(),
                                        range.toOffset());
                                return flow.on(comparer.leader(id)
                                                .appendTail(
                                                        id,
                                                        new Append(
                                                                rest,
                                                                sourcePartition,
                                                                from.scanOffset(),
                                                                transactions,
                                                                false)))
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
        if (last.nextOffset() == range.fromOffset()
                || last.lastHash() == 0
                || id.partition() != sourcePartition
                || mirror.compacted(id.topic())) {
            return completedFuture(last);
        }
        return last.nextOffset() > range.toOffset()
                ? completedFuture(fresh)
                : flow.on(comparer.leader(id).hashBatch(id, range.sourceTopicId(), last.nextOffset() - 1))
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
                        .toList()));
    }
}
