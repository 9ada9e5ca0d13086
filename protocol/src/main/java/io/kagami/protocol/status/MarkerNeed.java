package io.kagami.protocol.status;

import java.util.List;
import java.util.Optional;

/** Why nothing but a transaction marker can stand for an offset of a pushed topic. */
public enum MarkerNeed {
    /** Where only their number is known. */
    HOLES("it has offsets without a visible record"),
    TRANSACTION("it has transactions"),
    STOP("a failover or a drain takes an offset in each partition"),
    GAP("it has a gap that no filler can take"),
    DELETED("records were deleted before they reached the target, and empty records can replace them only with DELETE"
            + " on a topic that has no records of its own"),
    READERS("records were compacted or deleted before they reached the target, and its consumers there would get any"
            + " other replacement as a record");

    private final String reason;

    MarkerNeed(String reason) {
        this.reason = reason;
    }

    /**
     * Empty unless the traces that a plan expects have a marker.
     *
     * @param gaps whether compaction gaps would become markers
     */
    public static Optional<MarkerNeed> of(List<Traces> partitions, boolean gaps) {
        return partitions.stream().anyMatch(Traces::marked) ? Optional.of(gaps ? GAP : TRANSACTION) : Optional.empty();
    }

    /** The refusal for a target that forbids markers. */
    public Notice notice() {
        return StatusCode.PUSH_NEEDS_MARKERS.of().with("reason", reason);
    }

    /** The failure of a partition that was pushed up to the offset. */
    public Notice at(long offset) {
        return notice().with("offset", offset);
    }
}
