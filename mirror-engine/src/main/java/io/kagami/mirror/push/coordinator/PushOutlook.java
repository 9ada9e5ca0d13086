package io.kagami.mirror.push.coordinator;

import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.push.core.FinalConfigs;
import io.kagami.mirror.push.core.Traces;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;

/**
 * What the push of a topic is expected to leave on the target, and why Kafka would harm that.
 *
 * @param partitions none until all nodes have format 11
 */
record PushOutlook(List<PushCalls.Outlook> partitions) {
    List<Traces> traces() {
        return partitions.stream().map(PushCalls.Outlook::traces).toList();
    }

    boolean hasUnfilledGaps() {
        return partitions.stream().anyMatch(PushCalls.Outlook::gaps);
    }

    /** Names the first partition whose markers would take it above its size limit. */
    Optional<Notice> excess(FinalConfigs last) {
        long limit = last.sizeLimit().orElse(Long.MAX_VALUE);
        for (int number = 0; number < partitions.size(); number++) {
            Traces traces = partitions.get(number).traces();
            long bytes = partitions.get(number).sizeInBytes() + traces.surplusBytes();
            if (traces.inflate(limit) && bytes > limit) {
                return Optional.of(StatusCode.PUSH_EXCEEDS_RETENTION.of(number, bytes, limit));
            }
        }
        return Optional.empty();
    }

    /** Names the first partition whose markers would overfill a segment. */
    Optional<Notice> overflow(FinalConfigs last) {
        Optional<Notice> found = Optional.empty();
        for (int number = 0; number < partitions.size() && found.isEmpty(); number++) {
            Traces traces = partitions.get(number).traces();
            found = traces.overflow(number, partitions.get(number).sizeInBytes() + traces.surplusBytes(), last);
        }
        return found;
    }

    /** Names a record from before {@code segment.bytes} was lowered. */
    Optional<Notice> oversize(FinalConfigs last) {
        long bytes = partitions.stream()
                .mapToLong(PushCalls.Outlook::recordBytes)
                .max()
                .orElse(0);
        return bytes > last.segmentBytes()
                ? Optional.of(StatusCode.PUSH_RECORD_TOO_LARGE.of(bytes, last.segmentBytes()))
                : Optional.empty();
    }
}
