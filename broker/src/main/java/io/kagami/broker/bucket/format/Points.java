package io.kagami.broker.bucket.format;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.protocol.platform.Platform;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds and pins the points in a bucket. */
public record Points(ObjectStore store) {
    public static final Pattern PIN_NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,99}");

    private static final String PINS = "pins";
    private static final String SPARES = "spare-pins";
    private static final String HEADS_SUFFIX = ".heads";
    /** No name that a user can choose begins with it. */
    private static final String COMPANION = "_for-";

    private static final String INHERITED = "used-by-";
    private static final String KEPT = "kept-";
    private static final int PIN_LISTINGS_MAX = 10;

    /** The pin by which the cluster with this prefix keeps the chunks that it has inherited. */
    public static String inheritedPinName(String heir) {
        return INHERITED + heir;
    }

    /** The reverse of {@link #inheritedPinName}; empty for other pins. */
    public static Optional<String> heirOf(String pinName) {
        return pinName.startsWith(INHERITED) ? Optional.of(pinName.substring(INHERITED.length())) : Optional.empty();
    }

    static String inheritedPinDirectory(String heir) {
        return PINS + "/" + inheritedPinName(heir) + "/";
    }

    /** The pin of records that a truncation has removed. */
    public static String keptPinName(String id) {
        return KEPT + id;
    }

    /** Such a pin may keep the only copy of records. */
    public static boolean isReserved(String name) {
        return name.startsWith(INHERITED) || isKept(name);
    }

    /** Such a pin is stored twice, because nothing else lists its chunks. */
    public static boolean isKept(String name) {
        return name.startsWith(KEPT);
    }

    /**
     * A copy of a point, which never expires. Its key names the point, so that even a damaged pin tells what it protects.
     *
     * @param createdMs by the store's clock
     * @param hasMetadata if not, it has only {@linkplain Points#pinHeads heads}, from which no cluster can be recovered
     * @param spare whether it is the second copy of a {@linkplain Points#isKept kept} pin
     */
    public record Pin(String name, PointKey point, long createdMs, boolean hasMetadata, boolean spare) {
        public Pin(String name, PointKey point, long createdMs) {
            this(name, point, createdMs, true, false);
        }

        public String path() {
            return (spare ? SPARES : PINS) + "/" + name + "/" + point.path() + (hasMetadata ? "" : HEADS_SUFFIX);
        }

        /** The paths under which it should be stored. */
        public List<String> copies() {
            return isKept(name)
                    ? List.of(path(), new Pin(name, point, createdMs, hasMetadata, !spare).path())
                    : List.of(path());
        }

        /** The cluster whose {@linkplain Points#inheritedPinName inherited} chunks it keeps. */
        public Optional<String> heir() {
            return heirOf(name);
        }

        /** The one cluster that it belongs to. */
        public String owner() {
            return heir().orElse(point.prefix());
        }

        /** Whether the cluster has added it, because its point has offsets that a pinned one has lost. */
        public boolean isCompanion() {
            return name.startsWith(COMPANION);
        }

        /** All pins of a point share their companions. */
        public String companionName() {
            return isCompanion() ? name : COMPANION + point.round();
        }
    }

    /** The directories that may be a cluster's. A foreign one has no points. */
    public List<String> directories() throws BucketException {
        return store.directories().stream()
                .filter(prefix -> !prefix.equals(PINS) && !prefix.equals(SPARES))
                .toList();
    }

    /** As {@link #directories}, with the clusters of which only pinned points are left. */
    public List<String> clusters() throws BucketException {
        return Stream.concat(directories().stream(), pins().stream().map(pin -> pin.point.prefix()))
                .distinct()
                .sorted()
                .toList();
    }

    /** A cluster's points, oldest first. */
    public List<PointKey> list(String prefix) throws BucketException {
        List<PointKey> points = new ArrayList<>();
        store.list(PointKey.directory(prefix), "", entry -> {
            PointKey.parse(entry.key()).ifPresent(points::add);
            return true;
        });
        return points;
    }

    /** As {@link #list}, with the points that only a pin keeps. */
    public List<PointKey> available(String prefix) throws BucketException {
        return Stream.concat(
                        list(prefix).stream(),
                        pinsIn(PINS + "/").stream()
                                .filter(Pin::hasMetadata)
                                .map(Pin::point)
                                .filter(key -> key.prefix().equals(prefix)))
                .distinct()
                .sorted(Comparator.comparingLong(PointKey::round))
                .toList();
    }

    /** Reads the point, or else a pin of it. */
    public Point read(PointKey key) throws BucketException {
        try {
            return Point.load(store, key.path());
        } catch (BucketException e) {
            BucketException failure = e;
            for (Pin pin : e.isLoss() ? pinsOf(key) : List.<Pin>of()) {
                try {
                    return Point.load(store, pin.path());
                } catch (BucketException next) {
                    failure = failure.isLoss() ? next : failure;
                }
            }
            throw failure;
        }
    }

    /**
     * Throws unless one object is at fault. In an emptied bucket or a directory that is not mounted, all objects seem missing, and so do the points.
     *
     * @param prefix the cluster's, which an inherited object does not have
     */
    public void confirmLoss(String prefix, BucketException failure) throws BucketException {
        failure.requireLoss();
        if (failure.kind() == BucketException.Kind.MISSING
                && !hasAny(PointKey.directory(prefix))
                && !hasAny(inheritedPinDirectory(prefix))) {
            throw new BucketException(
                    BucketException.Kind.UNAVAILABLE, "", "this node sees none of the cluster's points");
        }
    }

    private boolean hasAny(String directory) throws BucketException {
        AtomicBoolean found = new AtomicBoolean();
        store.list(directory, "", entry -> {
            found.set(true);
            return false;
        });
        return found.get();
    }

    /** With an entry for each stored copy. */
    public List<Pin> pins() throws BucketException {
        return withSpares("/");
    }

    /** A listing is not atomic, so a single one can miss both a pin and the one that replaces it. */
    public List<Pin> settledPins() throws BucketException {
        List<Pin> pins = pins();
        for (int listings = 1; listings < PIN_LISTINGS_MAX; listings++) {
            List<Pin> previous = pins;
            pins = pins();
            if (pins.equals(previous)) {
                return pins;
            }
        }
        throw new BucketException(BucketException.Kind.UNAVAILABLE, "", "the pins change with every listing");
    }

    private List<Pin> withSpares(String directory) throws BucketException {
        return Stream.concat(pinsIn(PINS + directory).stream(), pinsIn(SPARES + directory).stream())
                .toList();
    }

    private List<Pin> pinsIn(String directory) throws BucketException {
        List<Pin> pins = new ArrayList<>();
        store.list(directory, "", entry -> {
            String[] parts = entry.key().split("/", 3);
            if (parts.length == 3) {
                boolean hasMetadata = !parts[2].endsWith(HEADS_SUFFIX);
                PointKey.parse(parts[2].substring(0, parts[2].length() - (hasMetadata ? 0 : HEADS_SUFFIX.length())))
                        .ifPresent(point -> pins.add(
                                new Pin(parts[1], point, entry.modifiedMs(), hasMetadata, parts[0].equals(SPARES))));
            }
            return true;
        });
        return pins;
    }

    public List<Pin> pins(String prefix) throws BucketException {
        return pins().stream().filter(pin -> pin.point.prefix().equals(prefix)).toList();
    }

    /** One copy of each, and no companions. */
    public List<Pin> userPins(String prefix) throws BucketException {
        Map<Map.Entry<String, PointKey>, Pin> first = new LinkedHashMap<>();
        pins(prefix).forEach(pin -> first.putIfAbsent(Map.entry(pin.name, pin.point), pin));
        return first.values().stream().filter(pin -> !pin.isCompanion()).toList();
    }

    private List<Pin> pinsOf(PointKey key) throws BucketException {
        return pins().stream().filter(pin -> pin.point.equals(key)).toList();
    }

    public List<Pin> pinsNamed(String name) throws BucketException {
        // Each salvaged partition can have a pin. An arbitrary name must not become a path.
        String directory = isReserved(name) && PIN_NAME.matcher(name).matches() ? "/" + name + "/" : "/";
        List<Pin> listed = isKept(name) ? withSpares(directory) : pinsIn(PINS + directory);
        return listed.stream().filter(pin -> pin.name.equals(name)).toList();
    }

    /**
     * A collector deletes a point before it lists the pins. So if the point or an earlier pin of it still exists after this write, the collector
     * sees a pin.
     */
    public void pin(String name, Point point) throws BucketException {
        String path = new Pin(name, point.key(), 0).path();
        List<Pin> earlier = pinsOf(point.key());
        if (earlier.stream().anyMatch(pin -> pin.name.equals(name))) {
            return;
        }
        try {
            point.store(store, path);
            if (earlier.isEmpty() || pinsOf(point.key()).stream().noneMatch(earlier::contains)) {
                store.read(point.key().path(), 0, ByteBuffer.allocate(1));
            }
        } catch (BucketException e) {
            try {
                store.delete(List.of(path));
            } catch (BucketException remains) {
                e.addSuppressed(remains);
            }
            throw e;
        }
    }

    /**
     * Keeps the objects of these heads, which must be parts of the cluster's current ones. No collector takes them before the history has passed.
     * A repeated call only adds a missing copy. A clone of the cluster arrives at the same names, and releases its own pins.
     *
     * @param name a {@linkplain #isReserved reserved} one
     */
    public void pinHeads(String name, BucketState bucket, Map<PartitionId, BucketHead> heads) throws BucketException {
        List<Pin> stored = pinsNamed(name).stream()
                .filter(pin -> pin.point.prefix().equals(bucket.prefix()))
                .toList();
        long nowMs = Math.max(0, Platform.current().wallClock().millis());
        Pin pin = stored.isEmpty()
                ? new Pin(
                        name,
                        new PointKey(bucket.prefix(), bucket.round(), nowMs, name.hashCode(), false),
                        nowMs,
                        false,
                        false)
                : stored.get(0);
        for (String path : pin.copies()) {
            if (stored.stream().map(Pin::path).noneMatch(path::equals)) {
                Point point = stored.isEmpty()
                        ? new Point(
                                pin.point, 0, heads, Map.of(), ByteBuffer.allocate(0), ByteBuffer.allocate(0), Map.of())
                        : read(pin.point);
                point.store(store, path);
            }
        }
    }

    /** The name of a {@linkplain #isKept kept} pin identifies its records, so any pin of that name has them. */
    public Point pinned(String name) throws BucketException {
        List<PointKey> keys =
                pinsNamed(name).stream().map(Pin::point).distinct().toList();
        if (keys.isEmpty()) {
            throw new BucketException(BucketException.Kind.MISSING, PINS + "/" + name, "there is no such pin");
        }
        if (keys.size() > 1 && !isKept(name)) {
            throw new BucketException(
                    BucketException.Kind.MISCONFIGURED,
                    PINS + "/" + name,
                    "several points have a pin of that name, so name the point by its key");
        }
        return read(keys.get(0));
    }

    /** The keys of the cluster's {@linkplain #inheritedPinName pin} and of its {@linkplain Heartbeats heartbeat}. */
    public List<String> inheritedPinKeys(String heir) throws BucketException {
        List<String> keys = new ArrayList<>();
        store.list(inheritedPinDirectory(heir), "", entry -> keys.add(entry.key()));
        return keys;
    }

    public void unpin(String name) throws BucketException {
        store.delete(pinsNamed(name).stream().map(Pin::path).toList());
    }
}
