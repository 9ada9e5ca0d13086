package io.kagami.mirror.sync.covered;

import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.sync.covered.GroupComparison.Row;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Reads the group offsets for receipts. A comparison asks every partition of {@code __consumer_offsets}, so the topics that arrive during one
 * share the next. Used on the mirror's loop only.
 */
public final class ReceiptOffsets {
    private record Request(LocalTopic topic, Consumer<List<Row>> done) {}

    private final BiConsumer<Collection<LocalTopic>, Consumer<List<Row>>> comparison;
    private final List<Request> waiting = new ArrayList<>();
    private final Executor loop;
    private boolean running;

    /** @param comparison must always call its consumer */
    public ReceiptOffsets(BiConsumer<Collection<LocalTopic>, Consumer<List<Row>>> comparison, Executor loop) {
        this.loop = loop;
        this.comparison = comparison;
    }

    public void read(LocalTopic topic, Consumer<List<Row>> done) {
        waiting.add(new Request(topic, done));
        if (waiting.size() == 1) {
            loop.execute(this::next);
        }
    }

    private void next() {
        if (running || waiting.isEmpty()) {
            return;
        }
        running = true;
        List<Request> requests = List.copyOf(waiting);
        waiting.clear();
        comparison.accept(requests.stream().map(Request::topic).toList(), rows -> {
            running = false;
            Map<String, List<Row>> byTopic =
                    rows.stream().collect(Collectors.groupingBy(row -> row.at().topic()));
            // A task for each, so that one that throws does not drop the others.
            requests.forEach(request -> loop.execute(() ->
                    request.done().accept(byTopic.getOrDefault(request.topic().name(), List.of()))));
            loop.execute(this::next);
        });
    }
}
