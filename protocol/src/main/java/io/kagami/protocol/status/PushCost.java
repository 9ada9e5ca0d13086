package io.kagami.protocol.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * What a push has to write.
 *
 * @param leading the offsets below the log start that an empty target is advanced by
 * @param holes the other offsets without a visible record, estimated from samples in a large log
 * @param extrapolatedHoles those of them that no sample has shown; 0 from a node before format 9
 */
public record PushCost(long offsets, long bytes, long leading, long holes, long holeRuns, long extrapolatedHoles) {
    public static final PushCost NONE = new PushCost(0, 0, 0, 0, 0, 0);

    /** Per partition. Each takes a Kafka broker several minutes. */
    public static final long LEADING_MAX = 1_000_000_000;

    public static final long HOLES_MAX = 10_000_000;

    // Measured on Kafka 4.4.
    private static final double FILLERS_PER_SECOND = 3_500_000;
    private static final double FILLER_BYTES = 0.59;
    private static final double MARKERS_PER_SECOND = 21_000;
    private static final double MARKER_REQUESTS_PER_SECOND = 800;
    private static final double MARKER_BYTES = 78;

    public PushCost plus(PushCost other) {
        return new PushCost(
                offsets + other.offsets,
                bytes + other.bytes,
                leading + other.leading,
                holes + other.holes,
                holeRuns + other.holeRuns,
                extrapolatedHoles + other.extrapolatedHoles);
    }

    /** Only counted holes refuse a push, because samples can mislead. */
    public boolean isTooSparse() {
        return holes - extrapolatedHoles > HOLES_MAX;
    }

    public Optional<Notice> refusal(int partition) {
        if (leading > LEADING_MAX) {
            return Optional.of(StatusCode.PUSH_START_TOO_HIGH.of(partition, leading, LEADING_MAX));
        }
        return isTooSparse()
                ? Optional.of(StatusCode.PUSH_TOO_SPARSE.of(partition, holes, HOLES_MAX))
                : Optional.empty();
    }

    /** Markers count towards {@code retention.bytes}, whereas compacted records do not. */
    public Optional<Notice> excess(int partition, long retentionBytes) {
        long size = bytes + Math.round(holes * MARKER_BYTES);
        return holes > 1 && size > retentionBytes
                ? Optional.of(StatusCode.PUSH_EXCEEDS_RETENTION.of(partition, size, retentionBytes))
                : Optional.empty();
    }

    /** The one hole that a stop leaves in each partition costs nothing worth a notice. */
    public List<Notice> notices(int partitions) {
        List<Notice> notices = new ArrayList<>(List.of(StatusCode.PUSH_BACKLOG.of(offsets, rounded(bytes / 1e6))));
        if (leading > 0) {
            notices.add(StatusCode.PUSH_ADVANCES.of(
                    leading, rounded(leading / FILLERS_PER_SECOND), rounded(leading * FILLER_BYTES / 1e6)));
        }
        if (holes > partitions) {
            notices.add(StatusCode.PUSH_HOLES.of(holes, holeRuns, holeSeconds(), holeMegabytes()));
        }
        if (holes > 0) {
            notices.add(StatusCode.PUSH_MARKER_CLIENTS.of());
        }
        return notices;
    }

    public PushCost withLeading(long offsets) {
        return new PushCost(this.offsets, bytes, offsets, holes, holeRuns, extrapolatedHoles);
    }

    /** Those of the {@link #notices} whose work takes at least a second. */
    public List<Notice> delays() {
        return notices(0).stream()
                .filter(notice -> Double.parseDouble(notice.values().getOrDefault("seconds", "0")) >= 1)
                .toList();
    }

    public String holeSeconds() {
        return rounded(holes / MARKERS_PER_SECOND + holeRuns / MARKER_REQUESTS_PER_SECOND);
    }

    public String holeMegabytes() {
        return rounded(holes * MARKER_BYTES / 1e6);
    }

    private static String rounded(double value) {
        return String.format(Locale.ROOT, "%.1f", value);
    }
}
