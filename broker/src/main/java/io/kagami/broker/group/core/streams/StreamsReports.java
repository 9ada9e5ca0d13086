package io.kagami.broker.group.core.streams;

import io.kagami.broker.group.core.consumer.ReconciledGroup;
import io.kagami.broker.group.core.record.Footprint;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.protocol.Printable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.TaskOffset;

/** What the members of one streams group have reported, and the log does not hold. As in Kafka, a new coordinator starts without it. */
final class StreamsReports {
    /** The cumulative changelog offsets of a member's tasks. */
    record Progress(List<TaskOffset> offsets, List<TaskOffset> endOffsets) {
        static final Progress NONE = new Progress(List.of(), List.of());

        /** A list that is null has not changed. */
        Progress with(List<TaskOffset> newOffsets, List<TaskOffset> newEndOffsets) {
            return new Progress(copy(newOffsets, offsets), copy(newEndOffsets, endOffsets));
        }

        private static List<TaskOffset> copy(List<TaskOffset> sent, List<TaskOffset> otherwise) {
            return sent == null
                    ? otherwise
                    : sent.stream().map(TaskOffset::duplicate).toList();
        }

        long bytes() {
            return Footprint.taskOffsets(offsets) + Footprint.taskOffsets(endOffsets);
        }
    }

    private final Map<String, Progress> progress = new HashMap<>();
    private String shutdownBy;
    private long bytes;

    long bytes() {
        return bytes;
    }

    /** The first member that requested the shutdown, as printable text; null if none did. */
    String shutdownBy() {
        return shutdownBy;
    }

    void requestShutdown(String memberId) {
        if (shutdownBy == null) {
            shutdownBy = Printable.shorten(memberId);
            bytes += Allowance.text(shutdownBy);
        }
    }

    Progress of(String memberId) {
        return progress.getOrDefault(memberId, Progress.NONE);
    }

    void put(String memberId, Progress next) {
        bytes += next.bytes() - of(memberId).bytes();
        ReconciledGroup.put(progress, memberId, next.equals(Progress.NONE) ? null : next);
    }

    void retain(Predicate<String> isMember) {
        List.copyOf(progress.keySet()).stream()
                .filter(isMember.negate())
                .forEach(memberId -> put(memberId, Progress.NONE));
    }
}
