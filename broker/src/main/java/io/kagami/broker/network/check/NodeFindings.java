package io.kagami.broker.network.check;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/** The sources of this node's findings. Thread-safe. */
public final class NodeFindings {
    private final List<Supplier<List<NodeFinding>>> sources = new CopyOnWriteArrayList<>();

    /** @param source is called at each check, on any thread, and must not block */
    public void add(Supplier<List<NodeFinding>> source) {
        sources.add(source);
    }

    List<NodeFinding> all() {
        return sources.stream().flatMap(source -> source.get().stream()).toList();
    }
}
