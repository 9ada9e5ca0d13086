package io.kagami.sim.bucket;

import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.BucketException.Kind;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.sim.bucket.SimBucket.Call;
import io.kagami.sim.bucket.SimBucket.Operation;
import io.kagami.sim.bucket.SimBucket.Result;
import io.kagami.sim.runtime.Killed;
import io.kagami.sim.runtime.Scheduler;
import io.kagami.sim.runtime.Strand;
import io.kagami.sim.world.Machine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** One client of the {@link SimBucket}. A request that has been sent takes effect even if its process is killed. */
final class SimStore implements ObjectStore {
    /** So few that the bucket changes between the pages of a listing. */
    private static final int PAGE_KEYS = 40;

    private static final int SLOW_MS_MAX = 4_000;
    private static final int LATE_MS_MAX = 15_000;

    private final SimBucket bucket;
    private final Scheduler scheduler;
    private final Machine machine;
    private final Map<String, SimBucket.Stored> readable;
    private final List<Runnable> waiting = new ArrayList<>();
    private boolean closed;

    /** @param machine null for a store without latency and faults */
    SimStore(SimBucket bucket, Machine machine) {
        this(bucket, machine, bucket.objects);
    }

    SimStore(SimBucket bucket, Machine machine, Map<String, SimBucket.Stored> readable) {
        this.readable = readable;
        this.bucket = bucket;
        this.scheduler = bucket.world.scheduler();
        this.machine = machine;
    }

    @Override
    public void put(String key, List<ByteBuffer> parts) throws BucketException {
        Call call = new Call(machine, Operation.PUT, key);
        ByteBuffer bytes = SimBucket.concat(parts);
        send(call, () -> bucket.put(call, bytes));
    }

    @Override
    public ByteBuffer get(String key) throws BucketException {
        return SimBucket.concat(List.of(fetch(key)));
    }

    @Override
    public void read(String key, long position, ByteBuffer target) throws BucketException {
        ByteBuffer bytes = fetch(key);
        if (position + target.remaining() > bytes.limit()) {
            throw new BucketException(Kind.DAMAGED, key, "it is too short");
        }
        target.put(bytes.slice((int) position, target.remaining()));
    }

    private ByteBuffer fetch(String key) throws BucketException {
        return query(Operation.READ, key, () -> Optional.ofNullable(readable.get(key)))
                .orElseThrow(() -> new BucketException(Kind.MISSING, key, "no such object"))
                .bytes();
    }

    @Override
    public void list(String directory, String afterKey, Predicate<Entry> visitor) throws BucketException {
        List<Entry> page =
                query(Operation.LIST, directory, () -> bucket.objects.tailMap(afterKey, false).entrySet().stream()
                        .filter(object -> object.getKey().startsWith(directory))
                        .limit(PAGE_KEYS)
                        .map(object -> new Entry(
                                object.getKey(),
                                object.getValue().bytes().limit(),
                                object.getValue().modifiedMs()))
                        .toList());
        if (page.stream().allMatch(visitor) && page.size() == PAGE_KEYS) {
            list(directory, page.get(PAGE_KEYS - 1).key(), visitor);
        }
    }

    @Override
    public List<String> directories() throws BucketException {
        return query(Operation.LIST, "", () -> bucket.keys().stream()
                .filter(key -> key.contains("/"))
                .map(key -> key.substring(0, key.indexOf('/')))
                .distinct()
                .toList());
    }

    /** In two requests with random halves, because the contract promises no order. */
    @Override
    public void delete(List<String> keys) throws BucketException {
        for (List<Call> calls : keys.stream()
                .map(key -> new Call(machine, Operation.DELETE, key))
                .collect(Collectors.partitioningBy(call -> bucket.random.nextBoolean()))
                .values()) {
            if (!calls.isEmpty()) {
                send(calls.get(0), () -> calls.forEach(bucket::delete));
            }
        }
    }

    @Override
    public void close() {
        closed = true;
        waiting.forEach(Runnable::run);
    }

    private <T> T query(Operation operation, String key, Supplier<T> read) throws BucketException {
        AtomicReference<T> result = new AtomicReference<>();
        send(new Call(machine, operation, key), () -> result.set(read.get()));
        return result.get();
    }

    private void send(Call call, Runnable effect) throws BucketException {
        if (machine == null) {
            effect.run();
            return;
        }
        Result result = bucket.faults.apply(call);
        if (!scheduler.process().alive()) {
            throw new Killed();
        }
        requireOpen(call);
        int latencyMs = 1 + bucket.random.nextInt(result == Result.SLOW ? SLOW_MS_MAX : bucket.latencyMsMax);
        if (result == Result.LATE) {
            scheduler.after(bucket.random.nextInt(LATE_MS_MAX), effect);
        } else if (result == Result.SUCCESS || result == Result.SLOW || result == Result.LOST_RESPONSE) {
            scheduler.after(bucket.random.nextInt(latencyMs), effect);
        }
        await(result == Result.HANG ? bucket.timeoutMs : latencyMs);
        requireOpen(call);
        if (result != Result.SUCCESS && result != Result.SLOW) {
            Kind kind =
                    switch (result) {
                        case DENIED -> Kind.DENIED;
                        case THROTTLED -> Kind.THROTTLED;
                        default -> Kind.UNAVAILABLE;
                    };
            throw new BucketException(kind, call.key(), "simulated " + result);
        }
    }

    private void await(long ms) {
        List<Runnable> own = new ArrayList<>();
        scheduler.await(Strand.Wait.DISK, TimeUnit.MILLISECONDS.toNanos(ms), wake -> {
            own.add(wake);
            waiting.add(wake);
        });
        waiting.removeAll(own);
    }

    private void requireOpen(Call call) throws BucketException {
        if (closed) {
            throw new BucketException(Kind.UNAVAILABLE, call.key(), "the store is closed");
        }
    }
}
