package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.ports.FailoverStore;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A store whose writes can fail before or after they have taken effect. */
final class MemoryStore implements FailoverStore {
    final Map<String, ByteBuffer> rows = new TreeMap<>();
    Set<String> lastWritten = Set.of();
    boolean applies = true;
    boolean confirms = true;

    @Override
    public CompletionStage<Map<String, ByteBuffer>> load(String mirror, Table table) {
        return CompletableFuture.completedFuture(new TreeMap<>(rows));
    }

    @Override
    public CompletionStage<Void> write(String mirror, Table table, Map<String, ByteBuffer> changes) {
        lastWritten = Set.copyOf(changes.keySet());
        if (applies) {
            changes.forEach((name, value) -> rows.compute(name, (any, earlier) -> value));
        }
        return confirms
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new IllegalStateException("timed out"));
    }
}
