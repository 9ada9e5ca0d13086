package io.kagami.mirror.undo.coordinator;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.core.push.KeyPlacement;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.peer.PushCalls.Transactions;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.TargetLog;
import io.kagami.mirror.undo.core.OffsetTargets;
import io.kagami.mirror.undo.core.Predecessor.Displaced;
import io.kagami.mirror.undo.core.UndoPlan;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.StatusCode;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntToLongFunction;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;

/** The steps of an undo between a topic's stop and its push. Both can be repeated. Used on the mirror's loop only. */
record StoppedTopic(UndoContext context, LocalTopic topic) {
    private UndoPlan plan() {
        return context.plans().get(topic.name()).orElseThrow(() -> new Halt(StatusCode.SUPERSEDED.of()));
    }

    private CompletableFuture<Void> store(UnaryOperator<UndoPlan> change) {
        return context.retry(() -> context.plans().put(Map.of(topic.name(), change.apply(plan()))));
    }

    /** By partition, where the mirrored records end. */
    private CompletableFuture<List<Long>> positions() {
        return context.retry(() -> context.leaders().stopReports(List.of(topic)).thenApply(reports -> {
            if (reports.size() < topic.partitions() || reports.stream().anyMatch(report -> report.position() == null)) {
                throw new LocalCluster.Refused(
                        Errors.LEADER_NOT_AVAILABLE.code(),
                        "a leader of " + topic.name() + " has not reported its stop");
            }
            return reports.stream()
                    .sorted(Comparator.comparingInt(report -> report.id().partition()))
                    .map(report -> report.position().endOffset())
                    .toList();
        }));
    }

    /** Gives the topic the configs and group offsets that the handover takes to the source. */
    CompletableFuture<Void> prepare(Optional<PastState> past, List<LedgerEntry> deletions) {
        Map<String, String> configs =
                past.map(state -> state.configChanges(topic.name())).orElse(Map.of());
        List<LedgerEntry> own = deletions.stream()
                .filter(entry -> entry.topicId().equals(topic.topicId()))
                .toList();
        return (configs.isEmpty()
                        ? completedFuture(null)
                        : context.retry(
                                () -> context.mirror().cluster().configs().alter(topic.name(), configs)))
                .thenCompose(altered -> positions())
                .thenCompose(ends -> context.retry(() -> context.statuses(topic).thenCompose(statuses -> {
                    List<Long> starts = TopicReview.startsOf(statuses);
                    return restoreKeptOffsets(statuses, starts, ends)
                            .thenCompose(restored -> new GroupRewind(
                                            context,
                                            topic,
                                            TopicReview.offsetTargets(topic.name(), plan(), starts, ends, own, past))
                                    .run(statuses));
                })));
    }

    private CompletableFuture<Void> restoreKeptOffsets(
            List<PartitionStatus> statuses, List<Long> starts, List<Long> ends) {
        return context.predecessors()
                .reinstated(topic)
                .map(row -> new GroupRewind(
                                context, topic, new OffsetTargets(starts, ends, row.offsets(), Map.of(), false))
                        .run(statuses))
                .orElse(completedFuture(null));
    }

    /**
     * Appends what only the source has, unless the topic has returned to a point. Then stores which of the source's records this cluster has.
     *
     * @param onAppended receives the number of records of each step
     */
    CompletableFuture<Void> takeOver(UndoTarget.State source, LongConsumer onAppended) {
        boolean mirrored = source.topic().id().equals(topic.sourceTopicId());
        List<Integer> partitions =
                IntStream.range(0, source.logs().size()).boxed().toList();
        return positions()
                .thenCompose(ends -> {
                    IntToLongFunction from = partition -> mirrored && partition < ends.size() ? ends.get(partition) : 0;
                    if (plan().hasPoint() && !mirrored) {
                        return completedFuture(keptOfLaterTopic(source));
                    } else if (plan().hasPoint()) {
                        return completedFuture(partitions.stream()
                                .filter(partition -> partition < ends.size())
                                .map(partition -> new SavedTarget.Range(
                                        ends.get(partition),
                                        Math.max(
                                                ends.get(partition),
                                                plan().mirroredEnds().get(partition))))
                                .toList());
                    }
                    return context.place(context.mirror().copyOf(topic), source, false)
                            .thenCompose(placement -> context.flow()
                                    .each(
                                            partitions,
                                            // The partitions that share a log here take turns.
                                            placement.moves() || source.logs().size() > topic.partitions()
                                                    ? 1
                                                    : UndoContext.TOPICS_AT_ONCE,
                                            partition -> append(
                                                    source,
                                                    partition,
                                                    from.applyAsLong(partition),
                                                    placement,
                                                    onAppended)));
                })
                .thenCompose(ranges ->
                        store(plan -> plan.with(new SavedTarget(source.topic().id(), ranges, !plan.hasPoint()))))
                .thenCompose(stored -> endDisplaced(source));
    }

    /** The ranges that have the copy of the source's topic, which has made room for this one. */
    private List<Displaced> displaced(UndoTarget.State source) {
        return context.predecessors().reinstated(topic).stream()
                .flatMap(row -> row.displaced().stream())
                .filter(each -> each.sourceTopicId().equals(source.topic().id())
                        && each.range().toOffset()
                                <= source.logs().get(each.partition()).endOffset())
                .toList();
    }

    /** By partition, the offsets that the push need not keep a second time. An operator may have accepted the range of an earlier undo. */
    private List<SavedTarget.Range> keptOfLaterTopic(UndoTarget.State source) {
        Map<String, KeptId> present =
                context.mirror().saved().kept().stream().collect(Collectors.toMap(KeptRange::name, KeptRange::id));
        Map<Integer, SavedTarget.Range> ranges = new HashMap<>();
        for (Displaced each : displaced(source)) {
            KeptId now = present.get(each.range().range());
            if (now != null && now.fromOffset() <= each.range().fromOffset()) {
                boolean whole = each.range().fromOffset()
                        <= source.logs().get(each.partition()).startOffset();
                ranges.put(
                        each.partition(),
                        new SavedTarget.Range(
                                whole ? 0 : each.range().fromOffset(),
                                each.range().toOffset()));
            }
        }
        return IntStream.range(0, ranges.isEmpty() ? 0 : source.logs().size())
                .mapToObj(partition -> ranges.getOrDefault(partition, new SavedTarget.Range(0, 0)))
                .toList();
    }

    /** The source may have deleted records before they were appended, so it is read again. */
    private CompletableFuture<Void> endDisplaced(UndoTarget.State appended) {
        List<Displaced> ranges = plan().hasPoint() ? List.of() : displaced(appended);
        return ranges.isEmpty()
                ? completedFuture(null)
                : context.retry(() -> context.target()
                        .read(context.mirror().copyOf(topic))
                        .thenCompose(now -> context.flow()
                                .each(
                                        ranges.stream()
                                                .filter(each -> each.sourceTopicId()
                                                                .equals(now.topic()
                                                                        .id())
                                                        && each.range().fromOffset()
                                                                >= now.logs()
                                                                        .get(each.partition())
                                                                        .startOffset())
                                                .toList(),
                                        UndoContext.TOPICS_AT_ONCE,
                                        each -> context.mirror().saved().endIfWhole(each.range())))
                        .thenAccept(ended -> {}));
    }

    private CompletableFuture<SavedTarget.Range> append(
            UndoTarget.State source, int partition, long from, KeyPlacement placement, LongConsumer onAppended) {
        TargetLog log = source.logs().get(partition);
        long to = log.endOffset();
        return context.flow()
                .iterate(
                        from,
                        next -> next >= to || log.isEmpty(),
                        next -> context.appender()
                                .step(
                                        topic,
                                        partition,
                                        new TailRange(
                                                topic.desiredIndex(),
                                                source.topic().id(),
                                                from,
                                                List.of(),
                                                next,
                                                to),
                                        placement,
                                        Transactions.APPEND,
                                        false)
                                .thenApply(step -> {
                                    onAppended.accept(step.records());
                                    return step.nextOffset();
                                }))
                .thenApply(end -> new SavedTarget.Range(Math.min(from, to), to));
    }
}
