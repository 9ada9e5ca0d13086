package io.kagami.sim.move;

import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Selection;
import io.kagami.sim.move.MoveFaults.Fault;
import io.kagami.sim.move.MoveSwarm.Reached;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the commands of a {@link MoveSwarm} under the faults of its seed. */
final class MoveOperator {
    final MoveFaults faults;
    final List<Fault> kinds;

    /** Whether a supervisor keeps a process with {@code --follow} running. */
    boolean follows;

    /** Sees the events of each command. */
    Consumer<Event> onEvent = event -> {};

    private final MoveWorld world;
    private final Consumer<Reached> reached;
    private final SplittableRandom random;

    MoveOperator(MoveWorld world, List<Application> applications, Consumer<Reached> reached) {
        this.world = world;
        this.reached = reached;
        this.random = world.simulated.scheduler().newRandom();
        this.faults = new MoveFaults(world, applications);
        this.kinds = Stream.concat(
                        Stream.of(pick(List.of(Fault.KILL, Fault.POWER_FAILURE)), pick(Fault.LATE)),
                        Stream.generate(() -> pick(List.of(Fault.values()))).limit(random.nextInt(1, 6)))
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** The operator tries it without saving anything first. */
    void startOver(String topic) {
        Selection selection = only(List.of(topic));
        Optional<Outcome> outcome = attempt(selection, random.nextBoolean(), false, Option.START_OVER, Option.YES);
        if (outcome.filter(refused -> has(refused, Code.TARGET_TOPIC_USED)).isPresent()) {
            reached.accept(Reached.LAST_COPY_KEPT);
            world.audit.onSaved(topic);
            world.next.delete(topic);
            outcome = attempt(selection, false, false, Option.START_OVER, Option.YES);
        }
        reach(
                Reached.STARTED_OVER,
                outcome.filter(ended -> ended.state() == State.CAUGHT_UP).isPresent());
    }

    void supervise() {
        if (follows && !world.isFollowed()) {
            world.follow();
        }
    }

    /** The applications and the process that follows run, and the latter meets faults. */
    void pause(long ms) {
        supervise();
        arm(follows && random.nextInt(3) == 0, false);
        world.simulated.sleep(ms);
        faults.end();
    }

    private void arm(boolean faulty, boolean onlyAtHandover) {
        faults.arm(
                Stream.generate(() -> pick(kinds))
                        .limit(faulty ? random.nextInt(1, 4) : 0)
                        .toList(),
                onlyAtHandover);
    }

    Optional<Outcome> attempt(Selection selection, boolean faulty, boolean finishes, Option... options) {
        return attempt(selection, List.of(), faulty, finishes, options);
    }

    /** Empty if the command was killed. */
    Optional<Outcome> attempt(
            Selection selection, List<String> groups, boolean faulty, boolean finishes, Option... options) {
        supervise();
        boolean prompts = selection.equals(Selection.NONE)
                && groups.isEmpty()
                && List.of(options).equals(List.of(Option.FINISH))
                && random.nextInt(4) == 0;
        MoveWorld.Command command =
                world.start(selection, groups, MoveWorld.TIMEOUT_MS, prompts ? new Option[0] : options);
        command.onEvent = onEvent;
        if (prompts) {
            command.reply = new CompletableFuture<>();
            world.simulated.scheduler().after(random.nextInt(10_000), () -> command.reply.complete(true));
        }
        arm(faulty, finishes && (groups.isEmpty() || !selection.topics().isEmpty()) && random.nextInt(4) > 0);
        Optional<Outcome> outcome = command.await();
        faults.end();
        boolean finished =
                outcome.filter(ended -> ended.state() == State.FINISHED).isPresent();
        reach(
                command.events.contains(Event.HANDING_OVER) ? Reached.KILLED_HANDOVER : Reached.KILLED_COPY,
                outcome.isEmpty());
        reach(Reached.FINISHED_AT_PROMPT, prompts && finished);
        reach(Reached.JOINED_TOPIC, command.events.contains(Event.JOINED));
        reach(Reached.LATE_RECORDS_COPIED, command.events.contains(Event.REOPENED) && finished);
        outcome.filter(ended -> !faulty)
                .ifPresent(ended -> Violation.require(
                        Stream.of(Code.ERROR, Code.NO_PROGRESS, Code.SOURCE_IN_USE)
                                .noneMatch(code -> has(ended, code)),
                        Invariant.NO_DEAD_END,
                        () -> "A command without a fault ends with " + ended.errors()));
        return outcome;
    }

    static Selection only(List<String> topics) {
        return new Selection(topics, List.of());
    }

    static boolean has(Outcome outcome, Enum<?> code) {
        return outcome.errors().stream().anyMatch(error -> error.is(code));
    }

    <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    void reach(Reached what, boolean condition) {
        if (condition) {
            reached.accept(what);
        }
    }
}
