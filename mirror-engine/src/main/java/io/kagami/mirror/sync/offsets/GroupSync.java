package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceConnections;
import io.kagami.mirror.sync.core.GroupFact;
import io.kagami.mirror.sync.core.GroupProblems;
import io.kagami.mirror.sync.offsets.GroupRound.Purpose;
import io.kagami.mirror.sync.timer.SyncTimer.Outcome;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Syncs the committed offsets of the source's groups for partitions that are MIRRORING. Used on the mirror's loop only. */
public final class GroupSync {

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncedGroups synced;

    private final ShareSync shares;
    private final UnsyncedGroups unsynced;
    private final SourceCommits sourceCommits;
    private final Listener coverage;
    private final GroupRound.Context context;
    /** By topic, when the last round began that synced all its offsets. It has only this coordinator's rounds. */
    private final Map<String, Long> syncedAtMs = new HashMap<>();
    /** By topic, when the last round of all groups began that synced all its offsets, unless a triggered round has failed since. */
    private final Map<String, Long> completeAtMs = new HashMap<>();
    /** Whether the last round that covered a topic did so without an error. */
    private final Map<String, Boolean> succeeded = new HashMap<>();

    /** Runs one round at a time. A round with older offsets of the source would take them for a reset. */
    private final Flow.Gate rounds;

    private GroupProblems lastProblems = new GroupProblems();
    private long spacingMs;

    /** Is told what the rounds read, and when they end. */
    public interface Listener {
        /** @param startedAtMs of the round, on the monotonic clock */
        void onRead(SyncedOffsets.Key key, GroupPosition position, long startedAtMs);

        void onSynced(Map<String, Long> syncedAtMs, boolean complete);
    }

    /** The result of a round for some groups. */
    public interface Obstacles {
        /** Why the group would not continue on these topics exactly where it has stopped on the source. */
        Optional<String> of(String group, Set<String> subscribed);
    }

    /**
     * Says that no other groups than the given ones have committed in this time, and for no other topics, apart from those of earlier triggers.
     *
     * @param sinceMs on the monotonic clock
     */
    record Trigger(long sinceMs, long untilMs, Set<String> topics, SourceConnections connections) {}

    public GroupSync(
            MirrorContext mirror,
            SourceCluster source,
            SyncedGroups synced,
            PartitionLeaders leaders,
            Listener coverage) {
        this.coverage = coverage;
        this.mirror = mirror;
        this.source = source;
        this.synced = synced;
        this.shares = new ShareSync(mirror, source, synced);
        this.unsynced = new UnsyncedGroups(mirror, synced);
        this.sourceCommits = new SourceCommits(mirror);
        this.rounds = new Flow.Gate(mirror.flow(), 1);
        this.context = new GroupRound.Context(
                mirror,
                source,
                leaders,
                synced,
                unsynced,
                shares,
                new OffsetExpiry(mirror, synced),
                sourceCommits,
                coverage);
    }

    ShareSync shares() {
        return shares;
    }

    /** Names the share groups of these topics that would get records again. */
    public List<Notice> repeats(Collection<String> topics) {
        return shares.notices(topics);
    }

    public SourceCommits sourceCommits() {
        return sourceCommits;
    }

    /** Requires that the store is loaded. */
    public void load() {
        synced.all(GroupFact.class).forEach(fact -> {
            synced.register(fact);
            unsynced.load(fact);
        });
    }

    /** The topic's offsets lack at most the source's commits of this long; -1 if that is not known. */
    public long ageMs(String topic) {
        Long atMs = syncedAtMs.get(topic);
        return atMs == null ? -1 : mirror.executor().elapsedMs() - atMs;
    }

    public Map<String, Long> syncedAtMs() {
        return new HashMap<>(syncedAtMs);
    }

    /** @param stable whether a pending transactional commit is a problem, as it is for a drain */
    public CompletableFuture<Outcome> round(boolean stable) {
        return rounds.run(() -> syncAll(stable ? Purpose.DRAIN : Purpose.ORDINARY))
                .exceptionally(failure -> {
                    Notice notice = GroupRound.unexpected(mirror, failure);
                    lastProblems = new GroupProblems();
                    lastProblems.add(notice);
                    succeeded.replaceAll((topic, earlier) -> false);
                    return Outcome.of(notice.text(), List.of());
                });
    }

    /** An ordinary round requests the status of a topic without offsets only if it finds one. */
    private CompletableFuture<Outcome> syncAll(Purpose purpose) {
        Map<Boolean, List<LocalTopic>> unused = topics().stream()
                .collect(Collectors.partitioningBy(topic -> !purpose.isStable()
                        && !synced.has(topic.topicId())
                        && topic.role().isFetched()));
        return run(purpose, unused.get(false), unused.get(true), GroupRound::syncAll)
                .thenApply(this::report);
    }

    private Outcome report(GroupRound round) {
        RoundScope scope = round.scope();
        lastProblems = round.problems();
        spacingMs = round.spacingMs();
        for (String topic : scope.topics().keySet()) {
            succeeded.put(topic, !lastProblems.hasFailed(topic));
            if (!lastProblems.hasAny(topic)) {
                syncedAtMs.merge(topic, scope.startedAtMs(), Math::max);
                completeAtMs.put(topic, scope.startedAtMs());
                sourceCommits.onSynced(topic, scope.startedAtMs());
            }
        }
        coverage.onSynced(syncedAtMs, true);
        // The errors of a topic that has left the mirror during the round do not fail the sync of the others.
        List<Notice> failures = lastProblems.failures(topics().stream()
                .filter(topic -> topic.role().isMirrored())
                .map(LocalTopic::name)
                .toList());
        return Outcome.of(
                failures.isEmpty() ? null : Notice.join(failures),
                scope.partitions().isEmpty()
                        ? List.of()
                        : List.of(round.writer().report()));
    }

    /** Syncs these groups. It does not count as a sync of any topic. */
    public CompletableFuture<Obstacles> only(Set<String> groups, boolean stable) {
        Purpose purpose = stable ? Purpose.MOVE : Purpose.ORDINARY;
        CompletableFuture<GroupRound> ended =
                rounds.run(() -> run(purpose, topics(), List.of(), round -> round.syncNamed(groups))
                        .whenComplete((round, failure) -> coverage.onSynced(syncedAtMs, false)));
        return mirror.flow()
                .on(ended.thenCompose(round -> MoveObstacles.after(round, mirror, source)))
                .exceptionally(failure -> {
                    String reason = GroupRound.unexpected(mirror, failure).text();
                    return (group, subscribed) -> Optional.of(reason);
                });
    }

    /**
     * Syncs the groups that have committed. That counts as a sync of the topics that have had a complete one since the trigger's start.
     *
     * @return whether a topic now needs another complete round
     */
    CompletableFuture<Boolean> triggered(Set<String> groups, Trigger trigger) {
        return rounds.run(() -> syncCommitted(groups, trigger).thenApply(problems -> advance(trigger, problems)))
                .exceptionally(failure -> {
                    GroupRound.unexpected(mirror, failure);
                    completeAtMs.clear();
                    return true;
                });
    }

    private CompletableFuture<GroupProblems> syncCommitted(Set<String> groups, Trigger trigger) {
        if (groups.isEmpty()) {
            return CompletableFuture.completedFuture(new GroupProblems());
        }
        List<LocalTopic> topics = topics().stream()
                .filter(topic -> trigger.topics().contains(topic.name()))
                .toList();
        return run(Purpose.ORDINARY, topics, List.of(), round -> round.syncCommitted(groups, trigger.connections()))
                .thenApply(GroupRound::problems);
    }

    private boolean advance(Trigger trigger, GroupProblems problems) {
        boolean missed = completeAtMs.keySet().removeIf(problems::hasAny);
        completeAtMs.forEach((topic, atMs) -> {
            if (atMs >= trigger.sinceMs()) {
                syncedAtMs.merge(topic, trigger.untilMs(), Math::max);
            }
        });
        coverage.onSynced(syncedAtMs, false);
        return missed;
    }

    /** Stores offsets between two rounds, because a running round would replace them with its own. */
    public CompletableFuture<Void> store(Map<SyncedOffsets.Key, SyncedOffset> values) {
        return values.isEmpty() ? CompletableFuture.completedFuture(null) : rounds.run(() -> synced.store(values));
    }

    private List<LocalTopic> topics() {
        return List.copyOf(mirror.cluster().topicsOf(mirror.name()));
    }

    /** @param unused further topics, whose status is not requested */
    private CompletableFuture<GroupRound> run(
            Purpose purpose,
            List<LocalTopic> topics,
            List<LocalTopic> unused,
            Function<GroupRound, CompletableFuture<Void>> sync) {
        return context.leaders()
                .logStatuses(topics)
                .thenApply(statuses -> new GroupRound(context, purpose, statuses, unused))
                .thenCompose(round -> sync.apply(round).thenApply(done -> round));
    }

    /** The pause that keeps rounds like the last complete one a small load. */
    public long spacingMs() {
        return spacingMs;
    }

    /** What the last round could not do. */
    public GroupProblems problems() {
        return lastProblems;
    }

    /** Selected groups that cannot continue on the destination as they are. They may consume any of these topics. */
    public List<Notice> unsynced(Collection<String> topics) {
        List<Notice> notes = new ArrayList<>(unsynced.unsupported(topics));
        Set<String> denied = source.faults().deniedGroups();
        if (!denied.isEmpty()) {
            notes.add(StatusCode.GROUPS_DENIED.of("groups", Texts.named(denied, Printable::of)));
        }
        return notes;
    }

    /** Names groups whose offsets for these topics found no room on the destination. */
    public List<Notice> refused(Collection<String> topics) {
        return unsynced.refused(topics);
    }

    /** Present unless the last sync of the topic's offsets has succeeded. */
    public Optional<Notice> outdated(String topic) {
        // A drain has synced the offsets, perhaps under an earlier coordinator.
        boolean drained = mirror.cluster()
                .topic(topic)
                .filter(local -> local.role().wasDrained())
                .isPresent();
        if (!drained
                && !succeeded.getOrDefault(topic, false)
                && !mirror.config().syncs().groups().isEmpty()) {
            return Optional.of(
                    (succeeded.containsKey(topic) ? StatusCode.OFFSETS_OUTDATED : StatusCode.OFFSETS_NOT_SYNCED).of());
        }
        return Optional.empty();
    }

    public void retain(Set<String> topics) {
        sourceCommits.retain(topics);
        succeeded.keySet().retainAll(topics);
        syncedAtMs.keySet().retainAll(topics);
        completeAtMs.keySet().retainAll(topics);
    }

    public void forget(String topic) {
        sourceCommits.forget(topic);
        succeeded.remove(topic);
        syncedAtMs.remove(topic);
        completeAtMs.remove(topic);
    }
}
