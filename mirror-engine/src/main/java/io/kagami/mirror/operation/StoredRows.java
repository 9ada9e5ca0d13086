package io.kagami.mirror.operation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.FailoverStore.Table;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * One table of a coordinator's {@link FailoverStore}, in memory. Loads and writes run in order, and a failed write is followed by a load, so the
 * getters show nothing that a successor would not find. Used on the mirror's loop only.
 */
public final class StoredRows<T> {
    private final MirrorContext mirror;
    private final Table table;
    private final Function<T, ByteBuffer> encode;
    private final Function<ByteBuffer, T> decode;
    private final Flow.Gate inOrder;
    private final Map<String, T> rows = new TreeMap<>();
    private boolean loaded;

    public StoredRows(
            MirrorContext mirror, Table table, Function<T, ByteBuffer> encode, Function<ByteBuffer, T> decode) {
        this.mirror = mirror;
        this.table = table;
        this.encode = encode;
        this.decode = decode;
        this.inOrder = new Flow.Gate(mirror.flow(), 1);
    }

    /** Completes when the getters show the outcome of all earlier writes. */
    public CompletableFuture<Void> load() {
        return inOrder.run(this::loadNow);
    }

    private CompletableFuture<Void> loadNow() {
        return loaded
                ? completedFuture(null)
                : mirror.flow()
                        .on(mirror.failovers().load(mirror.name(), table))
                        .thenAccept(stored -> {
                            rows.clear();
                            stored.forEach((name, row) -> rows.put(name, decode.apply(row.duplicate())));
                            loaded = true;
                        });
    }

    public boolean isLoaded() {
        return loaded;
    }

    public Optional<T> get(String name) {
        return Optional.ofNullable(rows.get(name));
    }

    public Map<String, T> all() {
        return Collections.unmodifiableMap(rows);
    }

    /** Stores all rows or none. */
    public CompletableFuture<Void> put(Map<String, T> changed) {
        return write(changed.keySet(), changed);
    }

    public CompletableFuture<Void> remove(Collection<String> names) {
        return write(names, Map.of());
    }

    private CompletableFuture<Void> write(Collection<String> names, Map<String, T> values) {
        Map<String, ByteBuffer> encoded = new TreeMap<>();
        names.forEach(name -> encoded.put(name, values.containsKey(name) ? encode.apply(values.get(name)) : null));
        return encoded.isEmpty()
                ? completedFuture(null)
                : inOrder.run(() -> loadNow().thenCompose(current -> mirror.flow()
                        .on(mirror.failovers().write(mirror.name(), table, encoded))
                        .whenComplete((written, failure) -> {
                            loaded = failure == null;
                            if (loaded) {
                                encoded.keySet()
                                        .forEach(name -> rows.compute(name, (same, earlier) -> values.get(name)));
                            }
                        })));
    }
}
