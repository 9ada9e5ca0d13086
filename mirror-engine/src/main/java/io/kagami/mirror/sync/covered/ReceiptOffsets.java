package io.kagami.mirror.sync.covered;

import io.kagami.mirror.loop.Pending;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.covered.GroupComparison.Row;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads the group offsets for receipts. A comparison asks every partition of {@code __consumer_offsets}, so the topics that arrive during one
 * share the next. Used on the mirror's loop only.
 */
public final class ReceiptOffsets {

    private final Function<Collection<LocalTopic>, CompletableFuture<List<Row>>> comparison;
    private final List<Pending<LocalTopic, List<Row>>> waiting = new ArrayList<>();
    private final Executor loop;
    private boolean running;

    public ReceiptOffsets(Function<Collection<LocalTopic>, CompletableFuture<List<Row>>> comparison, Executor loop) {
        this.loop = loop;
        this.comparison = comparison;
    }

    public CompletableFuture<List<Row>> read(LocalTopic topic) {
        if (waiting.isEmpty()) {
            loop.execute(this::next);
        }
        return Pending.enqueue(topic, waiting::add);
    }

    private void next() {
        if (running || waiting.isEmpty()) {
            return;
        }
        running = true;
        List<Pending<LocalTopic, List<Row>>> requests = List.copyOf(waiting);
        waiting.clear();
        CompletableFuture<Map<String, List<Row>>> byTopic = comparison
                .apply(Pending.requests(requests))
                .whenComplete((rows, failure) -> {
                    running = false;
                    loop.execute(this::next);
                })
                .thenApply(rows -> rows.stream()
                        .collect(Collectors.groupingBy(row -> row.at().topic())));
        Pending.serve(requests, byTopic, (rows, topic) -> rows.getOrDefault(topic.name(), List.of()));
    }
}
