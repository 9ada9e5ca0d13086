package io.kagami.mirror.copy.lag;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.copy.lag.core.WriteRhythm;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.LagSample;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.ports.LagStore;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.status.FetchStatus;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.SourceEnd;
import io.kagami.mirror.status.StatusSnapshot;
import io.kagami.mirror.status.StopReport;
import io.kagami.protocol.ledger.Receipt;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Remembers what the leaders and the group sync have reported, because their successors cannot ask a source that is down. It fills only the figures that
 * are otherwise unknown, and only for reports and the size of an offset gap: no guarantee may rely on them. Used on the mirror's loop only.
 */
public final class LagMemory {
    private final MirrorContext mirror;
    private final Map<MirrorPartition, LagSample> samples = new HashMap<>();

    /** The measurement from which each partition's next rate counts. */
    private final Map<MirrorPartition, LagSample> rateStarts = new HashMap<>();

    private final Map<MirrorPartition, WriteRhythm> rhythms = new HashMap<>();

    /** The {@link LagClock} less this node's monotonic clock. */
    private long originMs;

    public LagMemory(MirrorContext mirror) {
        this.mirror = mirror;
    }

    void load(LagStore.Checkpoint stored) {
        originMs = stored.clock()
                        .resume(mirror.leadership().self(), mirror.executor().nowMs())
                - mirror.executor().elapsedMs();
        stored.samples().forEach((id, sample) -> samples.put(id, sample.resolve(stored.clock())));
    }

    /** The time on the {@link LagClock}. */
    public long nowMs() {
        return originMs + mirror.executor().elapsedMs();
    }

    /** Drops the samples of topics that have left the mirror, and returns a copy of the others. */
    Map<MirrorPartition, LagSample> current() {
        samples.keySet().removeIf(id -> topicOf(id).isEmpty());
        rateStarts.keySet().retainAll(samples.keySet());
        rhythms.keySet().retainAll(samples.keySet());
        return new HashMap<>(samples);
    }

    private Optional<LocalTopic> topicOf(MirrorPartition id) {
        return mirror.cluster()
                .topic(id.topic())
                .filter(topic ->
                        topic.topicId().equals(id.topicId()) && mirror.name().equals(topic.mirror()));
    }

    public LagSample sample(MirrorPartition id) {
        return samples.getOrDefault(id, LagSample.UNKNOWN);
    }

    private boolean isActive(MirrorPartition id) {
        return topicOf(id).filter(topic -> topic.role().isMirrored()).isPresent();
    }

    private static long shift(long atMs, long byMs) {
        return atMs < 0 ? -1 : atMs + byMs;
    }

    public void observe(StatusSnapshot statuses) {
        observe(statuses.all());
    }

    private void observe(Stream<PartitionStatus> parts) {
        long fromWallMs = nowMs() - mirror.executor().nowMs();
        parts.filter(part -> part.state() != null && isActive(part.id())).forEach(part -> {
            SourceEnd end = part.fetch().sourceEnd();
            // Until its first alignment, a log can have records that were written here.
            boolean unrelated = part.phase() == Phase.STOPPED || Lifecycle.neverAligned(part.state());
            samples.put(
                    part.id(),
                    unrelated
                            ? LagSample.UNKNOWN
                            : withRate(
                                    part.id(),
                                    sample(part.id())
                                            .observe(
                                                    end.offset(),
                                                    shift(end.measuredAtMs(), fromWallMs),
                                                    part.fetch().mirroredEnd(),
                                                    shift(part.lastCompleteAtMs(), fromWallMs))));
        });
    }

    private LagSample withRate(MirrorPartition id, LagSample next) {
        LagSample last = sample(id);
        if (last.measuredAtMs() < 0) {
            rateStarts.remove(id);
            rhythms.remove(id);
            return next;
        }
        if (next.sourceEnd() > last.sourceEnd()) {
            rhythms.put(id, rhythms.getOrDefault(id, WriteRhythm.NONE).onGrowth(next.measuredAtMs()));
        }
        Optional<LagSample> rated = next.withRateSince(rateStarts.computeIfAbsent(id, unknown -> last));
        rated.ifPresent(sample -> rateStarts.put(id, sample));
        return rated.orElse(next);
    }

    /** See {@link WriteRhythm#continues}. */
    public boolean expectsWrites(MirrorPartition id) {
        return rhythms.getOrDefault(id, WriteRhythm.NONE).continues(nowMs());
    }

    /** The time since the sample's source end offset was measured. */
    public long silentMs(LagSample sample) {
        return nowMs() - sample.measuredAtMs();
    }

    /** @param syncedAtMs by topic, on this node's monotonic clock */
    void onOffsetsSynced(Map<String, Long> syncedAtMs) {
        samples.replaceAll((id, sample) -> syncedAtMs.containsKey(id.topic()) && isActive(id)
                ? sample.withOffsetsAt(originMs + syncedAtMs.get(id.topic()))
                : sample);
    }

    /** The receipt has the figures now, and they do not apply to a later start. */
    public void forget(Receipt receipt) {
        receipt.partitions()
                .forEach(row -> samples.replace(
                        new MirrorPartition(mirror.name(), receipt.topic(), receipt.topicId(), row.partition()),
                        LagSample.UNKNOWN));
    }

    /** Adds the remembered figures. The lag stays unknown, so a loss that follows from them is a lower bound. */
    public StatusSnapshot recall(StatusSnapshot statuses) {
        Map<String, List<PartitionStatus>> filled = new HashMap<>();
        statuses.byTopic()
                .forEach((topic, parts) ->
                        filled.put(topic, parts.stream().map(this::recall).toList()));
        return new StatusSnapshot(filled, statuses.notes());
    }

    /** Observes and recalls, for a report. */
    public CompletableFuture<StatusSnapshot> complete(StatusSnapshot statuses) {
        Map<String, List<PartitionStatus>> filled = new TreeMap<>();
        return mirror.flow()
                .inSlices(statuses.byTopic().entrySet(), topic -> {
                    observe(topic.getValue().stream());
                    filled.put(
                            topic.getKey(),
                            topic.getValue().stream().map(this::recall).toList());
                })
                .thenApply(recalled -> new StatusSnapshot(filled, statuses.notes()));
    }

    private PartitionStatus recall(PartitionStatus part) {
        FetchStatus fetch = part.fetch();
        if (part.log().isEmpty() || !isActive(part.id())) {
            return part;
        }
        LagSample sample = sample(part.id());
        long toWallMs = mirror.executor().nowMs() - nowMs();
        return part.withTimes(
                fetch.sourceEnd().offset() < 0 && sample.sourceEnd() >= fetch.mirroredEnd()
                        ? new SourceEnd(sample.sourceEnd(), shift(sample.measuredAtMs(), toWallMs))
                        : fetch.sourceEnd(),
                fetch.caughtUpAtMs() < 0
                        ? shift(sample.completeAtMs(fetch.mirroredEnd()), toWallMs)
                        : fetch.caughtUpAtMs(),
                fetch.servedAtMs());
    }

    /**
     * The leader has dated the stop by its own clock, so the remembered figures get their present ages, which are the largest possible.
     *
     * @param truncated null unless the failover has truncated the log, which the sample knows only as it was before
     */
    public StopFigures recall(StopReport report, StopFigures figures, Receipt.Truncated truncated) {
        LastPosition stop = report.position();
        if (stop == null) {
            return figures;
        }
        LagSample sample = sample(report.id());
        long toStopMs = stop.stoppedAtMs() - nowMs();
        long mirroredEnd = stop.endOffset() + (truncated == null ? 0 : truncated.offsets());
        long hadAllAtMs =
                figures.hadAllAtMs() < 0 ? shift(sample.completeAtMs(mirroredEnd), toStopMs) : figures.hadAllAtMs();
        boolean informative = sample.sourceEnd() > stop.endOffset()
                || (sample.sourceEnd() == stop.endOffset() && report.before().failure() == null);
        return figures.measuredAtMs() < 0 && informative
                ? new StopFigures(
                        sample.sourceEnd(),
                        shift(sample.measuredAtMs(), toStopMs),
                        hadAllAtMs,
                        figures.bytesPerOffset(),
                        true)
                : new StopFigures(
                        figures.sourceEnd(),
                        figures.measuredAtMs(),
                        hadAllAtMs,
                        figures.bytesPerOffset(),
                        figures.silent());
    }

    /** Returns -1 if it is not known. */
    public long offsetsAgeMs(String topic) {
        long atMs = mirror.cluster().topic(topic).map(mirror::partitionsOf).orElse(List.of()).stream()
                .mapToLong(id -> sample(id).offsetsAtMs())
                .min()
                .orElse(-1);
        return atMs < 0 ? -1 : nowMs() - atMs;
    }
}
