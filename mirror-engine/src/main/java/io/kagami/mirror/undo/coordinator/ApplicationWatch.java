package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.TopicCopy;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.source.SourceUse;
import io.kagami.mirror.status.TargetLog;
import io.kagami.protocol.Printable;
import io.kagami.protocol.use.TopicUse.Producers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Tells whether applications still use some topics on the source. Used on the mirror's loop only. */
final class ApplicationWatch {
    /** How long the end offsets must stand still. Kafka cannot fence producers, and a write during the push makes it start over. */
    static final long QUIET_MS = 30_000;

    /** For a topic that does not exist. A running producer would create it at once, or cannot write at all. */
    private static final long ABSENT_MS = 5_000;

    private final UndoContext context;
    private final SourceUse use;

    ApplicationWatch(UndoContext context) {
        this.context = context;
        this.use = new SourceUse(context.mirror(), context.source(), QUIET_MS);
    }

    /** Empty if the topic has had no write for some time, and its groups have no members. */
    CompletableFuture<Optional<String>> users(TopicCopy topic, UndoTarget.State source) {
        SourceUse.Reading reading = new SourceUse.Reading(
                topic.name(),
                source.topic().id(),
                source.logs().stream().map(TargetLog::highWatermark).toList(),
                source.logs().stream()
                        .flatMap(log -> log.producers().stream())
                        .anyMatch(TargetLog.Producer::inTransaction));
        return use.observe(List.of(reading), context.mirror().executor().elapsedMs())
                .thenCompose(observed -> context.retry(() -> context.target().activeGroups(topic, source)))
                .thenApply(groups -> {
                    List<String> users = new ArrayList<>();
                    producers(topic.name(), source.topic().exists()).ifPresent(users::add);
                    if (!groups.isEmpty()) {
                        users.add("these groups have members: " + Texts.named(groups, Printable::of));
                    }
                    return users.isEmpty()
                            ? Optional.empty()
                            : Optional.of(topic.name() + ": " + String.join(", and ", users));
                });
    }

    /** One sentence for the reasons of several topics, or none. */
    static Optional<String> joined(List<Optional<String>> reasons) {
        return Optional.of(reasons.stream().flatMap(Optional::stream).toList())
                .filter(found -> !found.isEmpty())
                .map(Texts::some);
    }

    private Optional<String> producers(String topic, boolean exists) {
        Producers producers = use.producers(topic);
        if (!exists) {
            return Optional.of("watching for writes; it must be idle for " + ABSENT_MS / 1000 + " s")
                    .filter(any -> producers.quietMs() - producers.remainingMs() < ABSENT_MS);
        }
        String quiet = "it must be idle for " + producers.quietSeconds() + " s";
        return use.failure(topic).map(Texts::reason).or(() -> switch (producers.writes()) {
            case NONE -> Optional.empty();
            case UNPROVEN -> Optional.of("watching for writes; " + quiet);
            case PAUSED, ACTIVE -> Optional.of("producers are writing; " + quiet);
            case OPEN_TRANSACTION -> Optional.of("a transaction is open");
        });
    }
}
