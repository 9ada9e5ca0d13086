package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.group.GroupPosition;
import io.kagami.mirror.core.group.ShareState;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceGroups.Offsets;
import io.kagami.mirror.source.SourceKey;
import io.kagami.mirror.source.SourceShares.Row;
import io.kagami.protocol.status.Notice;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Completes what a sync has read of share groups, and counts the records that they would get again. Kafka stores a start offset before it advances
 * it, so that offset alone is behind even for a group that has processed everything. Used on the mirror's loop only.
 */
final class ShareSync {
    private static final int GROUPS_AT_ONCE = 16;

    /** The stored value for no repeats. */
    static final long NONE = -1;

    /** It is added to a stored count, because {@link UnsupportedGroups} stores 0 and 1 under the same key. */
    private static final long COUNT_BASE = 1;

    /** Gets each offset of a share group that a round has read. */
    interface Listener {
        void onOffset(String group, PartitionName at, GroupPosition value);
    }

    /** The group has processed everything from {@code start} to {@code end}. */
    private record Finished(long start, long end) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncedGroups synced;
    private final Flow flow;
    private final List<Listener> listeners = new ArrayList<>();

    /** What a drain has proven, so that its ordinary rounds do not go back. */
    private final Map<SyncedOffsets.Key, Finished> finished = new HashMap<>();

    ShareSync(MirrorContext mirror, SourceCluster source, SyncedGroups synced) {
        this.mirror = mirror;
        this.source = source;
        this.synced = synced;
        this.flow = new Flow(mirror.executor());
    }

    void addListener(Listener listener) {
        listeners.add(listener);
    }

    void removeListener(Listener listener) {
        listeners.remove(listener);
    }

    void onOffset(String group, PartitionName at, GroupPosition value) {
        listeners.forEach(listener -> listener.onOffset(group, at, value));
    }

    /** The source's state with what the group has acknowledged on the destination. Empty if the destination has it already. */
    static Optional<ShareState> merge(ShareState present, ShareState read) {
        return Optional.of(present.isLocalProgress() ? present.plus(read) : read)
                .filter(next -> next.startOffset() != present.startOffset()
                        || !next.ranges().equals(present.ranges()));
    }

    /**
     * Gives each partition of the share groups an offset or an error. {@code done} also runs after a failure.
     *
     * @param draining whether a group that has processed everything may take the end offset
     */
    void complete(
            Map<String, Offsets> groups,
            Map<String, Uuid> topicIds,
            boolean draining,
            Consumer<Throwable> failed,
            Runnable done) {
        List<String> shares = groups.keySet().stream()
                .filter(group -> !groups.get(group).shares().isEmpty())
                .toList();
        if (shares.isEmpty()) {
            done.run();
            return;
        }
        finished.keySet().removeIf(synced::isAbsent);
        Map<SyncedOffsets.Key, Long> repeats = new HashMap<>();
        Runnable store = () -> {
            repeats.entrySet().removeIf(each -> each.getValue() == 0 && !hasRepeats(mirror, each.getKey()));
            repeats.replaceAll((key, count) -> count == 0 ? NONE : count + COUNT_BASE);
            synced.put(repeats, failed, done);
        };
        mirror.onLoop(
                ends(shares.stream()
                                .flatMap(group -> groups.get(group).shares().entrySet().stream())
                                .filter(row -> !row.getValue().whole())
                                .map(Map.Entry::getKey))
                        .thenCompose(ends -> flow.each(shares, GROUPS_AT_ONCE, group -> prove(
                                        group, groups.get(group), ends, topicIds, draining)
                                .thenRun(() -> settle(group, groups.get(group), ends, topicIds, repeats)))),
                all -> store.run(),
                failure -> {
                    failed.accept(failure);
                    groups.keySet().removeAll(new HashSet<>(shares));
                    done.run();
                });
    }

    /** Lacks the partitions whose end offset is not known. */
    private CompletableFuture<Map<PartitionName, Long>> ends(Stream<PartitionName> partitions) {
        List<SourceKey> keys = partitions
                .distinct()
                .flatMap(at ->
                        mirror.cluster().topic(at.topic()).map(topic -> SourceKey.of(topic, at.partition())).stream())
                .toList();
        return Stages.of(result -> EndOffsets.read(source, keys, read -> {
            Map<PartitionName, Long> ends = new HashMap<>();
            read.forEach((key, end) -> ends.compute(
                    new PartitionName(key.topic(), key.partition()),
                    (at, none) -> end.offset() < 0 ? null : end.offset()));
            result.complete(ends);
        }));
    }

    /** A lag of 0 that is read after an end offset covers all records below it. While members acknowledge, Kafka's lag can be too low. */
    private CompletableFuture<Void> prove(
            String group,
            Offsets offsets,
            Map<PartitionName, Long> ends,
            Map<String, Uuid> topicIds,
            boolean draining) {
        if (!draining
                || offsets.shares().entrySet().stream()
                        .noneMatch(row -> mayBeFinished(row.getValue(), ends.get(row.getKey())))) {
            return CompletableFuture.completedFuture(null);
        }
        return source.shares().readIfEmpty(group).thenAccept(again -> offsets.shares()
                .forEach((at, row) -> {
                    if (mayBeFinished(row, ends.get(at)) && row.equals(again.get(at))) {
                        finished.put(
                                new SyncedOffsets.Key(group, topicIds.get(at.topic()), at.partition()),
                                new Finished(row.state().startOffset(), ends.get(at)));
                    }
                }));
    }

    private static boolean mayBeFinished(Row row, Long end) {
        return row.state() != null
                && !row.whole()
                && row.lag() == 0
                && end != null
                && end > row.state().startOffset();
    }

    private void settle(
            String group,
            Offsets offsets,
            Map<PartitionName, Long> ends,
            Map<String, Uuid> topicIds,
            Map<SyncedOffsets.Key, Long> repeats) {
        Set<SyncedOffsets.Key> unknown = new HashSet<>();
        offsets.shares().forEach((at, row) -> {
            SyncedOffsets.Key key = new SyncedOffsets.Key(group, topicIds.get(at.topic()), at.partition());
            SyncedOffsets.Key total = SyncedOffsets.Key.ofShareRepeats(group, key.topicId());
            if (row.error() != Errors.NONE || (!row.whole() && !ends.containsKey(at))) {
                unknown.add(total);
            }
            if (row.error() == Errors.NONE && !row.whole()) {
                long passed = ends.getOrDefault(at, -1L) - Math.max(0, row.lag());
                long start = start(key, row, passed);
                offsets.committed().put(at, ShareState.at(start).toOffset());
                repeats.merge(total, Math.max(0, passed - start), Long::sum);
            } else if (row.state() != null) {
                repeats.putIfAbsent(total, 0L);
            } else if (row.error() == Errors.NONE) {
                offsets.errors().put(at, Errors.COORDINATOR_NOT_AVAILABLE); // It was reset between the two requests.
            }
        });
        repeats.keySet().removeAll(unknown);
    }

    /**
     * Kafka stores no start offset until the first acknowledgement, although the group may have begun to read, so it must start at the log start. It
     * also shows none while its share coordinator is unavailable, so a known one stays.
     */
    private long start(SyncedOffsets.Key key, Row row, long passed) {
        if (row.state() == null) {
            return synced.isAbsent(key) ? 0 : synced.get(key).sourceOffset();
        }
        Finished proven = finished.get(key);
        if (proven != null && proven.start() == row.state().startOffset() && passed >= proven.end()) {
            return proven.end();
        }
        finished.remove(key);
        return row.state().startOffset();
    }

    static boolean hasRepeats(MirrorContext mirror, SyncedOffsets.Key key) {
        return repeats(mirror, key) > 0;
    }

    private static long repeats(MirrorContext mirror, SyncedOffsets.Key key) {
        return Math.max(0, mirror.synced().last(mirror.name(), key).orElse(NONE) - COUNT_BASE);
    }

    /** The counts are stored, so this does not need the source. */
    List<Notice> notices(Collection<String> topics) {
        Map<String, Long> byGroup = new TreeMap<>();
        for (String name : topics) {
            mirror.cluster().topic(name).ifPresent(topic -> synced.groupsOf(List.of(name))
                    .forEach(group -> {
                        long count = repeats(mirror, SyncedOffsets.Key.ofShareRepeats(group, topic.topicId()));
                        if (count > 0 && mirror.config().syncs().groups().matches(group)) {
                            byGroup.merge(group, count, Long::sum);
                        }
                    }));
        }
        return source.shares().notices(byGroup);
    }
}
