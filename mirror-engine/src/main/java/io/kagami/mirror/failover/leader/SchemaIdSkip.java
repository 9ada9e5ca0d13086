package io.kagami.mirror.failover.leader;

import io.kagami.log.LogReader;
import io.kagami.log.LogReader.Check;
import io.kagami.log.LogView;
import io.kagami.mirror.Failpoint;
import io.kagami.mirror.LeaderContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.leader.LedPartition;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.LocalPartitions.Reset;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.records.RegistryTopics;
import io.kagami.protocol.records.SchemaIds;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the log of a schema registry with records that skip the IDs which the source's registry may have issued. Even a failover at lag 0 needs them,
 * because that registry can go on. If the log cannot be read or written, the stop continues, and its receipt says so. Used on the mirror's loop only.
 */
final class SchemaIdSkip {
    private static final Logger LOG = LoggerFactory.getLogger(SchemaIdSkip.class);
    private static final int READ_BYTES = 64 * 1024;
    private static final long RETRY_MS = 5_000;

    private final LeaderContext mirror;
    private final MirrorPartition id;
    private final ClosedLog closed;
    private final boolean due;
    /** The topic's name on the source. */
    private final String name;
    /** Whether the name suggests a registry. Any other topic must have only a registry's records. */
    private final boolean likely;

    SchemaIdSkip(LeaderContext mirror, LedPartition part, LocalTopic topic) {
        this.mirror = mirror;
        this.id = part.id();
        this.closed = new ClosedLog(mirror, part);
        this.name = mirror.config().prefix().strip(topic.name());
        boolean compacted = topic.partitions() == 1 && mirror.compacted(topic.name());
        this.likely = topic.partitions() == 1 && RegistryTopics.isLikely(name, 1, compacted);
        this.due = (likely || compacted)
                && !topic.role().wasDrained()
                && !topic.role().lastStop().isUndo();
    }

    /**
     * Runs the reset and then skips the IDs, unless an earlier attempt has done both. The records come last, because Karapace does not start from a
     * log that ends in a control record.
     */
    CompletionStage<Reset> after(Supplier<CompletionStage<Reset>> reset, LastPosition position) {
        if (!due) {
            return reset.get();
        }
        return orGiveUp(mirror.flow().retry(RETRY_MS, this::read), Optional.empty())
                .thenCompose(found -> {
                    if (found.isEmpty()) {
                        return reset.get();
                    }
                    SchemaIds ids = found.get();
                    return ids.endsWithReservation() && closed.position().endOffset() > position.endOffset()
                            ? flush()
                            : mirror.flow()
                                    .on(reset.get())
                                    .thenCompose(done -> orGiveUp(append(ids, done.position(), position), null))
                                    .thenCompose(appended -> flush());
                });
    }

    private <T> CompletableFuture<T> orGiveUp(CompletableFuture<T> step, T fallback) {
        return step.exceptionally(failure -> {
            closed.requireCurrent();
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("topic", id.topic())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Cannot skip schema IDs. If this is a registry's topic, run kagami topics skip-schema-ids");
            return fallback;
        });
    }

    /** Empty unless the topic is a registry's. */
    private CompletableFuture<Optional<SchemaIds>> read() {
        LogView view = view();
        return CompletableFuture.supplyAsync(() -> scan(view), mirror.pushes().readers());
    }

    private Optional<SchemaIds> scan(LogView view) {
        SchemaIds ids = new SchemaIds();
        try {
            new LogReader(view, Check.COLD, READ_BYTES).scan(view.startOffset(), view.endOffset(), batches -> {
                RecordBatches.of(batches).forEach(ids::replay);
                return !isOtherTopic(ids);
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        boolean registry = ids.isEmpty() ? name.equals(RegistryTopics.DEFAULT_NAME) : !isOtherTopic(ids);
        return registry ? Optional.of(ids) : Optional.empty();
    }

    private boolean isOtherTopic(SchemaIds ids) {
        return likely ? ids.isForeign() : ids.hasForeignRecords();
    }

    /** The batch has this leader's epoch, so that a replica truncates it if another leader has written its own. */
    private CompletableFuture<Void> append(SchemaIds ids, Position log, LastPosition position) {
        if (!ids.canSkip(SchemaIds.SKIPPED_BY_DEFAULT)) {
            return CompletableFuture.failedFuture(new IllegalStateException("too few IDs are left"));
        }
        BatchBuilder batch =
                new BatchBuilder(Codec.NONE).baseOffset(log.endOffset()).leaderEpoch(log.leaderEpoch());
        ids.reservations(SchemaIds.SKIPPED_BY_DEFAULT, position.stoppedAtMs())
                .forEach(record -> batch.append(record.timestamp(), record.key(), record.value(), List.of()));
        return mirror.flow()
                .retry(RETRY_MS, () -> mirror.local().appendOwn(id, log.endOffset(), batch.build()))
                .thenRun(() -> Failpoint.reached("stop:schema-ids-written"));
    }

    private CompletableFuture<Reset> flush() {
        return mirror.flow().on(mirror.local().force(id)).thenApply(log -> new Reset(log, view().maxProducerId()));
    }

    private LogView view() {
        return mirror.local()
                .log(id)
                .orElseThrow(() -> new IllegalStateException("the log is not open"))
                .view();
    }
}
