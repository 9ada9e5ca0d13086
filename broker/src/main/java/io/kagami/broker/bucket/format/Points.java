package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Finds and pins the points in a bucket. */
public record Points(ObjectStore store) {
    private static final String PINS = "pins/";

    /** A cluster's points, oldest first. */
    public List<PointKey> list(String prefix) throws BucketException {
        List<PointKey> points = new ArrayList<>();
        store.list(PointKey.directory(prefix), "", entry -> {
            PointKey.parse(entry.key()).ifPresent(points::add);
            return true;
        });
        return points;
    }

    public Point read(PointKey key) throws BucketException {
        return Point.load(store, key.path());
    }

    /** A collector deletes a point before it lists the pins. So if the point still exists after this write, the collector sees the pin. */
    public void pin(String name, Point point) throws BucketException {
        point.store(store, PINS + name);
        try {
            store.read(point.key().path(), 0, ByteBuffer.allocate(1));
        } catch (BucketException e) {
            unpin(name);
            throw e;
        }
    }

    public Point pinned(String name) throws BucketException {
        return Point.load(store, PINS + name);
    }

    public void unpin(String name) throws BucketException {
        store.delete(List.of(PINS + name));
    }
}
