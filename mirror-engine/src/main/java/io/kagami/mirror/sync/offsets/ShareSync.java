package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.EndOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceGroups.Offsets;
import io.kagami.mirror.source.SourceShares.Row;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.mirror.sync.core.GroupProblems;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/**
 * Completes what a sync has read of share groups, and counts the records that they would get again. Kafka stores a start offset before it advances
 * it, so that offset alone is behind even for a group that has processed everything. Used on the mirror's loop only.
 */
final class ShareSync {
    private static final int GROUPS_AT_ONCE = 16;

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
        this.flow = mirror.flow();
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

    /**
     * Gives each partition of the share groups an offset or an error, and returns the counts to store.
     *
     * @param draining whether a group that has processed everything may take the end offset
     */
    CompletableFuture<List<GroupFact>> complete(
            Map<String, Offsets> groups, RoundScope scope, boolean draining, GroupProblems problems) {
        List<String> shares = groups.keySet().stream()
                .filter(group -> !groups.get(group).shares().isEmpty())
                .toList();
        if (shares.isEmpty()) {
            return CompletableFuture.completedFuture(List.of());
        }
        finished.keySet().removeIf(synced::isAbsent);
        Stream<PartitionName> partial = shares.stream()
                .flatMap(group -> groups.get(group).shares().entrySet().stream())
                .filter(row -> !row.getValue().whole())
                .map(Map.Entry::getKey);
        return EndOffsets.known(mirror, source, partial)
                .thenCompose(ends -> flow.each(
                                draining ? shares : List.of(),
                                GROUPS_AT_ONCE,
                                group -> prove(group, groups.get(group).shares(), ends, scope, problems))
                        .thenApply(proven -> shares.stream()
                                .flatMap(group -> settle(group, groups.get(group), ends, scope))
                                .toList()));
    }

    /** A lag of 0 that is read after an end offset covers all records below it. While members acknowledge, Kafka's lag can be too low. */
    private CompletableFuture<Void> prove(
            String group,
            Map<PartitionName, Row> rows,
            Map<PartitionName, Long> ends,
            RoundScope scope,
            GroupProblems problems) {
        List<PartitionName> candidates = rows.keySet().stream()
                .filter(at -> mayBeFinished(rows.get(at), ends.get(at)))
                .toList();
        if (candidates.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        return flow.on(source.shares().readIfEmpty(group)).handle((again, failure) -> {
            for (PartitionName at : candidates) {
                if (failure != null) {
                    problems.add(
                            at.topic(),
                            StatusCode.GROUP_SYNC_FAILED.of(
                                    "reason",
                                    "the offset of group " + Printable.of(group) + " for " + at.topic() + "-"
                                            + at.partition() + " cannot be read from the source: "
                                            + Texts.reason(failure)));
                } else if (rows.get(at).equals(again.get(at))) {
                    finished.put(
                            scope.key(group, at),
                            new Finished(rows.get(at).state().startOffset(), ends.get(at)));
                }
            }
            return null;
        });
    }

    private static boolean mayBeFinished(Row row, Long end) {
        return row.state() != null
                && !row.whole()
                && row.lag() == 0
                && end != null
                && end > row.state().startOffset();
    }

    private Stream<GroupFact> settle(String group, Offsets offsets, Map<PartitionName, Long> ends, RoundScope scope) {
        Map<Uuid, Long> repeats = new HashMap<>();
        Set<Uuid> unknown = new HashSet<>();
        offsets.shares().forEach((at, row) -> {
            SyncedOffsets.Key key = scope.key(group, at);
            if (row.error() != Errors.NONE || (!row.whole() && !ends.containsKey(at))) {
                unknown.add(key.topicId());
            }
            if (row.error() == Errors.NONE && !row.whole()) {
                long passed = ends.getOrDefault(at, -1L) - Math.max(0, row.lag());
                long start = start(key, row, passed);
                offsets.committed().put(at, ShareState.at(start).toOffset());
                repeats.merge(key.topicId(), Math.max(0, passed - start), Long::sum);
            } else if (row.state() != null) {
                repeats.putIfAbsent(key.topicId(), 0L);
            } else if (row.error() == Errors.NONE) {
                offsets.errors().put(at, Errors.COORDINATOR_NOT_AVAILABLE); // It was reset between the two requests.
            }
        });
        return repeats.keySet().stream()
                .filter(id -> !unknown.contains(id) && repeats.get(id) != synced.shareRepeats(group, id))
                .map(id -> new GroupFact.ShareRepeats(group, id, repeats.get(id)));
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

    /** The counts are stored, so this does not need the source. */
    List<Notice> notices(Collection<String> topics) {
        Map<String, Long> byGroup = new TreeMap<>();
        synced.notes(topics, GroupFact.ShareRepeats.class)
                .filter(repeats -> repeats.records() > 0
                        && mirror.config().syncs().groups().matches(repeats.group()))
                .forEach(repeats -> byGroup.merge(repeats.group(), repeats.records(), Long::sum));
        return source.shares().notices(byGroup);
    }
}
