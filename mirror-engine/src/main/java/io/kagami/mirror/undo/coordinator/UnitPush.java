package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Halt;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.coordinator.UndoTarget;
import io.kagami.mirror.undo.coordinator.core.UnitState.Obstacle;
import io.kagami.mirror.undo.core.UndoPlan.Position;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** The steps of an {@link UndoUnit} that take its stopped topics to the source, from RESUME_PUSHES on. Used on the mirror's loop only. */
final class UnitPush {
    private final UnitTopics topics;
    private final UndoContext context;
    private final UndoCommands commands;
    private final UndoNotes notes;

    /** The source's topics as AWAIT_SOURCE has last read them. */
    private final Map<String, UndoTarget.State> sources = new TreeMap<>();

    /** What shows the progress of the pushes. */
    private record Backlog(long offsets, Set<String> codes) {}

    UnitPush(UnitTopics topics, UndoCommands commands, UndoNotes notes) {
        this.topics = topics;
        this.context = topics.context();
        this.commands = commands;
        this.notes = notes;
    }

    /** A push that fails again is created anew. Until then its other partitions must rest, or the undo would wait for its own writes. */
    CompletableFuture<?> resume() {
        Predicate<Push> diverged = push -> push.divergence().isPresent();
        List<PushedTopic> paused = topics.pushed(diverged.negate().and(Push::paused));
        return context.pushes()
                .silence(topics.pushed(diverged))
                .thenCompose(silent -> context.pushes().resume(paused))
                .thenCompose(resumed -> context.pushes()
                        .recover(topics.pushed(
                                diverged.negate().and(push -> push.failure().isPresent()))));
    }

    CompletableFuture<Optional<Obstacle>> findUsers(ApplicationWatch applications) {
        sources.clear();
        return context.flow()
                .each(
                        topics.unpushed(),
                        UndoContext.TOPICS_AT_ONCE,
                        name -> context.retry(() -> context.target().read(context.copy(name)))
                                .thenCompose(source -> {
                                    sources.put(name, source);
                                    return applications.users(context.copy(name), source);
                                }))
                .thenApply(users ->
                        ApplicationWatch.joined(users).map(this::withRestart).map(Obstacle::of));
    }

    private String withRestart(String reason) {
        return topics.pushed().stream()
                .flatMap(topic -> topic.push().failure().stream())
                .findFirst()
                .map(cause -> reason + "; it starts over, because " + cause.cause())
                .orElse(reason);
    }

    CompletableFuture<?> append() {
        sources.keySet().retainAll(topics.at(Position.STOPPED));
        return context.flow()
                .each(
                        List.copyOf(sources.keySet()),
                        1,
                        name -> new StoppedTopic(context, context.topic(name))
                                .takeOver(
                                        sources.get(name),
                                        records -> commands.progress()
                                                .show(name + ": " + notes.addAppended(name, records) + " records")));
    }

    /** A write that slips in before the source's topic is deleted makes the push refuse. */
    CompletableFuture<Optional<Obstacle>> begin() {
        return commands.run(Kind.PUSH, topics.unpushed(), Mark.UNDO, Permit.RECREATE)
                .thenApply(results -> {
                    Map<Boolean, List<TopicResult>> inUse = results.stream()
                            .collect(Collectors.partitioningBy(result -> result.causes().stream()
                                    .anyMatch(cause -> cause.is(StatusCode.PUSH_ACTIVE_WRITERS))));
                    notes.requireSuccess(inUse.get(false));
                    return inUse.get(true).stream()
                            .findFirst()
                            .map(result -> Obstacle.of(result.topic() + ": producers are writing"));
                });
    }

    /** Fails if a push has failed, or is paused. */
    CompletableFuture<Optional<Obstacle>> findBacklog() {
        boolean fillers = !topics.pushed(Push::hasFillers).isEmpty();
        List<PushedTopic> halted = topics.pushed(push -> push.failure().isPresent() || push.paused());
        if (!halted.isEmpty()) {
            throw new Halt(halted.getFirst().push().failure().orElse(StatusCode.TOPIC_PAUSED.of()));
        }
        return context.pushes()
                .describe(topics.pushed(push -> !push.stage().isReadOnly()), true)
                .thenApply(described -> backlog(
                        described.stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .toList(),
                        fillers));
    }

    /** @param fillers whether a sweep is still to come */
    static Optional<Obstacle> backlog(List<MirrorPartitionDescription> partitions, boolean fillers) {
        if (!fillers && partitions.stream().allMatch(part -> part.lag() == 0)) {
            return Optional.empty();
        }
        long offsets =
                partitions.stream().mapToLong(part -> Math.max(0, part.lag())).sum();
        List<Notice> reasons = partitions.stream()
                .flatMap(part -> part.notes().stream())
                .filter(note -> !note.is(StatusCode.PUSH_SKIPPED))
                .toList();
        return Optional.of(new Obstacle(
                reasons.isEmpty()
                        ? offsets + " offsets are left"
                        : reasons.getFirst().cause(),
                new Backlog(offsets, reasons.stream().map(Notice::code).collect(Collectors.toSet()))));
    }

    CompletableFuture<?> requireOwnConfigs() {
        return context.flow()
                .each(
                        topics.pushed(),
                        UndoContext.TOPICS_AT_ONCE,
                        topic -> context.retry(() -> context.target().harmfulConfigs(topic))
                                .thenAccept(configs -> {
                                    if (!configs.isEmpty()) {
                                        throw new Halt(StatusCode.UNDO_CONFIG_REAPPLIED
                                                .of("configs", TargetConfigs.describe(configs))
                                                .with(Notice.SUBJECTS, topic.name()));
                                    }
                                }));
    }

    /** The source gets the configs from before the mistake, even where they remove more than its present ones. */
    CompletableFuture<Void> handOver() {
        return commands.run(Kind.HANDOVER, topics.at(Position.PUSHED), Mark.UNDO, Permit.ACCEPT_CONFIG)
                .thenAccept(notes::requireSuccess);
    }
}
