package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Printable;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/** Tells whether applications still use some topics on the source. Used on the mirror's loop only. */
final class ApplicationWatch {
    /** How long the end offsets must stand still. Kafka cannot fence producers, and a write during the push makes it start over. */
    static final long QUIET_MS = 30_000;

    private static final long QUIET_MS_MAX = 300_000;
    /** For a topic that does not exist. A running producer would create it at once, or cannot write at all. */
    private static final long ABSENT_MS = 5_000;

    /** @param quietMs at least twice the longest pause that has ended with a write */
    private record Seen(Uuid topicId, List<Long> ends, long sinceMs, long quietMs, boolean grown) {
        Seen next(Uuid id, List<Long> now, long nowMs) {
            if (topicId.equals(id) && ends.equals(now)) {
                return this;
            }
            long pauseMs = topicId.equals(id) ? nowMs - sinceMs : 0;
            return new Seen(id, now, nowMs, Math.min(QUIET_MS_MAX, Math.max(quietMs, 2 * pauseMs)), true);
        }
    }

    private final UndoContext context;
    private final Map<String, Seen> seen = new HashMap<>();

    ApplicationWatch(UndoContext context) {
        this.context = context;
    }

    /** Empty if the topic has had no write for some time, and its groups have no members. */
    CompletableFuture<Optional<String>> users(LocalTopic topic, UndoTarget.State source) {
        long nowMs = context.mirror().executor().elapsedMs();
        List<Long> ends = source.logs().stream().map(TargetLog::endOffset).toList();
        Seen last = seen.compute(
                topic.name(),
                (name, before) -> before == null
                        ? new Seen(source.topic().id(), ends, nowMs, QUIET_MS, false)
                        : before.next(source.topic().id(), ends, nowMs));
        long quietMs = source.topic().exists() ? last.quietMs() : ABSENT_MS;
        List<String> users = new ArrayList<>();
        if (source.logs().stream()
                .flatMap(log -> log.producers().stream())
                .anyMatch(TargetLog.Producer::inTransaction)) {
            users.add("a transaction is open");
        } else if (nowMs - last.sinceMs() < quietMs) {
            String quiet = "it must be idle for " + quietMs / 1000 + " s";
            users.add(last.grown() ? "producers are writing; " + quiet : "watching for writes; " + quiet);
        }
        return context.retry(() -> context.target().activeGroups(topic, source)).thenApply(groups -> {
            if (!groups.isEmpty()) {
                users.add("these groups have members: " + Texts.named(groups, Printable::of));
            }
            return users.isEmpty() ? Optional.empty() : Optional.of(topic.name() + ": " + String.join(", and ", users));
        });
    }
}
