package io.kagami.broker.mirror.undo;

import io.kagami.broker.bucket.format.BucketReader;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointTimes;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.BackupPoints;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.platform.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** The points of this cluster's backup, as an undo reads them. Only this class's threads wait for the bucket. Thread-safe. */
public final class BucketPoints implements BackupPoints, AutoCloseable {
    private static final int THREADS = 4;

    /** A read continues without the index of its log, if fewer logs than this are being read. */
    private static final int CACHED_LOGS = 256;

    private interface BucketCall<T> {
        T call(Points points) throws IOException;
    }

    private record LogKey(String point, PartitionId partition) {}

    private final Cluster cluster;
    private final Optional<ObjectStore> store;
    private final ExecutorService threads = Platform.current().newPool("undo-bucket", THREADS);
    private final Map<LogKey, List<ChunkRef>> runs = new LinkedHashMap<>();

    public BucketPoints(Cluster cluster, Optional<ObjectStore> store) {
        this.cluster = cluster;
        this.store = store;
    }

    @Override
    public CompletionStage<BackupPoints.Point> find(String mirror, List<String> topics, long timeMs) {
        return call(points -> {
            List<PointKey> earlier =
                    until(points.available(cluster.image().bucket().prefix()), timeMs);
            long newestMs = earlier.get(earlier.size() - 1).timeMs();
            String obstacle = null;
            for (int i = earlier.size() - 1;
                    i >= 0 && Math.abs(newestMs - earlier.get(i).timeMs()) <= PointTimes.FALLBACK_MS;
                    i--) {
                try {
                    PointContents contents = PointContents.read(points, earlier.get(i), mirror, topics);
                    Optional<String> found = contents.obstacle();
                    if (found.isEmpty()) {
                        return contents.load();
                    }
                    obstacle = Objects.requireNonNullElse(obstacle, found.get());
                } catch (BucketException e) {
                    e.requireLoss();
                    obstacle = Objects.requireNonNullElse(obstacle, e.getMessage());
                }
            }
            throw refused("in the point of " + Times.format(newestMs) + ", " + obstacle + "; choose another time");
        });
    }

    private static List<PointKey> until(List<PointKey> history, long timeMs) {
        if (history.isEmpty()) {
            throw refused("the bucket has no point of this cluster yet");
        }
        long nowMs = Platform.current().wallClock().millis();
        if (timeMs > PointTimes.latestMs(history, nowMs)) {
            throw refused(
                    Times.format(timeMs) + " is in the future; add the day or the zone, as in 'yesterday 14:30 UTC'");
        }
        List<PointKey> earlier = PointTimes.until(history, timeMs, nowMs).earlier();
        if (earlier.isEmpty()) {
            throw refused("the history begins at " + Times.format(history.get(0).timeMs()) + "; choose a later time");
        }
        return earlier;
    }

    @Override
    public CompletionStage<BackupPoints.Point> load(String mirror, List<String> topics, String key) {
        return call(
                points -> PointContents.read(points, keyOf(key), mirror, topics).load());
    }

    private static PointKey keyOf(String key) {
        return PointKey.parse(key).orElseThrow();
    }

    @Override
    public CompletionStage<Void> pin(String name, String key) {
        return call(points -> {
            points.pin(name, points.read(keyOf(key)));
            return null;
        });
    }

    /** A pin under another prefix stays, because this cluster may be a copy of the one that needs it. */
    @Override
    public CompletionStage<Void> unpin(String name) {
        return store.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : call(points -> {
                    points.store()
                            .delete(points.pins(cluster.image().bucket().prefix()).stream()
                                    .filter(pin -> pin.name().equals(name))
                                    .map(Points.Pin::path)
                                    .toList());
                    return null;
                });
    }

    @Override
    public CompletionStage<ByteBuffer> read(String key, Uuid topicId, int partition, long offset) {
        return call(points -> {
            PartitionId id = new PartitionId(topicId, partition);
            BucketReader reader = new BucketReader(points.store());
            for (ChunkRef run : ChunkRef.within(runsOf(points, reader, new LogKey(key, id)), offset, Long.MAX_VALUE)) {
                for (BucketReader.Piece piece : reader.pieces(id, run)) {
                    ByteBuffer batches = reader.read(piece);
                    if (batches.hasRemaining()) {
                        return batches;
                    }
                }
            }
            return ByteBuffer.allocate(0);
        });
    }

    private List<ChunkRef> runsOf(Points points, BucketReader reader, LogKey log) throws BucketException {
        synchronized (runs) {
            if (runs.containsKey(log)) {
                return runs.get(log);
            }
        }
        List<ChunkRef> found = PointContents.runs(
                reader, log.partition(), points.read(keyOf(log.point())).head(log.partition()));
        synchronized (runs) {
            if (runs.size() >= CACHED_LOGS) {
                runs.remove(runs.keySet().iterator().next());
            }
            runs.put(log, found);
        }
        return found;
    }

    private <T> CompletableFuture<T> call(BucketCall<T> work) {
        return Flow.attempt(() -> CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return work.call(new Points(store.orElseThrow(
                                () -> refused("the cluster has no backup, because bucket.url is not set"))));
                    } catch (IOException e) {
                        throw new Refused(
                                Errors.KAFKA_STORAGE_ERROR.code(), "the bucket cannot be read: " + e.getMessage());
                    }
                },
                threads));
    }

    private static Refused refused(String reason) {
        return new Refused(Errors.INVALID_REQUEST.code(), reason);
    }

    /** The threads touch no segment, so they may be interrupted. */
    @Override
    public void close() {
        threads.shutdownNow();
    }
}
