package io.kagami.mirror.runtime;

import io.kagami.mirror.ports.SyncedOffsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** What was seen at the source; survives crashes. */
final class SimSynced implements SyncedOffsets {
    private final Map<Key, Long> values = new HashMap<>();
    private final Sim sim;

    SimSynced(Sim sim) {
        this.sim = sim;
    }

    @Override
    public OptionalLong last(String mirror, Key key) {
        return values.containsKey(key) ? OptionalLong.of(values.get(key)) : OptionalLong.empty();
    }

    @Override
    public List<Key> groupKeys(String mirror) {
        return values.keySet().stream().filter(key -> key.group() != null).toList();
    }

    @Override
    public CompletionStage<Void> put(String mirror, Map<Key, Long> seen) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        sim.after(sim.latency(10), () -> {
            values.putAll(seen);
            done.complete(null);
        });
        return done;
    }
}
