package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.MirrorKey;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.cut.coordinator.KeeperState.Invalid;
import io.kagami.mirror.cut.coordinator.KeeperState.Outdated;
import io.kagami.mirror.cut.coordinator.KeeperState.Tracking;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceSecurity;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.Causes;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Advances and stores the cut in rounds, and tells all brokers what their logs must keep for it. Whatever fails here, mirroring goes on, and the stored
 * cut stays until another is proven or it is known to be unusable. Used on the mirror's loop only.
 */
final class CutKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(CutKeeper.class);
    private static final long ROUND_MS = 500;
    /** A round visits every partition, so its time grows with them, up to this one at {@link #LONG_ROUND_PARTITIONS}. */
    private static final long LONG_ROUND_MS = 2_500;

    private static final int LONG_ROUND_PARTITIONS = 1_000;
    /** A round of a still larger mirror takes a millisecond for this many partitions. */
    private static final int PARTITIONS_PER_MS = 4;

    private static final int EARLY_ROUNDS = 4;
    /** An {@code Assumption} becomes true sooner with more barriers, so this many rounds follow after a short pause. */
    private static final int HURRIED_ROUNDS = 24;

    private static final int ROUNDS_PER_HOLD = 4;
    /** The longest time between two discoveries while the cut waits for the same partitions. */
    private static final long DISCOVERY_MS = 10_000;
    /** How long the first cut of all topics waits for a transaction that is open in some. */
    private static final long OPEN_TRANSACTION_MS = 10_000;

    /** The pause after a cause that only a change on the source removes. */
    private static final long BLOCKED_MS = 5_000;

    private static final Set<StatusCode> BLOCKS = EnumSet.of(
            StatusCode.CUT_DENIED,
            StatusCode.CUT_TOPIC_HIDDEN,
            StatusCode.CUT_RECORD_UNKNOWN,
            StatusCode.CUT_GROUPS_DENIED,
            StatusCode.CUT_SOURCE_IS_MIRROR,
            StatusCode.CUT_TOO_LARGE);

    /** A session can start in spite of these causes, so only a stored cut shows that they are gone. */
    private static final Set<StatusCode> OF_ROUNDS =
            EnumSet.of(StatusCode.CUT_TOO_LARGE, StatusCode.CUT_RECORD_UNKNOWN);

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Syncs syncs;
    private final CutSelection selection;
    private final StoredCut stored;
    private final BooleanSupplier inUse;
    private final Runnable discover;

    private KeeperState state = new KeeperState.Idle();
    /** Whether a round has failed since the last cut. The next session then relies on nothing that is stored. */
    private boolean distrusted;
    /** How far the log start offsets may follow the source's. */
    private ToLongFunction<PartitionName> sourceStarts = at -> 0;
    /** Why the last session has ended or could not start, until a cut is stored. */
    private Notice halted;
    /** Why the last round could not read the source or store the cut. */
    private Notice failed;

    /** Why the stored cut was given up, until another is stored. */
    private Notice lost;

    /** The internal topics that the source has used without showing them. */
    private final Set<String> hidden = new HashSet<>();

    private long provenAtMs = Long.MIN_VALUE;
    private long stalledMs;
    private long nextDiscoveryMs = Long.MIN_VALUE;
    private long absentSinceMs;
    private Set<PartitionName> absent = Set.of();
    private int partitions;
    /** The consecutive rounds that have not admitted their barrier. */
    private long roundsBehind;

    private long roundsAssuming;

    private boolean running;
    private boolean holding;

    /**
     * @param inUse whether a failover needs the stored cut to stay as it is
     * @param discover looks for new topics and partitions on the source
     */
    CutKeeper(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            CutSelection selection,
            BooleanSupplier inUse,
            Runnable discover) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.syncs = syncs;
        this.selection = selection;
        this.stored = selection.stored();
        this.inUse = inUse;
        this.discover = discover;
    }

    /** Must be called at the start, and after each change of the mirror's configuration. */
    void wake() {
        if (!running) {
            running = true;
            round();
        }
        if (!holding) {
            hold(mirror.executor().elapsedMs());
        }
    }

    private long roundMs() {
        long usualMs = LONG_ROUND_MS * Math.min(partitions, LONG_ROUND_PARTITIONS) / LONG_ROUND_PARTITIONS;
        return Math.max(Math.max(ROUND_MS, usualMs), partitions / PARTITIONS_PER_MS);
    }

    private void round() {
        long startedAtMs = mirror.executor().elapsedMs();
        stored.settle().thenCompose(loaded -> step()).whenComplete((done, failure) -> {
            long periodMs = failure == null ? onSuccess() : onFailure(Causes.of(failure));
            running = mirror.keepsCut() || !stored.isEmpty();
            if (running) {
                mirror.executor()
                        .after(
                                Math.max(
                                        periodMs / 5,
                                        startedAtMs
                                                + periodMs
                                                - mirror.executor().elapsedMs()),
                                this::round);
            } else {
                endSession();
            }
        });
    }

    private CompletableFuture<?> step() {
        if (inUse.getAsBoolean()) {
            return CompletableFuture.completedFuture(null);
        }
        List<LocalTopic> topics = mirror.keepsCut() ? CutScope.mirrored(mirror) : List.of();
        Optional<Notice> impossible = impossibility(mirror, topics);
        boolean spent = stored.header().filter(CutRows.Header::isUsed).isPresent();
        if (spent && selection.isDivided()) {
            return selection.renew();
        }
        if (isInvalid() || ((topics.isEmpty() || impossible.isPresent() || spent) && !stored.isEmpty())) {
            endSession();
            return stored.delete(() -> !inUse.getAsBoolean())
                    .thenAccept(deleted -> state = deleted ? state.valid() : state);
        }
        if (topics.isEmpty() || impossible.isPresent()) {
            endSession();
            halted = topics.isEmpty() ? null : impossible.orElseThrow();
            return CompletableFuture.completedFuture(null);
        }
        CutSession current = state.session();
        if (state instanceof Outdated
                || (current != null
                        && !current.groupFilter()
                                .equals(groupFilter(mirror.config().filters())))) {
            endSession();
            state = new KeeperState.Idle();
        }
        List<String> copies = topics.stream()
                .map(LocalTopic::name)
                .filter(source.mirrors()::isCopy)
                .toList();
        if (!copies.isEmpty()) {
            invalidateIf(!stored.isEmpty());
            throw new Halt(StatusCode.CUT_SOURCE_IS_MIRROR.of("names", Texts.named(copies, Printable::of)));
        }
        return state instanceof Tracking tracking ? advance(tracking.session(), topics) : start();
    }

    /** Why these topics of the mirror can have no cut, whatever the source does. */
    static Optional<Notice> impossibility(MirrorContext mirror, List<LocalTopic> topics) {
        if (!mirror.config().prefix().isEmpty()) {
            return Optional.of(StatusCode.CUT_DISABLED.of("reason", "it has topics.prefix"));
        }
        List<String> names = topics.stream()
                .filter(LocalTopic::isForwarded)
                .map(LocalTopic::name)
                .toList();
        return TopicResults.naming(StatusCode.CUT_FORWARDED, names).stream().findAny();
    }

    private CompletableFuture<?> start() {
        return source.mirrors()
                .refresh()
                .thenCompose(refreshed -> CutMembers.read(mirror, source, stored))
                .thenCompose(members -> findHidden(members).thenApply(found -> members))
                .thenCompose(members -> {
                    requireShown(members.offsets());
                    requireShown(members.states());
                    CutSession next = new CutSession(mirror, source, leaders, syncs, members, () -> sendHolds(false));
                    return next.start(distrusted ? null : stored).whenComplete((done, failure) -> {
                        partitions = next.partitions();
                        state = state.with(next);
                        if (failure != null) {
                            endSession();
                        } else if (halted != null && OF_ROUNDS.stream().noneMatch(halted::is)) {
                            halted = null;
                        }
                    });
                })
                // The floor is read after this, so it lies above all that has been compacted.
                .thenCompose(started -> sendHolds(false).whenComplete((done, failure) -> {
                    if (failure != null) {
                        endSession();
                    }
                }));
    }

    /** Only Apache Kafka is known to create its internal topics for their first user. */
    private CompletableFuture<?> findHidden(CutMembers members) {
        List<String> missing = Stream.of(members.offsets(), members.states())
                .filter(internal -> internal.isMissing() && !hidden.contains(internal.name()))
                .map(CutScope.Topic::name)
                .toList();
        return missing.isEmpty()
                ? CompletableFuture.completedFuture(null)
                : new SourceSecurity(source).isKafka().thenAccept(kafka -> hidden.addAll(kafka ? List.of() : missing));
    }

    /** A cut from a pause between two transactions would never advance, and would only hold back retention. */
    private void requireShown(CutScope.Topic internal) {
        if (internal.isMissing() && hidden.contains(internal.name())) {
            invalidateIf(!stored.isEmpty());
            throw new Halt(StatusCode.CUT_TOPIC_HIDDEN.of("name", internal.name()));
        }
    }

    private CompletableFuture<?> advance(CutSession current, List<LocalTopic> topics) {
        current.members().onRound(topics);
        return current.round(isHurried(), this::onTruncations)
                .exceptionallyCompose(failure -> {
                    // The tracker may have taken only part of its input.
                    invalidateIf(Causes.of(failure) instanceof Halt halt
                            && halt.notice().is(StatusCode.CUT_MISMATCH)
                            && current.tracker().counts());
                    distrusted = true;
                    current.hiddenTopic().ifPresent(hidden::add);
                    endSession();
                    return CompletableFuture.failedFuture(failure);
                })
                .thenCompose(unread -> store(current).thenRun(() -> {
                    failed = unread.map(failure -> StatusCode.CUT_FAILED.of("reason", Texts.reason(failure)))
                            .orElse(null);
                    partitions = current.partitions();
                    awaitAbsent(current);
                }));
    }

    /** A partition for which commits have begun to wait is looked for at once. */
    private void awaitAbsent(CutSession current) {
        Set<PartitionName> before = absent;
        absent = current.tracker().absentPartitions();
        if (!before.containsAll(absent)) {
            absentSinceMs = mirror.executor().elapsedMs();
            nextDiscoveryMs = Long.MIN_VALUE;
            roundsBehind = 0;
        }
        if (!absent.isEmpty() && discover((mirror.executor().elapsedMs() - absentSinceMs) / 2)) {
            current.members().suspect();
        }
    }

    private void onTruncations(MirrorPartition id, Cuts truncations) {
        if (stored.partition(id).filter(cut -> !cut.survives(truncations)).isPresent()) {
            state = state.invalid();
            lost = StatusCode.CUT_LOG_TRUNCATED.of("partition", id);
        }
    }

    private CompletableFuture<Void> store(CutSession current) {
        // A start or a restore changes its topics one by one, and the session may have begun between two of them.
        outdateIf(stored.header().isEmpty() && current.members().hasLateTopics());
        boolean whole = !(state instanceof Tracking tracking && tracking.continued());
        ToLongFunction<PartitionName> starts = current.tracker().sourceStarts();
        Optional<ProvenCut> cut = state instanceof Tracking ? current.tracker().takeCut(whole) : Optional.empty();
        if (cut.isEmpty()) {
            // A stored cut of all topics is better than a new one of some, until it is too old to be used.
            if (!isRecent()) {
                current.tracker().leaveOpenTopics(OPEN_TRANSACTION_MS);
            }
            sourceStarts = stored.header().isEmpty() ? starts : sourceStarts;
            return CompletableFuture.completedFuture(null);
        }
        state = state.withContinued(false);
        Set<String> topicsBefore = stored.topics().keySet();
        long inputsBefore = stored.inputAdditions();
        boolean reveals = reveals(cut.get());
        return stored.replace(
                        cut.get(), current.members().scope(), current.groupFilter(), whole, () -> !inUse.getAsBoolean())
                .thenAccept(written -> {
                    state = state.withContinued(written);
                    if (written) {
                        sourceStarts = starts;
                        halted = null;
                        lost = null;
                        distrusted = false;
                        stalledMs = cut.get().atMs() > provenAtMs ? 0 : stalledMs;
                        provenAtMs = cut.get().atMs();
                        // Nothing holds retention for these yet, and the source may end before the next periodic holds.
                        if (reveals
                                || stored.inputAdditions() > inputsBefore
                                || !topicsBefore.containsAll(stored.topics().keySet())) {
                            updateHolds(false);
                        }
                    }
                });
    }

    /** Whether readers may be waiting for transactions that this cut keeps, and the stored one does not. */
    private boolean reveals(ProvenCut cut) {
        return cut.standings().entrySet().stream()
                .filter(topic -> topic.getValue().transactional())
                .map(Map.Entry::getKey)
                .anyMatch(name -> stored.topics().containsKey(name)
                        && !stored.topics()
                                .get(name)
                                .partitions()
                                .equals(cut.topics().get(name)));
    }

    static String groupFilter(Map<MirrorKey, List<String>> filters) {
        return filters.getOrDefault(MirrorKey.GROUPS_INCLUDE, List.of()) + " "
                + filters.getOrDefault(MirrorKey.GROUPS_EXCLUDE, List.of());
    }

    /** Returns the time between the start of this round and that of the next. A cut that is nearly current does not wait for a long round. */
    private long onSuccess() {
        CutSession session = state.session();
        roundsBehind = session == null || session.tracker().isCurrent() ? 0 : roundsBehind + 1;
        roundsAssuming = session != null && session.tracker().awaitsAssumption() ? roundsAssuming + 1 : 0;
        if (isHurried()) {
            return Math.max(ROUND_MS / 5, roundMs() / 10);
        }
        return roundsBehind > 0 && roundsBehind <= EARLY_ROUNDS ? Math.max(ROUND_MS, roundMs() / 5) : roundMs();
    }

    private boolean isHurried() {
        return roundsAssuming > 0 && roundsAssuming <= HURRIED_ROUNDS;
    }

    /** As {@link #onSuccess}. */
    private long onFailure(Throwable failure) {
        if (state.valid() instanceof Outdated) {
            return ROUND_MS;
        }
        if (!(failure instanceof Halt halt)) {
            failed = StatusCode.CUT_FAILED.of("reason", Texts.reason(failure));
            return 2 * roundMs();
        }
        if (halted == null || !halted.code().equals(halt.notice().code())) {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", halt.notice().text())
                    .log("The consistent cut cannot advance; mirroring continues");
        }
        endSession();
        halted = halt.notice();
        if (halted.is(StatusCode.CUT_WAITS_FOR_TOPICS)) {
            discover(2 * ROUND_MS);
        }
        return !isInvalid() && BLOCKS.stream().anyMatch(halted::is) ? Math.max(BLOCKED_MS, 10 * roundMs()) : roundMs();
    }

    /** Returns false during the pause after the previous discovery. */
    private boolean discover(long pauseMs) {
        boolean due = mirror.executor().elapsedMs() >= nextDiscoveryMs;
        if (due) {
            nextDiscoveryMs = mirror.executor().elapsedMs() + Math.min(pauseMs, DISCOVERY_MS);
            discover.run();
        }
        return due;
    }

    private void endSession() {
        CutSession session = state.session();
        if (session != null) {
            session.close();
            // The function would keep the tracker in memory.
            Map<PartitionName, Long> starts = new HashMap<>();
            session.members()
                    .scope()
                    .topics()
                    .forEach(topic -> topic.all().forEach(at -> starts.put(at, sourceStarts.applyAsLong(at))));
            sourceStarts = at -> starts.getOrDefault(at, 0L);
        }
        state = state.with(null);
        failed = null;
    }

    private void invalidateIf(boolean unusable) {
        state = unusable ? state.invalid() : state;
    }

    private void outdateIf(boolean changed) {
        state = changed ? state.outdated() : state;
    }

    /** Has a timer of its own, because a round can wait long for the source. A broker that has restarted cleans nothing before it is told. */
    private void hold(long previousMs) {
        long nowMs = mirror.executor().elapsedMs();
        holding = mirror.keepsCut();
        if (!holding) {
            return;
        }
        stalledMs += source.isReachable() && !inUse.getAsBoolean() ? nowMs - previousMs : 0;
        boolean expired = stalledMs >= mirror.config().cutStallMs();
        invalidateIf(expired);
        if (stored.isLoaded()) {
            boolean releases = expired && stored.isEmpty();
            stalledMs = releases ? 0 : stalledMs;
            updateHolds(releases);
        }
        mirror.executor().after(ROUNDS_PER_HOLD * roundMs(), () -> hold(nowMs));
    }

    private void updateHolds(boolean releasesStarts) {
        mirror.onLoop(
                sendHolds(releasesStarts),
                done -> {},
                failure -> LOG.atDebug()
                        .addKeyValue("mirror", mirror.name())
                        .addKeyValue("reason", Texts.reason(failure))
                        .log("A broker keeps its earlier holds until the next call"));
    }

    private CompletableFuture<Void> sendHolds(boolean releasesStarts) {
        Map<Uuid, List<CutHold>> holds =
                new CutHolds(mirror, selection, state.session(), sourceStarts, isRecent()).byTopic(releasesStarts);
        return leaders.callAll(peer -> peer.hold(holds));
    }

    /** Whether a cut is stored, and close to the source. It goes on aging in an outage, but nothing is copied beyond it then. */
    private boolean isRecent() {
        return stored.header().isPresent() && stored.ageMs() - source.silentMs() <= CutHold.READ_DELAY_MS_MAX;
    }

    /** Ends the session if it has passed the offset, and deletes the stored cut if that includes it. */
    CompletableFuture<Void> beforePadding(MirrorPartition id, long offset) {
        CutSession session = state.session();
        outdateIf(session == null || !session.beforePadding(id, offset));
        return beforeChange(id, cut -> cut.endOffset() > offset, StatusCode.CUT_LOG_TRUNCATED);
    }

    /** Ends the session, and deletes the stored cut if it includes records of the partition. */
    CompletableFuture<Void> beforeRepair(MirrorPartition id) {
        state = state.outdated();
        return beforeChange(id, cut -> cut.endOffset() > 0, StatusCode.CUT_LOG_REPAIRED);
    }

    /** Ends the session and deletes the stored cut, because the partition was stopped with a commit that the cut drops. */
    CompletableFuture<Void> onSpent(MirrorPartition id) {
        state = state.outdated();
        return beforeChange(id, cut -> true, StatusCode.CUT_TOPICS_STOPPED);
    }

    /**
     * Ends the session, which would take the markers of a stop for the source's. No other begins while the source is down, so the topics that stay
     * later reach the same cut.
     */
    void freeze() {
        state = state.outdated();
    }

    /** Takes a topic that is about to be mirrored again out of the session and the stored cut, which lack all that happened since its stop. */
    CompletableFuture<Void> forget(LocalTopic topic) {
        CutSession session = state.session();
        outdateIf(session == null || session.members().contains(topic.name()));
        return selection.renew().thenCompose(settled -> {
            if (!stored.topics().containsKey(topic.name()) && !(topic.role().isStopped() && stored.isNew(topic))) {
                return CompletableFuture.completedFuture(null);
            }
            state = state.outdated();
            return stored.remove(topic.name(), () -> !inUse.getAsBoolean()).thenAccept(removed -> {
                if (!removed) {
                    throw usedByFailover();
                }
            });
        });
    }

    private static Refused usedByFailover() {
        return new Refused(Errors.OPERATION_NOT_ATTEMPTED.code(), "a failover is using the consistent cut");
    }

    private CompletableFuture<Void> beforeChange(
            MirrorPartition id, Predicate<PartitionCut> affected, StatusCode reason) {
        return stored.settle().thenCompose(settled -> {
            if (stored.partition(id).filter(affected).isEmpty()) {
                return CompletableFuture.completedFuture(null);
            }
            return stored.delete(() -> !inUse.getAsBoolean()).thenAccept(deleted -> {
                if (!deleted) {
                    throw usedByFailover();
                }
                lost = reason.about(id);
            });
        });
    }

    /** Whether the stored cut is about to be deleted. */
    boolean isInvalid() {
        return state instanceof Invalid;
    }

    /** Why the cut does not advance, if that is known. */
    Optional<Notice> obstacle() {
        // An outage is not why there is no cut, because a stored one would survive it.
        Notice cause = source.isReachable() ? failed : lost;
        return Optional.ofNullable(halted)
                .or(() -> Optional.ofNullable(cause))
                .or(() -> Optional.ofNullable(state.session()).flatMap(CutSession::obstacle));
    }

    /** Whether the session has found the topic deleted or recreated on the source. */
    boolean isGone(String topic) {
        CutSession session = state.session();
        return session != null && session.members().isGone(topic);
    }

    /** Includes the transactions that the session has seen since the stored cut. */
    boolean isTransactional(String topic) {
        CutSession session = state.session();
        return stored.isTransactional(topic)
                || (session != null && session.tracker().topics().hasTransactions(topic));
    }

    /** Why these topics have not entered the cut, if that is known. */
    Optional<Notice> entryObstacle(List<String> topics) {
        return Optional.ofNullable(state.session())
                .flatMap(current -> current.entryObstacle(topics))
                .or(this::obstacle);
    }

    void close() {
        endSession();
    }
}
