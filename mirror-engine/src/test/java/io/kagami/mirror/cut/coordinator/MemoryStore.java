package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.ports.FailoverStore;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Objects;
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
    int writesLeft = Integer.MAX_VALUE;

    @Override
    public CompletionStage<Map<String, ByteBuffer>> load(String mirror, Table table) {
        return CompletableFuture.completedFuture(new TreeMap<>(rows));
    }

    @Override
    public CompletionStage<Void> write(String mirror, Table table, Map<String, ByteBuffer> changes) {
        long bytes = changes.values().stream()
                .filter(Objects::nonNull)
                .mapToLong(ByteBuffer::remaining)
                .sum();
        if (writesLeft-- <= 0 || bytes > WRITE_BYTES_MAX) {
            return CompletableFuture.failedFuture(new IllegalStateException("refused"));
        }
        lastWritten = Set.copyOf(changes.keySet());
        if (applies) {
            changes.forEach((name, value) -> rows.compute(name, (any, earlier) -> value));
        }
        return confirms
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new IllegalStateException("timed out"));
    }
}
