package io.kagami.sim.move;

import static io.kagami.sim.move.MoveOperator.has;
import static io.kagami.sim.move.MoveOperator.only;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveStatus.Stage;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.move.MoveFaults.Fault;
import io.kagami.sim.move.MoveSwarm.Reached;
import io.kagami.sim.source.Source;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The steps of the guide to waves in a random order, in both directions. The operator follows the remedies, and may give a step up when its command has
 * died. Only a forgotten client, or a step that the guide rules out, may make a command fail.
 */
final class Waves {
    private static final int COMMANDS_MAX = 10;
    private static final int APPLICATIONS_MAX = 4;

    /** After a crash, the node waits 30 s before it compares. */
    private static final long REPORT_MS = 120_000;

    private enum Step {
        MOVE_WRITERS(9),
        MOVE_READER(6),
        /** With or without {@code --two-way}. */
        REPEAT_FINISH(2),
        END_COPY(2),
        START_OVER(6),
        TOGGLE_FOLLOWER(1),
        ADD_APPLICATION(1),
        FORGET_PRODUCER(1),
        FORGET_READER(2),
        REVIEW(2);

        final int weight;

        Step(int weight) {
            this.weight = weight;
        }
    }

    private final MoveWorld world;
    private final MoveOperator operator;
    private final List<Application> applications;
    private final List<Reader> readers;
    private final boolean marks;
    private final WavesAudit audit;
    private final SplittableRandom random;

    /** The topics that a forgotten producer has written to. */
    private final Set<String> forgotten = new HashSet<>();

    /** The groups that have run on both clusters. */
    private final Set<String> strayed = new HashSet<>();

    /** The topics whose writers have been on the new cluster. */
    private final Set<String> everMoved = new HashSet<>();

    /** The topics for which a command has reported a forgotten producer. */
    private final Set<String> reported = new HashSet<>();

    /** Of the clients that have yet to stop for the present step. */
    private final List<Runnable> dueStops = new ArrayList<>();

    Waves(MoveWorld world, MoveOperator operator, List<Application> applications, List<Reader> readers, boolean marks) {
        this.world = world;
        this.operator = operator;
        this.applications = applications;
        this.readers = readers;
        this.marks = marks;
        this.audit = new WavesAudit(world);
        this.random = world.simulated.scheduler().newRandom();
    }

    void run(Runnable addApplication) {
        operator.kinds.removeAll(Fault.LATE);
        everMoved.addAll(world.audit.moved);
        forgotten.addAll(world.audit.lacksLateRecords);
        reported.addAll(forgotten);
        for (int count = everMoved.isEmpty() ? random.nextInt(10, 18) : random.nextInt(5, 10); count > 0; count--) {
            readers.forEach(
                    reader -> reader.comparesOnOldCluster = !world.audit.lacksLateRecords.contains(reader.topic));
            applications.forEach(application -> audit.checkClients(application.topic));
            // Little is left to do with a topic whose clusters have parted.
            List<Application> whole = applications.stream()
                    .filter(each -> !audit.hasParted(each.topic))
                    .toList();
            Application application =
                    whole.isEmpty() || random.nextInt(3) == 0 ? operator.pick(applications) : whole.getFirst();
            Step step = whole.isEmpty() && applications.size() < APPLICATIONS_MAX && random.nextBoolean()
                    ? Step.ADD_APPLICATION
                    : operator.pick(Stream.of(Step.values())
                            .filter(each -> isPossible(each, application.topic))
                            .flatMap(each -> Collections.nCopies(each.weight, each).stream())
                            .toList());
            world.simulated.note("STEP", step + " of " + application.topic);
            take(step, application, addApplication);
            operator.pause(random.nextInt(8_000));
        }
        operator.follows = true;
        review();
        applications.forEach(application -> audit.checkClients(application.topic));
    }

    private boolean isPossible(Step step, String topic) {
        return switch (step) {
            case MOVE_WRITERS, TOGGLE_FOLLOWER, REVIEW -> true;
            case MOVE_READER, FORGET_READER -> !audit.readers(topic).isEmpty() && world.next.topics.containsKey(topic);
            case REPEAT_FINISH, END_COPY, FORGET_PRODUCER -> everMoved.contains(topic);
            case ADD_APPLICATION -> applications.size() < APPLICATIONS_MAX;
            case START_OVER ->
                world.audit.home(topic) == world.old
                        && audit.hasParted(topic)
                        && !world.audit.lacksLateRecords.contains(topic);
        };
    }

    private void take(Step step, Application application, Runnable addApplication) {
        String topic = application.topic;
        Source home = world.audit.home(topic);
        switch (step) {
            case MOVE_WRITERS -> moveWriters(application, world.other(home));
            case MOVE_READER -> {
                Reader reader = operator.pick(audit.readers(topic));
                moveGroup(reader.group, topic, world.other(reader.home()));
            }
            case REPEAT_FINISH -> repeatFinish(topic, home);
            case END_COPY -> endCopy(topic);
            case START_OVER -> startOver(topic);
            case TOGGLE_FOLLOWER -> {
                operator.follows = !operator.follows;
                if (world.isFollowed()) {
                    world.follower.interrupt();
                    world.follower.await();
                }
            }
            case ADD_APPLICATION -> {
                addApplication.run();
                operator.attempt(Selection.NONE, false, false);
            }
            case FORGET_PRODUCER -> forgetProducer(application, world.other(home));
            case FORGET_READER -> runOnBoth(operator.pick(audit.readers(topic)));
            case REVIEW -> review();
        }
    }

    /** After a rollback, a forgotten producer has spoiled the new cluster's topic. */
    private void startOver(String topic) {
        audit.readers(topic).stream()
                .filter(reader -> reader.home() == world.next)
                .toList()
                .forEach(reader -> moveGroup(reader.group, topic, world.old));
        operator.startOver(topic);
    }

    private void forgetProducer(Application application, Source on) {
        forgotten.add(application.topic);
        application.writeForgotten(on);
    }

    private boolean forgetReader(Reader reader, Source on) {
        boolean committed = reader.readAstray(on);
        if (committed) {
            strayed.add(reader.group);
        }
        return committed;
    }

    /** The status reports a commit on the cluster that the group has left. */
    private void runOnBoth(Reader reader) {
        if (forgetReader(reader, world.other(reader.home())) && reader.hasSwitched) {
            Outcome status = status();
            require(
                    status.errors().stream().anyMatch(error -> reader.group.equals(error.group())),
                    Invariant.SAFE_SWITCH,
                    () -> "Nothing reports " + reader.group + " on both clusters: " + status.errors());
        }
    }

    /** The application stops while the first command runs, and so do its topic's readers on that cluster, unless they may stay. */
    private void moveWriters(Application application, Source to) {
        String topic = application.topic;
        Source from = world.other(to);
        boolean twoWay = random.nextBoolean();
        List<Runnable> stops = new ArrayList<>(List.of(application::stop));
        audit.readers(topic).stream()
                .filter(reader -> reader.runsOn(from) && (!twoWay || random.nextBoolean()))
                .forEach(reader -> stops.add(reader::stop));
        dueStops.addAll(stops);
        stops.forEach(stop -> world.simulated.scheduler().after(random.nextInt(8_000), () -> {
            if (dueStops.remove(stop)) {
                stop.run();
            }
        }));
        if (random.nextInt(6) == 0) {
            forgetAtHandover(application, from);
        }
        Optional<Outcome> receipt = finish(topic, to, twoWay, true);
        operator.onEvent = event -> {};
        dueStops.clear();
        application.stop();
        if (world.audit.home(topic) == world.old) {
            application.start(2_000);
        } else {
            application.switchOver();
        }
        readers.forEach(Reader::resume);
        receipt.ifPresent(outcome -> {
            operator.reach(Reached.FINISHED_AGAIN, !everMoved.add(topic) && to == world.next);
            operator.reach(Reached.ROLLED_BACK, to == world.old);
            operator.reach(to == world.old ? Reached.ROLLED_BACK_TWO_WAY : Reached.FINISHED_TWO_WAY, twoWay);
            operator.reach(Reached.READER_STAYED, !outcome.staying().isEmpty());
        });
        everMoved.addAll(world.audit.moved);
        operator.reach(Reached.ROLLBACK_REFUSED, receipt.isEmpty() && to == world.old && audit.hasParted(topic));
    }

    private void forgetAtHandover(Application application, Source from) {
        List<Reader> own = audit.readers(application.topic);
        boolean[] struck = {false};
        operator.onEvent = event -> {
            if (event == Event.HANDING_OVER && !struck[0]) {
                struck[0] = true;
                world.simulated.scheduler().after(random.nextInt(500), () -> {
                    if (own.isEmpty() || random.nextBoolean()) {
                        forgetProducer(application, from);
                    } else if (!own.getFirst().runsOn(from)) {
                        forgetReader(own.getFirst(), from);
                    }
                });
            }
        };
    }

    /** The application keeps running, as it does when {@code --two-way} is added. */
    private void repeatFinish(String topic, Source home) {
        boolean twoWay = random.nextInt(3) > 0;
        operator.reach(Reached.TWO_WAY_ADDED, finish(topic, home, twoWay, false).isPresent() && twoWay);
        readers.forEach(Reader::resume);
    }

    /** Empty if it is refused for good, or given up. */
    private Optional<Outcome> finish(String topic, Source to, boolean twoWay, boolean switches) {
        List<String> groups = switches && (twoWay || random.nextInt(4) == 0) ? List.of(topic) : List.of();
        boolean forces = false;
        for (int count = 0, faulty = random.nextInt(3); count < COMMANDS_MAX; count++) {
            while (forces && !dueStops.isEmpty()) {
                dueStops.removeLast().run();
            }
            Optional<Outcome> ended =
                    operator.attempt(only(List.of(topic)), groups, count < faulty, true, options(to, twoWay, forces));
            if (ended.isEmpty()) {
                if (switches && random.nextInt(3) == 0 && audit.writers(status(), topic) != to) {
                    operator.reach(Reached.STEP_GIVEN_UP, true);
                    return Optional.empty();
                }
                continue;
            }
            Outcome outcome = ended.get();
            if (outcome.state() == State.FINISHED) {
                return ended;
            } else if (twoWay && !marks && to == world.old && has(outcome, Code.TARGET_DENIES)) {
                return Optional.empty();
            }
            forces = false;
            for (Finding error : outcome.errors()) {
                if (isOfFault(error) && count < faulty) {
                    continue;
                }
                requireCause(error, topic);
                switch (error.fix()) {
                    case FORCE -> forces = true;
                    case FINISH_GROUP, ROLL_BACK_GROUP -> followGroupRemedy(error, topic);
                    case END_COPY_BACK, START_OVER, SAVE_AND_START_OVER, ABANDON -> {
                        return Optional.empty();
                    }
                    case NONE -> {
                        if (outcome.state() == State.REFUSED) {
                            return Optional.empty();
                        }
                        forces = true;
                    }
                }
            }
        }
        throw new Violation(Invariant.NO_DEAD_END, "The remedies lead to no receipt for " + topic, null);
    }

    private static boolean isOfFault(Finding error) {
        return error.is(Code.ERROR) || error.is(Code.NO_PROGRESS);
    }

    private void requireCause(Finding error, String topic) {
        boolean ofGroup = error.is(Code.GROUP_ON_BOTH)
                || error.is(Code.OFFSETS_DIFFER)
                || error.is(StatusCode.HANDOVER_TRIAL_COMMITS);
        require(
                ofGroup
                        ? strayed.stream()
                                .anyMatch(group ->
                                        error.group() == null ? group.startsWith(topic) : group.equals(error.group()))
                        : forgotten.contains(topic),
                Invariant.NO_NEEDLESS_FAILURE,
                error::toString);
        if (!ofGroup) {
            reported.add(topic);
        }
    }

    private Option[] options(Source to, boolean twoWay, boolean forces) {
        List<Option> options = new ArrayList<>(List.of(to == world.next ? Option.FINISH : Option.ROLL_BACK));
        if (twoWay) {
            options.add(Option.TWO_WAY);
        }
        if (forces) {
            options.add(Option.FORCE);
        }
        return options.toArray(Option[]::new);
    }

    private void followGroupRemedy(Finding error, String topic) {
        Reader reader = world.audit.readers.get(error.group());
        boolean ran = reader.runsOn(reader.home());
        moveGroup(error.group(), topic, error.fix() == Finding.Fix.FINISH_GROUP ? world.next : world.old);
        if (!ran) {
            reader.stop();
        }
    }

    private void moveGroup(String group, String topic, Source to) {
        Reader reader = world.audit.readers.get(group);
        Source from = reader.home();
        reader.stop();
        boolean forces = false;
        for (int count = 0, faulty = random.nextInt(3); ; count++) {
            require(count < COMMANDS_MAX, Invariant.NO_DEAD_END, () -> "The remedies do not move " + group);
            Optional<Outcome> ended =
                    operator.attempt(Selection.NONE, List.of(group), count < faulty, true, options(to, false, forces));
            if (ended.isEmpty()) {
                if (from != to
                        && random.nextInt(3) == 0
                        && audit.cluster(status(), group).equals(Optional.of(from))) {
                    operator.reach(Reached.STEP_GIVEN_UP, true);
                    break;
                }
                continue;
            }
            Outcome outcome = ended.get();
            if (outcome.state() == State.FINISHED) {
                require(reader.home() == to, Invariant.SAFE_SWITCH, () -> group + " has not moved: " + outcome);
                operator.reach(Reached.READER_RETURNED, to == world.old && from != to);
                operator.reach(Reached.GROUP_ON_BOTH_ACCEPTED, forces);
                break;
            } else if (has(outcome, Code.APPLICATION_SPLIT) || has(outcome, Code.NO_GROUP)) {
                require(
                        to != world.audit.home(topic) && !isCopied(status(), topic),
                        Invariant.NO_NEEDLESS_FAILURE,
                        outcome::toString);
                operator.reach(Reached.READER_REFUSED, true);
                break;
            } else if (count >= faulty || !outcome.errors().stream().allMatch(Waves::isOfFault)) {
                outcome.errors().forEach(error -> requireCause(error, topic));
                if (WavesAudit.reportsRecords(outcome.errors(), topic)) {
                    require(to != world.audit.home(topic), Invariant.NO_DEAD_END, outcome::toString);
                    break;
                }
                forces = true;
            }
        }
        reader.resume();
    }

    private static boolean isCopied(Outcome status, String topic) {
        return WavesAudit.stage(status, topic).filter(Stage::isCopied).isPresent();
    }

    /** Of the topic to the cluster that its writers have left. The operator tries it before the readers have followed them. */
    private void endCopy(String topic) {
        Source home = world.audit.home(topic);
        Option[] options = home == world.next
                ? new Option[] {Option.ABANDON, Option.TWO_WAY, Option.YES}
                : new Option[] {Option.ABANDON, Option.YES};
        for (int count = 0, faulty = random.nextInt(3); isCopied(status(), topic); count++) {
            require(count < COMMANDS_MAX, Invariant.NO_DEAD_END, () -> "The copy of " + topic + " does not end");
            List<Reader> away = audit.readers(topic).stream()
                    .filter(reader -> reader.home() != home)
                    .toList();
            Optional<Outcome> ended = operator.attempt(only(List.of(topic)), count < faulty, false, options);
            if (ended.filter(outcome -> has(outcome, Code.APPLICATION_SPLIT)).isPresent()) {
                require(!away.isEmpty(), Invariant.NO_NEEDLESS_FAILURE, ended::toString);
                operator.reach(Reached.COPY_KEPT_FOR_READER, true);
                away.forEach(reader -> moveGroup(reader.group, topic, home));
            } else if (ended.filter(outcome -> outcome.state() == State.ABANDONED)
                    .isPresent()) {
                require(away.isEmpty(), Invariant.SAFE_SWITCH, () -> "The copy of " + topic + " ends under a reader");
                operator.reach(Reached.COPY_BACK_ENDED, true);
            }
        }
    }

    private Outcome status() {
        Outcome outcome =
                operator.attempt(Selection.NONE, false, false, Option.STATUS).orElseThrow();
        require(outcome.state() == State.STATUS, Invariant.NO_DEAD_END, outcome::toString);
        return outcome;
    }

    /** The status reports the forgotten clients and nothing else, and its remedies work. */
    private void review() {
        for (Application application : applications) {
            String topic = application.topic;
            if (operator.follows && audit.hasParted(topic) && !reported.contains(topic)) {
                operator.supervise();
                world.simulated.await(
                        REPORT_MS,
                        () -> WavesAudit.reportsRecords(world.follower.warnings, topic),
                        () -> "Nothing reports the forgotten producer of " + topic);
                operator.reach(Reached.FORGOTTEN_PRODUCER_REPORTED, true);
            }
        }
        Outcome status = status();
        status.errors().forEach(error -> requireCause(error, error.topic()));
        applications.forEach(application -> audit.checkStatus(status, application.topic));
        for (Application application : applications) {
            String topic = application.topic;
            if (operator.follows
                    && isCopied(status, topic)
                    && !audit.hasParted(topic)
                    && !WavesAudit.reportsRecords(status.errors(), topic)) {
                audit.checkCopy(topic);
            }
        }
        for (Finding error : status.errors()) {
            switch (error.fix()) {
                case FINISH_GROUP, ROLL_BACK_GROUP -> {
                    operator.reach(Reached.GROUP_ON_BOTH_REPORTED, true);
                    followGroupRemedy(error, error.topic());
                }
                case END_COPY_BACK, START_OVER, SAVE_AND_START_OVER, ABANDON -> endCopy(error.topic());
                case NONE, FORCE -> {}
            }
        }
    }

    private static void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        Violation.require(holds, invariant, otherwise);
    }
}
