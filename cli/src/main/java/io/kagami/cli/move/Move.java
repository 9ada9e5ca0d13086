package io.kagami.cli.move;

import io.kagami.cli.connection.Clusters;
import io.kagami.cli.move.Finding.Code;
import io.kagami.cli.move.Finding.Fix;
import io.kagami.cli.move.MoveState.Stage;
import io.kagami.cli.move.Outcome.State;
import io.kagami.cli.view.ExitCode;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.TopicNotes;
import io.kagami.protocol.ClusterTopics;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.blocking.Refused;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** One run of the command: checks the clusters, starts the node, and does what the operator has asked for. Each step can be repeated after a crash. */
final class Move implements AutoCloseable {
    private final MoveRequest request;
    private final MoveContext move;
    private final MoveState state;
    private final MoveScreen screen;
    private final Clusters clusters;
    private final Thread onSignal = new Thread(this::interrupt, "end-move");
    private volatile BufferNode node;
    private volatile boolean interrupted;
    private Relay relay;
    private Plan plan;

    Move(
            MoveRequest request,
            Side source,
            Side target,
            MoveDirectory directory,
            MoveState state,
            Clusters clusters,
            MoveScreen screen) {
        this.request = request;
        this.state = state;
        this.screen = screen;
        this.clusters = clusters;
        this.move = new MoveContext(source, target, directory, state, this::relay, screen);
        Runtime.getRuntime().addShutdownHook(onSignal);
    }

    Outcome run() {
        if (!state.exists()) {
            // Nothing can reach a target before the plan is accepted.
            startNode();
        }
        List<Finding> refusals = identify();
        if (!refusals.isEmpty()) {
            return outcome(State.REFUSED, List.of(), refusals);
        }
        if (request.abandon()) {
            return abandon();
        }
        if (node == null && !request.dryRun() && !request.startOver()) {
            startNode();
        }
        Predicate<String> scope = request.narrows() ? request.filters().apply(request.selection()) : name -> true;
        if (request.startOver()) {
            List<String> names = chosen(Stage.values());
            List<Finding> lastCopies = new StartOver(move).ask(names, request.yes());
            if (!lastCopies.isEmpty()) {
                return outcome(State.REFUSED, names, lastCopies);
            }
        }
        boolean keeps = state.exists() && request.narrows();
        Selection selection = keeps ? state.selection() : state.selection().changedBy(request.selection());
        boolean addsAcls = request.acls() && !state.copiesAcls();
        Copy copy = new Copy(move, request, scope);
        if (request.dryRun() || !selection.equals(state.selection()) || addsAcls) {
            Optional<Outcome> ended = planAndAccept(selection, copy);
            if (ended.isPresent()) {
                return ended.get();
            }
        } else {
            screen.say("Continuing the move from " + move.source().cluster().servers() + " to "
                    + move.target().cluster().servers() + ".");
            move.define(selection, state.copiesAcls());
        }
        if (keeps) {
            requireKnown();
        }
        Outcome outcome = copy.run(plan);
        if (!outcome.receipts().isEmpty()) {
            move.writeReceipt(outcome.errors());
        }
        return outcome;
    }

    private List<Finding> identify() {
        Side source = move.source();
        Side target = move.target();
        if (request.abandon()) {
            source.assume(state.source());
        } else {
            source.identify();
        }
        if (request.abandon() && request.force()) {
            target.assume(state.target());
        } else {
            target.identify();
        }
        return checkClusters(source.cluster(), target.cluster(), state)
                .or(() -> Optional.of(Code.SAME_CLUSTER.of(
                                null,
                                "--from and --to are the same cluster, with the ID "
                                        + Printable.of(source.cluster().id())))
                        .filter(same -> !request.abandon()
                                && source.cluster().id().equals(target.cluster().id())
                                && Side.isSameCluster(source.metadata(null), target.metadata(null))))
                .stream()
                .toList();
    }

    static Optional<Finding> checkClusters(MoveState.Cluster source, MoveState.Cluster target, MoveState state) {
        // Where both clusters have one ID, only the addresses tell them apart.
        boolean swapped = state.exists()
                && target.id().equals(state.source().id())
                && (!source.id().equals(target.id())
                        || target.servers().equals(state.source().servers()));
        if (swapped
                || (state.exists()
                        && !(source.id().equals(state.source().id())
                                && target.id().equals(state.target().id())))) {
            return Optional.of(Code.OTHER_CLUSTER.of(
                    null,
                    (swapped ? "--from and --to are swapped" : "these are not the clusters of the directory's move")
                            + ". It moves from "
                            + state.source().servers() + " (cluster ID "
                            + Printable.of(state.source().id()) + ") to "
                            + state.target().servers()
                            + " (cluster ID " + Printable.of(state.target().id()) + ")"));
        }
        return Optional.empty();
    }

    /** Empty if the copy may begin. */
    private Optional<Outcome> planAndAccept(Selection selection, Copy copy) {
        Predicate<String> selected = request.filters().apply(selection);
        ClusterMetadata added = Side.only(
                move.source().userTopics(),
                name -> selected.test(name) && !state.topics().containsKey(name));
        List<Finding> unknown = unknownTopics(selection, added.topics().keySet());
        if (!unknown.isEmpty()) {
            return Optional.of(outcome(State.REFUSED, List.of(), unknown));
        }
        List<String> aclTopics = Stream.concat(added.topics().keySet().stream(), state.topicsIn(Stage.COPYING).stream())
                .toList();
        boolean acls = request.acls() || state.copiesAcls();
        screen.status("Planning the move of " + Numbers.of(added.topics().size(), "topic"));
        AclCopy.Mode aclMode =
                AclCopy.Mode.of(acls, request.noAcls(), !added.topics().isEmpty());
        GroupReader.Listing groups = copy.observe(added);
        plan = move.planner(request).plan(added, groups, aclTopics, aclMode, true);
        plan.refusals()
                .addAll(move.splitApplications(
                        added.topics().keySet(),
                        groups,
                        name -> state.topics().containsKey(name) || request.excludes(selection, name)));
        screen.plan(
                move.source().cluster(),
                move.target().cluster(),
                plan,
                state.topics().size());
        move.warnings().addAll(plan.warnings());
        move.warn(state.topicsIn(Stage.COPYING).stream()
                .filter(selected.negate())
                .map(name -> Code.STILL_MOVING.of(
                        name, "the topic is no longer selected, but stays in the move", Fix.ABANDON))
                .toList());
        if (!plan.refusals().isEmpty()) {
            return Optional.of(outcome(State.REFUSED, List.copyOf(added.topics().keySet()), plan.refusals()));
        } else if (request.dryRun()) {
            return Optional.of(outcome(State.PLANNED, plan.admitted(), List.of()));
        }
        if (!request.yes() && !(plan.admitted().isEmpty() && plan.acls().isEmpty())) {
            screen.confirm(
                    "Kafka cannot undo the writes to the target",
                    "Copy to " + move.target().cluster().servers() + "?");
            // Another move may have begun while the prompt waited.
            List<Finding> used = move.planner(request).used(move.target().existing(plan.admitted()));
            if (!used.isEmpty()) {
                return Optional.of(outcome(State.REFUSED, plan.admitted(), used));
            }
        }
        move.accept(plan, selection, acls);
        return Optional.empty();
    }

    private List<Finding> unknownTopics(Selection selection, Set<String> added) {
        Predicate<String> selected = request.filters().apply(selection);
        List<String> missing = selection.names().stream()
                .filter(name -> selected.test(name)
                        && !added.contains(name)
                        && !state.topics().containsKey(name))
                .toList();
        if (missing.isEmpty() && !(added.isEmpty() && !state.exists())) {
            return List.of();
        }
        ClusterMetadata onTarget = move.target().metadata(null);
        boolean swapped = onTarget.topics().values().stream()
                .anyMatch(topic -> Side.isUserTopic(topic)
                        && (missing.isEmpty() ? selected.test(topic.name()) : missing.contains(topic.name())));
        String remedy = swapped
                ? ", but the target has. Check that --from and --to are not swapped"
                : ". Check --topics, and that the principal of --from-config may describe it";
        return missing.isEmpty()
                ? List.of(Code.NO_TOPIC.of(null, "the source has no selected topic" + remedy))
                : missing.stream()
                        .map(name -> Code.NO_TOPIC.of(
                                name,
                                ClusterTopics.contains(name)
                                        ? "the topic has the state of the cluster itself, and does not move"
                                        : "the source has no such topic" + remedy))
                        .toList();
    }

    /** The topics of the move that {@code --topics} picks. */
    private List<String> chosen(Stage... stages) {
        requireKnown();
        Predicate<String> wanted = request.filters().apply(request.selection());
        List<String> names = Stream.of(stages)
                .flatMap(stage -> state.topicsIn(stage).stream())
                .filter(wanted)
                .distinct()
                .sorted()
                .toList();
        if (names.isEmpty() && !request.abandon()) {
            throw new Refused("No topic of the move matches --topics. Nothing was changed.");
        }
        return names;
    }

    private void requireKnown() {
        Predicate<String> joins = request.filters().apply(state.selection());
        List<String> unknown = request.selection().names().stream()
                .filter(name -> !state.topics().containsKey(name))
                .filter(name -> request.abandon()
                        || request.startOver()
                        || !joins.test(name)
                        || move.source().existing(List.of(name)).topics().isEmpty())
                .toList();
        if (!unknown.isEmpty()) {
            throw new Refused("The move does not have " + TopicNotes.names(unknown) + ". Nothing was changed.");
        }
    }

    private Outcome abandon() {
        List<String> names = chosen(Stage.COPYING, Stage.STARTING_OVER, Stage.ABANDONED);
        if (names.isEmpty()) {
            throw new Refused("No unfinished topic of the move is selected. Nothing was changed.");
        }
        if (!request.yes()) {
            screen.confirm(
                    "An abandoned topic can only be copied again from its start",
                    "Abandon the move of " + Numbers.of(names.size(), "topic") + " (" + TopicNotes.names(names) + ")?");
        }
        screen.status("Restoring the target's configs");
        Map<String, Relay.Topic> topics = relay().topics();
        // A finish that was not confirmed has restored the configs already.
        List<String> pushed = names.stream()
                .filter(name -> topics.containsKey(name)
                        && topics.get(name).isPushed()
                        && !topics.get(name).isHandedOver())
                .toList();
        TargetCopies copies = new TargetCopies(move);
        List<String> own = request.force() ? List.of() : copies.own(pushed);
        List<String> taken = request.force() ? List.of() : TargetCopies.writtenByOthers(pushed, relay().topics());
        List<String> others =
                pushed.stream().filter(Predicate.not(taken::contains)).toList();
        MirrorResponse response = relay().endPush(others, request.force());
        List<Finding> failures = new ArrayList<>(Finding.failures(response, others));
        failures.addAll(Finding.failures(relay().endPush(taken, true), taken));
        move.warn(Finding.warnings(response));
        move.warn(taken.stream()
                .map(
                        name -> Code.TARGET_TOPIC_USED.of(
                                name,
                                "the target's topic has records that this move has not written, so its configs stay as they are."
                                        + " Unless another move finishes it, it keeps those of the copy, such as unlimited retention"))
                .toList());
        List<String> ended = names.stream()
                .filter(name -> failures.stream().noneMatch(failure -> name.equals(failure.topic())))
                .toList();
        if (!own.isEmpty()) {
            copies.onEnded(own.stream().filter(ended::contains).toList());
        }
        move.setStage(ended, Stage.ABANDONED);
        move.stopFetching(ended);
        return outcome(failures.isEmpty() ? State.ABANDONED : State.FAILED, ended, failures);
    }

    private Outcome outcome(State result, List<String> topics, List<Finding> errors) {
        return move.outcome(result, topics, plan, Outcome.Users.NONE, errors);
    }

    private void startNode() {
        node = new BufferNode(
                move.directory(),
                request.dryRun() ? BufferNode.DRY_RUN_BYTES : BufferNode.BUFFER_BYTES,
                List.of(move.source().login(), move.target().login()),
                what -> {
                    screen.abort("The move has stopped because " + what + "; see "
                            + move.directory().log() + ".");
                    Runtime.getRuntime().halt(ExitCode.FAILED);
                });
    }

    private Relay relay() {
        if (relay == null) {
            if (node == null) {
                startNode();
            }
            relay = new Relay(node.connect(clusters), request.markers().options());
            relay.define(move.source(), move.target());
        }
        return relay;
    }

    private void interrupt() {
        interrupted = true;
        screen.abort(
                state.exists() && !request.dryRun()
                        ? "Interrupted. The same command continues the move."
                        : "Interrupted. Nothing was changed.");
        if (node != null) {
            node.close();
        }
        move.directory().close();
    }

    @Override
    public void close() {
        if (relay != null) {
            relay.close();
        }
        if (node != null) {
            node.close();
        }
        if (state.topicsIn(Stage.COPYING).isEmpty()
                && state.topicsIn(Stage.STARTING_OVER).isEmpty()) {
            move.directory().forgetCredentials();
        }
        if (!interrupted) {
            Runtime.getRuntime().removeShutdownHook(onSignal);
        }
    }
}
