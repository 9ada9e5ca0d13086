package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.kept.SavedItems.Saved;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.kept.core.Rows;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.operation.TopicSelection;
import io.kagami.mirror.ports.BrokerPorts;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorMessages.ListKeptRecordsResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.platform.Tasks;
import java.time.InstantSource;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** The ranges and files of deleted mirrors and of no mirror. They have no coordinator, so any node serves them, and they never expire. Thread-safe. */
public final class UnownedItems {
    private final SavedItems files;
    private final InstantSource clock;

    public UnownedItems(BrokerPorts ports, InstantSource clock) {
        this.files = new SavedItems(ports.cluster(), ports.saved(), ports.ledger());
        this.clock = clock;
    }

    public CompletionStage<ListKeptRecordsResponse> list(TopicRequest request) {
        TopicSelector selector = TopicSelection.selector(request.topics(), request.exclude());
        return files.list(SavedItems.NO_MIRROR)
                .thenApply(found -> new ListKeptRecordsResponse(
                        (short) 0,
                        null,
                        Rows.of(found.byId().values().stream()
                                .map(Saved::item)
                                .filter(item -> selector.matches(item.topic()))
                                .map(item -> item.restrict(false, false, null))
                                .toList()),
                        found.gaps()));
    }

    /** Removes the items with these IDs. It can be repeated. */
    public CompletionStage<List<TopicResult>> remove(List<String> ids) {
        return files.list(SavedItems.NO_MIRROR)
                .thenCompose(found -> Tasks.all(ids.stream()
                        .collect(Collectors.groupingBy(Item::topicOf, TreeMap::new, Collectors.toList()))
                        .entrySet()
                        .stream()
                        .map(topic -> remove(topic.getKey(), topic.getValue(), found))
                        .toList()));
    }

    private CompletableFuture<TopicResult> remove(String topic, List<String> ids, SavedItems.Listing found) {
        List<Saved> present =
                ids.stream().flatMap(id -> found.find(id).stream()).toList();
        if (present.size() < ids.size() && !found.gaps().isEmpty()) {
            return completedFuture(TopicResults.invalidState(topic, found.gaps().get(0)));
        }
        List<Item> items = present.stream().map(Saved::item).toList();
        CompletableFuture<?> done =
                AcceptanceEntries.write(files.ledger(), SavedItems.NO_MIRROR, items, false, clock.millis());
        for (Saved file : present) {
            done = done.thenCompose(previous -> files.remove(file));
        }
        return done.handle((removed, failure) -> failure == null
                ? AcceptanceEntries.result(topic, items, 0)
                : TopicResults.failed(topic, Causes.of(failure)));
    }
}
