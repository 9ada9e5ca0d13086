package io.kagami.mirror.failover.tail;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.FailoverStore.Table;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.Uuid;

/** Keeps a mirror's tails for its next coordinator. Before format version 9 they stay in memory. Used on the mirror's loop only. */
final class StoredTails {
    private static final int ROWS_PER_WRITE = 2_000;

    private record Key(Uuid topicId, int partition) {}

    private final MirrorContext mirror;
    private final Flow flow;
    private final Flow.Gate inOrder;
    private final Map<Uuid, Map<Integer, Tail>> tails = new LinkedHashMap<>();
    private final Set<Key> changed = new LinkedHashSet<>();
    private boolean loaded;

    StoredTails(MirrorContext mirror) {
        this.mirror = mirror;
        this.flow = mirror.flow();
        this.inOrder = new Flow.Gate(flow, 1);
    }

    /** Must have completed before the first change. */
    CompletableFuture<Void> load() {
        return loaded
                ? CompletableFuture.completedFuture(null)
                : flow.on(mirror.failovers().load(mirror.name(), Table.TAILS)).thenAccept(rows -> {
                    if (!loaded) {
                        rows.forEach(this::read);
                        loaded = true;
                    }
                });
    }

    private void read(String name, ByteBuffer row) {
        int slash = name.indexOf('/');
        tails.computeIfAbsent(Uuid.fromString(name.substring(0, slash)), id -> new TreeMap<>())
                .put(Integer.valueOf(name.substring(slash + 1)), Tail.decode(row));
    }

    /** The tails of the topic's last stop, by partition. */
    Map<Integer, Tail> of(LocalTopic topic) {
        Map<Integer, Tail> current = new TreeMap<>(tails.getOrDefault(topic.topicId(), Map.of()));
        current.values().removeIf(tail -> tail.stopId() != topic.desiredIndex());
        return current;
    }

    /** The result can be that of an earlier stop, or null. */
    Tail get(Uuid topicId, int partition) {
        return tails.getOrDefault(topicId, Map.of()).get(partition);
    }

    void put(Uuid topicId, int partition, Tail tail) {
        if (!tail.equals(tails.computeIfAbsent(topicId, id -> new TreeMap<>()).put(partition, tail))) {
            changed.add(new Key(topicId, partition));
        }
    }

    void removeIf(Predicate<Uuid> topicIds) {
        for (Uuid id : tails.keySet().stream().filter(topicIds).toList()) {
            tails.remove(id).keySet().forEach(partition -> changed.add(new Key(id, partition)));
        }
    }

    /** Completes when all earlier changes are stored. After a failure, the next call writes them again. */
    CompletableFuture<Void> flush() {
        return inOrder.run(() -> {
            CompletableFuture<Void> written = CompletableFuture.completedFuture(null);
            for (int rows = changed.size(); rows > 0; rows -= ROWS_PER_WRITE) {
                written = written.thenCompose(before -> writeOldest());
            }
            return written;
        });
    }

    private CompletableFuture<Void> writeOldest() {
        List<Key> keys = changed.stream().limit(ROWS_PER_WRITE).toList();
        Map<String, ByteBuffer> rows = new LinkedHashMap<>();
        for (Key key : keys) {
            Tail tail = get(key.topicId(), key.partition());
            rows.put(key.topicId() + "/" + key.partition(), tail == null ? null : tail.encode());
            changed.remove(key);
        }
        return flow.on(mirror.failovers().write(mirror.name(), Table.TAILS, rows))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        changed.addAll(keys);
                    }
                });
    }
}
