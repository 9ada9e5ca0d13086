package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BucketConfig;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Deletes a cluster's expired points, and then its objects that no point or pin of any cluster needs.
 *
 * <p>An object below a point's floor that the point does not reference is never referenced by a later one. That stays true, so a collector
 * needs no fence: it may be deposed, run beside another, or have its requests delayed.
 *
 * <p>A point, pin, page or directory that cannot be read protects all objects up to its round, which include all that it may reference.
 */
record Collector(ObjectStore store, String prefix, long intervalMs, long historyMs, int windowKeys) {
    private static final int COMPLETE_POINTS_MAX = 3;

    Collector(ObjectStore store, String prefix, BucketConfig config) {
        this(store, prefix, config.intervalMs(), config.historyMs(), KeyWindow.CAPACITY);
    }

    /** Returns the number of deleted objects. */
    long run() throws BucketException {
        Points points = new Points(store);
        List<PointKey> all = points.list(prefix);
        if (all.isEmpty()) {
            return 0;
        }
        int expired = countExpired(all);
        PointKey oldest = all.get(expired);
        List<PointKey> kept = expiredCompletePoints(all, expired);
        Deletions deletions = new Deletions(store);
        Companions companions = new Companions(
                store,
                points.settledPins().stream()
                        .filter(pin -> pin.point().prefix().equals(prefix))
                        .toList());
        if (expired > 0 && !companions.pins().isEmpty()) {
            keepSubstitutes(companions, all.get(0), oldest);
        }
        deletions.delete(companions.orphans().stream().map(Points.Pin::path).toList());
        deletions.delete(all.subList(0, expired).stream()
                .filter(key -> !kept.contains(key))
                .map(PointKey::path)
                .toList());
        KeyWindow needed = new KeyWindow(windowKeys);
        ForeignMarks foreign = new ForeignMarks(needed);
        boolean inherits = false;
        do {
            Marks marks = new Marks(store, needed);
            long floor = marks.add(oldest, oldest.path());
            for (PointKey key : points.list(prefix)) {
                if (kept.contains(key)) {
                    marks.add(key, key.path());
                } else if (key.round() <= oldest.round() && !key.equals(oldest)) {
                    // Its deletion has failed, or its upload has arrived late.
                    marks.protectUpTo(key.round());
                }
            }
            for (Points.Pin pin : new Dependents(store, prefix).walk(foreign)) {
                marks.add(pin.point(), pin.path());
            }
            deletions.deleteData(prefix, needed, floor, key -> key.round() > foreign.protectedRound && marks.lack(key));
            inherits |= marks.protectedRound >= 0 || !Set.of(prefix).containsAll(marks.prefixes);
        } while (needed.advance());
        if (!inherits) {
            deletions.delete(points.inheritedPinKeys(prefix));
        }
        if (foreign.damage.isPresent()) {
            throw foreign.damage.get();
        }
        return deletions.requireAll();
    }

    /** Whether a collection may have deleted an object that a head of the partition once had. */
    boolean isGarbage(PartitionId partition, ObjectKey object) throws BucketException {
        List<PointKey> all = new Points(store).list(prefix);
        if (all.isEmpty()) {
            return false;
        }
        int expired = countExpired(all);
        Marks marks = new Marks(store, new KeyWindow(windowKeys));
        for (PointKey key : all.subList(0, Math.min(expired, COMPLETE_POINTS_MAX))) {
            marks.add(key, key.path(), partition::equals);
        }
        long floor = marks.add(all.get(expired), all.get(expired).path(), partition::equals);
        return object.round() < floor && marks.lack(object);
    }

    /**
     * Runs before the points from {@code first} up to {@code oldest} expire. A pin's object that leaves the history with them may have been replaced
     * because of damage, which only a download shows.
     */
    private void keepSubstitutes(Companions companions, PointKey first, PointKey oldest) throws BucketException {
        KeyWindow before = new KeyWindow(windowKeys);
        long floor = new Marks(store, before).add(first, first.path());
        KeyWindow staying = new KeyWindow(windowKeys);
        List<Points.Pin> pins = new ArrayList<>(companions.pins());
        pins.removeAll(companions.orphans());
        do {
            new Marks(store, staying).add(oldest, oldest.path());
            for (Points.Pin pin : pins) {
                boolean expires = pin.point().round() < oldest.round();
                try {
                    companions.add(
                            pin, key -> expires && staying.lacks(key) && (key.round() >= floor || !before.lacks(key)));
                } catch (BucketException e) {
                    // The audit reports an unreadable pin.
                    requireUnreadable(e);
                }
            }
        } while (staying.advance());
    }

    static void requireUnreadable(BucketException failure) throws BucketException {
        if (!failure.isLoss() && failure.kind() != BucketException.Kind.UNSUPPORTED) {
            throw failure;
        }
    }

    /**
     * A point's age is the sum of the gaps between the later points, each of which counts as at most one interval. Neither a wrong clock nor
     * an outage can thus shorten the history, and a point from the future expires like any other.
     */
    private int countExpired(List<PointKey> all) {
        int oldest = all.size() - 1;
        for (long ageMs = 0; oldest > 0 && ageMs < historyMs; oldest--) {
            ageMs += Math.max(
                    0,
                    Math.min(
                            intervalMs,
                            all.get(oldest).timeMs() - all.get(oldest - 1).timeMs()));
        }
        return oldest;
    }

    /** If the history has no complete point, the newest one stays. So does the one before it, if it is damaged or has arrived too late for its objects. */
    private List<PointKey> expiredCompletePoints(List<PointKey> all, int expired) throws BucketException {
        List<PointKey> kept = new ArrayList<>();
        if (all.stream().skip(expired).anyMatch(PointKey::complete)) {
            return kept;
        }
        for (int i = expired - 1; i >= 0 && kept.size() < COMPLETE_POINTS_MAX; i--) {
            if (all.get(i).complete()) {
                kept.add(all.get(i));
                if (ObjectCheck.firstMissing(store, all.get(i).path()).isEmpty()) {
                    break;
                }
            }
        }
        return kept;
    }

    /** What the {@link Dependents} need. It is kept apart from the cluster's own marks, which decide on the cluster's pin. */
    private static final class ForeignMarks implements Dependents.Listener {
        private final KeyWindow needed;
        private long protectedRound = -1;
        /** It may hold up the collection for good, and only its own cluster would report it. */
        private Optional<BucketException> damage = Optional.empty();

        ForeignMarks(KeyWindow needed) {
            this.needed = needed;
        }

        @Override
        public void onReference(Dependents.Holder holder, ObjectKey key) {
            needed.add(key);
        }

        @Override
        public void onUnreadable(Dependents.Holder holder, long round, BucketException cause) {
            protectedRound = Math.max(protectedRound, round);
            if (cause.kind() != BucketException.Kind.MISSING) {
                damage = Optional.of(cause);
            }
        }
    }

    private static final class Marks implements References.Visitor {
        private final ObjectStore store;
        private final KeyWindow needed;
        private final Set<String> prefixes = new HashSet<>();
        private long protectedRound = -1;

        Marks(ObjectStore store, KeyWindow needed) {
            this.store = store;
            this.needed = needed;
        }

        /** Returns the point's floor, or 0 if it is unreadable. */
        long add(PointKey key, String path) throws BucketException {
            return add(key, path, any -> true);
        }

        long add(PointKey key, String path, Predicate<PartitionId> selected) throws BucketException {
            try {
                Point point = Point.load(store, path);
                Map<PartitionId, BucketHead> heads = new LinkedHashMap<>(point.heads());
                heads.keySet().removeIf(selected.negate());
                References.walk(store, heads, this);
                return point.floor();
            } catch (BucketException e) {
                requireUnreadable(e);
                protectUpTo(key.round());
                return 0;
            }
        }

        boolean lack(ObjectKey key) {
            return key.round() > protectedRound && needed.lacks(key);
        }

        void protectUpTo(long round) {
            protectedRound = Math.max(protectedRound, round);
        }

        @Override
        public void onPage(References.Use use, ChunkList.Page page) {
            page.copies().forEach(this::mark);
        }

        @Override
        public void onBatches(ObjectRef object, List<References.Use> uses) {
            mark(object.key());
        }

        private void mark(ObjectKey key) {
            needed.add(key);
            prefixes.add(key.prefix());
        }

        @Override
        public void onUnreadable(References.Fault fault) {
            protectUpTo(fault.key().round());
        }
    }
}
