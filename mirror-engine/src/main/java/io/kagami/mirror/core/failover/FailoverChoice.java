package io.kagami.mirror.core.failover;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.CutPlan;
import io.kagami.mirror.core.cut.WriteTimes;
import io.kagami.protocol.status.LossText;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.StoredFailover;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The failover that a mirror's configs store. A request overrides the mode and the offset gap independently.
 *
 * @param mode null if it is not set
 * @param offsetGap a number of offsets, {@link OffsetGap#AUTO} or {@link OffsetGap#NONE}; null if it is not set
 */
public record FailoverChoice(Mode mode, Long offsetGap) {
    /** A stored mode alone does not discard the copied records of a longer time. */
    private static final long DISCARD_MS_MAX = 60_000;

    /** The values of {@code failover.mode}. */
    public enum Mode {
        COVERED(Permit.COVERED_OFFSETS),
        LATEST(Permit.LATEST_OFFSETS),
        CONSISTENT(Permit.CONSISTENT);

        private final Permit option;

        Mode(Permit option) {
            this.option = option;
        }

        /** Empty for any other text. */
        public static Optional<Mode> parse(String text) {
            return Stream.of(values())
                    .filter(mode -> mode.name().equalsIgnoreCase(text.trim()))
                    .findAny();
        }

        /** Those that the options of a request ask for. */
        public static Stream<Mode> in(Set<Flag> options) {
            return Stream.of(values()).filter(mode -> options.contains(mode.option));
        }
    }

    /** What {@link #applyTo} has added to a request. */
    public static FailoverChoice appliedTo(OperationRequest request) {
        Set<Flag> options = request.selection().permits();
        return new FailoverChoice(
                options.contains(Mark.STORED_MODE) ? Mode.in(options).findAny().orElse(null) : null,
                options.contains(Mark.STORED_GAP) ? request.offsetGap() : null);
    }

    /** Adds the options that a failover leaves open, and marks them as stored. Any other operation, such as a drain, stays as it is. */
    public OperationRequest applyTo(OperationRequest request) {
        if (request.kind() != MirrorOperation.Kind.STOP) {
            return request;
        }
        Set<Flag> options = new LinkedHashSet<>();
        options.addAll(request.selection().permits());
        if (mode != null && Mode.in(options).findAny().isEmpty()) {
            options.addAll(Set.of(mode.option, Mark.STORED_MODE));
        }
        if (offsetGap == null
                || offsetGap == OffsetGap.NONE
                || options.contains(Permit.OFFSET_GAP)
                || options.contains(Permit.NO_OFFSET_GAP)) {
            return request.withPermits(options);
        }
        options.addAll(Set.of(Permit.OFFSET_GAP, Mark.STORED_GAP));
        return request.withPermits(options).withOffsetGap(offsetGap);
    }

    /**
     * Why a stored mode is not enough for a failover to the cut.
     *
     * @param copiedMs see {@link WriteTimes#spanMs}
     */
    public static Optional<Notice> needsFlag(List<CutPlan> plans, long copiedMs) {
        long spanMs = plans.stream()
                .map(CutPlan::discarded)
                .reduce(WriteTimes.NONE, WriteTimes::plus)
                .spanMs(copiedMs);
        return spanMs <= DISCARD_MS_MAX
                ? Optional.empty()
                : Optional.of(StatusCode.CUT_DISCARDS_MUCH
                        .of(
                                "span",
                                LossText.durationRoundedUp(spanMs),
                                "plainRecords",
                                plans.stream().mapToLong(CutPlan::plainRecords).sum(),
                                "commits",
                                plans.stream().mapToLong(CutPlan::commits).sum())
                        .with("spanMs", spanMs));
    }

    /** Empty if nothing is stored. */
    public Optional<StoredFailover> status() {
        String gap = offsetGap == null
                ? null
                : offsetGap == OffsetGap.AUTO ? "auto" : offsetGap == OffsetGap.NONE ? "none" : offsetGap.toString();
        return mode == null && gap == null
                ? Optional.empty()
                : Optional.of(
                        new StoredFailover(mode == null ? null : mode.name().toLowerCase(Locale.ROOT), gap));
    }
}
