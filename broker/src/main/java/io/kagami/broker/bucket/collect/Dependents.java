package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the points and pins of other clusters that reference the objects under a prefix. A cluster inherits chunks from the one that it was
 * recovered from, and through it from earlier ones. Whoever deletes objects must first delete the points of the prefix, and then ask this class.
 *
 * <p>It reads the other clusters' points before it lists the pins. A new pin counts only if its point, or an earlier pin of it, still exists after
 * the write, so one of them is seen.
 */
public record Dependents(ObjectStore store, String prefix) {
    /** A point of another cluster, or a pin of such a point. */
    record Holder(PointKey point, Optional<Points.Pin> pin) {}

    interface Listener {
        void onReference(Holder holder, ObjectKey key);

        /** The holder may reference any object up to that round. */
        void onUnreadable(Holder holder, long round, BucketException cause);
    }

    /**
     * @param clusters those whose logs or points need objects of the prefix
     * @param pins the other pins that need them, each once
     */
    public record Found(SortedSet<String> clusters, List<Points.Pin> pins) {
        private void add(Holder holder) {
            holder.pin.ifPresentOrElse(this::add, () -> clusters.add(holder.point.prefix()));
        }

        private void add(Points.Pin pin) {
            if (pin.heir().isPresent() || pin.isCompanion()) {
                clusters.add(pin.owner());
            } else if (pins.stream()
                    .noneMatch(other ->
                            other.name().equals(pin.name()) && other.point().equals(pin.point()))) {
                pins.add(pin);
            }
        }
    }

    /** All that needs the prefix, including the pins of its own points. What is unreadable counts as needing it. */
    public Found find() throws BucketException {
        Found found = new Found(new TreeSet<>(), new ArrayList<>());
        List<Points.Pin> own = walk(new Listener() {
            @Override
            public void onReference(Holder holder, ObjectKey key) {
                found.add(holder);
            }

            @Override
            public void onUnreadable(Holder holder, long round, BucketException cause) {
                found.add(holder);
            }
        });
        own.stream().filter(pin -> !pin.isCompanion()).forEach(found::add);
        return found;
    }

    /** Returns the pins of the prefix's own points, from the same listing as the others. */
    List<Points.Pin> walk(Listener listener) throws BucketException {
        Points points = new Points(store);
        for (String other : points.directories()) {
            if (!other.equals(prefix)) {
                walkOldest(points.list(other), listener);
            }
        }
        List<Points.Pin> own = new ArrayList<>();
        for (Points.Pin pin : points.settledPins()) {
            if (pin.point().prefix().equals(prefix)) {
                own.add(pin);
            } else {
                walkPin(pin, listener);
            }
        }
        return own;
    }

    /** A cluster inherits only when it begins, so its oldest readable point has all inherited objects of the later ones. */
    private void walkOldest(List<PointKey> keys, Listener listener) throws BucketException {
        for (PointKey key : keys) {
            try {
                walk(new Holder(key, Optional.empty()), Point.load(store, key.path()), listener);
                return;
            } catch (BucketException e) {
                if (e.kind() == BucketException.Kind.UNSUPPORTED) {
                    // A later release runs that cluster, whose pin keeps what it has inherited.
                    return;
                }
                e.requireLoss();
            }
        }
    }

    private void walkPin(Points.Pin pin, Listener listener) throws BucketException {
        Holder holder = new Holder(pin.point(), Optional.of(pin));
        try {
            walk(holder, read(pin), listener);
        } catch (BucketException e) {
            Collector.requireUnreadable(e);
            listener.onUnreadable(holder, pin.point().round(), e);
        }
    }

    private Point read(Points.Pin pin) throws BucketException {
        try {
            return Point.load(store, pin.path());
        } catch (BucketException e) {
            e.requireLoss();
            return new Points(store).read(pin.point());
        }
    }

    private void walk(Holder holder, Point point, Listener listener) throws BucketException {
        References.Visitor visitor = new References.Visitor() {
            @Override
            public void onPage(References.Use use, ChunkList.Page page) {
                page.copies().forEach(this::report);
            }

            @Override
            public void onBatches(ObjectRef object, List<References.Use> uses) {
                report(object.key());
            }

            private void report(ObjectKey key) {
                if (key.prefix().equals(prefix)) {
                    listener.onReference(holder, key);
                }
            }

            @Override
            public void onUnreadable(References.Fault fault) {
                listener.onUnreadable(holder, fault.key().round(), fault.cause());
            }
        };
        for (Map.Entry<PartitionId, BucketHead> head : point.heads().entrySet()) {
            ChunkList chunks = head.getValue().chunks();
            List<ChunkList.Page> pages = chunks.pages().stream()
                    .filter(page -> page.copies().get(0).prefix().equals(prefix)
                            || page.inherited().any())
                    .toList();
            References.walkChunks(store, head.getKey(), new ChunkList(pages, chunks.recent()), visitor);
        }
    }
}
