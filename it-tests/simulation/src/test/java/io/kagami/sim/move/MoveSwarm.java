package io.kagami.sim.move;

import static io.kagami.sim.move.MoveOperator.has;
import static io.kagami.sim.move.MoveOperator.only;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.move.MoveFaults.Fault;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A whole move, by an operator who follows the guide. Applications run on the old cluster while it is copied, stop in any order, and start on the new
 * cluster once they have a receipt. Readers can go before their topics, and a process can follow.
 * Commands are killed at any step, and forgotten clients use the old cluster during and after the switch. {@link Waves} follow, and in some seeds are all.
 *
 * <p>{@link MoveAudit} judges every outcome. Here, only a hazard may make a command fail for a reason that needs the operator.
 */
final class MoveSwarm {
    /** Each remedy takes up to three commands, and an application can need several. */
    private static final int COMMANDS_MAX = 12;

    /** What the swarm must reach, so that its invariants are not checked in vain. */
    enum Reached {
        KILLED_COPY,
        KILLED_HANDOVER,
        FINISHED_AT_PROMPT,
        FINISHED_BESIDE_RUNNING_APPLICATION,
        SOURCE_IN_USE,
        JOINED_TOPIC,
        LATE_RECORDS_COPIED,
        LATE_RECORDS_ACCEPTED,
        OTHER_OFFSETS_ACCEPTED,
        RETENTION_GAP_ACCEPTED,
        STARTED_OVER,
        LAST_COPY_KEPT,
        ABANDONED,
        READER_BEFORE_ITS_TOPIC,
        GROUP_ON_BOTH_ACCEPTED,
        FINISHED_BESIDE_FOLLOWER,
        ROLLED_BACK,
        ROLLBACK_REFUSED,
        READER_STAYED,
        FINISHED_AGAIN,
        FINISHED_TWO_WAY,
        ROLLED_BACK_TWO_WAY,
        TWO_WAY_ADDED,
        READER_RETURNED,
        READER_REFUSED,
        COPY_BACK_ENDED,
        COPY_KEPT_FOR_READER,
        STEP_GIVEN_UP,
        FORGOTTEN_PRODUCER_REPORTED,
        GROUP_ON_BOTH_REPORTED,
        COMPACTED_WITHOUT_MARKERS
    }

    /** What a person does wrong. */
    enum Hazard {
        NONE,
        /** An application writes to the new cluster too early. */
        FOREIGN_WRITE,
        /** A consumer is tried on the new cluster. */
        TRIAL_COMMIT,
        /** A forgotten consumer commits on the old cluster when the handover begins. */
        COMMIT_AT_HANDOVER,
        /** The old cluster deletes records while no command runs. */
        RETENTION_GAP,
        ABANDONMENT
    }

    private final MoveWorld world;
    private final Consumer<Reached> reached;
    private final SplittableRandom random;
    private final List<Application> applications = new ArrayList<>();
    private final Set<Application> switching = new HashSet<>();
    private final List<Reader> readers = new ArrayList<>();

    /** Whether the new cluster takes markers. If not, no application has transactions. */
    private final boolean marks;

    private final MoveOperator operator;
    private final Hazard hazard;

    /** Null unless that hazard has struck. */
    private String abandonedTopic;

    private MoveSwarm(World simulated, Consumer<Reached> reached) {
        this.world = new MoveWorld(simulated);
        this.reached = reached;
        this.random = simulated.scheduler().newRandom();
        this.operator = new MoveOperator(world, applications, reached);
        this.hazard = random.nextBoolean() ? Hazard.NONE : operator.pick(List.of(Hazard.values()));
        world.nextApis.replicationMsMax = operator.pick(List.of(5, 50, 200));
        world.oldApis.replicationMsMax = operator.pick(List.of(5, 50, 200));
        this.marks = random.nextInt(4) > 0;
        if (!marks) {
            world.nextApis.denyCluster();
        }
        simulated.describe(hazard + " " + operator.kinds + (marks ? "" : " without markers"));
    }

    /** Returns the hash of the run. */
    static long run(long seed, Consumer<Reached> reached) {
        return World.run(seed, simulated -> new MoveSwarm(simulated, reached).run());
    }

    private void run() {
        IntStream.range(0, random.nextInt(1, 3)).forEach(each -> addApplication());
        Selection all = new Selection(List.of("all"), List.of());
        boolean accepted = false;
        for (int attempt = 0; !accepted; attempt++) {
            accepted = operator.attempt(all, attempt < 2, false, Option.YES)
                    .filter(outcome -> outcome.route() != null && outcome.state() != State.REFUSED)
                    .isPresent();
            require(accepted || attempt < 2, () -> "The move does not begin");
        }
        operator.follows = random.nextBoolean();
        if (hazard != Hazard.NONE || random.nextInt(4) == 0) {
            moveAll();
        }
        new Waves(world, operator, applications, readers, marks).run(this::addApplication);
    }

    /** Leaves every application running on the new cluster. */
    private void moveAll() {
        if (random.nextInt(4) == 0) {
            addApplication();
        }
        strikeHazard(operator.pick(applications));
        if (random.nextInt(3) == 0) {
            finishTooEarly();
        }
        moveSomeReaders();
        if (applications.size() > 1 && random.nextBoolean()) {
            finish(List.of(applications.getFirst()));
            reached.accept(Reached.FINISHED_BESIDE_RUNNING_APPLICATION);
            moveSomeReaders();
        }
        finish(applications);
        for (int round = random.nextInt(3); round > 0; round--) {
            operator.faults.strike(operator.pick(List.of(Fault.LATE_RECORD, Fault.LATE_PARTITION)));
            finish(applications);
        }
        applications.forEach(application -> world.audit.checkConfigs(application.topic));
        world.simulated.sleep(30_000);
        applications.stream().filter(switching::add).forEach(Application::switchOver);
        // A forgotten client may have used the old cluster after the last finish.
        operator.kinds.removeAll(Fault.LATE);
        finish(applications);
    }

    private void addApplication() {
        String topic = "t" + applications.size();
        boolean compacted = random.nextInt(4) == 0;
        world.create(topic, random.nextInt(1, 3));
        if (compacted) {
            world.old.configs.get(topic).put("cleanup.policy", "compact");
            world.old.log(topic, 0).appendCompacted(random.nextInt(50), 0, 0);
            world.old.produce(world.old.log(topic, 0));
        }
        applications.add(new Application(world, topic, marks && !compacted && random.nextBoolean()));
        applications.getLast().start(operator.pick(List.of(300, 2_000)));
        operator.reach(Reached.COMPACTED_WITHOUT_MARKERS, compacted && !marks);
        for (int count = compacted && !marks ? 0 : Math.min(2, random.nextInt(5)); count > 0; count--) {
            readers.add(new Reader(world, topic + "-reader-" + count, topic));
            readers.getLast().start(world.old);
        }
    }

    /** A forgotten instance of some commits on the old cluster afterwards. */
    private void moveSomeReaders() {
        for (Reader reader : readers) {
            if (!reader.hasReceipt() && world.nextApis.find(reader.topic, 0) != null && random.nextBoolean()) {
                world.simulated.scheduler().after(random.nextInt(8_000), reader::stop);
                repeat(Selection.NONE, List.of(reader.group));
                require(reader.hasReceipt(), () -> reader.group + " has not moved");
                world.simulated.sleep(random.nextInt(20_000));
                operator.reach(Reached.READER_BEFORE_ITS_TOPIC, reader.received > 0);
                if (random.nextInt(3) == 0) {
                    reader.commitOnOldCluster();
                }
            }
        }
    }

    private void strikeHazard(Application application) {
        String topic = application.topic;
        if (world.nextApis.find(topic, 0) == null) {
            return;
        }
        world.simulated.note("HAZARD", hazard + " in " + topic);
        switch (hazard) {
            case NONE -> {}
            case FOREIGN_WRITE -> application.writeToNewCluster(0);
            case TRIAL_COMMIT -> world.next.groups.commit(topic, topic, 0, 0, -1);
            case COMMIT_AT_HANDOVER -> {
                boolean[] struck = {false};
                operator.onEvent = event -> {
                    if (event == Event.HANDING_OVER && !struck[0]) {
                        struck[0] = true;
                        application.commit(0);
                    }
                };
            }
            case RETENTION_GAP -> {
                SourceLog log = world.old.log(topic, 0);
                world.old.produce(log, 2);
                log.trim(Math.min(log.end, log.firstUnstable));
            }
            case ABANDONMENT -> {
                abandonedTopic = topic;
                operator.attempt(only(List.of(topic)), true, false, Option.ABANDON, Option.YES)
                        .filter(outcome -> outcome.state() == State.ABANDONED)
                        .ifPresent(outcome -> reached.accept(Reached.ABANDONED));
            }
        }
    }

    /** The audit sees to it that nothing switches. */
    private void finishTooEarly() {
        world.start(Selection.NONE, 20_000, Option.FINISH)
                .await()
                .filter(outcome -> has(outcome, Code.SOURCE_IN_USE))
                .ifPresent(outcome -> reached.accept(Reached.SOURCE_IN_USE));
    }

    /** The applications stop while the first command runs. The last commands meet no fault. */
    private void finish(List<Application> finishing) {
        List<String> topics = finishing.stream().map(each -> each.topic).toList();
        Selection selection = finishing.equals(applications) ? Selection.NONE : only(topics);
        for (Application application : finishing) {
            world.simulated.scheduler().after(random.nextInt(8_000), () -> {
                if (application.runsOn(world.old)) {
                    application.stop();
                }
            });
        }
        for (Reader reader : readers) {
            world.simulated.scheduler().after(random.nextInt(8_000), () -> {
                if (topics.contains(reader.topic) && reader.runsOn(world.old)) {
                    reader.stop();
                }
            });
        }
        repeat(selection, List.of());
        require(world.audit.moved.containsAll(topics), () -> "Only " + world.audit.moved + " have moved");
        operator.reach(Reached.FINISHED_BESIDE_FOLLOWER, world.isFollowed());
    }

    /** Until the finish succeeds. */
    private void repeat(Selection selection, List<String> groups) {
        int faulty = random.nextInt(3);
        Optional<Outcome> last = Optional.empty();
        for (int count = 0; last.filter(MoveSwarm::isComplete).isEmpty(); count++) {
            Optional<Outcome> failed = last;
            require(count < COMMANDS_MAX, () -> "The remedies lead to no receipt: " + failed);
            boolean forces = last.filter(this::followRemedies).isPresent();
            last = forces
                    ? operator.attempt(selection, groups, count < faulty, true, Option.FINISH, Option.FORCE)
                    : operator.attempt(selection, groups, count < faulty, true, Option.FINISH);
            last.ifPresent(this::switchOver);
        }
    }

    private static boolean isComplete(Outcome outcome) {
        return outcome.state() == State.FINISHED && abandoned(outcome).findAny().isEmpty();
    }

    /** They only get a warning from a command that does not name them. */
    private static Stream<Finding> abandoned(Outcome outcome) {
        return outcome.warnings().stream().filter(warning -> warning.is(Code.ABANDONED));
    }

    /** Some applications take their time, and so start while a later command copies late records. */
    private void switchOver(Outcome outcome) {
        for (Application application : applications) {
            if (outcome.receipts().stream().anyMatch(receipt -> receipt.topic().equals(application.topic))
                    && random.nextBoolean()
                    && switching.add(application)) {
                world.simulated
                        .scheduler()
                        .after(random.nextInt(operator.pick(List.of(1, 30_000))), application::switchOver);
            }
        }
        readers.stream().filter(Reader::hasReceipt).forEach(Reader::resume);
        Map.of(
                        Code.SOURCE_CHANGED, Reached.LATE_RECORDS_ACCEPTED,
                        Code.OFFSETS_DIFFER, Reached.OTHER_OFFSETS_ACCEPTED,
                        StatusCode.RETENTION_GAP, Reached.RETENTION_GAP_ACCEPTED)
                .forEach((code, accepted) -> operator.reach(
                        accepted,
                        outcome.state() == State.FINISHED
                                && outcome.warnings().stream().anyMatch(warning -> warning.is(code))));
    }

    /** Returns whether the next command needs {@code --force}. */
    private boolean followRemedies(Outcome outcome) {
        boolean forces = false;
        for (Finding error :
                Stream.concat(outcome.errors().stream(), abandoned(outcome)).toList()) {
            switch (error.fix()) {
                case FORCE -> forces = true;
                case START_OVER, SAVE_AND_START_OVER -> {
                    require(
                            hazard == Hazard.FOREIGN_WRITE || hazard == Hazard.ABANDONMENT,
                            Invariant.NO_NEEDLESS_FAILURE,
                            error::toString);
                    operator.startOver(error.topic());
                }
                case ABANDON, ROLL_BACK_GROUP, END_COPY_BACK ->
                    require(false, Invariant.NO_NEEDLESS_FAILURE, error::toString);
                case FINISH_GROUP -> moveAgain(error.group());
                case NONE -> {
                    forces |= error.is(Code.SOURCE_CHANGED);
                    // A group cannot move to a topic that was abandoned.
                    if (error.is(Code.APPLICATION_SPLIT) || error.is(Code.NO_GROUP)) {
                        require(abandonedTopic != null, Invariant.NO_NEEDLESS_FAILURE, error::toString);
                        operator.startOver(abandonedTopic);
                    }
                }
            }
        }
        return forces;
    }

    private void moveAgain(String group) {
        Optional<Outcome> outcome =
                operator.attempt(Selection.NONE, List.of(group), random.nextBoolean(), true, Option.FINISH);
        if (outcome.filter(refused -> has(refused, Code.GROUP_ON_BOTH)).isPresent()) {
            operator.attempt(Selection.NONE, List.of(group), false, true, Option.FINISH, Option.FORCE);
            reached.accept(Reached.GROUP_ON_BOTH_ACCEPTED);
        }
    }

    private static void require(boolean holds, Supplier<String> otherwise) {
        require(holds, Invariant.NO_DEAD_END, otherwise);
    }

    private static void require(boolean holds, Invariant invariant, Supplier<String> otherwise) {
        Violation.require(holds, invariant, otherwise);
    }
}
