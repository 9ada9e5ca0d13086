package io.kagami.broker.bucket.collect;

import io.kagami.broker.bucket.collect.References.Fault;
import io.kagami.broker.bucket.collect.References.Use;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PartitionId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The ranges of the heads whose objects are lost. A range has healed once it consists of objects from later rounds than the lost one's, so
 * ranges can be merged. Thread-safe.
 */
final class LostRanges {
    private static final int PER_PARTITION_MAX = 8;

    private final Map<PartitionId, List<Fault>> faults = new TreeMap<>();

    /** Returns false if it only extends a known range. */
    synchronized boolean add(Fault fault) {
        List<Fault> known = faults.computeIfAbsent(fault.use().partition(), any -> new ArrayList<>());
        Optional<Fault> neighbor = known.stream()
                .min(Comparator.comparingLong(other -> fault.use().distanceTo(other.use())))
                .filter(other -> fault.use().distanceTo(other.use()) <= 0 || known.size() >= PER_PARTITION_MAX);
        neighbor.ifPresent(known::remove);
        known.add(neighbor.map(other -> merge(fault, other)).orElse(fault));
        return neighbor.isEmpty();
    }

    private static Fault merge(Fault one, Fault other) {
        Fault newer = one.key().round() > other.key().round() ? one : other;
        long start = Math.min(one.use().startOffset(), other.use().startOffset());
        long end = Math.max(one.use().endOffset(), other.use().endOffset());
        return new Fault(new Use(one.use().partition(), start, end), newer.key(), newer.cause());
    }

    synchronized List<Fault> all() {
        return faults.values().stream().flatMap(List::stream).toList();
    }

    synchronized boolean isEmpty() {
        return faults.isEmpty();
    }

    /** Drops what has healed, and returns the rest. */
    List<Fault> review(ObjectStore store, Function<PartitionId, BucketHead> current) throws BucketException {
        Map<PartitionId, List<Fault>> before = all().stream()
                .collect(Collectors.groupingBy(fault -> fault.use().partition()));
        Map<PartitionId, BucketHead> heads = new TreeMap<>();
        before.keySet().forEach(partition -> heads.put(partition, current.apply(partition)));
        LostRanges remaining = new LostRanges();
        BiConsumer<ObjectKey, Use> keepIfOld = (key, use) -> before.get(use.partition()).stream()
                .filter(fault -> key.round() <= fault.key().round() && use.distanceTo(fault.use()) < 0)
                .forEach(fault -> remaining.add(new Fault(use, fault.key(), fault.cause())));
        References.walk(store, heads, new References.Visitor() {
            @Override
            public void onBatches(ObjectRef object, List<Use> uses) {
                uses.forEach(use -> keepIfOld.accept(object.key(), use));
            }

            @Override
            public void onUnreadable(Fault fault) {
                remaining.add(fault);
            }
        });
        synchronized (this) {
            before.forEach((partition, reviewed) -> faults.get(partition).removeAll(reviewed));
            faults.values().removeIf(List::isEmpty);
            remaining.all().forEach(this::add);
        }
        return remaining.all();
    }
}
