package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.PackedMap;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.core.GroupPlan;
import io.kagami.mirror.sync.core.GroupPlan.Read;
import io.kagami.mirror.sync.core.GroupPlan.Rewind;
import io.kagami.mirror.sync.core.GroupPlan.Row;
import io.kagami.mirror.sync.core.GroupProblems;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads the inputs of each {@link GroupPlan} of one round from the destination, and writes its rows and commits. Used on
 * the mirror's loop only.
 */
final class PlanWriter {
    private static final int READS_IN_FLIGHT = 500;
    private static final String NO_ROOM =
            "the mirror's coordinator has used 75% of coordinator.state.max.bytes, so raise the heap or that limit, or add groups to groups.exclude";

    private final GroupRound.Context context;
    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Flow flow;
    private final RoundScope scope;
    private final boolean stable;
    private final GroupProblems problems;

    /** By group, the partitions for which the destination lacks the source's position. */
    private final Map<String, Set<PartitionName>> inexact = new HashMap<>();

    /** In a stable round, the offsets that are beyond the mirrored records. */
    private final List<Read> clamped = new ArrayList<>();

    private int groupCount;
    private int skippedCount;
    private int offsetCount;

    PlanWriter(GroupRound.Context context, RoundScope scope, boolean stable, GroupProblems problems) {
        this.context = context;
        this.mirror = context.mirror();
        this.synced = context.synced();
        this.flow = mirror.flow();
        this.scope = scope;
        this.stable = stable;
        this.problems = problems;
    }

    Set<PartitionName> inexact(String group) {
        return inexact.getOrDefault(group, Set.of());
    }

    List<Read> clamped() {
        return clamped;
    }

    /** Notes an offset of the source that the destination does not have. */
    void omit(String group, PartitionName at) {
        inexact.computeIfAbsent(group, any -> Collections.newSetFromMap(new PackedMap<>(Codec.PARTITION, Codec.MEMBER)))
                .add(at);
    }

    /** Updates the meters after a round of all groups, and returns its summary. */
    Notice report() {
        mirror.meters().groups(groupCount, skippedCount);
        return StatusCode.SYNC_NOTE.of(
                "reason",
                groupCount + " source groups have offsets for these topics; " + offsetCount
                        + " offsets were committed in the last sync");
    }

    /** It plans twice, because a log may change while the rows of the first plan are being stored. */
    CompletableFuture<Void> write(GroupPlan.Source source, long requestedAtMs) {
        return readDestination(source.offsets()).thenCompose(groups -> {
            List<Read> changed = changed(source.offsets(), groups, requestedAtMs);
            return statuses(changed)
                    .thenCompose(statuses -> prepare(plan(changed, source.missing(), groups, statuses)))
                    .thenCompose(ready -> statuses(ready)
                            .thenCompose(statuses ->
                                    commit(plan(ready, List.of(), groups, statuses), statuses, requestedAtMs)));
        });
    }

    /** Omits the groups that cannot be read. */
    private CompletableFuture<Map<String, Standing>> readDestination(List<Read> reads) {
        Map<String, List<PartitionName>> partitions = reads.stream()
                .collect(Collectors.groupingBy(
                        read -> read.key().group(), Collectors.mapping(Read::partition, Collectors.toList())));
        groupCount += partitions.size();
        Map<String, Standing> groups = new HashMap<>();
        return flow.each(partitions.keySet(), READS_IN_FLIGHT, group -> readGroup(group, partitions.get(group), groups))
                .thenApply(all -> groups);
    }

    private CompletableFuture<Void> readGroup(
            String group, List<PartitionName> partitions, Map<String, Standing> groups) {
        return flow.on(mirror.groups().standing(group, partitions)).handle((standing, failure) -> {
            if (failure == null) {
                groups.put(group, standing);
                skippedCount += standing.subscribed().stream().allMatch(mirror::isForwarded) ? 0 : 1;
            } else {
                Notice notice = StatusCode.GROUP_SYNC_FAILED.of(
                        "reason",
                        "the local offsets of group " + Printable.of(group) + " cannot be read: "
                                + Texts.reason(failure));
                partitions.forEach(at -> problems.add(at.topic(), notice));
            }
            return null;
        });
    }

    /** Confirms the offsets that are in sync, and returns those that need a plan. */
    private List<Read> changed(List<Read> reads, Map<String, Standing> groups, long requestedAtMs) {
        List<Read> changed = new ArrayList<>();
        Predicate<String> room = mirror.synced().room();
        for (Read read : reads) {
            Standing group = groups.get(read.key().group());
            Position earlier = scope.logs().get(read.partition());
            if (group == null) {
                omit(read.key().group(), read.partition());
            } else if (synced.get(read.key()) == null && !room.test(read.key().group())) {
                refuse(read);
            } else if (!stable
                    && earlier != null
                    && GroupPlan.isInSync(read, group, synced.get(read.key()), log(read.partition(), earlier))) {
                synced.confirm(read.key(), requestedAtMs);
            } else {
                omit(read.key().group(), read.partition());
                changed.add(read);
            }
        }
        return changed;
    }

    /** The mirror's coordinator has all of its offsets, so it can be full while the groups' coordinators on other nodes are not. */
    private void refuse(Read read) {
        String group = read.key().group();
        omit(group, read.partition());
        context.unsynced().onNoRoom(read.key());
        problems.add(
                read.partition().topic(),
                StatusCode.GROUP_SYNC_FAILED.of(
                        "reason",
                        "the offsets of group " + Printable.of(group) + " could not be committed locally: " + NO_ROOM));
    }

    private CompletableFuture<Map<PartitionName, PartitionStatus>> statuses(List<Read> reads) {
        return context.leaders()
                .statuses(reads.stream().map(read -> read.partition().topic()).collect(Collectors.toSet()))
                .thenApply(StatusSnapshot::byPartition);
    }

    private GroupPlan plan(
            List<Read> reads,
            List<SyncedOffsets.Key> missing,
            Map<String, Standing> groups,
            Map<PartitionName, PartitionStatus> statuses) {
        Map<PartitionName, GroupPlan.Log> logs = new HashMap<>();
        statuses.forEach((at, status) -> {
            if (status.phase() == Phase.MIRRORING
                    && status.id().topicId().equals(scope.topics().get(at.topic()))) {
                status.log().ifPresent(position -> logs.put(at, log(at, position)));
            }
        });
        GroupPlan plan = GroupPlan.plan(new GroupPlan.Source(reads, missing), groups, synced::get, logs);
        plan.notices().forEach(problems::add);
        return plan;
    }

    private GroupPlan.Log log(PartitionName at, Position position) {
        return new GroupPlan.Log(
                FencedOffset.range(position).from(mirror.relayedFrom(at.topic(), at.partition())),
                mirror.cluster().topic(at.topic()).map(PlanWriter::rewind).orElse(Rewind.ON_CHANGE));
    }

    /** Written-back offsets stay on the source after forwarding is turned off. */
    private static Rewind rewind(LocalTopic topic) {
        if (topic.role().isRestoring()) {
            return Rewind.ALWAYS;
        }
        return topic.hasBeenForwarded() ? Rewind.ON_DECREASE : Rewind.ON_CHANGE;
    }

    /** Stores the rows that precede the commits, and returns the offsets that may be committed. */
    private CompletableFuture<List<Read>> prepare(GroupPlan plan) {
        plan.advances()
                .forEach(read -> context.sourceCommits()
                        .onCommit(read.partition().topic(), read.key().group(), synced.get(read.key()) != null));
        Map<SyncedOffsets.Key, SyncedOffset> rows = plan.rowsBefore(context.unsynced()::lacksRoom);
        List<Read> ready = plan.rows().stream().map(Row::read).collect(Collectors.toCollection(ArrayList::new));
        return context.expiry()
                .onGone(plan.gone().keySet())
                .thenCompose(dated -> synced.store(rows))
                .exceptionally(failure -> {
                    ready.removeIf(read -> rows.containsKey(read.key())
                            && !rows.get(read.key()).equals(synced.get(read.key())));
                    return notStored(failure);
                })
                .thenApply(stored -> ready);
    }

    private CompletableFuture<Void> commit(
            GroupPlan plan, Map<PartitionName, PartitionStatus> statuses, long requestedAtMs) {
        OffsetCommits commits = new OffsetCommits(mirror, context.leaders());
        Set<SyncedOffsets.Key> uncommitted = new HashSet<>();
        for (GroupPlan.Commit commit : plan.commits()) {
            Row row = commit.row();
            PartitionStatus status = statuses.get(row.read().partition());
            uncommitted.add(row.key());
            FencedOffset change = new FencedOffset(
                    status.id(), status.action(), row.destination(), commit.offset(), commit.position(), false);
            commits.add(row.key().group(), change, applied -> {
                if (applied) {
                    offsetCount++;
                    uncommitted.remove(row.key());
                } else {
                    problems.add(
                            status.id().topic(),
                            StatusCode.SYNC_GROUP_CHANGED.of(
                                    "group", Printable.of(row.key().group())));
                }
            });
        }
        return commits.run()
                .thenCompose(failures -> {
                    failures.forEach(failure -> problems.add(failure.topic(), failure.notice()));
                    commits.refused().forEach(context.unsynced()::onNoRoom);
                    return settle(
                            plan.rows().stream()
                                    .filter(row -> !uncommitted.contains(row.key()))
                                    .toList(),
                            requestedAtMs);
                })
                .thenCompose(settled -> synced.remove(commits.refused()).exceptionally(this::notStored));
    }

    /** Stores the rows that follow the commits. A backward commit stays PENDING until it is on disk. */
    private CompletableFuture<Void> settle(List<Row> rows, long requestedAtMs) {
        Map<SyncedOffsets.Key, SyncedOffset> after = new HashMap<>();
        for (Row row : rows) {
            after.put(row.key(), row.verdict().after());
            if (row.exact()) {
                inexact.get(row.key().group()).remove(row.read().partition());
            } else if (stable) {
                clamped.add(row.read());
            }
            if (row.current()) {
                synced.confirm(row.key(), requestedAtMs);
            }
        }
        CompletableFuture<Void> flushed =
                rows.stream().anyMatch(row -> row.verdict().back())
                        ? flow.on(mirror.groups().flush())
                        : CompletableFuture.completedFuture(null);
        return flushed.thenCompose(durable -> synced.store(after)).exceptionally(this::notStored);
    }

    Void notStored(Throwable failure) {
        problems.add(StatusCode.GROUP_SYNC_FAILED.of(
                "reason", "the synced offsets could not be stored: " + Texts.reason(failure)));
        return null;
    }
}
