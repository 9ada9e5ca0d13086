package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.copy.lag.core.LagSample;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.failover.core.OffsetGap;
import io.kagami.mirror.failover.stop.GapReview.Planned;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Sizes the offset gaps of a failover, and stores them before the metadata has the stop. They do not change afterwards, so every leader and every
 * coordinator derives the same end offset, however often a step is repeated. Used on the mirror's loop only.
 */
public final class OffsetGaps {
    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final LagMemory lags;
    private final StoredGaps stored;

    /** One failover at a time, because a second must not replace the gaps of a stop that is just being recorded. */
    private final Flow.Gate admissions;

    public OffsetGaps(MirrorContext mirror, PartitionLeaders leaders, LagMemory lags) {
        this.mirror = mirror;
        this.leaders = leaders;
        this.lags = lags;
        this.stored = new StoredGaps(mirror);
        this.admissions = new Flow.Gate(mirror.flow(), 1);
    }

    private GapReview review(List<LocalTopic> topics, StatusSnapshot statuses, long size) {
        lags.observe(statuses);
        // A new partition has no rate yet, and must not keep the others from failing over.
        List<LagSample> measured = mirror.cluster().topicsOf(mirror.name()).stream()
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .map(lags::sample)
                .filter(sample -> sample.peakRate() >= 0)
                .toList();
        double highestRate =
                measured.stream().mapToDouble(LagSample::peakRate).max().orElse(-1);
        long sourceSilentMs = measured.stream().mapToLong(lags::silentMs).min().orElse(0);
        Map<PartitionName, PartitionStatus> parts = statuses.byPartition();
        Map<String, List<Planned>> plans = new TreeMap<>();
        List<String> withoutEnd = new ArrayList<>();
        List<String> withoutRate = new ArrayList<>();
        List<String> widened = new ArrayList<>();
        List<String> tooLarge = new ArrayList<>();
        for (LocalTopic topic : topics) {
            for (MirrorPartition id : mirror.partitionsOf(topic)) {
                Optional<PartitionStatus> part = Optional.ofNullable(parts.get(id.at()));
                LagSample sample = lags.sample(id);
                long reportedEnd =
                        part.map(status -> status.fetch().sourceEnd().offset()).orElse(-1L);
                long sourceEnd = Math.max(sample.sourceEnd(), reportedEnd);
                long mirroredEnd = Math.max(
                        mirror.handedOverOffset(id),
                        part.flatMap(PartitionStatus::log)
                                .map(Position::endOffset)
                                .orElse(Math.max(0, sample.completeEnd())));
                long knownEnd = Math.max(sourceEnd, mirroredEnd);
                OffsetGap gap = size == OffsetGap.AUTO
                        ? OffsetGap.estimate(
                                knownEnd,
                                lags.peakRateMax(sample.peakRate() < 0 ? highestRate : sample.peakRate()),
                                sample.measuredAtMs() < 0 ? sourceSilentMs : lags.silentMs(sample))
                        : new OffsetGap(knownEnd, size, false);
                String name = id.topic() + "-" + id.partition();
                if (reportedEnd < 0 && lags.lostOffsetsMax(sample) > 0) {
                    widened.add(name);
                    gap = gap.widenedBy(lags.lostOffsetsMax(sample));
                }
                if (gap.estimated() && sample.peakRate() < 0) {
                    withoutRate.add(name);
                }
                if (gap.isTooLarge()) {
                    tooLarge.add(name);
                } else if (sourceEnd < 0) {
                    withoutEnd.add(name);
                }
                plans.computeIfAbsent(id.topic(), absent -> new ArrayList<>()).add(new Planned(gap, mirroredEnd));
            }
        }
        boolean sized = withoutRate.isEmpty() || !measured.isEmpty();
        if (!sized || !tooLarge.isEmpty()) {
            Notice refusal = sized
                    ? StatusCode.OFFSET_GAP_TOO_LARGE.of(OffsetGap.SIZE_MAX, Texts.some(tooLarge))
                    : StatusCode.OFFSET_GAP_RATE_UNKNOWN.of(Texts.some(withoutRate));
            return new GapReview(refusal, Map.of(), List.of());
        }
        List<Notice> warnings = new ArrayList<>(TopicResults.naming(StatusCode.OFFSET_GAP_END_UNKNOWN, withoutEnd));
        warnings.addAll(TopicResults.naming(StatusCode.OFFSET_GAP_RATE_ASSUMED, withoutRate));
        warnings.addAll(TopicResults.naming(StatusCode.OFFSET_GAP_WIDENED, widened));
        if (size == OffsetGap.AUTO && !topics.isEmpty()) {
            warnings.add(StatusCode.OFFSET_GAP_ESTIMATED.of());
        }
        return new GapReview(null, plans, warnings);
    }

    /**
     * Sizes the gaps of those topics that are still mirrored. No other review begins until the stage of {@code then} has completed.
     *
     * @param size or {@link OffsetGap#AUTO}
     */
    <T> CompletableFuture<T> review(List<String> names, long size, Function<GapReview, CompletionStage<T>> then) {
        return leaders.statuses(names)
                .thenCompose(statuses -> admissions.run(() -> then.apply(review(mirrored(names), statuses, size))));
    }

    /** Must be called within the review's stage, and before the stop is recorded. */
    CompletableFuture<Void> store(GapReview review) {
        return review.topics().isEmpty()
                ? CompletableFuture.completedFuture(null)
                : stored.write(mirrored(review.topics().keySet()), topic -> review.topics().get(topic.name()).stream()
                        .map(Planned::gap)
                        .toList());
    }

    private List<LocalTopic> mirrored(Collection<String> names) {
        return names.stream()
                .flatMap(name -> mirror.cluster().topic(name).stream())
                .filter(topic -> topic.role().isMirroredBy(mirror.name()))
                .toList();
    }

    /** See {@link CoordinatorCalls#gapsOf}. */
    public CompletableFuture<Map<MirrorPartition, OffsetGap>> of(List<MirrorPartition> partitions) {
        List<MirrorPartition> skipping = partitions.stream()
                .filter(id -> mirror.cluster()
                        .topic(id.topic())
                        .filter(topic -> topic.role().lastStop().hasOffsetGap())
                        .isPresent())
                .toList();
        return skipping.isEmpty() ? CompletableFuture.completedFuture(Map.of()) : stored.read(skipping);
    }
}
