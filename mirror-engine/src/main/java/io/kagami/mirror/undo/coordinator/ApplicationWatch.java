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
    /** How long the end offsets must stand still. */
    private static final long QUIET_MS = 5_000;

    private record Seen(Uuid topicId, List<Long> ends, long sinceMs, boolean grown) {}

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
                (name, before) -> before != null
                                && before.topicId().equals(source.topic().id())
                                && before.ends().equals(ends)
                        ? before
                        : new Seen(source.topic().id(), ends, nowMs, before != null));
        List<String> users = new ArrayList<>();
        if (source.logs().stream()
                .flatMap(log -> log.producers().stream())
                .anyMatch(TargetLog.Producer::inTransaction)) {
            users.add("a transaction is open");
        } else if (nowMs - last.sinceMs() < QUIET_MS) {
            users.add(last.grown() ? "producers are writing" : "watching for writes");
        }
        return context.retry(() -> context.target().activeGroups(topic, source)).thenApply(groups -> {
            if (!groups.isEmpty()) {
                users.add("these groups have members: " + Texts.named(groups, Printable::of));
            }
            return users.isEmpty() ? Optional.empty() : Optional.of(topic.name() + ": " + String.join(", and ", users));
        });
    }
}
