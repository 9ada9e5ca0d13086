package io.kagami.mirror.failover.restore.core;

import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The wait of a restore command for its topics, which have been started.
 *
 * @param copied by topic that is still being restored, what it had copied at the last poll
 * @param failures of the topics for which the command no longer waits; their restore continues without it
 * @param progressedAtMs when {@code copied} last changed
 */
public record RestoreState(Map<String, Long> copied, Map<String, Notice> failures, long progressedAtMs) {
    /** Shorter than the limit of every operation, so that each topic gets its own reason. */
    static final long IDLE_MS = MirrorOperation.IDLE_MS_MAX - 10_000;

    public static RestoreState begin(Collection<String> topics, long nowMs) {
        Map<String, Long> copied = new HashMap<>();
        topics.forEach(topic -> copied.put(topic, Long.MIN_VALUE));
        return new RestoreState(copied, Map.of(), nowMs);
    }

    public Set<String> waiting() {
        return copied.keySet();
    }

    /** @param mirrored by waiting topic that the mirror still copies, its progress; empty once it is restored */
    public RestoreState afterPoll(Map<String, Optional<RefillProgress>> mirrored, long nowMs) {
        Map<String, Long> next = new HashMap<>();
        Map<String, Notice> failed = new TreeMap<>(failures);
        boolean idle = nowMs - progressedAtMs >= IDLE_MS;
        for (String topic : waiting()) {
            if (!mirrored.containsKey(topic)) {
                failed.put(topic, StatusCode.SUPERSEDED.of());
            }
            mirrored.getOrDefault(topic, Optional.empty()).ifPresent(progress -> {
                if (progress.equals(RefillProgress.PAUSED)) {
                    failed.put(topic, StatusCode.TOPIC_PAUSED.of());
                } else if (progress.needsOperator() || idle) {
                    failed.put(topic, StatusCode.RESTORE_PENDING.of().with("reason", progress.reason()));
                } else {
                    next.put(topic, progress.copied());
                }
            });
        }
        return new RestoreState(next, failed, next.equals(copied) ? progressedAtMs : nowMs);
    }
}
