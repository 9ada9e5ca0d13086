package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.BucketState.Loss;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a lost object in the metadata until the points that may need it have expired. Thread-safe. */
final class HistoryDamage {
    private static final Logger LOG = LoggerFactory.getLogger(HistoryDamage.class);

    private final ObjectStore store;
    private final Supplier<BucketState> state;
    private final Cluster cluster;
    private final BucketConfig config;
    /** Null unless the metadata may lack a loss. */
    private final AtomicReference<Loss> unrecorded = new AtomicReference<>();

    HistoryDamage(ObjectStore store, Supplier<BucketState> state, Cluster cluster, BucketConfig config) {
        this.store = store;
        this.state = state;
        this.cluster = cluster;
        this.config = config;
    }

    /** The fault may be in an outdated head, whose objects have been collected since. */
    void onFound(References.Fault fault) throws BucketException {
        if (isRecorded()
                && state.get().progress().storedRound() > 0
                && !new Collector(store, state.get().prefix(), config.in(cluster.image()))
                        .isGarbage(fault.use().partition(), fault.key())) {
            onNeeded(fault.key());
            propose(new BucketRecord.ObjectLost(lossOf(fault.key())));
        }
    }

    /** The points up to the next {@link #flush} may need this lost object. */
    void onNeeded(ObjectKey key) {
        unrecorded.set(lossOf(key));
    }

    /** Called periodically. */
    void flush() {
        Loss found = unrecorded.get();
        if (found == null) {
            return;
        }
        Loss loss = lossOf(found.key());
        BucketState bucket = state.get();
        if (bucket.progress().storedRound() == 0
                || bucket.loss().filter(known -> known.round() >= loss.round()).isPresent()) {
            unrecorded.compareAndSet(found, null);
        } else {
            propose(new BucketRecord.ObjectLost(loss)).thenRun(() -> unrecorded.compareAndSet(found, null));
        }
    }

    boolean isRecorded() {
        return unrecorded.get() == null;
    }

    void onCollected(String prefix) throws BucketException {
        Optional<Loss> loss = state.get().loss();
        if (loss.isPresent()) {
            new Points(store)
                    .list(prefix).stream()
                            .findFirst()
                            .filter(oldest -> oldest.round() > loss.get().round())
                            .ifPresent(oldest -> propose(
                                    new BucketRecord.PointsExpired(loss.get().round() + 1)));
        }
    }

    Optional<Notice> notice() {
        return Optional.ofNullable(unrecorded.get())
                .or(() -> state.get().loss())
                .map(loss -> StatusCode.BACKUP_HISTORY_DAMAGED.of(
                        "key", loss.key().path(), "time", Instant.ofEpochMilli(loss.timeMs())));
    }

    private Loss lossOf(ObjectKey key) {
        return new Loss(key, state.get().round(), Platform.current().wallClock().millis());
    }

    private CompletionStage<?> propose(ClusterRecord record) {
        return cluster.propose(record).whenComplete((image, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "The metadata has not recorded {}, which is repeated: {}",
                        record.type(),
                        Causes.rootMessage(failure));
            }
        });
    }
}
