package io.kagami.broker.monitoring.metrics;

import io.kagami.broker.storage.repair.Repairs;
import io.kagami.broker.storage.scrub.ScrubStatus;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.status.NodeScrub;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The series of the scrub and of known damage. Does not block. */
final class ScrubMeters {
    /** For each family that has offsets as labels. */
    static final int RANGES_MAX = 20;

    private ScrubMeters() {}

    static void count(Repairs repairs, MeterRegistry registry) {
        FunctionCounter.builder("kagami.log.repaired.segments", repairs, each ->
                        (double) each.totals().repairedSegments())
                .register(registry);
        FunctionCounter.builder("kagami.log.rebuilt.segments", repairs, each ->
                        (double) each.totals().rebuiltSegments())
                .register(registry);
    }

    /** @param losses the ledger's unacknowledged ones, on its leader */
    static void collect(ScrubStatus status, List<LedgerEntry> losses, Samples samples) {
        List<Repairs.Damage> damage = status.unrecorded();
        samples.add("kagami_scrub_age_seconds", status.ageMs() / 1000.0);
        samples.add("kagami_scrub_interval_seconds", status.intervalMs() / 1000.0);
        samples.add(
                "kagami_scrub_progress_ratio",
                status.state() == NodeScrub.State.IDLE
                        ? Double.NaN
                        : status.progress().fraction());
        samples.add("kagami_scrub_skipped_logs", (double) status.lastPass().skippedLogs());
        samples.add("kagami_damaged_files", status.unrepairedFiles().size());
        samples.add("kagami_log_damaged_ranges", damage.size());
        Set<Range> damaged = new LinkedHashSet<>();
        damage.forEach(each -> damaged.add(new Range(
                each.topic(),
                each.partition(),
                each.range().startOffset(),
                each.range().extent().lastOffset())));
        add(samples, "kagami_log_damaged_offsets", damaged);
        Set<Range> lost = new LinkedHashSet<>();
        losses.forEach(
                each -> lost.add(new Range(each.topic(), each.partition(), each.firstOffset(), each.lastOffset())));
        add(samples, "kagami_log_lost_offsets", lost);
    }

    private record Range(String topic, int partition, long firstOffset, long lastOffset) {}

    private static void add(Samples samples, String name, Set<Range> ranges) {
        ranges.stream()
                .limit(RANGES_MAX)
                .forEach(range -> samples.add(
                        name,
                        (double) (range.lastOffset() - range.firstOffset() + 1),
                        "first_offset",
                        Long.toString(range.firstOffset()),
                        "last_offset",
                        Long.toString(range.lastOffset()),
                        "partition",
                        Integer.toString(range.partition()),
                        "topic",
                        range.topic()));
    }
}
