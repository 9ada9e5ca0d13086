package io.kagami.mirror.failover.stop;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.LagSample;
import io.kagami.mirror.core.failover.OffsetGap;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.failover.stop.GapReview.Planned;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.operation.TopicResults;
import io.kagami.mirror.peer.CoordinatorCalls;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Sizes the offset gaps of a failover, and stores them before the metadata has the stop. They do not change afterwards, so every leader and every
 * coordinator derives the same end offset, however often a step is repeated. Used on the mirror's loop only.
 */
public final class OffsetGaps {
    /** How long a default gap waits for a leader, or for its row to be written. */
    private static final long PATIENCE_MS = 2_000;

    private static final StatusSnapshot NO_STATUSES = new StatusSnapshot(Map.of(), List.of());

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final PartitionLeaders leaders;
    private final LagMemory lags;
    private final StoredGaps stored;

    /** One failover at a time, because a second must not replace the gaps of a stop that is just being recorded. */
    private final Flow.Gate admissions;

    public OffsetGaps(MirrorContext mirror, SourceCluster source, PartitionLeaders leaders, LagMemory lags) {
        this.mirror = mirror;
        this.source = source;
        this.leaders = leaders;
        this.lags = lags;
        this.stored = new StoredGaps(mirror);
        this.admissions = new Flow.Gate(mirror.flow(), 1);
    }

    /** What is known of the partitions at one review. */
    private final class Survey {
        private final Map<PartitionName, PartitionStatus> parts;
        private final Map<PartitionName, Long> polledEnds;
        /** A new partition has no rate yet, and must not keep the others from failing over. It is -1 if none has one. */
        private final double highestRate;

        private final long sourceSilentMs;

        Survey(StatusSnapshot statuses, Map<PartitionName, Long> polledEnds) {
            lags.observe(statuses);
            List<LagSample> measured = mirror.cluster().topicsOf(mirror.name()).stream()
                    .flatMap(topic -> mirror.partitionsOf(topic).stream())
                    .map(lags::sample)
                    .filter(sample -> sample.peakRate() >= 0)
                    .toList();
            this.parts = statuses.byPartition();
            this.polledEnds = polledEnds;
            this.highestRate =
                    measured.stream().mapToDouble(LagSample::peakRate).max().orElse(-1);
            this.sourceSilentMs =
                    measured.stream().mapToLong(lags::silentMs).min().orElse(0);
        }

        private Optional<PartitionStatus> part(MirrorPartition id) {
            return Optional.ofNullable(parts.get(id.at()));
        }

        private long reportedEnd(MirrorPartition id) {
            return Math.max(
                    polledEnds.getOrDefault(id.at(), -1L),
                    part(id).map(status -> status.fetch().sourceEnd().offset()).orElse(-1L));
        }

        long sourceEnd(MirrorPartition id) {
            return Math.max(lags.sample(id).sourceEnd(), reportedEnd(id));
        }

        long mirroredEnd(MirrorPartition id) {
            return Math.max(
                    mirror.handedOverOffset(id),
                    part(id).flatMap(PartitionStatus::log)
                            .map(Position::endOffset)
                            .orElse(Math.max(0, lags.sample(id).completeEnd())));
        }

        long knownEnd(MirrorPartition id) {
            return Math.max(sourceEnd(id), mirroredEnd(id));
        }

        /** Whether the committed log reaches every offset that the source is known to have used. */
        boolean hasAll(MirrorPartition id) {
            return part(id).flatMap(PartitionStatus::log)
                    .filter(log -> log.highWatermark() >= sourceEnd(id))
                    .isPresent();
        }

        double rate(MirrorPartition id) {
            double own = lags.sample(id).peakRate();
            return highestRate < 0 ? -1 : own < 0 ? highestRate : own;
        }

        long silentMs(MirrorPartition id) {
            LagSample sample = lags.sample(id);
            return sample.measuredAtMs() < 0 ? sourceSilentMs : lags.silentMs(sample);
        }
    }

    private static String name(MirrorPartition id) {
        return id.topic() + "-" + id.partition();
    }

    private GapReview requested(List<LocalTopic> topics, Survey survey, long size) {
        Map<String, List<Planned>> plans = new TreeMap<>();
        List<String> withoutEnd = new ArrayList<>();
        List<String> withoutRate = new ArrayList<>();
        List<String> tooLarge = new ArrayList<>();
        for (LocalTopic topic : topics) {
            for (MirrorPartition id : mirror.partitionsOf(topic)) {
                OffsetGap gap = size == OffsetGap.AUTO
                        ? OffsetGap.estimate(survey.knownEnd(id), survey.rate(id), survey.silentMs(id))
                        : new OffsetGap(survey.knownEnd(id), size, false);
                if (gap.estimated() && lags.sample(id).peakRate() < 0) {
                    withoutRate.add(name(id));
                }
                if (gap.isTooLarge()) {
                    tooLarge.add(name(id));
                } else if (survey.sourceEnd(id) < 0) {
                    withoutEnd.add(name(id));
                }
                plans.computeIfAbsent(id.topic(), absent -> new ArrayList<>())
                        .add(new Planned(gap, survey.mirroredEnd(id)));
            }
        }
        boolean sized = withoutRate.isEmpty() || survey.highestRate >= 0;
        if (!sized || !tooLarge.isEmpty()) {
            Notice refusal = sized
                    ? StatusCode.OFFSET_GAP_TOO_LARGE.of("limit", OffsetGap.SIZE_MAX, "names", Texts.some(tooLarge))
                    : StatusCode.OFFSET_GAP_RATE_UNKNOWN.of("names", Texts.some(withoutRate));
            return new GapReview(refusal, Map.of(), List.of(), true);
        }
        List<Notice> warnings = new ArrayList<>(TopicResults.naming(StatusCode.OFFSET_GAP_END_UNKNOWN, withoutEnd));
        warnings.addAll(TopicResults.naming(StatusCode.OFFSET_GAP_RATE_ASSUMED, withoutRate));
        if (size == OffsetGap.AUTO && !topics.isEmpty()) {
            warnings.add(
                    StatusCode.COMMAND_NOTE.of(
                            "reason",
                            "the offset gap is an estimate, not a bound; a consumer whose stored offset is above it can skip or reread records"));
        }
        return new GapReview(null, plans, warnings, true);
    }

    /** One record stops all topics, so either all of them get a plan, which may skip nothing, or none does. */
    private GapReview byDefault(Assessment found, Survey survey, Set<String> still) {
        Map<String, List<Planned>> plans = new TreeMap<>();
        List<String> withoutEnd = new ArrayList<>();
        for (LocalTopic topic : mirrored(found.names())) {
            List<MirrorPartition> ids = mirror.partitionsOf(topic);
            boolean confirmed = still.contains(topic.name())
                    && ids.stream().allMatch(id -> survey.hasAll(id) && !lags.expectsWrites(id));
            for (MirrorPartition id : ids) {
                OffsetGap gap = confirmed
                        ? OffsetGap.upTo(survey.sourceEnd(id))
                        : OffsetGap.byDefault(survey.knownEnd(id), survey.rate(id), survey.silentMs(id));
                if (survey.sourceEnd(id) < 0) {
                    withoutEnd.add(name(id));
                }
                plans.computeIfAbsent(id.topic(), absent -> new ArrayList<>())
                        .add(new Planned(
                                gap.isTooLarge() ? OffsetGap.upTo(0) : gap,
                                survey.mirroredEnd(id) - found.cutOffsets(topic, id.partition())));
            }
        }
        return plans.values().stream().flatMap(List::stream).anyMatch(planned -> planned.skipped() > 0)
                ? new GapReview(null, plans, TopicResults.naming(StatusCode.OFFSET_GAP_END_UNKNOWN, withoutEnd), false)
                : GapReview.NONE;
    }

    /**
     * Sizes the gaps of those topics that are still mirrored. No other review begins until the stage of {@code then} has completed.
     *
     * @param size or {@link OffsetGap#AUTO}
     */
    <T> CompletableFuture<T> review(List<String> names, long size, Function<GapReview, CompletionStage<T>> then) {
        return leaders.statuses(names)
                .thenCompose(statuses -> admissions.run(
                        () -> then.apply(requested(mirrored(names), new Survey(statuses, Map.of()), size))));
    }

    /** As {@link #review}, for a failover of which neither the options nor the mirror's configs choose a gap. It refuses no topic. */
    <T> CompletableFuture<T> addDefault(
            Assessment found, FailoverOptions options, Function<Assessment, CompletionStage<T>> then) {
        if (found.admitted().isEmpty() || !leavesDefault(options)) {
            return then.apply(found).toCompletableFuture();
        }
        return mirror.flow()
                .within(PATIENCE_MS + leaders.allowanceMs(), leaders.statuses(found.names()), NO_STATUSES)
                .thenCompose(statuses -> StillEnds.read(
                                mirror, source, found.admitted(), topic -> isAligned(topic, statuses))
                        .thenCompose(ends -> admissions.run(() -> then.apply(
                                found.with(byDefault(found, new Survey(statuses, ends.latest()), ends.still()))))));
    }

    /** Any other log can still be truncated, or has records that are not the source's. */
    private static boolean isAligned(LocalTopic topic, StatusSnapshot statuses) {
        return topic.role().refill() == Refill.NONE
                && statuses.of(topic.name()).stream()
                        .allMatch(part -> part.phase() == Phase.MIRRORING || part.phase() == Phase.PAUSED);
    }

    private boolean leavesDefault(FailoverOptions options) {
        return !options.drains()
                && !options.hasOffsetGap()
                && !options.permits().contains(Permit.NO_OFFSET_GAP)
                && !Objects.equals(mirror.config().failover().offsetGap(), OffsetGap.NONE);
    }

    /** Must be called within the review's stage, and before the stop is recorded. */
    CompletableFuture<Void> store(GapReview review) {
        if (review.topics().isEmpty()) {
            return CompletableFuture.completedFuture(null);
        }
        List<LocalTopic> topics = mirrored(review.topics().keySet());
        Function<LocalTopic, List<OffsetGap>> gaps = topic ->
                review.topics().get(topic.name()).stream().map(Planned::gap).toList();
        return review.requested() ? stored.write(topics, gaps) : stored.writeOrRemember(topics, gaps, PATIENCE_MS);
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
