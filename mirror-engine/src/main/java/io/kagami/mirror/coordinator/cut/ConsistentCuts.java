package io.kagami.mirror.coordinator.cut;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.coordinator.operation.TopicResults;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.stop.Receipt;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entry point of this package: reports a mirror's cut, and serves it to a consistent failover. The stored cut does not change from the admission of
 * that failover until its last receipt, so every leader and every coordinator works from the same one. Used on the mirror's loop only.
 */
public final class ConsistentCuts {
    /** An older cut is reported with the reason. */
    private static final long CURRENT_MS = 10_000;

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final Syncs syncs;
    private final Flow flow;
    private final Predicate<LocalTopic> hasReceipt;
    private final StoredCut stored;
    private final CutKeeper keeper;
    private final CutRelease release;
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
        this.leaders = leaders;
        this.syncs = syncs;
        this.flow = new Flow(mirror.executor());
        this.hasReceipt = hasReceipt;
        this.stored = new StoredCut(mirror);
        this.keeper = new CutKeeper(mirror, source, leaders, syncs, stored, this::isInUse, discover);
        this.release = new CutRelease(mirror, stored, syncs::resetToCut, this::clamp);
    }

    /** Must be called at the start, and after each change of the mirror's configuration. */
    public void configured() {
        keeper.wake();
    }

    static boolean isStoppingAtCut(LocalTopic topic) {
        return topic.role().isStopping() && topic.role().lastStop().isConsistent();
    }

    private boolean isStoppingAtCut(MirrorPartition id) {
        return mirror.cluster()
                .topic(id.topic())
                .filter(topic -> topic.topicId().equals(id.topicId()) && isStoppingAtCut(topic))
                .isPresent();
    }

    private boolean isInUse() {
        return pins > 0
                || mirror.cluster().topicsOf(mirror.name()).stream()
                        .anyMatch(topic -> topic.role().lastStop().isConsistent() && !hasReceipt.test(topic));
    }

    /** Null if the mirror keeps no cut, or has no mirrored topic. */
    public CutStatus status() {
        List<LocalTopic> topics = mirror.config().keepsCut() ? CutScope.mirrored(mirror) : List.of();
        if (topics.isEmpty()) {
            return null;
        }
        Optional<Notice> refusal =
                refusal(topics.stream().filter(this::isCovered).toList()).or(() -> refusal(topics));
        if (refusal.isPresent() && !refusal.get().is(StatusCode.CUT_OMITS_TOPICS)) {
            return new CutStatus(-1, false, List.of(refusal.get()));
        }
        Optional<Notice> obstacle =
                stored.ageMs() > CURRENT_MS && source.isReachable() ? keeper.obstacle() : Optional.empty();
        return new CutStatus(
                stored.ageMs(),
                stored.header().orElseThrow().counted(),
                Stream.concat(refusal.stream(), obstacle.stream()).toList());
    }

    private boolean isCovered(LocalTopic topic) {
        CutRows.TopicCut cut = stored.topics().get(topic.name());
        return cut != null && cut.topicId().equals(topic.topicId());
    }

    /** Why the topics cannot fail over to the stored cut, as far as the metadata shows. */
    private Optional<Notice> refusal(List<LocalTopic> topics) {
        if (!mirror.config().keepsCut()) {
            return Optional.of(StatusCode.CUT_DISABLED.of());
        }
        Optional<Notice> forwarded = CutKeeper.forwarded(CutScope.mirrored(mirror));
        boolean usable = stored.header()
                .filter(header -> !header.applied()
                        && header.problem().isEmpty()
                        && header.groupFilter()
                                .equals(CutKeeper.groupFilter(mirror.config().filters())))
                .isPresent();
        if (forwarded.isPresent()) {
            return forwarded;
        } else if (!usable || keeper.isInvalid() || topics.stream().anyMatch(this::hasChanged)) {
            Optional<Notice> cause = keeper.obstacle();
            return Optional.of(StatusCode.CUT_UNPROVEN
                    .of()
                    .with("reason", cause.map(Notice::text).orElse(null))
                    .causedBy(cause.stream().toList()));
        }
        Set<String> selected = topics.stream().map(LocalTopic::name).collect(Collectors.toSet());
        List<LocalTopic> unselected = mirror.cluster().topicsOf(mirror.name()).stream()
                .filter(topic -> isCovered(topic) && !selected.contains(topic.name()))
                .toList();
        return naming(
                        StatusCode.CUT_TOPICS_STOPPED,
                        unselected,
                        topic -> !topic.role().isMirrored() && !isStoppingAtCut(topic))
                .or(() -> naming(StatusCode.CUT_NEEDS_TOPICS, unselected, topic -> topic.role()
                        .isMirrored()))
                .or(() -> naming(StatusCode.CUT_OMITS_TOPICS, topics, topic -> !isCovered(topic)))
                .or(() -> naming(
                        StatusCode.CUT_TOPICS_REFILLING,
                        topics,
                        topic -> topic.role().refill() != TopicRole.Refill.NONE));
    }

    /** Writes that were forwarded after the cut have been acknowledged by this cluster, and must not be truncated. */
    private boolean hasChanged(LocalTopic topic) {
        return isCovered(topic) && stored.topics().get(topic.name()).forwardingIndex() != topic.forwardingIndex();
    }

    private static Optional<Notice> naming(StatusCode code, List<LocalTopic> topics, Predicate<LocalTopic> which) {
        return TopicResults.naming(
                        code,
                        topics.stream()
                                .filter(which)
                                .map(LocalTopic::name)
                                .sorted()
                                .toList())
                .stream()
                .findAny();
    }

    /** Reviews a failover of these topics. The stored cut then stays as it is until the stage of {@code then} has completed. */
    public <T> CompletableFuture<T> review(List<LocalTopic> topics, Function<CutReview, CompletionStage<T>> then) {
        pins++;
        return stored.settle()
                .thenCompose(settled -> refusal(topics)
                        .map(CutReview::refused)
                        .map(CompletableFuture::completedFuture)
                        .orElseGet(() -> plan(topics)))
                .thenCompose(review -> flow.on(then.apply(review)))
                .whenComplete((result, failure) -> pins--);
    }

    private CompletableFuture<CutReview> plan(List<LocalTopic> topics) {
        Map<MirrorPartition, PartitionCut> cuts = new LinkedHashMap<>();
        topics.forEach(topic -> mirror.partitionsOf(topic)
                .forEach(id -> cuts.put(id, stored.partition(id).orElseThrow())));
        Set<String> names = topics.stream().map(LocalTopic::name).collect(Collectors.toSet());
        return leaders.planCut(cuts).thenCombine(flow.on(mirror.groups().standings(names)), (found, standings) -> {
            Map<String, List<CutPlan>> plans = new TreeMap<>();
            cuts.keySet().forEach(id -> plans.computeIfAbsent(id.topic(), topic -> new ArrayList<>())
                    .add(found.get(id)));
            List<GroupOffsets> groups = stored.groups().stream()
                    .filter(group -> group.transactional() && names.contains(group.topic()))
                    .toList();
            return cuts.keySet().stream()
                    .<Notice>map(id -> found.get(id).problem())
                    .filter(Objects::nonNull)
                    .findFirst()
                    .or(() -> deletedInput(groups, plans))
                    .or(() -> activeGroups(groups, standings))
                    // A round that began before the review may have ended meanwhile.
                    .or(() -> refusal(topics))
                    .map(CutReview::refused)
                    .orElseGet(() -> new CutReview(
                            null, stored.ageMs(), stored.header().orElseThrow().counted(), plans));
        });
    }

    /** An application could not recompute its dropped output from records that retention has deleted since the cut. */
    private Optional<Notice> deletedInput(List<GroupOffsets> groups, Map<String, List<CutPlan>> plans) {
        return groups.stream()
                .flatMap(group -> group.offsets().entrySet().stream()
                        .filter(each -> each.getValue().offset()
                                        >= stored.topics()
                                                .get(group.topic())
                                                .partition(each.getKey())
                                                .startOffset()
                                && each.getValue().offset()
                                        < plans.get(group.topic())
                                                .get(each.getKey())
                                                .startOffset())
                        .map(each -> StatusCode.CUT_LOG_CLEANED.of(group.topic() + "-" + each.getKey())))
                .findFirst();
    }

    /** A running member would go on from its position, not from the offset that the failover sets. */
    static Optional<Notice> activeGroups(List<GroupOffsets> groups, Map<String, Standing> standings) {
        List<String> active = groups.stream()
                .filter(GroupOffsets::transactional)
                .filter(group -> standings
                        .getOrDefault(group.group(), Standing.NONE)
                        .subscribed()
                        .contains(group.topic()))
                .map(GroupOffsets::group)
                .distinct()
                .toList();
        return TopicResults.naming(StatusCode.CUT_GROUPS_ACTIVE, active).stream()
                .findAny();
    }

    /** See {@link CoordinatorCalls#cutOf}. */
    public CompletionStage<Map<MirrorPartition, PartitionCut>> cutOf(List<MirrorPartition> partitions) {
        return stored.settle().thenApply(settled -> {
            Map<MirrorPartition, PartitionCut> cuts = new LinkedHashMap<>();
            partitions.stream().filter(this::isStoppingAtCut).forEach(id -> stored.partition(id)
                    .ifPresent(cut -> cuts.put(id, cut)));
            return cuts;
        });
    }

    /** See {@link CoordinatorCalls#cutMissed}. */
    public CompletionStage<Void> onMissed(Notice problem) {
        return stored.update(header -> isInUse() ? header.missed(problem.cause()) : header);
    }

    /** The log is about to differ from the source's from this offset on. See {@link CoordinatorCalls#beforePadding}. */
    public CompletionStage<Void> beforePadding(MirrorPartition id, long offset) {
        return keeper.beforePadding(id, offset);
    }

    /** See {@link CutKeeper#beforeRepair}. */
    public CompletionStage<Void> beforeRepair(MirrorPartition id) {
        return keeper.beforeRepair(id);
    }

    /** A forced ordinary failover has named these topics. If one is stopping at the cut, the partitions no longer wait for each other. */
    public CompletionStage<Void> onForced(Collection<String> topics) {
        return topics.stream()
                        .flatMap(name -> mirror.cluster().topic(name).stream())
                        .anyMatch(ConsistentCuts::isStoppingAtCut)
                ? onMissed(StatusCode.CUT_ABANDONED.of())
                : CompletableFuture.completedFuture(null);
    }

    /** See {@link CoordinatorCalls#beforeWritable}. Without a cut, the offsets are only clamped, as in any other stop. */
    public CompletionStage<Void> beforeWritable(List<FinalLog> logs) {
        Map<Boolean, List<FinalLog>> atCut =
                logs.stream().collect(Collectors.partitioningBy(log -> isStoppingAtCut(log.id())));
        return atCut.get(true).isEmpty()
                ? clamp(logs)
                : stored.settle()
                        .thenCompose(settled -> stored.header().isEmpty()
                                ? clamp(logs)
                                : CompletableFuture.allOf(clamp(atCut.get(false)), release.await(atCut.get(true))));
    }

    private CompletableFuture<Void> clamp(List<FinalLog> logs) {
        return Stages.of(done -> syncs.clampOffsets(logs, () -> done.complete(null)));
    }

    /** Completes when {@link #reached} and {@link #differences} can tell how the stops of these topics have ended. */
    public CompletionStage<Void> prepareReceipts(List<LocalTopic> topics) {
        return topics.stream().anyMatch(topic -> topic.role().lastStop().isConsistent())
                ? stored.settle()
                : CompletableFuture.completedFuture(null);
    }

    /** Empty unless the topic's stop has taken all partitions of its failover to the cut. */
    public Optional<Receipt.Cut> reached(LocalTopic topic, long stoppedAtMs) {
        return stored.header()
                .filter(header -> topic.role().lastStop().isConsistent()
                        && isCovered(topic)
                        && header.applied()
                        && header.problem().isEmpty())
                .map(header -> new Receipt.Cut(
                        Math.max(
                                0,
                                stored.ageMs() - Math.max(0, mirror.executor().nowMs() - stoppedAtMs)),
                        header.counted()));
    }

    /** What the receipt of a consistent failover must name. */
    public List<Notice> differences(LocalTopic topic) {
        if (!topic.role().lastStop().isConsistent()) {
            return List.of();
        } else if (wasMissed(topic)) {
            String reason = stored.header()
                    .map(CutRows.Header::problem)
                    .filter(text -> !text.isEmpty())
                    .orElse(null);
            return List.of(StatusCode.CUT_MISSED.of().with("reason", reason));
        }
        return stored
                .header()
                .map(CutRows.Header::groupsUnset)
                .filter(names -> !names.isEmpty())
                .map(StatusCode.CUT_GROUPS_UNSET::of)
                .stream()
                .toList();
    }

    /** Whether the topic was to be stopped at the cut, and was not. */
    public boolean wasMissed(LocalTopic topic) {
        return topic.role().lastStop().isConsistent() && reached(topic, 0).isEmpty();
    }

    public void close() {
        keeper.close();
    }
}
