package io.kagami.mirror.kept;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.kept.SavedFiles.File;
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
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/** The salvage files of deleted mirrors and of no mirror. They have no coordinator, so any node serves them, and they never expire. Thread-safe. */
public final class UnownedFiles {
    private final SavedFiles files;
    private final InstantSource clock;

    public UnownedFiles(BrokerPorts ports, InstantSource clock) {
        this.files = new SavedFiles(ports.cluster(), ports.saved(), ports.ledger());
        this.clock = clock;
    }

    public CompletionStage<ListKeptRecordsResponse> list(TopicRequest request) {
        TopicSelector selector = TopicSelection.selector(request.topics(), request.exclude());
        return files.list(SavedFiles.NO_MIRROR)
                .thenApply(found -> new ListKeptRecordsResponse(
                        (short) 0,
                        null,
                        Rows.of(found.byId().values().stream()
                                .map(File::item)
                                .filter(item -> selector.matches(item.topic()))
                                .map(item -> item.restrict(false, false, null))
                                .toList()),
                        found.gaps()));
    }

    /** Removes the files with these IDs. It can be repeated. */
    public CompletionStage<List<TopicResult>> remove(List<String> ids) {
        return files.list(SavedFiles.NO_MIRROR)
                .thenCompose(found -> Tasks.all(ids.stream()
                        .collect(Collectors.groupingBy(Item::topicOf, TreeMap::new, Collectors.toList()))
                        .entrySet()
                        .stream()
                        .map(topic -> remove(topic.getKey(), topic.getValue(), found))
                        .toList()));
    }

    private CompletableFuture<TopicResult> remove(String topic, List<String> ids, SavedFiles.Listing found) {
        List<File> present =
                ids.stream().map(found.byId()::get).filter(Objects::nonNull).toList();
        if (present.size() < ids.size() && !found.gaps().isEmpty()) {
            return completedFuture(TopicResults.invalidState(topic, found.gaps().get(0)));
        }
        List<Item> items = present.stream().map(File::item).toList();
        CompletableFuture<?> done =
                AcceptanceEntries.write(files.ledger(), SavedFiles.NO_MIRROR, items, false, clock.millis());
        for (File file : present) {
            done = done.thenCompose(previous -> files.remove(file));
        }
        return done.handle((removed, failure) -> failure == null
                ? AcceptanceEntries.result(topic, items)
                : TopicResults.failed(topic, Causes.of(failure)));
    }
}
