package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.cut.coordinator.CutSelection.naming;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.CutPolicy;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.cut.GroupRows;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.covered.CutOffsetReset;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * Judges what a failover of some topics would do with the stored cut. It may divide the cut's topics only if one side has no transactions. Used on the
 * mirror's loop only.
 */
record CutReviewer(
        MirrorContext mirror,
        PartitionLeaders leaders,
        Syncs syncs,
        StoredCut stored,
        CutKeeper keeper,
        CutSelection selection) {
    /** Why the topics cannot fail over to the stored cut, as far as the metadata shows. */
    Optional<Notice> refusal(List<LocalTopic> topics) {
        if (!mirror.keepsCut()) {
            return Optional.of(StatusCode.CUT_DISABLED.of(
                    "reason",
                    mirror.config().cutPolicy() == CutPolicy.NEVER
                            ? "failover.mode or failover.consistent turns it off"
                            : "it has copied no transaction"));
        }
        Optional<Notice> impossible = CutKeeper.impossibility(mirror, CutScope.mirrored(mirror));
        boolean usable = stored.header()
                .filter(header -> (!header.isUsed() || selection.isDivided())
                        && header.groupFilter()
                                .equals(CutKeeper.groupFilter(mirror.config().filters())))
                .isPresent();
        List<LocalTopic> inside = topics.stream().filter(selection::isInside).toList();
        if (impossible.isPresent()) {
            return impossible;
        } else if (!usable || keeper.isInvalid() || inside.stream().anyMatch(this::hasChanged)) {
            Optional<Notice> cause = keeper.obstacle();
            return Optional.of(StatusCode.CUT_UNPROVEN
                    .of()
                    .with("reason", cause.map(Notice::text).orElse(null))
                    .causedBy(cause.stream().toList()));
        }
        return selection
                .stoppedWithoutCut()
                .filter(any -> inside.stream().anyMatch(selection::isTransactional))
                .or(() -> naming(StatusCode.CUT_TOPICS_REFILLING, inside, CutReviewer::isRefilling))
                .or(() -> naming(StatusCode.CUT_OMITS_TOPICS, topics, any -> inside.isEmpty())
                        .filter(any -> selection.remaining(topics).isEmpty())
                        .map(omitted -> StatusCode.CUT_UNPROVEN
                                .of()
                                .with("reason", omitted.cause())
                                .causedBy(List.of(omitted))));
    }

    private static boolean isRefilling(LocalTopic topic) {
        return topic.role().refill() != TopicRole.Refill.NONE;
    }

    /** Writes that were forwarded after the cut have been acknowledged by this cluster, and must not be truncated. */
    private boolean hasChanged(LocalTopic topic) {
        CutRows.TopicCut cut = stored.topics().get(topic.name());
        return topic.forwardingIndex() != (cut == null ? 0 : cut.forwardingIndex());
    }

    /** The stored cut has room for the outcome of only one failover. */
    Optional<Notice> otherFailover(List<LocalTopic> topics) {
        Set<String> names = Set.copyOf(CutSelection.names(topics));
        boolean used = stored.header().filter(CutRows.Header::isUsed).isPresent();
        return naming(
                StatusCode.CUT_IN_USE,
                selection.inside(topic -> topic.role().lastStop().isConsistent()),
                topic -> used || (selection.awaitsReceipt(topic) && !names.contains(topic.name())));
    }

    /** Requires that the stored cut does not change meanwhile. */
    CompletableFuture<CutReview> review(List<LocalTopic> topics, CutRequest request) {
        boolean forced = request.forced();
        Optional<Notice> refusal = refusal(topics);
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(CutReview.refused(refusal.get()));
        }
        List<LocalTopic> inside = topics.stream().filter(selection::isInside).toList();
        boolean mayDivide = request.byDefault() && (forced || mirror.config().cutPolicy() != CutPolicy.ALWAYS);
        List<LocalTopic> others = mayDivide ? List.of() : selection.remaining(topics);
        return plans(inside)
                .thenCompose(plans ->
                        division(inside, plans, others, forced).thenApply(divided -> Map.entry(plans, divided)))
                .thenCombine(previewGroups(inside), (logs, groups) -> {
                    Map<String, List<CutPlan>> plans = logs.getKey();
                    Optional<Notice> ofGroups = Optional.ofNullable(groups.problem());
                    // A round or a failover that began before the review may have ended meanwhile.
                    return refusal(topics)
                            .or(() -> otherFailover(topics))
                            .or(logs::getValue)
                            .or(() -> inside.stream()
                                    .flatMap(topic -> problem(plans.get(topic.name())).stream())
                                    .findFirst())
                            .or(() -> deletedInput(plans))
                            .or(() ->
                                    ofGroups.filter(problem -> !(forced && problem.is(StatusCode.CUT_GROUPS_BLOCKED))))
                            .map(CutReview::refused)
                            .orElseGet(() -> new CutReview(
                                    null,
                                    stored.ageMs(),
                                    stored.header().orElseThrow().counted(),
                                    plans,
                                    warnings(topics, groups),
                                    stored.producersWithOffsets(),
                                    groups.running()));
                });
    }

    private CompletableFuture<CutOffsetReset.Outcome> previewGroups(List<LocalTopic> topics) {
        return syncs.resetToCut(new GroupRows(), selection::isNew).preview(topics, stored.groupRows(), stored::hasRow);
    }

    private List<Notice> warnings(List<LocalTopic> topics, CutOffsetReset.Outcome groups) {
        List<Notice> warnings = new ArrayList<>();
        naming(StatusCode.CUT_OMITS_TOPICS, topics, topic -> !selection.isInside(topic))
                .ifPresent(warnings::add);
        CutSelection.Caveats caveats = selection.caveats(topics);
        if (topics.stream().anyMatch(selection::isTransactional)) {
            warnings.addAll(caveats.torn());
        }
        if (topics.stream().anyMatch(selection::isBehind) || syncs.hasGroups(CutSelection.names(topics))) {
            warnings.addAll(caveats.behind());
        }
        Optional.ofNullable(groups.problem()).ifPresent(warnings::add);
        if (!groups.unset().isEmpty()) {
            warnings.add(StatusCode.CUT_GROUPS_UNSET.of("groups", groups.unset()));
        }
        return warnings;
    }

    /** A forced failover may leave out a topic that cannot reach the cut. */
    private CompletableFuture<Optional<Notice>> division(
            List<LocalTopic> inside, Map<String, List<CutPlan>> plans, List<LocalTopic> others, boolean forced) {
        if (inside.stream().noneMatch(topic -> hasTransactions(topic, plans))) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return plans(others)
                .thenApply(left -> selection
                        .stoppedWithoutCut()
                        .or(() -> naming(
                                StatusCode.CUT_NEEDS_TOPICS,
                                others,
                                topic -> hasTransactions(topic, left)
                                        && !(forced
                                                && (isRefilling(topic)
                                                        || problem(left.get(topic.name()))
                                                                .isPresent())))));
    }

    private boolean hasTransactions(LocalTopic topic, Map<String, List<CutPlan>> plans) {
        return selection.isTransactional(topic)
                || plans.get(topic.name()).stream().anyMatch(plan -> plan.commits() > 0);
    }

    private static Optional<Notice> problem(List<CutPlan> plans) {
        return plans.stream().map(CutPlan::problem).filter(Objects::nonNull).findFirst();
    }

    /** By topic and partition. */
    private CompletableFuture<Map<String, List<CutPlan>>> plans(List<LocalTopic> topics) {
        return plan(topics.stream()
                        .flatMap(topic -> mirror.partitionsOf(topic).stream())
                        .toList())
                .thenApply(found -> topics.stream()
                        .collect(Collectors.toMap(
                                LocalTopic::name,
                                topic -> mirror.partitionsOf(topic).stream()
                                        .map(found::get)
                                        .filter(Objects::nonNull)
                                        .toList())));
    }

    /** Omits the partitions that are outside the cut. */
    CompletableFuture<Map<MirrorPartition, CutPlan>> plan(List<MirrorPartition> partitions) {
        Map<MirrorPartition, PartitionCut> cuts = new LinkedHashMap<>();
        partitions.forEach(id -> stored.partition(id).ifPresent(cut -> cuts.put(id, cut)));
        return cuts.isEmpty() ? CompletableFuture.completedFuture(Map.of()) : leaders.planCut(cuts);
    }

    /** An application could not recompute its dropped output from records that retention has deleted since the cut. */
    private Optional<Notice> deletedInput(Map<String, List<CutPlan>> plans) {
        for (GroupOffsets group : stored.transactionalGroups()) {
            CutRows.TopicCut cut = stored.topics().get(group.topic());
            List<CutPlan> logs = cut != null ? plans.getOrDefault(group.topic(), List.of()) : List.of();
            for (int i = 0; i < logs.size(); i++) {
                GroupPosition kept = group.offsets().get(i);
                if (kept != null
                        && kept.offset() >= cut.partition(i).startOffset()
                        && kept.offset() < logs.get(i).startOffset()) {
                    return Optional.of(StatusCode.CUT_LOG_CLEANED.of("partition", group.topic() + "-" + i));
                }
            }
        }
        return Optional.empty();
    }

    /** The topics that could go to the cut now, and that an ordinary failover of these leaves behind. */
    List<LocalTopic> dependents(List<LocalTopic> topics) {
        List<LocalTopic> others = mirror.keepsCut() ? selection.remaining(topics) : List.of();
        return others.isEmpty() || refusal(others).isPresent() ? List.of() : others;
    }

    /** Present if an ordinary failover of these topics would cost other topics their cut. */
    CompletableFuture<Optional<Notice>> spends(List<LocalTopic> topics) {
        List<LocalTopic> others = dependents(topics);
        return withTransactions(others.isEmpty() ? List.of() : topics).thenCompose(shared -> {
            if (shared.isEmpty()) {
                return CompletableFuture.completedFuture(Optional.empty());
            }
            // The whole cut is deleted if it takes one of the topics for free of transactions.
            return (shared.stream().allMatch(selection::isTransactional)
                            ? withTransactions(others)
                            : CompletableFuture.completedFuture(others))
                    .thenApply(losers -> losers.isEmpty()
                            ? Optional.empty()
                            : Optional.of(StatusCode.CUT_WOULD_BE_SPENT.of(
                                    "names",
                                    Texts.some(CutSelection.names(shared)),
                                    "others",
                                    Texts.some(CutSelection.names(losers)))));
        });
    }

    /** Reads only the logs for which the stored cut knows of no transaction. */
    private CompletableFuture<List<LocalTopic>> withTransactions(List<LocalTopic> topics) {
        List<LocalTopic> inside = topics.stream().filter(selection::isInside).toList();
        return plans(inside.stream()
                        .filter(topic -> !selection.isTransactional(topic))
                        .toList())
                .thenApply(plans -> inside.stream()
                        .filter(topic -> !plans.containsKey(topic.name()) || hasTransactions(topic, plans))
                        .toList());
    }
}
