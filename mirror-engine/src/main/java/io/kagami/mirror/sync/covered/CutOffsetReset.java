package io.kagami.mirror.sync.covered;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.group.GroupPosition;
import io.kagami.mirror.core.group.GroupRules;
import io.kagami.mirror.core.group.SyncedOffset;
import io.kagami.mirror.core.group.SyncedOffset.State;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.LocalGroups.Change;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.offsets.OffsetCommits;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.protocol.Printable;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Gives the groups the offsets that they had at a consistent cut, even backwards. Unlike {@link OffsetClamp}, it fails unless all of them are on disk.
 * Used once, on the mirror's loop only.
 */
public final class CutOffsetReset {
    private record Row(String group, String topic) {}

    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Flow flow;
    private final OffsetCommits commits;
    private final Map<Row, GroupOffsets> cut = new HashMap<>();
    private final Predicate<MirrorPartition> isNew;
    private final Map<String, Map<PartitionName, Change>> deletions = new TreeMap<>();
    private final Set<String> unset = new TreeSet<>();
    private final Map<SyncedOffsets.Key, SyncedOffset> toStore = new HashMap<>();
    private String problem;

    /** @param isNew whether the partition was added after the cut */
    public CutOffsetReset(
            MirrorContext mirror,
            PartitionLeaders leaders,
            SyncedGroups synced,
            List<GroupOffsets> offsets,
            Predicate<MirrorPartition> isNew) {
        this.mirror = mirror;
        this.synced = synced;
        this.flow = new Flow(mirror.executor());
        this.commits = new OffsetCommits(mirror, leaders);
        this.isNew = isNew;
        offsets.forEach(group -> cut.put(new Row(group.group(), group.topic()), group));
    }

    /** @param record stores that the offsets are set, given the groups that have lost one. A repetition before that still needs the synced offsets. */
    public CompletableFuture<Void> run(List<FinalLog> logs, Function<Set<String>, CompletionStage<Void>> record) {
        Map<String, List<FinalLog>> byTopic =
                logs.stream().collect(Collectors.groupingBy(log -> log.id().topic()));
        return flow.on(mirror.groups().standings(byTopic.keySet()))
                .thenCompose(standings -> {
                    Set<Row> rows = new HashSet<>(cut.keySet());
                    standings.forEach((group, standing) ->
                            standing.offsets().keySet().forEach(at -> rows.add(new Row(group, at.topic()))));
                    byTopic.keySet().forEach(topic -> synced.groupsOf(List.of(topic))
                            .forEach(group -> rows.add(new Row(group, topic))));
                    rows.forEach(row -> byTopic.getOrDefault(row.topic(), List.of())
                            .forEach(log -> decide(row, log, standings.getOrDefault(row.group(), Standing.NONE))));
                    return commits.run();
                })
                .thenAccept(failures ->
                        failures.forEach(failure -> problem = failure.notice().text()))
                .thenCompose(committed -> flow.each(deletions.keySet(), 100, this::delete))
                .thenCompose(deleted -> {
                    if (problem != null) {
                        throw new Refused(Errors.COORDINATOR_NOT_AVAILABLE.code(), problem);
                    }
                    return flow.on(mirror.groups().flush());
                })
                .thenCompose(flushed -> record.apply(unset))
                .thenCompose(recorded -> synced.store(toStore));
    }

    private void decide(Row row, FinalLog log, Standing standing) {
        GroupRules.Log range = log.range()
                .orElseThrow(
                        () -> new Refused(Errors.KAFKA_STORAGE_ERROR.code(), "the log of " + log.id() + " is offline"));
        SyncedOffsets.Key key =
                new SyncedOffsets.Key(row.group(), log.id().topicId(), log.id().partition());
        SyncedOffset last = synced.get(key);
        GroupOffsets atCut = cut.getOrDefault(row, new GroupOffsets(row.group(), row.topic(), false, Map.of()));
        GroupPosition kept = atCut.offsets().get(log.id().partition());
        long current = standing.offset(log.at());
        boolean share = standing.isShare();
        boolean follows =
                mirror.config().syncs().groups().matches(row.group()) && (kept != null || !synced.isAbsent(key));
        boolean hasMoved = standing.subscribed().contains(row.topic())
                || (current >= 0 && (last == null || current > Math.max(last.sourceOffset(), range.startOffset())));
        if (!follows || (hasMoved && !atCut.transactional())) {
            if (current > log.mirroredEnd()) {
                GroupPosition own = standing.offsets().get(log.at());
                set(row, log, current, log.mirroredEnd(), own);
            }
        } else if (kept != null || isNew.test(log.id()) || share) {
            // Without an offset, a share group would start at the log end by default.
            GroupPosition found = kept == null ? GroupPosition.consumer(0, -1, "") : kept;
            GroupPosition target = share ? found.asShare() : found;
            set(row, log, current, range.clamp(Math.min(target.offset(), log.mirroredEnd())), target);
            toStore.put(key, new SyncedOffset(target.offset(), State.SYNCED));
        } else {
            unset.add(row.group());
            toStore.put(key, last.with(State.GONE));
            if (current >= 0) {
                deletions
                        .computeIfAbsent(row.group(), group -> new HashMap<>())
                        .put(log.at(), new Change(current, null, true, range.leaderEpoch()));
            }
        }
    }

    /** An equal offset is committed too, because Kafka Streams keeps its stream time in the metadata. */
    private void set(Row row, FinalLog log, long current, long offset, GroupPosition original) {
        commits.add(
                row.group(),
                new FencedOffset(log.id(), log.action(), current, offset, original, true),
                applied -> require(applied, row.group()));
    }

    private CompletionStage<Void> delete(String group) {
        return flow.on(mirror.groups().delete(group, deletions.get(group)))
                .thenAccept(deleted ->
                        require(deleted.size() == deletions.get(group).size(), group));
    }

    private void require(boolean applied, String group) {
        if (!applied) {
            problem = "group " + Printable.of(group) + " or a partition's leader changed while the offsets were set";
        }
    }
}
