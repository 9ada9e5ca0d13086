package io.kagami.sim.runtime;

import java.util.EnumMap;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;

/** The probes and thresholds of one simulation. {@link HookRewriter} makes the product call the static methods. */
public final class Hooks {

    private final Map<Probe, BiConsumer<Object, Object>> watchers = new EnumMap<>(Probe.class);
    private final Map<Threshold, Integer> thresholds = new EnumMap<>(Threshold.class);

    private IntUnaryOperator versions = IntUnaryOperator.identity();
    private Supplier<?> stores = () -> null;

    Hooks() {
        // Each start of a node would otherwise allocate the full size.
        lower(Threshold.ARENA_BYTES, 2 << 20);
    }

    /** The watcher gets the method's receiver and its result, or null. It runs in the node's task, so it must not wait or use the node's files. */
    public void watch(Probe probe, BiConsumer<Object, Object> watcher) {
        watchers.merge(probe, watcher, BiConsumer::andThen);
    }

    /** The first value counts. */
    public void lower(Threshold threshold, int value) {
        thresholds.putIfAbsent(threshold, value);
    }

    /** The function replaces the metadata version that a starting node registers. It runs in that node's main task, and may wait. */
    public void replaceVersions(IntUnaryOperator replacement) {
        versions = replacement;
    }

    /** The supplier opens each object store instead of the product, in the calling task. */
    public void replaceStores(Supplier<?> replacement) {
        stores = replacement;
    }

    /** Null if the product is to open its own. */
    public static Object store() {
        Scheduler scheduler = Scheduler.current();
        return scheduler == null ? null : scheduler.hooks().stores.get();
    }

    public static int metadataVersion(int original) {
        Scheduler scheduler = Scheduler.current();
        return scheduler == null ? original : scheduler.hooks().versions.applyAsInt(original);
    }

    public static void onReturn(Object result, Object receiver, Probe probe) {
        Scheduler scheduler = Scheduler.current();
        if (scheduler != null && scheduler.hooks().watchers.containsKey(probe)) {
            scheduler.hooks().watchers.get(probe).accept(receiver, result);
        }
    }

    public static int threshold(int original, Threshold threshold) {
        Scheduler scheduler = Scheduler.current();
        return scheduler == null ? original : scheduler.hooks().thresholds.getOrDefault(threshold, original);
    }
}
