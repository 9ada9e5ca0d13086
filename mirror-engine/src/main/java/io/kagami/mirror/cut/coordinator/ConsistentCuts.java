package io.kagami.mirror.cut.coordinator;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.cut.GroupRows;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.covered.CoveredOffsets;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entry point of this package: reports a mirror's cut, and serves it to a consistent failover. The stored cut does not change from the admission of
 * that failover until its last receipt, so every leader and every coordinator works from the same one. Used on the mirror's loop only.
 */
public final class ConsistentCuts {
    /** An older cut is reported with the reason. */
    private static final long CURRENT_MS = 10_000;

    /** How long a review waits for the receipts of an earlier consistent failover. */
    private static final long TURN_MS = 10_000;

    /** A forced failover that has not asked for the cut waits no longer for a leader that hangs. */
    private static final long FORCED_REVIEW_MS = 10_000;

    /** What a busy node manages at least. The time for its own work is added, so that a large cut is not taken for a hung leader. */
    private static final int ROWS_REVIEWED_PER_MS = 25;

    private static final long POLL_MS = 200;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final Syncs syncs;
    private final Flow flow;
    private final StoredCut stored;
    private final CutKeeper keeper;
    private final CutRelease release;
    private final CutSelection selection;
    private final CutReviewer reviewer;
    /** As of the last {@link #prepareReceipts}. */
    private CutSelection.Caveats caveats = new CutSelection.Caveats(List.of(), List.of());

    private int pins;

    /** @param discover looks for new topics and partitions on the source */
    public ConsistentCuts(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            Predicate<LocalTopic> hasReceipt,
            Runnable discover) {
        this.mirror = mirror;
        this.source = source;
        this.syncs = syncs;
        this.flow = mirror.flow();
        this.stored = new StoredCut(mirror);
        this.selection = new CutSelection(mirror, stored, hasReceipt);
        this.keeper = new CutKeeper(mirror, source, leaders, syncs, selection, this::isInUse, discover);
        this.reviewer = new CutReviewer(mirror, leaders, syncs, stored, keeper, selection);
        this.release = new CutRelease(
                selection,
                (logs, last, record) ->
                        syncs.resetToCut(stored.groups(), selection::isNew).run(logs, last, record),
                syncs::clampOffsets,
                leaders::statuses);
    }

    /** Must be called at the start, and after each change of the mirror's configuration. */
    public void configured() {
        keeper.wake();
    }

    private boolean isStoppingAtCut(MirrorPartition id) {
        return mirror.cluster()
                        .topic(id.topic())
                        .filter(CutSelection::isStoppingAtCut)
                        .isPresent()
                && stored.partition(id).isPresent();
    }

    private boolean isInUse() {
        return pins > 0 || selection.awaitsReceipts();
    }

    /** Null if the mirror keeps no cut, or has no mirrored topic. */
    public CutStatus status() {
        List<LocalTopic> topics = mirror.keepsCut() ? CutScope.mirrored(mirror) : List.of();
        if (topics.isEmpty()) {
            return null;
        }
        Optional<Notice> refusal = reviewer.refusal(topics);
        if (refusal.isPresent()) {
            return new CutStatus(-1, false, List.of(refusal.get()));
        }
        Optional<Notice> omitted = CutSelection.naming(StatusCode.CUT_OMITS_TOPICS, topics, this::isOmitted);
        Optional<Notice> obstacle =
                stored.ageMs() > CURRENT_MS && source.isReachable() ? keeper.obstacle() : Optional.empty();
        return new CutStatus(
                stored.ageMs(),
                stored.header().orElseThrow().counted(),
                Stream.concat(omitted.stream(), obstacle.stream()).toList());
    }

    /** Present if these topics have transactions, while a topic with transactions has yet to join the stored cut. A deleted one never joins. */
    public Optional<Notice> incomplete(List<LocalTopic> topics) {
        Set<String> selected = Set.copyOf(CutSelection.names(topics));
        List<String> outside = CutScope.mirrored(mirror).stream()
                .filter(this::isOmitted)
                .map(LocalTopic::name)
                .filter(name -> keeper.isTransactional(name) && (selected.contains(name) || !keeper.isGone(name)))
                .toList();
        if (outside.isEmpty() || selected.stream().noneMatch(keeper::isTransactional)) {
            return Optional.empty();
        }
        Optional<Notice> cause = keeper.entryObstacle(
                outside.stream().filter(name -> !keeper.isGone(name)).toList());
        return Optional.of(StatusCode.CUT_INCOMPLETE
                .of("names", Texts.some(outside))
                .with("reason", cause.map(Notice::text).orElse(null))
                .causedBy(cause.stream().toList()));
    }

    private boolean isOmitted(LocalTopic topic) {
        return stored.header().isPresent() && !selection.isInside(topic);
    }

    /**
     * Reviews a consistent failover of these topics. The stored cut then stays as it is until the stage of {@code then} has completed, which must not wait
     * for the partitions to stop.
     *
     * @param objection the caller's reason to refuse a cut that could be reached
     */
    public <T> CompletableFuture<T> review(
            List<LocalTopic> topics,
            CutRequest request,
            Function<CutReview, Optional<Notice>> objection,
            Function<CutReview, CompletionStage<T>> then) {
        pins++;
        CompletableFuture<CutReview> reviewed = reviewInTurn(topics, request, TURN_MS);
        CutReview late = CutReview.refused(StatusCode.CUT_FAILED.of("reason", "a node does not respond"));
        return (request.forced() && request.byDefault()
                        ? flow.within(FORCED_REVIEW_MS + stored.rowCount() / ROWS_REVIEWED_PER_MS, reviewed, late)
                        : reviewed)
                .thenApply(review -> review.refusal() == null
                        ? objection.apply(review).map(CutReview::refused).orElse(review)
                        : review)
                .thenCompose(review -> review.refusal() == null
                        ? release.admit(() -> then.apply(review))
                        : flow.on(then.apply(review)))
                .whenComplete((result, failure) -> pins--);
    }

    /** Another failover can be admitted during the review, so only its result shows whether it was this one's turn. */
    private CompletableFuture<CutReview> reviewInTurn(List<LocalTopic> topics, CutRequest request, long forMs) {
        Supplier<CompletableFuture<CutReview>> later =
                () -> flow.delay(POLL_MS).thenCompose(due -> reviewInTurn(topics, request, forMs - POLL_MS));
        BooleanSupplier waits = () -> forMs > 0
                && selection.awaitsReceipts()
                && reviewer.otherFailover(topics).isPresent();
        return selection
                .renew()
                .thenCompose(settled -> waits.getAsBoolean()
                        ? later.get()
                        : reviewer.review(topics, request)
                                .thenCompose(review -> review.refusal() != null && waits.getAsBoolean()
                                        ? later.get()
                                        : CompletableFuture.completedFuture(review)));
    }

    /** What a failover must say if it stops these topics without the cut, which was refused for this cause. */
    public List<Notice> unused(List<LocalTopic> topics, Notice cause) {
        return topics.stream().anyMatch(this::canTear)
                ? List.of(new CutStatus(-1, false, List.of(cause)).explain(StatusCode.CUT_NOT_USED.of()))
                : List.of();
    }

    /** Only a cut can tell that no transaction has used a topic, because the log of an input topic does not show it. */
    private boolean canTear(LocalTopic topic) {
        return mirror.keepsCut()
                && mirror.settings().isTransactional()
                && (!selection.isInside(topic) || selection.isTransactional(topic));
    }

    /** Present if an ordinary failover of these topics would cost other topics their cut. */
    public CompletableFuture<Optional<Notice>> spends(List<LocalTopic> topics) {
        return mirror.keepsCut() && !stored.isLoaded()
                ? stored.settle().thenCompose(loaded -> reviewer.spends(topics))
                : reviewer.spends(topics);
    }

    /** The groups of an ordinary failover must not pass the cut while other topics keep it, because it may yet truncate their output. */
    public CoveredOffsets.Limit offsetLimit(List<LocalTopic> topics) {
        return reviewer.dependents(topics).isEmpty()
                        || topics.stream()
                                .anyMatch(topic -> selection.isInside(topic) && selection.isTransactional(topic))
                ? CoveredOffsets.Limit.NONE
                : new CoveredOffsets.Limit(
                        stored.ageMs(),
                        GroupRows.of(stored.groups().stream()
                                .filter(group -> stored.topics().containsKey(group.topic()))));
    }

    /** See {@link CutRelease#waitingFor}. */
    public Optional<Notice> waitingFor() {
        return release.waitingFor();
    }

    /** See {@link CoordinatorCalls#cutOf}. */
    public CompletionStage<Map<MirrorPartition, PartitionCut>> cutOf(List<MirrorPartition> partitions) {
        return stored.settle().thenApply(settled -> {
            Map<MirrorPartition, PartitionCut> cuts = new LinkedHashMap<>();
            partitions.stream()
                    .filter(this::isStoppingAtCut)
                    .forEach(id -> stored.partition(id).ifPresent(cut -> cuts.put(id, cut)));
            return cuts;
        });
    }

    /** See {@link CoordinatorCalls#cutMissed}. A topic outside the cut costs the others nothing. */
    public CompletionStage<Void> onMissed(Notice problem) {
        return stored.update(header -> selection.awaitsReceipts() && !problem.is(StatusCode.CUT_OMITS_TOPICS)
                ? header.missed(problem.cause())
                : header);
    }

    /** The log is about to differ from the source's from this offset on. See {@link CoordinatorCalls#beforePadding}. */
    public CompletionStage<Void> beforePadding(MirrorPartition id, long offset) {
        return keeper.beforePadding(id, offset);
    }

    /** See {@link CutKeeper#forget}. */
    public CompletableFuture<Void> forget(LocalTopic topic) {
        return keeper.forget(topic);
    }

    /** See {@link CutKeeper#beforeRepair}. */
    public CompletionStage<Void> beforeRepair(MirrorPartition id) {
        return keeper.beforeRepair(id);
    }

    /** A forced ordinary failover has named these topics. If one is stopping at the cut, the partitions no longer wait for each other. */
    public CompletionStage<Void> onForced(Collection<String> topics) {
        return topics.stream()
                        .flatMap(name -> mirror.cluster().topic(name).stream())
                        .anyMatch(CutSelection::isStoppingAtCut)
                ? onMissed(StatusCode.COMMAND_NOTE.of(
                        "reason", "a forced failover without the cut ended the wait for the other partitions"))
                : CompletableFuture.completedFuture(null);
    }

    /** See {@link CoordinatorCalls#beforeWritable}. Without a cut, the offsets are only clamped, as in any other stop. */
    public CompletionStage<Void> beforeWritable(List<FinalLog> logs) {
        if (!mirror.keepsCut() && !selection.awaitsReceipts()) {
            return syncs.clampOffsets(logs);
        }
        return stored.settle().thenCompose(settled -> {
            Map<Boolean, List<FinalLog>> atCut =
                    logs.stream().collect(Collectors.partitioningBy(log -> isStoppingAtCut(log.id())));
            if (!atCut.get(true).isEmpty() && selection.isDivided()) {
                keeper.freeze();
            }
            CompletableFuture<Void> others =
                    leaveCut(atCut.get(false)).thenCompose(left -> syncs.clampOffsets(atCut.get(false)));
            return atCut.get(true).isEmpty() ? others : CompletableFuture.allOf(others, release.await(atCut.get(true)));
        });
    }

    /** The stored cut takes these logs for free of transactions. It must be given up if one has kept a later commit. */
    private CompletableFuture<Void> leaveCut(List<FinalLog> logs) {
        List<MirrorPartition> plain = logs.stream()
                .map(FinalLog::id)
                .filter(id -> mirror.cluster()
                        .topic(id.topic())
                        .filter(topic -> topic.role().isStopping() && !selection.isTransactional(topic))
                        .isPresent())
                .filter(id -> !mirror.leadership().released(id))
                .toList();
        if (plain.isEmpty() || (selection.remaining(List.of()).isEmpty() && !selection.awaitsReceipts())) {
            return CompletableFuture.completedFuture(null);
        }
        return reviewer.plan(plain)
                .thenCompose(plans -> plans.keySet().stream()
                        .filter(id -> plans.get(id).commits() > 0)
                        .findFirst()
                        .map(id -> onMissed(StatusCode.CUT_TOPICS_STOPPED.of("names", id.topic()))
                                .thenCompose(noted -> keeper.onSpent(id)))
                        .orElseGet(() -> CompletableFuture.completedFuture(null)));
    }

    /** Completes when {@link #reached} and {@link #differences} can tell how the stops of these topics have ended. */
    public CompletionStage<Void> prepareReceipts(List<LocalTopic> topics) {
        List<LocalTopic> consistent = topics.stream()
                .filter(topic -> topic.role().lastStop().isConsistent())
                .toList();
        if (consistent.isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        Set<Long> stops = consistent.stream().map(LocalTopic::desiredIndex).collect(Collectors.toSet());
        return stored.settle().thenCompose(settled -> {
            caveats = selection.caveats(mirror.cluster().topicsOf(mirror.name()).stream()
                    .filter(topic -> stops.contains(topic.desiredIndex()))
                    .toList());
            // A partition that has never had a state becomes writable without asking the coordinator.
            return consistent.stream().anyMatch(topic -> selection.isInside(topic) && selection.awaitsReceipt(topic))
                    ? release.await(List.of())
                    : CompletableFuture.completedFuture(null);
        });
    }

    /** Empty unless the topic's stop has taken all partitions of its failover to the cut. */
    public Optional<Receipt.Cut> reached(LocalTopic topic, long stoppedAtMs) {
        return stored.header()
                .filter(header -> topic.role().lastStop().isConsistent()
                        && selection.isInside(topic)
                        && header.applied()
                        && header.problem().isEmpty())
                .map(header -> new Receipt.Cut(
                        Math.max(
                                0,
                                stored.ageMs() - Math.max(0, mirror.executor().nowMs() - stoppedAtMs)),
                        header.counted()));
    }

    /** What the receipt of a failover must say about the cut. */
    public List<Notice> differences(LocalTopic topic) {
        if (!topic.role().lastStop().isConsistent()) {
            boolean failedOver = topic.role().isStopped()
                    && !topic.role().wasDrained()
                    && !topic.role().lastStop().isUndo();
            return failedOver && canTear(topic) ? List.of(StatusCode.CUT_NOT_USED.of()) : List.of();
        } else if (isOmitted(topic)) {
            return List.of(StatusCode.CUT_OMITS_TOPICS.of("names", topic.name()));
        } else if (wasMissed(topic)) {
            String reason = stored.header()
                    .map(CutRows.Header::problem)
                    .filter(text -> !text.isEmpty())
                    .orElse(null);
            return List.of(StatusCode.CUT_MISSED.of().with("reason", reason));
        }
        List<Notice> differences = new ArrayList<>(selection.isTransactional(topic) ? caveats.torn() : List.of());
        if (selection.isBehind(topic) || syncs.hasGroups(List.of(topic.name()))) {
            differences.addAll(caveats.behind());
        }
        stored.header()
                .map(CutRows.Header::groupsUnset)
                .filter(names -> !names.isEmpty())
                .ifPresent(names -> differences.add(StatusCode.CUT_GROUPS_UNSET.of("groups", names)));
        return List.copyOf(differences);
    }

    /** Whether a consistent failover has stopped the topic, but not at the cut. */
    public boolean wasMissed(LocalTopic topic) {
        return topic.role().lastStop().isConsistent() && reached(topic, 0).isEmpty();
    }

    /** The part of the loss that the cut's age does not imply. A topic that is current loses only what is newer than the cut. */
    public Optional<Notice> lossBeyondAge(CutReview review) {
        return review.loss(CutSelection.names(selection.inside(selection::isBehind)));
    }

    /** The age of the oldest group offsets in the stored cut, which has this age. */
    public long offsetsAgeMs(long cutAgeMs) {
        return cutAgeMs + stored.header().map(CutRows.Header::plainLagMs).orElse(0L);
    }

    public boolean includes(LocalTopic topic) {
        return selection.isInside(topic);
    }

    public void close() {
        keeper.close();
    }
}
