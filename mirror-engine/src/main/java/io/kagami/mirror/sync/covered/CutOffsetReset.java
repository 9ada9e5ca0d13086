package io.kagami.mirror.sync.covered;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.Feature;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.GroupRows;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.offsets.SyncedOffset.State;
import io.kagami.mirror.core.packed.GroupTopic;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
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
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.Errors;

/**
 * Gives the groups the offsets that they had at a consistent cut, even backwards. A group that this cluster cannot take is left out and named. Used once,
 * on the mirror's loop only.
 */
public final class CutOffsetReset {
    private static final int CALLS_AT_ONCE = 100;
    private static final String OTHER_TYPE = "another type of group has its ID";
    private static final String NO_ROOM = "its coordinator is full";

    /**
     * @param unset names the groups that get no offset; empty if there are none
     * @param problem why transactions lack their offsets, or null
     * @param running the transactional groups that have members on this cluster
     */
    public record Outcome(String unset, Notice problem, List<String> running) {}

    /** @param kept null if the cut has no offsets of the group in the topic */
    private record Row(String group, String topic, GroupOffsets kept) {}

    private final MirrorContext mirror;
    private final SyncedGroups synced;
    private final Flow flow;
    private final OffsetCommits commits;
    private final GroupRows cut;
    private final Predicate<MirrorPartition> isNew;
    private final Predicate<String> lacksRoom;
    private final Map<String, Standing> standings = new HashMap<>();
    private final Map<String, Map<PartitionName, Change>> deletions = new TreeMap<>();
    private final Set<String> unset = new TreeSet<>();
    /** The groups that no retry helps, with the reasons. */
    private final Map<String, String> blocked = new TreeMap<>();
    /** By group, the reads and changes that have not succeeded yet. */
    private final Map<String, Integer> pending = new TreeMap<>();

    private final Map<SyncedOffsets.Key, SyncedOffset> toStore = SyncedOffsets.Key.newMap(SyncedOffset.PACKED);
    /** The offsets that this run gives to transactional groups. */
    private final Map<String, Map<PartitionName, Long>> given = new HashMap<>();
    /** The transactional groups that have committed here. Unless they are members, their output is not in these topics, and they may go on. */
    private final Set<String> moved = new HashSet<>();

    private String commitFailure = "a group or a partition's leader has changed meanwhile";
    /** Why a group coordinator has not responded, or null. */
    private String unavailable;

    /**
     * @param cut it is changed
     * @param isNew whether the partition was added after the cut
     * @param lacksRoom whether the last sync has found no room for some of the topic's offsets
     */
    public CutOffsetReset(
            MirrorContext mirror,
            PartitionLeaders leaders,
            SyncedGroups synced,
            GroupRows cut,
            Predicate<MirrorPartition> isNew,
            Predicate<String> lacksRoom) {
        this.mirror = mirror;
        this.synced = synced;
        this.flow = mirror.flow();
        this.commits = new OffsetCommits(mirror, leaders);
        this.isNew = isNew;
        this.lacksRoom = lacksRoom;
        this.cut = cut;
    }

    /**
     * What {@link #run} would find for these topics. It changes nothing, and copies only the rows that it needs twice, so its cut must be empty.
     *
     * @param stored the rows of the cut
     */
    public CompletableFuture<Outcome> preview(
            List<LocalTopic> topics, Iterator<GroupOffsets> stored, Predicate<GroupTopic> isStored) {
        Map<String, List<MirrorPartition>> partitions =
                topics.stream().collect(Collectors.toMap(LocalTopic::name, mirror::partitionsOf));
        Set<String> crowded = partitions.keySet().stream().filter(lacksRoom).collect(Collectors.toSet());
        Map<String, List<String>> unlisted = new TreeMap<>();
        Consumer<Row> judge = row -> {
            if (row.kept() != null && (isTransactional(row) || !standings.containsKey(row.group()))) {
                cut.add(row.kept());
            }
            if (standings.containsKey(row.group())) {
                preview(row, partitions.get(row.topic()), crowded);
            } else {
                unlisted.computeIfAbsent(row.group(), group -> new ArrayList<>())
                        .add(row.topic());
            }
        };
        Supplier<CompletableFuture<Void>> judgeAll = () -> flow.<GroupOffsets>inSlices(() -> stored, kept -> {
                    if (partitions.containsKey(kept.topic())) {
                        judge.accept(new Row(kept.group(), kept.topic(), kept));
                    }
                })
                .thenCompose(judged -> flow.inSlices(
                        topics,
                        topic -> synced.keys(topic.topicId())
                                .filter(key -> !isStored.test(new GroupTopic(key.group(), topic.name()))
                                        && !synced.isAbsent(key))
                                .map(key -> new Row(key.group(), topic.name(), null))
                                .distinct()
                                .forEach(judge)))
                .thenCompose(judged -> flow.each(
                        unlisted.keySet(),
                        CALLS_AT_ONCE,
                        group -> readGroup(
                                group,
                                unlisted.get(group).stream()
                                        .flatMap(topic -> partitions.get(topic).stream())
                                        .map(MirrorPartition::at)
                                        .toList())))
                .thenCompose(read -> flow.inSlices(
                        unlisted.keySet(),
                        group -> unlisted.get(group).stream()
                                .filter(topic -> standings.containsKey(group))
                                .forEach(topic ->
                                        preview(row(new GroupTopic(group, topic)), partitions.get(topic), crowded))));
        return readAll(partitions.keySet())
                .thenCompose(
                        listed -> unavailable == null ? judgeAll.get() : CompletableFuture.<Void>completedFuture(null))
                .thenApply(judged -> outcome());
    }

    private void preview(Row row, List<MirrorPartition> partitions, Set<String> crowded) {
        for (MirrorPartition id : partitions) {
            boolean follows = follows(row, id);
            if (follows && target(row, id) == null) {
                unset.add(row.group());
            } else if (follows && crowded.contains(row.topic()) && standing(row).offset(id.at()) < 0) {
                blocked.put(row.group(), NO_ROOM);
            }
        }
    }

    /**
     * Unless it is the last attempt, it fails with a {@link Halt} if a retry may set further offsets.
     *
     * @param record stores that the offsets are set. A repetition before that still needs the synced offsets.
     */
    public CompletableFuture<Void> run(
            List<FinalLog> logs, boolean last, Function<Outcome, CompletionStage<Void>> record) {
        Map<MirrorPartition, List<FinalLog>> byId = logs.stream().collect(Collectors.groupingBy(FinalLog::id));
        Map<String, List<MirrorPartition>> partitions =
                byId.keySet().stream().collect(Collectors.groupingBy(MirrorPartition::topic));
        return read(partitions, last)
                .thenCompose(rows -> commits.run(
                        rows.stream().map(this::row).iterator(),
                        row -> partitions
                                .get(row.topic())
                                .forEach(id -> byId.get(id).forEach(log -> decide(row, log)))))
                .thenCompose(failures -> {
                    failures.forEach(failure -> commitFailure = failure.notice().cause());
                    commits.refused().forEach(key -> blocked.put(key.group(), NO_ROOM));
                    return flow.each(deletions.keySet(), CALLS_AT_ONCE, this::delete);
                })
                .thenCompose(deleted -> {
                    retryUnless(last);
                    return call(mirror.groups().flush(), flushed -> {});
                })
                // A member that has joined meanwhile may have read the earlier offsets.
                .thenCompose(flushed ->
                        unavailable == null ? readAll(partitions.keySet()) : CompletableFuture.completedFuture(null))
                .thenCompose(reread -> fence(partitions.keySet()))
                .thenCompose(fenced -> {
                    retryUnless(last);
                    return record.apply(outcome());
                })
                .thenCompose(recorded -> {
                    toStore.keySet().removeIf(key -> pending.containsKey(key.group()));
                    return synced.store(toStore);
                });
    }

    /** The transactional groups that have members for these topics. */
    private List<String> activeGroups() {
        return standings.keySet().stream()
                .filter(group -> !blocked.containsKey(group)
                        && standings.get(group).subscribed().stream()
                                .anyMatch(topic -> isTransactional(row(new GroupTopic(group, topic)))))
                .sorted()
                .toList();
    }

    private boolean canFence() {
        return mirror.cluster().supports(Feature.FORMAT_11);
    }

    /**
     * A running consumer would go on from its position, not from the offset that the failover has set. Once it is fenced, the coordinator refuses its
     * commits until it has read that offset. If a member has committed before that, the offsets must be set again.
     */
    private CompletableFuture<?> fence(Set<String> topics) {
        if (unavailable != null || !canFence()) {
            return CompletableFuture.completedFuture(null);
        }
        List<String> active = activeGroups();
        active.forEach(moved::remove);
        return flow.each(active, CALLS_AT_ONCE, group -> call(mirror.groups().evict(group), done -> {}))
                .thenCompose(evicted -> flow.each(
                        given.keySet().stream()
                                .filter(group -> !moved.contains(group))
                                .sorted()
                                .toList(),
                        CALLS_AT_ONCE,
                        group -> call(mirror.groups().fence(group, given.get(group)), done -> {})))
                .thenCompose(fenced -> active.isEmpty() ? CompletableFuture.completedFuture(null) : readAll(topics))
                .thenRun(() -> active.stream().filter(this::hasCommitted).forEach(this::expect));
    }

    private boolean hasCommitted(String group) {
        Standing now = standings.getOrDefault(group, Standing.NONE);
        return given.getOrDefault(group, Map.of()).entrySet().stream()
                .anyMatch(each -> now.offset(each.getKey()) != each.getValue());
    }

    /** A failure becomes part of the outcome. */
    private <T> CompletableFuture<Void> call(CompletionStage<T> request, Consumer<T> onValue) {
        return Stages.accept(flow.on(request), onValue, failure -> unavailable = Texts.reason(failure));
    }

    private CompletableFuture<Void> readAll(Set<String> topics) {
        return call(mirror.groups().standings(topics), standings::putAll);
    }

    /**
     * Completes with the rows of the groups that it has read. The listing omits a group without offsets, and fails if any coordinator does, so the
     * remaining groups are requested by name.
     */
    private CompletableFuture<Set<GroupTopic>> read(Map<String, List<MirrorPartition>> partitions, boolean last) {
        cut.retainTopics(partitions.keySet());
        return readAll(partitions.keySet()).thenCompose(listed -> {
            if (unavailable != null && !last) {
                return CompletableFuture.completedFuture(Set.of());
            }
            Set<GroupTopic> rows = GroupTopic.newSet();
            Map<String, List<PartitionName>> unlisted = new TreeMap<>();
            Consumer<GroupTopic> add = row -> {
                if (rows.add(row) && !standings.containsKey(row.group())) {
                    partitions
                            .get(row.topic())
                            .forEach(id -> unlisted.computeIfAbsent(row.group(), group -> new ArrayList<>())
                                    .add(id.at()));
                }
            };
            return flow.inSlices(cut.keys(), add)
                    .thenCompose(added -> flow.inSlices(
                            standings.keySet(),
                            group -> standings
                                    .get(group)
                                    .offsets()
                                    .keySet()
                                    .forEach(at -> add.accept(new GroupTopic(group, at.topic())))))
                    .thenCompose(added -> flow.inSlices(
                            partitions.keySet(),
                            topic -> synced.groupsOf(List.of(topic))
                                    .forEach(group -> add.accept(new GroupTopic(group, topic)))))
                    .thenCompose(added -> Tasks.all(unlisted.keySet().stream()
                            .map(group -> readGroup(group, unlisted.get(group)))
                            .toList()))
                    .thenApply(done -> {
                        if (!standings.keySet().containsAll(unlisted.keySet())) {
                            rows.removeIf(row -> !standings.containsKey(row.group()));
                        }
                        return rows;
                    });
        });
    }

    private Row row(GroupTopic key) {
        return new Row(key.group(), key.topic(), cut.get(key));
    }

    private CompletableFuture<Void> readGroup(String group, List<PartitionName> partitions) {
        Consumer<Boolean> result = expect(group);
        return call(mirror.groups().standing(group, partitions), standing -> {
            standings.put(group, standing);
            result.accept(true);
        });
    }

    /** The group is pending until the result is told of a success. */
    private Consumer<Boolean> expect(String group) {
        pending.merge(group, 1, Integer::sum);
        return succeeded -> {
            if (succeeded) {
                pending.computeIfPresent(group, (same, count) -> count == 1 ? null : count - 1);
            }
        };
    }

    private Standing standing(Row row) {
        return standings.getOrDefault(row.group(), Standing.NONE);
    }

    private static SyncedOffsets.Key key(Row row, MirrorPartition id) {
        return new SyncedOffsets.Key(row.group(), id.topicId(), id.partition());
    }

    /** Null if the cut has no such offset. */
    private static GroupPosition kept(Row row, MirrorPartition id) {
        return row.kept() == null ? null : row.kept().offsets().get(id.partition());
    }

    private static boolean isTransactional(Row row) {
        return row.kept() != null && row.kept().transactional();
    }

    /** Whether the cut decides the offset. It notes a group that is blocked by its type. */
    private boolean follows(Row row, MirrorPartition id) {
        GroupPosition kept = kept(row, id);
        if ((kept == null && synced.isAbsent(key(row, id)))
                || !mirror.config().syncs().groups().matches(row.group())) {
            return false;
        } else if (kept != null && standing(row).conflictsWith(kept)) {
            blocked.put(row.group(), OTHER_TYPE);
            return false;
        }
        return isTransactional(row) || !standing(row).subscribed().contains(row.topic());
    }

    /** Null if the group gets no offset. A share group always gets one, because it would start at the log end by default. */
    private GroupPosition target(Row row, MirrorPartition id) {
        GroupPosition kept = kept(row, id);
        GroupPosition start = GroupPosition.consumer(0, -1, "");
        if (kept != null) {
            return kept;
        } else if (standing(row).conflictsWith(start)) {
            return standing(row).isShare() ? start.asShare() : null;
        }
        return isNew.test(id) ? start : null;
    }

    private void decide(Row row, FinalLog log) {
        GroupRules.Log range = log.range()
                .map(own ->
                        own.from(mirror.relayedFrom(log.id().topic(), log.id().partition())))
                .orElseThrow(
                        () -> new Refused(Errors.KAFKA_STORAGE_ERROR.code(), "the log of " + log.id() + " is offline"));
        SyncedOffsets.Key key = key(row, log.id());
        SyncedOffset last = synced.get(key);
        GroupPosition target = target(row, log.id());
        long current = standing(row).offset(log.at());
        boolean hasMoved =
                current >= 0 && (last == null || current > Math.max(last.sourceOffset(), range.startOffset()));
        if (!follows(row, log.id()) || (hasMoved && !isTransactional(row))) {
            if (current > log.mirroredEnd()) {
                set(
                        row,
                        log,
                        current,
                        log.mirroredEnd(),
                        standing(row).offsets().get(log.at()));
            }
        } else if (target != null) {
            long offset = range.clamp(Math.min(target.offset(), log.mirroredEnd()));
            set(row, log, current, offset, target);
            if (isTransactional(row)) {
                given.computeIfAbsent(row.group(), group -> new HashMap<>()).put(log.at(), offset);
                if (hasMoved) {
                    moved.add(row.group());
                }
            }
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
                expect(row.group()));
    }

    private CompletionStage<Void> delete(String group) {
        Consumer<Boolean> result = expect(group);
        return call(
                mirror.groups().delete(group, deletions.get(group)),
                deleted -> result.accept(deleted.size() == deletions.get(group).size()));
    }

    private void retryUnless(boolean last) {
        if (!last && failure().isPresent()) {
            throw new Halt(failure().get());
        }
    }

    private Optional<Notice> failure() {
        List<String> groups = pending.keySet().stream()
                .filter(group -> !blocked.containsKey(group))
                .toList();
        return groups.isEmpty()
                ? Optional.ofNullable(unavailable).map(StatusCode.CUT_OFFSETS_FAILED::about)
                : Optional.of(StatusCode.CUT_OFFSETS_FAILED.of(
                        "reason",
                        "for " + Texts.named(groups, Printable::of) + ", "
                                + Objects.requireNonNullElse(unavailable, commitFailure)));
    }

    private Outcome outcome() {
        Set<String> named = new LinkedHashSet<>(blocked.keySet());
        named.addAll(unset);
        Optional<Notice> problem = failure()
                .or(() ->
                        transactional(StatusCode.CUT_GROUPS_ACTIVE, canFence() ? Set.of() : Set.copyOf(activeGroups())))
                .or(() -> transactional(StatusCode.CUT_GROUPS_BLOCKED, blocked.keySet()));
        return new Outcome(Texts.named(named, this::name), problem.orElse(null), activeGroups());
    }

    private Optional<Notice> transactional(StatusCode code, Set<String> among) {
        List<String> groups = among.isEmpty()
                ? List.of()
                : cut.stream()
                        .filter(kept -> kept.transactional() && among.contains(kept.group()))
                        .map(GroupOffsets::group)
                        .distinct()
                        .sorted()
                        .toList();
        return groups.isEmpty() ? Optional.empty() : Optional.of(code.about(Texts.named(groups, this::name)));
    }

    private String name(String group) {
        return Printable.of(group) + (blocked.containsKey(group) ? " (" + blocked.get(group) + ")" : "");
    }
}
