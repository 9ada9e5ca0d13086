package io.kagami.sim.move;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.BrokerAccess;
import io.kagami.broker.mirror.ports.CoordinatorRecords;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.move.EmbeddedNode;
import io.kagami.mirror.move.Move;
import io.kagami.mirror.move.MoveProcess;
import io.kagami.protocol.JsonText;
import io.kagami.protocol.move.Backlog;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveStatus;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.MoveView.Question;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.move.Users;
import io.kagami.sim.Seeds;
import io.kagami.sim.disk.SimFileSystem;
import io.kagami.sim.source.Source;
import io.kagami.sim.source.Target;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.source.WriteFault;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.MachineProcess;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Two models of Kafka, and the machine on which an operator runs {@code kagami move}. Each command is a process of its own with the shipped engine and
 * node. Only the parsing of the options, the screen and its socket are left out.
 */
final class MoveWorld {
    static final long TIMEOUT_MS = 600_000;
    static final int BUFFER_BYTES = 300_000;

    private static final String DISK = "/disk";
    private static final String DIR = DISK + "/move";

    final World simulated;
    final Source old;
    final Source next;
    final Target oldApis;
    final Target nextApis;
    final Transactions transactions;
    final Transactions nextTransactions;
    final Machine machine;
    final MoveAudit audit;

    /** Sees each request but Fetch to the new cluster, and to the old its appends and those of a command that writes to it, and decides its fault. It must not wait. */
    Function<ApiMessage, WriteFault> faults = request -> WriteFault.NONE;

    /** The latest one, which may have ended. */
    Command command;

    /** The latest one with {@code --follow}, which may have ended. */
    Command follower;

    /** That of each command's {@code --rate}, or null. */
    Long rate;

    /** The same for {@code --start-position}. */
    String startPosition;

    /** One {@code kagami move}. It has a process of its own, unless one follows. */
    final class Command implements MoveView {
        final Set<Option> options;
        final MachineProcess process;
        final List<Finding> warnings = new ArrayList<>();
        final List<Event> events = new ArrayList<>();

        /** What it has said that it waits for. */
        final List<Optional<String>> awaited = new ArrayList<>();

        /** Completing it types the word at the prompt. Null without a terminal. */
        CompletableFuture<Boolean> reply;

        /** Runs in the move's thread, before the step that the event announces. */
        Consumer<Event> onEvent = event -> {};

        /** Runs while the operator looks at a question, which they then answer with yes. */
        Consumer<Question> onQuestion = question -> {};

        boolean caughtUp;

        private final Move move;
        private final boolean joins;
        private boolean cancelled;
        private boolean ended;
        private Outcome outcome;

        private Command(Set<Option> options, Selection selection, List<String> groups, long timeoutMs) {
            this.options = options;
            this.joins = isFollowed() && !options.contains(Option.FOLLOW) && !options.contains(Option.DRY_RUN);
            this.process = joins ? follower.process : machine.newProcess("move");
            this.move = joins ? follower.move : new Move(this::startNode, new CoordinatorRecords());
            simulated.note("operator", "runs move " + options + " " + selection + " " + groups);
            audit.onCommand(options);
            process.spawn(joins ? "move-command" : "main", () -> {
                MoveRequest request = new MoveRequest(
                        process.path(DIR),
                        client(old),
                        client(next),
                        selection,
                        groups,
                        options,
                        new MoveRequest.Settings(timeoutMs, rate, startPosition, null));
                Outcome result = joins ? move.join(request, this, () -> cancelled) : move.run(request, this);
                if (process.alive() && !cancelled) {
                    simulated.note(
                            "operator", "gets " + result.state() + " " + result.errors() + " " + result.warnings());
                    outcome = result;
                    audit.onOutcome(result, options);
                }
                ended = joins;
                if (!joins) {
                    simulated.scheduler().after(0, process::kill);
                }
            });
        }

        /** What its metrics show. */
        MoveProcess.Reading reading() {
            return move.reading().orElseThrow();
        }

        boolean hasEnded() {
            return ended || !process.alive();
        }

        private EmbeddedNode.Running startNode(Map<String, String> configs, Path log, Consumer<String> onFatal)
                throws IOException {
            Map<String, String> small = new TreeMap<>(configs);
            small.put("mirror.buffer.bytes", Integer.toString(BUFFER_BYTES));
            small.put("log.cleaner.dedupe.buffer.size", "1048576");
            return BrokerAccess.startMoveNode(small, onFatal, process.files()::mapped);
        }

        /** As Ctrl-C. */
        void interrupt() {
            if (joins) {
                cancelled = true;
                return;
            }
            process.spawn("end-move", () -> {
                move.interrupt();
                process.kill();
            });
        }

        /** Empty if the process was killed first. */
        Optional<Outcome> await() {
            simulated.await(3 * TIMEOUT_MS, this::hasEnded, () -> "The command does not end");
            return Optional.ofNullable(outcome);
        }

        @Override
        public boolean mayPrompt() {
            return reply != null;
        }

        @Override
        public void confirm(Question question, List<String> topics) {
            onQuestion.accept(question);
        }

        @Override
        public CompletableFuture<Boolean> awaitFinish() {
            return reply;
        }

        @Override
        public void tell(Event event, List<String> topics) {
            simulated.note("move", event + " " + topics);
            events.add(event);
            onEvent.accept(event);
        }

        @Override
        public void plan(PlanSummary plan, int earlierTopics) {
            warn(plan.warnings());
        }

        @Override
        public void copying(int topics, Backlog backlog, List<Finding> delays) {
            caughtUp = false;
        }

        @Override
        public void caughtUp(int topics, Users users) {
            caughtUp = true;
        }

        @Override
        public void following(MoveStatus status) {
            caughtUp = true;
        }

        @Override
        public void awaiting(Users users) {
            caughtUp = true;
        }

        @Override
        public void retrying(String reason) {
            simulated.note("move", "retries: " + reason);
        }

        @Override
        public void waitingFor(String servers) {
            awaited.add(Optional.ofNullable(servers));
        }

        @Override
        public void warn(List<Finding> found) {
            warnings.addAll(found);
            found.forEach(warning -> simulated.note("move", "warns of " + warning));
        }

        @Override
        public void crash(String message) {
            if (process.alive()) {
                simulated.scheduler().fail(new Violation(Invariant.NO_CRASH, message, null));
            }
        }
    }

    MoveWorld(World simulated) {
        this.simulated = simulated;
        this.old = new Source(simulated, 3);
        this.next = old.newCluster("next-cluster");
        this.oldApis = new Target(old);
        this.nextApis = new Target(next);
        this.transactions = new Transactions(old);
        this.nextTransactions = new Transactions(next);
        this.machine = simulated.newMachine("operator", DISK);
        this.audit = new MoveAudit(this);
        Stream.of(old, next)
                .forEach(cluster -> cluster.versionsMax.putAll(
                        Map.of(ApiKeys.HEARTBEAT, 4, ApiKeys.CREATE_ACLS, 3, ApiKeys.DESCRIBE_CLUSTER, 1)));
        old.holes = 0;
        next.holes = 0;
        nextApis.cleaners.enable(true);
        oldApis.faults = request -> {
            audit.onSourceRequest(request);
            return command.options.contains(Option.ROLL_BACK)
                            || command.options.contains(Option.TWO_WAY)
                            || Target.appends(request)
                    ? faults.apply(request)
                    : WriteFault.NONE;
        };
        nextApis.faults = request -> {
            audit.onTargetRequest(request);
            return faults.apply(request);
        };
        Stream.of(old, next).flatMap(cluster -> cluster.nodes.values().stream()).forEach(broker -> {
            simulated
                    .network()
                    .link(broker.machine().address(), machine.address())
                    .delay(1, 10);
            simulated
                    .network()
                    .link(machine.address(), broker.machine().address())
                    .delay(1, 10);
        });
    }

    static void simulate(Consumer<MoveWorld> scenario) {
        Seeds.range(1).forEach(seed -> World.run(seed, simulated -> scenario.accept(new MoveWorld(simulated))));
    }

    private static MoveRequest.Client client(Source cluster) {
        return MoveRequest.Client.of(cluster.bootstrapServers(), null, Map.of());
    }

    /** Creates a topic on the old cluster, with some batches in each partition and a group of the same name. */
    void create(String topic, int partitions) {
        old.create(topic, partitions);
        old.configs.put(topic, new TreeMap<>(Map.of("retention.ms", "900000000")));
        for (int partition = 0; partition < partitions; partition++) {
            old.produce(old.log(topic, partition), 3);
            old.groups.commit(topic, topic, partition, 1, -1);
        }
    }

    Source other(Source cluster) {
        return cluster == old ? next : old;
    }

    Target apis(Source cluster) {
        return cluster == old ? oldApis : nextApis;
    }

    /** Does not wait. */
    Command start(Selection selection, long timeoutMs, Option... options) {
        return start(selection, List.of(), timeoutMs, options);
    }

    Command start(Selection selection, List<String> groups, long timeoutMs, Option... options) {
        command = new Command(Set.of(options), selection, groups, timeoutMs);
        return command;
    }

    boolean isFollowed() {
        return follower != null && !follower.hasEnded() && follower.events.contains(Event.FOLLOWING);
    }

    /** Follows all topics, and waits until other commands can join. */
    void follow() {
        follower = start(new Selection(List.of("all"), List.of()), TIMEOUT_MS, Option.YES, Option.FOLLOW);
        simulated.await(TIMEOUT_MS, () -> isFollowed() || follower.hasEnded(), () -> "The move does not follow");
    }

    Outcome rollBack(List<String> topics, Option... more) {
        return run(
                topics,
                Stream.concat(Stream.of(Option.ROLL_BACK), Stream.of(more)).toArray(Option[]::new));
    }

    Outcome rollBackGroup(String group, List<String> topics) {
        return start(new Selection(topics, List.of()), List.of(group), TIMEOUT_MS, Option.ROLL_BACK)
                .await()
                .orElseThrow();
    }

    /** Runs {@code --finish --groups}, with these topics if there are any. */
    Outcome moveGroup(String group, List<String> topics, Option... more) {
        Option[] options =
                Stream.concat(Stream.of(Option.FINISH), Stream.of(more)).toArray(Option[]::new);
        return start(new Selection(topics, List.of()), List.of(group), TIMEOUT_MS, options)
                .await()
                .orElseThrow();
    }

    Command start(Option... options) {
        return start(Selection.NONE, TIMEOUT_MS, options);
    }

    /** Without topics, it continues with those of the move. */
    Outcome run(List<String> topics, Option... options) {
        return start(new Selection(topics, List.of()), TIMEOUT_MS, options)
                .await()
                .orElseThrow();
    }

    Outcome run(Option... options) {
        return run(List.of(), options);
    }

    /** Moves all topics until the copy has caught up. */
    void copyAll() {
        Outcome outcome = run(List.of("all"), Option.YES);
        assertThat(outcome.state()).as("%s", outcome).isEqualTo(Outcome.State.CAUGHT_UP);
    }

    static List<String> errors(Outcome outcome) {
        return outcome.errors().stream().map(Finding::code).toList();
    }

    static List<String> warnings(Outcome outcome) {
        return outcome.warnings().stream().map(Finding::code).toList();
    }

    static Outcome finished(Outcome outcome) {
        assertThat(outcome.state()).as("%s", outcome.errors()).isEqualTo(Outcome.State.FINISHED);
        return outcome;
    }

    /** Returns -1 if the group has none. */
    static long offset(Source cluster, String group, String topic, int partition) {
        GroupPosition commit =
                cluster.groups.committed.getOrDefault(group, Map.of()).get(new PartitionName(topic, partition));
        return commit == null ? -1 : commit.offset();
    }

    /** The topics of {@code receipt.json}. */
    List<String> receiptTopics() {
        try (SimFileSystem files = machine.files()) {
            Path file = files.getPath(DIR, "receipt.json");
            return !Files.exists(file)
                    ? List.of()
                    : ((List<?>) ((Map<?, ?>) JsonText.read(Files.readString(file))).get("topics"))
                            .stream().map(String::valueOf).toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
