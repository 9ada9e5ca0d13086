package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.core.push.FinalConfigs;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import io.kagami.protocol.status.Traces;
import java.util.List;
import java.util.Optional;

/**
 * What the push of a topic is expected to leave on the target, and why Kafka would harm that.
 *
 * @param partitions none until all nodes have format 11
 */
record PushOutlook(List<PushCalls.Outlook> partitions) {
    static final PushOutlook NONE = new PushOutlook(List.of());

    Optional<MarkerNeed> markerNeed() {
        return MarkerNeed.of(traces(), partitions.stream().anyMatch(PushCalls.Outlook::gaps));
    }

    List<Traces> traces() {
        return partitions.stream().map(PushCalls.Outlook::traces).toList();
    }

    /**
     * Names a compacted topic whose gaps would become markers, unless the target is a Kagami.
     *
     * @param noFillers null if the target's cleaner can remove fillers
     */
    Optional<Notice> unfilledGaps(FinalConfigs last, TargetCleaner.Obstacle noFillers) {
        return last.isCompacted()
                        && !TargetCleaner.KAGAMI.equals(noFillers)
                        && partitions.stream().anyMatch(PushCalls.Outlook::gaps)
                ? Optional.of(StatusCode.PUSH_NEEDS_CLEANER.of(
                        "reason", noFillers == null ? Traces.YOUNG_GAPS : noFillers.reason()))
                : Optional.empty();
    }

    /** Names the first partition whose markers would take it above its size limit. */
    Optional<Notice> excess(FinalConfigs last) {
        return first(Traces::excess, last.sizeLimit().orElse(Long.MAX_VALUE));
    }

    /** Names the first partition whose markers would overfill a segment. */
    Optional<Notice> overflow(FinalConfigs last) {
        return last.isCompacted() ? first(Traces::overflow, last.segmentBytes()) : Optional.empty();
    }

    private Optional<Notice> first(Traces.Check check, long limit) {
        return check.first(traces(), number -> partitions.get(number).sizeInBytes(), limit);
    }

    /** Names a record from before {@code segment.bytes} was lowered. */
    Optional<Notice> oversize(FinalConfigs last) {
        long bytes = partitions.stream()
                .mapToLong(PushCalls.Outlook::recordBytes)
                .max()
                .orElse(0);
        return bytes > last.segmentBytes()
                ? Optional.of(StatusCode.PUSH_RECORD_TOO_LARGE.of("bytes", bytes, "limit", last.segmentBytes()))
                : Optional.empty();
    }
}
