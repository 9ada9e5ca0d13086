package io.kagami.broker.partition;

import io.kagami.mirror.core.cut.CutHold;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Uuid;

/**
 * Keeps {@code read_committed} clients of a standby behind the consistent cut. A failover drops the transactions beyond it, and whoever had read them
 * would get them twice, or keep them in its state. Thread-safe.
 */
final class CutReads {
    private final LongSupplier elapsedMs;
    private final Map<String, Holds> byMirror = new ConcurrentHashMap<>();

    /** @param limitsOthers whether the readers of a topic without holds must wait for the coordinator's next call */
    private record Holds(long atMs, Map<Uuid, List<CutHold>> byTopic, boolean limitsOthers) {}

    CutReads(LongSupplier elapsedMs) {
        this.elapsedMs = elapsedMs;
    }

    void onHolds(String mirror, Map<Uuid, List<CutHold>> byTopic) {
        boolean limits = byTopic.values().stream().anyMatch(CutReads::limitsReads);
        byMirror.put(mirror, new Holds(elapsedMs.getAsLong(), byTopic, limits));
    }

    private static boolean limitsReads(List<CutHold> ofTopic) {
        return !ofTopic.isEmpty() && ofTopic.get(0).limitsReads();
    }

    /** See {@link Partition#committedReadLimit}, for a mirror that keeps a cut. A coordinator that has fallen silent holds nobody back for long. */
    long limit(String mirror, Uuid topicId, int partition) {
        long nowMs = elapsedMs.getAsLong();
        Holds holds = byMirror.computeIfAbsent(mirror, unknown -> new Holds(nowMs, Map.of(), true));
        List<CutHold> ofTopic = holds.byTopic().get(topicId);
        if (nowMs - holds.atMs() > CutHold.READ_DELAY_MS_MAX
                || !(ofTopic == null ? holds.limitsOthers() : limitsReads(ofTopic))) {
            return Partition.NO_LIMIT;
        } else if (ofTopic == null) {
            return Partition.UNKNOWN_LIMIT;
        }
        // The cut has no transaction of a partition that was added after it.
        return partition < ofTopic.size() ? ofTopic.get(partition).compactionOffset() : 0;
    }

    void retain(Set<String> mirrors) {
        byMirror.keySet().retainAll(mirrors);
    }
}
