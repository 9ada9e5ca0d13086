package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.config.CutPolicy;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.copy.start.LeftOutRanges;
import io.kagami.mirror.core.copy.StartOffsets;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.failover.FailoverChoice;
import io.kagami.mirror.cut.coordinator.ConsistentCuts;
import io.kagami.mirror.cut.coordinator.CutRequest;
import io.kagami.mirror.cut.coordinator.CutReview;
import io.kagami.mirror.failover.stop.core.StopRules;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.sync.Syncs;
import io.kagami.mirror.sync.covered.CoveredOffsets;
import io.kagami.protocol.status.Consequence;
import io.kagami.protocol.status.CutStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Judges a failover for the check, the dry run, the failover itself and its receipt, so that they cannot disagree. It does not need the source. Used
 * on the mirror's loop only.
 */
public final class Assessor {
    private static final long WARNING_MS = 2_000;

    private final MirrorContext mirror;
    private final Predicate<String> hasPredecessor;
    private final SourceCluster source;
    private final Syncs syncs;
    private final LagMemory lags;
    private final ConsistentCuts cuts;
    private final OffsetGaps gaps;

    /**
     * An assessment, with what the failover would only find out later.
     *
     * @param stalls by admitted topic, why its stop would not finish
     */
    public record Forecast(Assessment assessment, Map<String, Notice> stalls, CoveredOffsets.Preview offsets) {
        public List<Notice> warnings() {
            return Stream.concat(assessment.warnings().stream(), offsets.warnings().stream())
                    .toList();
        }
    }

    public Assessor(
            MirrorContext mirror,
            SourceCluster source,
            PartitionLeaders leaders,
            Syncs syncs,
            LagMemory lags,
            ConsistentCuts cuts,
            Predicate<String> hasPredecessor) {
        this.hasPredecessor = hasPredecessor;
        this.mirror = mirror;
        this.source = source;
        this.syncs = syncs;
        this.lags = lags;
        this.cuts = cuts;
        this.gaps = new OffsetGaps(mirror, source, leaders, lags);
    }

    public ConsistentCuts cuts() {
        return cuts;
    }

    public OffsetGaps gaps() {
        return gaps;
    }

    /**
     * Assesses a stop of mirrored topics. Its cut and its offset gaps stay valid until the stage of {@code then} has completed.
     *
     * @param statuses may be empty for a forced failover
     */
    <T> CompletableFuture<T> assess(
            List<LocalTopic> topics,
            StatusSnapshot statuses,
            FailoverOptions options,
            Function<Assessment, CompletionStage<T>> then) {
        Map<String, Notice> refusals = new TreeMap<>();
        if (!options.drains() && !options.isForced()) {
            topics.forEach(topic -> StopRules.forceReason(topic, statuses.of(topic.name()), mirror::handedOverOffset)
                    .map(reason -> reason.is(StatusCode.STOP_OF_COPY_BACK)
                            ? notInPoint(topic, statuses).orElse(reason)
                            : reason)
                    .ifPresent(reason -> refusals.put(topic.name(), reason)));
        }
        Function<Assessment, CompletionStage<T>> withGaps =
                found -> options.hasOffsetGap() && !found.admitted().isEmpty()
                        ? gaps.review(found.names(), options.offsetGap(), review -> then.apply(found.with(review)))
                        : then.apply(found);
        Assessment ordinary = Assessment.of(topics, refusals);
        boolean triesCut = options.isConsistent() || (options.leavesModeOpen() && mirror.keepsCut());
        Assessment first = triesCut ? withUnaligned(topics, refusals, statuses) : ordinary;
        if (options.drains() || first.admitted().isEmpty()) {
            return withGaps.apply(first).toCompletableFuture();
        } else if (!triesCut) {
            return withoutCut(topics, ordinary, options).thenCompose(withGaps);
        }
        return cuts.review(
                first.admitted(),
                new CutRequest(options.isForced(), options.leavesModeOpen()),
                review -> objection(first.admitted(), review, statuses, options),
                review -> {
                    if (review.refusal() == null) {
                        return withGaps.apply(first.with(review).warn(review.warnings()));
                    } else if (options.isConsistent()) {
                        return withGaps.apply(first.refuse(review.refusal()));
                    }
                    return withoutCut(
                                    topics, ordinary.warn(cuts.unused(ordinary.admitted(), review.refusal())), options)
                            .thenCompose(withGaps);
                });
    }

    /**
     * An ordinary failover can cost other topics their cut. That refuses it only if the configs ask for the cut. Otherwise it gets a warning, for which
     * it must not wait for a leader that hangs.
     */
    private CompletableFuture<Assessment> withoutCut(
            List<LocalTopic> topics, Assessment assessment, FailoverOptions options) {
        if (assessment.admitted().isEmpty()) {
            return CompletableFuture.completedFuture(assessment);
        }
        boolean refuses = !options.isForced() && mirror.config().cutPolicy() == CutPolicy.ALWAYS;
        CompletableFuture<Optional<Notice>> cost = cuts.spends(topics);
        if (!refuses && !cost.isDone()) {
            mirror.executor().after(WARNING_MS, () -> cost.complete(Optional.empty()));
        }
        return cost.thenApply(
                spent -> spent.map(notice -> refuses ? assessment.refuse(notice) : assessment.warn(List.of(notice)))
                        .orElse(assessment));
    }

    /** A topic that is being aligned would keep all others from their cut. The review shows whether its log still has all that the cut includes. */
    private static Assessment withUnaligned(
            List<LocalTopic> topics, Map<String, Notice> refusals, StatusSnapshot statuses) {
        List<String> unaligned = refusals.keySet().stream()
                .filter(name -> refusals.get(name).is(StatusCode.STOP_OF_UNALIGNED)
                        && StopRules.hasOnlyMirroredRecords(statuses.of(name)))
                .toList();
        Map<String, Notice> others = new TreeMap<>(refusals);
        unaligned.forEach(others::remove);
        return Assessment.of(topics, others).warn(TopicResults.naming(StatusCode.STOP_INCLUDES_UNALIGNED, unaligned));
    }

    /**
     * Only the flag discards many copied records, and nothing discards what a running application has read. The cut goes on aging in an outage, but
     * nothing is copied after the source's last response.
     */
    private Optional<Notice> objection(
            List<LocalTopic> topics, CutReview review, StatusSnapshot statuses, FailoverOptions options) {
        lags.observe(statuses);
        long silentMs = topics.stream()
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .map(lags::sample)
                .filter(sample -> sample.measuredAtMs() >= 0)
                .mapToLong(lags::silentMs)
                .min()
                .orElse(0);
        List<CutPlan> plans =
                review.plans().values().stream().flatMap(List::stream).toList();
        return FailoverChoice.needsFlag(plans, review.ageMs() - silentMs)
                .filter(refusal -> !options.isConsistent() || options.hasStoredMode())
                .map(refusal -> refusal.with("salvage", mirror.config().salvage()))
                .or(() -> review.readBeyond(Math.min(silentMs, source.silentMs())));
    }

    /** Assesses a stop of mirrored topics, and changes nothing. */
    public CompletableFuture<Forecast> forecast(
            List<LocalTopic> topics, StatusSnapshot statuses, FailoverOptions options) {
        return this.<Assessment>assess(topics, statuses, options, CompletableFuture::completedFuture)
                .thenCompose(assessment -> {
                    CompletableFuture<CoveredOffsets.Preview> offsets = options.drains()
                                    || assessment.cut() != null
                                    || assessment.admitted().isEmpty()
                            ? CompletableFuture.completedFuture(CoveredOffsets.Preview.NONE)
                            : syncs.covered()
                                    .preview(
                                            assessment.admitted(),
                                            statuses,
                                            options.keepsLatestOffsets(),
                                            cuts.offsetLimit(assessment.admitted()));
                    return offsets.thenCompose(
                            preview -> stalls(options.drains() ? List.of() : assessment.names(), statuses)
                                    .thenApply(stalls -> new Forecast(assessment, stalls, preview)));
                });
    }

    private CompletableFuture<Map<String, Notice>> stalls(List<String> topics, StatusSnapshot statuses) {
        Optional<String> general = mirror.cluster()
                .quorumProblem()
                .map(problem -> "the metadata quorum has no leader")
                .or(() -> unavailable(mirror.cluster().unavailableStores()));
        Map<String, Notice> stalls = new TreeMap<>();
        return mirror.flow()
                .inSlices(
                        topics,
                        topic -> general.or(() -> StopRules.obstacle(statuses.of(topic)))
                                .or(() -> unavailable(mirror.cluster().unavailablePartitions(topic)))
                                .ifPresent(reason -> stalls.put(topic, StatusCode.STOP_BLOCKED.of("reason", reason))))
                .thenApply(searched -> stalls);
    }

    private static Optional<String> unavailable(List<String> partitions) {
        return partitions.isEmpty()
                ? Optional.empty()
                : Optional.of("these partitions lack a leader or enough in-sync replicas: " + Texts.some(partitions));
    }

    /**
     * What applications would find different from the source, before or after the topic's stop. Each notice has a {@link Consequence}.
     *
     * @param atCut whether the groups get their offsets from the consistent cut, and not from the sync
     * @param sourceSilent if so, a failed sync says nothing that the age of the offsets does not
     */
    List<Notice> differences(
            LocalTopic topic, StatusSnapshot statuses, Defects defects, boolean atCut, boolean sourceSilent) {
        List<Notice> differences = new ArrayList<>(cuts.differences(topic));
        differences.addAll(defects.differences(topic.name(), statuses));
        StartOffsets starts = LeftOutRanges.of(mirror, topic, statuses.of(topic.name()));
        if (!starts.isEmpty()) {
            differences.add(StatusCode.RECORDS_LEFT_OUT.of("text", starts.summary(mirror.compacted(topic.name()))));
        }
        predecessor(topic.name()).ifPresent(differences::add);
        differences.addAll(notRestored(topic));
        notInPoint(topic, statuses).ifPresent(differences::add);
        for (Notice notice : syncs.differences(topic.name())) {
            if (!notice.is(StatusCode.OFFSETS_OUTDATED) && !notice.is(StatusCode.OFFSETS_NOT_SYNCED)) {
                differences.add(notice);
            } else if (!atCut && syncAgeMs(topic.name()) < 0 && !syncs.hasGroups(List.of(topic.name()))) {
                // A group whose offsets were never synced starts where its auto.offset.reset says.
                differences.add(Consequence.SKIPS.mark(notice));
            } else if (!atCut && !sourceSilent) {
                differences.add(notice);
            }
        }
        int partitions = source.partitions(topic.name());
        if (partitions > topic.partitions()) {
            differences.add(StatusCode.PARTITIONS_LEFT_OUT.of("source", partitions, "destination", topic.partitions()));
        }
        return differences;
    }

    /** Empty unless the topic has replaced one that is still kept. */
    public Optional<Notice> predecessor(String topic) {
        return hasPredecessor.test(topic) ? Optional.of(mirror.predecessorKept(topic)) : Optional.empty();
    }

    /** The handed-over records that the log lacks, and that only the nodes of the original cluster retained. */
    private Optional<Notice> notInPoint(LocalTopic topic, StatusSnapshot statuses) {
        Map<Integer, Long> ends = new TreeMap<>();
        statuses.of(topic.name())
                .forEach(part -> part.log().ifPresent(log -> ends.put(part.id().partition(), log.highWatermark())));
        List<String> partitions = mirror.partitionsOf(topic).stream()
                .flatMap(id -> mirror
                        .pushes()
                        .retained()
                        .copyBack(id)
                        .filter(copy -> copy.holders().isEmpty())
                        .filter(copy -> copy.isPending()
                                ? ends.getOrDefault(id.partition(), -1L) < copy.endOffset()
                                : copy.stopId() == topic.desiredIndex() && copy.restoredOffset() < copy.endOffset())
                        .map(copy -> id.partition() + " (up to offset " + (copy.endOffset() - 1) + ")")
                        .stream())
                .toList();
        return partitions.isEmpty()
                ? Optional.empty()
                : Optional.of(StatusCode.HANDOVER_NOT_IN_POINT.of("partitions", Texts.some(partitions)));
    }

    /** The handed-over records that the stop has not restored, or that a stop now could not. */
    private List<Notice> notRestored(LocalTopic topic) {
        Set<Integer> running = new HashSet<>(mirror.leadership().otherBrokers());
        running.add(mirror.leadership().self());
        List<String> partitions = mirror.partitionsOf(topic).stream()
                .flatMap(id -> mirror
                        .pushes()
                        .retained()
                        .copyBack(id)
                        .filter(copy -> !copy.holders().isEmpty())
                        .filter(copy -> copy.isPending()
                                ? Collections.disjoint(copy.holders(), running)
                                : copy.stopId() == topic.desiredIndex() && copy.restoredOffset() < copy.endOffset())
                        .map(copy -> id.partition() + " (up to offset " + (copy.endOffset() - 1) + ", on nodes "
                                + copy.holders() + ")")
                        .stream())
                .toList();
        return partitions.isEmpty()
                ? List.of()
                : List.of(StatusCode.HANDOVER_NOT_RESTORED.of("partitions", Texts.some(partitions)));
    }

    /** The age of the oldest offsets that the topics' groups get in the stored failover; -1 if it is unknown, null if there is no topic or no group is selected. */
    public CompletableFuture<Long> offsetsAgeMs(List<LocalTopic> topics) {
        OffsetsAge age = new OffsetsAge(storedAgeMs());
        return mirror.flow().inSlices(topics, age::add).thenApply(added -> age.ms());
    }

    private Function<LocalTopic, Optional<Long>> storedAgeMs() {
        FailoverChoice.Mode mode = mirror.config().failover().mode();
        CutStatus cut = mode == null || mode == FailoverChoice.Mode.CONSISTENT ? cuts.status() : null;
        if (cut != null && cut.isProven()) {
            return topic -> cuts.includes(topic) ? Optional.of(cuts.offsetsAgeMs(cut.ageMs())) : Optional.empty();
        }
        return mode == FailoverChoice.Mode.LATEST ? topic -> Optional.empty() : syncs.covered()::ageMs;
    }

    /** @param coveredAgeMs empty if the topic's groups keep their latest offsets */
    Long offsetsAgeMs(LocalTopic topic, Function<LocalTopic, Optional<Long>> coveredAgeMs) {
        OffsetsAge age = new OffsetsAge(coveredAgeMs);
        age.add(topic);
        return age.ms();
    }

    /** The topics without groups count only if there is no other. */
    private final class OffsetsAge {
        private final Function<LocalTopic, Optional<Long>> coveredAgeMs;
        private final LongSummaryStatistics read = new LongSummaryStatistics();
        private final LongSummaryStatistics unread = new LongSummaryStatistics();

        OffsetsAge(Function<LocalTopic, Optional<Long>> coveredAgeMs) {
            this.coveredAgeMs = coveredAgeMs;
        }

        void add(LocalTopic topic) {
            (isUnread(topic) ? unread : read)
                    .accept(coveredAgeMs.apply(topic).orElseGet(() -> syncAgeMs(topic.name())));
        }

        Long ms() {
            if (read.getCount() + unread.getCount() == 0
                    || mirror.config().syncs().groups().isEmpty()) {
                return null;
            }
            return read.getMin() < 0 || unread.getMin() < 0 ? -1 : (read.getCount() > 0 ? read : unread).getMax();
        }
    }

    /** Whether the last sync of the topic has found no group with an offset for it. */
    boolean isUnread(LocalTopic topic) {
        return !syncs.awaitsOffsets(topic.name()) && !syncs.hasGroups(List.of(topic.name()));
    }

    long syncAgeMs(String topic) {
        return syncs.offsetsAgeMs(topic, lags::offsetsAgeMs);
    }

    /** Adds what earlier leaders and coordinators have measured, as a receipt would. */
    StatusSnapshot withKnownLag(StatusSnapshot statuses) {
        return lags.recall(statuses);
    }
}
