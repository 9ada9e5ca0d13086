package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.peer.LeaderCalls.Commit;
import io.kagami.mirror.peer.LeaderCalls.CommitResult;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.admin.Batches;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects offsets of many groups and commits them on the destination. Used once, on the mirror's loop only. */
public final class OffsetCommits {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetCommits.class);
    private static final int OFFSETS_PER_COMMIT = 500;
    private static final int COMMITS_IN_FLIGHT = 500;
    private static final int TEXT_BYTES_PER_COMMIT = 1 << 20;
    private static final int TEXT_BYTES_IN_FLIGHT = 8 << 20;

    public record Failure(String group, String topic, Notice notice) {}

    /** A commit covers one topic, so that its failure affects no other. */
    private record Target(String group, String topic) {}

    private record Entry(String group, FencedOffset change, Consumer<Boolean> applied) {
        /** Each offset's record repeats the group ID. */
        int textBytes() {
            return LongNames.bytes(group) + LongNames.bytes(change.original().metadata());
        }
    }

    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final Map<Target, List<Entry>> entries = new LinkedHashMap<>();
    private final List<SyncedOffsets.Key> refused = new ArrayList<>();
    private final List<Failure> failures = new ArrayList<>();
    private int count;

    public OffsetCommits(MirrorContext mirror, PartitionLeaders leaders) {
        this.mirror = mirror;
        this.leaders = leaders;
    }

    /** @param applied gets false if the group or the partition changed in the meantime; not called if the commit fails */
    public void add(String group, FencedOffset change, Consumer<Boolean> applied) {
        entries.computeIfAbsent(new Target(group, change.partition().topic()), target -> new ArrayList<>())
                .add(new Entry(group, change, applied));
        count++;
    }

    /**
     * As {@link #run()}, for any number of offsets. It commits them whenever enough have been added, and keeps only the last failure of each topic.
     *
     * @param decide may {@link #add} offsets
     */
    public <T> CompletableFuture<List<Failure>> run(Iterator<T> items, Consumer<T> decide) {
        Map<String, Failure> byTopic = new LinkedHashMap<>();
        return mirror.flow()
                .iterate(items, rest -> !rest.hasNext(), rest -> {
                    while (rest.hasNext() && count < mirror.options().offsetsAtOnce()) {
                        decide.accept(rest.next());
                    }
                    return run().thenApply(some -> {
                        some.forEach(failure -> byTopic.put(failure.topic(), failure));
                        failures.clear();
                        return rest;
                    });
                })
                .thenApply(done -> List.copyOf(byTopic.values()));
    }

    /** Completes on the loop, with the commits that have failed. */
    public CompletableFuture<List<Failure>> run() {
        List<List<Entry>> commits = entries.values().stream()
                .flatMap(
                        all -> Batches.split(all, OFFSETS_PER_COMMIT, TEXT_BYTES_PER_COMMIT, Entry::textBytes).stream())
                .toList();
        List<List<List<Entry>>> batches = Batches.split(
                commits,
                COMMITS_IN_FLIGHT,
                TEXT_BYTES_IN_FLIGHT,
                commit -> commit.stream().mapToInt(Entry::textBytes).sum());
        entries.clear();
        count = 0;
        return mirror.flow().each(batches, 1, this::send).thenApply(sent -> failures);
    }

    private CompletableFuture<Void> send(List<List<Entry>> batch) {
        List<Commit> requests = batch.stream().map(OffsetCommits::request).toList();
        return leaders.commit(requests).thenAccept(results -> {
            for (int i = 0; i < batch.size(); i++) {
                onResult(batch.get(i), results.get(i));
            }
        });
    }

    /** After {@link #run}, the new offsets of the commits for which a group coordinator had no room. */
    public List<SyncedOffsets.Key> refused() {
        return refused;
    }

    private static Commit request(List<Entry> commit) {
        return new Commit(
                commit.get(0).group(), commit.stream().map(Entry::change).toList());
    }

    private void onResult(List<Entry> commit, CommitResult result) {
        if (result.error() == null) {
            mirror.meters().groupOffsets(result.applied().size());
            commit.forEach(entry ->
                    report(entry, result.applied().contains(entry.change().at())));
        } else {
            Entry first = commit.get(0);
            commit.stream()
                    .map(Entry::change)
                    .filter(change -> result.noRoom()
                            && change.expected() < 0
                            && !result.applied().contains(change.at()))
                    .map(FencedOffset::partition)
                    .forEach(id -> refused.add(new SyncedOffsets.Key(first.group(), id.topicId(), id.partition())));
            failures.add(new Failure(
                    first.group(),
                    first.change().partition().topic(),
                    StatusCode.GROUP_SYNC_FAILED.of(
                            "reason",
                            "the offsets of group " + Printable.of(first.group()) + " could not be committed locally: "
                                    + result.error())));
        }
    }

    private void report(Entry entry, boolean applied) {
        if (applied && entry.change().offset() < entry.change().expected()) {
            LOG.atInfo()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("group", Printable.logValue(entry.group()))
                    .addKeyValue("topic", entry.change().partition().topic())
                    .addKeyValue("partition", entry.change().partition().partition())
                    .addKeyValue("from", entry.change().expected())
                    .addKeyValue("to", entry.change().offset())
                    .log("Rewound a committed offset");
        }
        entry.applied().accept(applied);
    }
}
