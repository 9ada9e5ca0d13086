package io.kagami.sim.bucket;

import io.kagami.broker.bucket.format.PointKey;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.sim.fault.Faults;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/**
 * The one bucket of a simulation. Once it exists, every store that the product opens leads to it. Scenarios change its fields directly. The run fails
 * if a key gets other bytes than it has had.
 */
public final class SimBucket {
    public static final String URL = "file:/bucket";

    public enum Operation {
        PUT,
        READ,
        LIST,
        DELETE
    }

    /** @param key the directory of a listing */
    public record Call(Machine machine, Operation operation, String key) {}

    /** What happens to a call. */
    public enum Result {
        SUCCESS,
        /** It succeeds after seconds. */
        SLOW,
        OUTAGE,
        DENIED,
        THROTTLED,
        /** It times out without an effect. */
        HANG,
        /** It takes effect, and then fails. */
        LOST_RESPONSE,
        /** It fails, and takes effect seconds later. */
        LATE
    }

    record Stored(ByteBuffer bytes, long modifiedMs) {}

    /** Runs in the caller's task before each call. It may wait, or kill the caller. */
    public Function<Call, Result> faults = call -> Result.SUCCESS;

    public int latencyMsMax = 20;

    /** How long a call hangs. */
    public long timeoutMs = 60_000;

    final World world;
    final RandomGenerator random;
    final NavigableMap<String, Stored> objects = new TreeMap<>();

    private final Map<String, Stored> written = new HashMap<>();
    private final List<Consumer<Call>> listeners = new ArrayList<>();

    /** Must be created before the nodes start. */
    public SimBucket(World world) {
        this.world = world;
        this.random = world.scheduler().newRandom();
        world.readEvictedFrom(new SimStore(this, null, written));
        world.scheduler()
                .hooks()
                .replaceStores(() ->
                        new SimStore(this, ((MachineProcess) world.scheduler().process()).machine()));
    }

    /** For the server file. */
    public static Map<String, String> settings(long intervalMs, long historyMs) {
        return Map.of(
                "bucket.url",
                URL,
                "bucket.interval.ms",
                Long.toString(intervalMs),
                "bucket.history.ms",
                Long.toString(historyMs));
    }

    /** A store whose calls take no time and meet no faults, for checks. */
    public ObjectStore view() {
        return new SimStore(this, null);
    }

    /** The listener gets each put and deletion when it has taken effect. It must not wait. */
    public void onChange(Consumer<Call> listener) {
        listeners.add(listener);
    }

    public List<String> keys() {
        return List.copyOf(objects.keySet());
    }

    public long sizeInBytes() {
        return objects.values().stream()
                .mapToLong(object -> object.bytes.limit())
                .sum();
    }

    /** Of all clusters, by prefix and round. */
    public List<PointKey> points() {
        return objects.keySet().stream()
                .flatMap(key -> PointKey.parse(key).stream())
                .toList();
    }

    List<Points.Pin> pins() {
        try {
            return new Points(view()).pins();
        } catch (BucketException e) {
            throw new Violation(Invariant.BUCKET_OBJECTS, "The pins cannot be listed", e);
        }
    }

    /** Makes all that the cluster has written an hour older, which is cheaper than simulating its silence. */
    void age(String prefix) {
        for (Map<String, Stored> map : List.of(objects, written)) {
            map.replaceAll(
                    (key, object) -> key.startsWith(prefix + "/") || key.contains(Points.inheritedPinName(prefix))
                            ? new Stored(object.bytes, object.modifiedMs - TimeUnit.HOURS.toMillis(1))
                            : object);
        }
    }

    /** Waits for a complete point of the world's cluster whose round begins after this call. */
    public PointKey awaitPoint() {
        long index = world.image().index();
        String clusterId = world.image().clusterId();
        Supplier<Optional<PointKey>> found = () -> points().stream()
                .filter(point -> point.prefix().startsWith(clusterId) && point.complete() && point.round() > index)
                .findFirst();
        Violation.require(
                world.scheduler()
                        .awaitUntil(Faults.RECOVERY_MS, () -> found.get().isPresent()),
                Invariant.BUCKET_POINT,
                () -> "No complete point follows " + points());
        return found.get().orElseThrow();
    }

    boolean isIntact(String key) {
        return objects.containsKey(key) && objects.get(key).equals(written.get(key));
    }

    /** Flips one bit. */
    public void corrupt(String key) {
        Stored object = objects.get(key);
        ByteBuffer bytes = concat(List.of(object.bytes));
        int position = random.nextInt(bytes.limit());
        world.note("FAULT", "byte " + position + " of " + key + " is corrupted");
        objects.put(key, new Stored(bytes.put(position, (byte) (bytes.get(position) ^ 1)), object.modifiedMs));
    }

    public void lose(String key) {
        world.note("FAULT", key + " is lost");
        objects.remove(key);
    }

    static ByteBuffer concat(List<ByteBuffer> parts) {
        ByteBuffer all = ByteBuffer.allocate(
                parts.stream().mapToInt(ByteBuffer::remaining).sum());
        parts.forEach(part -> all.put(part.duplicate()));
        return all.flip();
    }

    /** Only a pin's name may be used again, after its deletion. */
    void put(Call call, ByteBuffer bytes) {
        Stored stored = new Stored(bytes, Machine.EPOCH_MS + world.scheduler().nowMs());
        Stored before = written.put(call.key, stored);
        if (before != null && !before.bytes.equals(bytes) && (objects.containsKey(call.key) || !isPin(call.key))) {
            world.scheduler().fail(new Violation(Invariant.BUCKET_OBJECTS, call + " changes an object", null));
        }
        objects.put(call.key, stored);
        changed(call);
    }

    static boolean isPin(String key) {
        return key.startsWith("pins/") || key.startsWith("spare-pins/");
    }

    void delete(Call call) {
        objects.remove(call.key);
        changed(call);
    }

    private void changed(Call call) {
        world.scheduler().trace().mix(call.key.hashCode());
        world.note(call.machine, call.operation + " " + call.key);
        try {
            listeners.forEach(listener -> listener.accept(call));
        } catch (RuntimeException | AssertionError e) {
            // The product would handle the exception.
            world.scheduler().fail(e);
        }
    }
}
