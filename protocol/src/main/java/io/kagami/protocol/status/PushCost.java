package io.kagami.protocol.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * What a push has to write, and a forecast of its cost on the target. A node of an earlier format sends 0 for the fields that it lacks.
 *
 * @param leading the offsets below the log start that an empty target is advanced by
 * @param holes the other offsets without a visible record that become markers, estimated from samples in a large log
 * @param extrapolatedHoles those of them that no sample has shown; a coordinator of format 9 refuses a push by the rest
 * @param fillers the offsets without a visible record that become fillers instead; see {@link #withFillers}
 * @param transactionRate the runs of holes per second that transactions have lately added; in a sum, the highest of one partition
 */
public record PushCost(
        long offsets,
        long bytes,
        long leading,
        long holes,
        long holeRuns,
        long extrapolatedHoles,
        long fillers,
        long transactionRate) {
    public static final PushCost NONE = new PushCost(0, 0, 0, 0, 0, 0);

    // Measured on Kafka 4.4.
    private static final double LEADING_PER_SECOND = 3_500_000;
    private static final double LEADING_BYTES = 0.59;
    private static final double MARKERS_PER_SECOND = 21_000;
    private static final double MARKER_REQUESTS_PER_SECOND = 800;

    private static final double FILLERS_PER_SECOND = 1_000_000;

    /** Without compression, as in a short gap. */
    private static final double FILLER_BYTES = 24;

    /** What one partition reaches without network delay. */
    private static final double TRANSACTIONS_PER_SECOND = 270;

    /** Between that rate and the millisecond that an idle broker takes. */
    private static final double TYPICAL_RUN_MS = 2;

    /** A run of markers goes alone, is confirmed by ListOffsets, and is followed by a batch that goes alone. */
    private static final double ROUND_TRIPS_PER_RUN = 3;

    private static final double MARKERS_IN_FLIGHT = 1_000;

    /** Of a partition whose holes become markers. */
    public PushCost(long offsets, long bytes, long leading, long holes, long holeRuns, long extrapolatedHoles) {
        this(offsets, bytes, leading, holes, holeRuns, extrapolatedHoles, 0, 0);
    }

    public PushCost plus(PushCost other) {
        return new PushCost(
                offsets + other.offsets,
                bytes + other.bytes,
                leading + other.leading,
                holes + other.holes,
                holeRuns + other.holeRuns,
                extrapolatedHoles + other.extrapolatedHoles,
                fillers + other.fillers,
                Math.max(transactionRate, other.transactionRate));
    }

    public PushCost withLeading(long count) {
        return new PushCost(offsets, bytes, count, holes, holeRuns, extrapolatedHoles, fillers, transactionRate);
    }

    public PushCost withTransactionRate(long perSecond) {
        return new PushCost(offsets, bytes, leading, holes, holeRuns, extrapolatedHoles, fillers, perSecond);
    }

    /** The cost of one partition of a compacted topic that has gaps, if the target's cleaner can remove fillers. */
    public PushCost withFillers() {
        return new PushCost(offsets, bytes, leading, 0, 0, 0, fillers + holes, transactionRate);
    }

    private static double markerSeconds(long holes, long runs) {
        return holes / MARKERS_PER_SECOND + runs / MARKER_REQUESTS_PER_SECOND;
    }

    /** The target's CPU time for all offsets without a visible record. The records themselves are limited by the network. */
    public double seconds() {
        return leading / LEADING_PER_SECOND + markerSeconds(holes, holeRuns) + fillers / FILLERS_PER_SECOND;
    }

    /** The time that the markers of one partition take, one after another. */
    public double markerMs(long roundTripMs) {
        return holeRuns * (TYPICAL_RUN_MS + ROUND_TRIPS_PER_RUN * roundTripMs)
                + 2 * roundTripMs * holes / MARKERS_IN_FLIGHT;
    }

    private static double runMs(long roundTripMs) {
        return 1000 / TRANSACTIONS_PER_SECOND + ROUND_TRIPS_PER_RUN * roundTripMs;
    }

    /** All that is written to one replica of the target, including what is deleted or cleaned again. */
    public long writtenBytes() {
        return bytes
                + Math.round(leading * LEADING_BYTES + (double) holes * Traces.MARKER_BYTES + fillers * FILLER_BYTES);
    }

    /**
     * Warns if a partition ends transactions faster than a push writes their markers.
     *
     * @param roundTripMs to the target, or 0 if it is unknown
     */
    public Optional<Notice> overload(long roundTripMs) {
        long limit = Math.round(1000 / runMs(roundTripMs));
        return transactionRate > limit
                ? Optional.of(StatusCode.PUSH_TRANSACTION_RATE.of("rate", transactionRate, "limit", limit))
                : Optional.empty();
    }

    /** The one hole that a stop leaves in each partition costs nothing worth a notice. */
    public List<Notice> notices(int partitions) {
        List<Notice> notices = new ArrayList<>(
                List.of(StatusCode.PUSH_BACKLOG.of("offsets", offsets, "megabytes", rounded(bytes / 1e6))));
        notices.addAll(extraWork(partitions, 0));
        if (holes > 0) {
            notices.add(StatusCode.PUSH_MARKER_CLIENTS.of());
        }
        return notices;
    }

    /** Those of the {@link #notices} whose work takes at least a second, once that is rounded. */
    public List<Notice> delays() {
        return extraWork(0, 0.95);
    }

    private List<Notice> extraWork(int freeHoles, double secondsMin) {
        List<Notice> notices = new ArrayList<>();
        if (leading > 0 && leading / LEADING_PER_SECOND >= secondsMin) {
            notices.add(StatusCode.PUSH_ADVANCES.of(
                    "offsets",
                    leading,
                    "seconds",
                    rounded(leading / LEADING_PER_SECOND),
                    "megabytes",
                    rounded(leading * LEADING_BYTES / 1e6)));
        }
        if (fillers > 0 && fillers / FILLERS_PER_SECOND >= secondsMin) {
            notices.add(StatusCode.PUSH_FILLERS.of(
                    "offsets",
                    fillers,
                    "seconds",
                    rounded(fillers / FILLERS_PER_SECOND),
                    "megabytes",
                    rounded(fillers * FILLER_BYTES / 1e6)));
        }
        if (holes > freeHoles && markerSeconds(holes, holeRuns) >= secondsMin) {
            notices.add(StatusCode.PUSH_HOLES.of(
                    "offsets", holes, "runs", holeRuns, "seconds", holeSeconds(), "megabytes", holeMegabytes()));
        }
        return notices;
    }

    public String holeSeconds() {
        return rounded(markerSeconds(holes, holeRuns));
    }

    public String holeMegabytes() {
        return rounded(holes / 1e6 * Traces.MARKER_BYTES);
    }

    private static String rounded(double value) {
        return String.format(Locale.ROOT, "%.1f", value);
    }
}
