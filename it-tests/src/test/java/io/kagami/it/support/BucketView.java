package io.kagami.it.support;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.PointState;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.bucket.store.ObjectStores;
import io.kagami.broker.config.BucketConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;

/** Looks at what one cluster stores in a bucket, without asking the cluster. */
public final class BucketView implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private final ObjectStore store;
    private final Points points;

    /** @param settings broker configs */
    public BucketView(Map<String, String> settings) {
        store = ObjectStores.open(BucketConfig.of(settings));
        points = new Points(store);
    }

    public List<ObjectStore.Entry> objects() throws IOException {
        List<ObjectStore.Entry> objects = new ArrayList<>();
        for (String directory : store.directories()) {
            store.list(directory + "/", "", objects::add);
        }
        return objects;
    }

    public long sizeInBytes() throws IOException {
        return objects().stream().mapToLong(ObjectStore.Entry::sizeInBytes).sum();
    }

    public ByteBuffer get(String key) throws IOException {
        return store.get(key);
    }

    /** Oldest first, with the incomplete ones. */
    public List<PointKey> points() throws IOException {
        List<PointKey> keys = new ArrayList<>();
        for (String directory : store.directories()) {
            keys.addAll(points.list(directory));
        }
        return keys;
    }

    public Point read(PointKey key) throws IOException {
        return points.read(key);
    }

    public Optional<PointKey> lastComplete() throws IOException {
        return points().stream().filter(PointKey::complete).reduce((older, newer) -> newer);
    }

    /** Waits for a complete point whose time is later than the given one. */
    public PointKey awaitPointAfter(long timeMs) {
        return Eventually.within(PATIENCE)
                .alias("a complete point")
                .until(() -> lastComplete().filter(key -> key.timeMs() > timeMs), Optional::isPresent)
                .orElseThrow();
    }

    /** Waits for a complete point in which the topic's end offsets add up to that number. */
    public void awaitRecords(String topic, long records) throws IOException {
        long deadlineMs = System.currentTimeMillis() + PATIENCE.toMillis();
        for (PointKey key = awaitPointAfter(0); ends(read(key), topic) < records; key = awaitPointAfter(key.timeMs())) {
            if (key.timeMs() > deadlineMs) {
                throw new IllegalStateException(key + " still lacks records of " + topic);
            }
        }
    }

    private static long ends(Point point, String topic) {
        var image = PointState.withoutSecrets(point).topics().get(topic);
        Uuid id = image == null ? Uuid.ZERO_UUID : image.id();
        return point.heads().entrySet().stream()
                .filter(head -> head.getKey().topicId().equals(id))
                .mapToLong(head -> head.getValue().endOffset())
                .sum();
    }

    @Override
    public void close() {
        store.close();
    }
}
