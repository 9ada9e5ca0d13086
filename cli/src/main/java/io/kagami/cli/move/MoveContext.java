package io.kagami.cli.move;

import io.kagami.cli.move.MoveState.Stage;
import io.kagami.cli.move.MoveState.Written;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** What the steps of one command share, and the changes to the stored state. */
final class MoveContext {
    private final Side source;
    private final Side target;
    private final MoveDirectory directory;
    private final MoveState state;
    private final Supplier<Relay> relay;
    private final MoveScreen screen;
    private final Set<Finding> warnings = new LinkedHashSet<>();

    /** The topics that this command has finished. */
    private final List<String> finished = new ArrayList<>();

    MoveContext(
            Side source,
            Side target,
            MoveDirectory directory,
            MoveState state,
            Supplier<Relay> relay,
            MoveScreen screen) {
        this.source = source;
        this.target = target;
        this.directory = directory;
        this.state = state;
        this.relay = relay;
        this.screen = screen;
    }

    Side source() {
        return source;
    }

    Side target() {
        return target;
    }

    MoveDirectory directory() {
        return directory;
    }

    MoveState state() {
        return state;
    }

    /** The first call waits for the node. */
    Relay relay() {
        return relay.get();
    }

    MoveScreen screen() {
        return screen;
    }

    Planner planner(MoveRequest request) {
        return new Planner(
                source,
                target,
                relay,
                name -> state.topics().containsKey(name)
                        ? state.topics().get(name).written()
                        : Written.UNKNOWN,
                request.markers().isAccepted());
    }

    /**
     * The refusals for topics whose applications need others too. A topic that the target has got in another way is not missing.
     *
     * @param settled whether a topic need not move with these
     */
    List<Finding> splitApplications(Collection<String> names, GroupReader.Listing groups, Predicate<String> settled) {
        Set<String> onTarget = target.userTopics().topics().keySet();
        return Applications.read(source, groups)
                .split(
                        names,
                        name -> !settled.test(name) && (state.topics().containsKey(name) || !onTarget.contains(name)));
    }

    /** Those that have been printed. */
    Set<Finding> warnings() {
        return warnings;
    }

    /** Prints each warning once. */
    void warn(Collection<Finding> found) {
        screen.warn(found.stream().filter(warnings::add).toList());
    }

    void define(Selection selection, boolean copiesAcls) {
        state.define(source.cluster(), target.cluster(), selection, copiesAcls);
        directory.write(state);
    }

    /** Stores the plan's topics. Nothing is written to the target for a topic that is not stored. */
    void accept(Plan plan, Selection selection, boolean copiesAcls) {
        Set<String> admitted = Set.copyOf(plan.admitted());
        Set<String> urgent = plan.forecast().urgentNames();
        for (SourceTopic topic : plan.forecast().topics()) {
            if (admitted.contains(topic.name())) {
                double bytesPerOffset =
                        topic.bytes() == 0 ? MoveState.BYTES_PER_OFFSET : (double) topic.bytes() / topic.offsets();
                state.topics()
                        .putIfAbsent(
                                topic.name(),
                                new MoveState.Topic(Stage.COPYING, bytesPerOffset, urgent.contains(topic.name())));
            }
        }
        plan.warnings().stream()
                .filter(warning -> warning.is(StatusCode.PUSH_CONFIG_DIFF) && admitted.contains(warning.topic()))
                .forEach(diff -> state.topics().computeIfPresent(diff.topic(), (name, topic) -> topic.withLoss(diff)));
        state.pendingAcls().addAll(plan.acls());
        define(selection, copiesAcls);
    }

    void setStage(Collection<String> topics, Stage stage) {
        state.setStage(topics, stage);
        directory.write(state);
    }

    void change(String name, UnaryOperator<MoveState.Topic> change) {
        MoveState.Topic before = state.topics().get(name);
        MoveState.Topic after = before == null ? null : change.apply(before);
        if (after != null && !after.equals(before)) {
            state.topics().put(name, after);
            directory.write(state);
        }
    }

    /** Warns of records or offsets that the target lacks, and keeps that for the topic's receipt. */
    void lose(Finding loss) {
        change(loss.topic(), topic -> topic.withLoss(loss));
        warn(List.of(loss));
    }

    /** Their applications can start on the target, whatever else the command reports. */
    void finish(List<String> topics) {
        createAcls(topics);
        setStage(topics, Stage.FINISHED);
        finished.addAll(topics);
    }

    /** @param finishing topics that count as finished */
    void createAcls(Collection<String> finishing) {
        if (!state.pendingAcls().isEmpty()) {
            Set<String> finished = new TreeSet<>(finishing);
            finished.addAll(state.topicsIn(Stage.FINISHED));
            List<String> others = state.topics().keySet().stream()
                    .filter(name -> !finished.contains(name))
                    .toList();
            new AclCopy(source, target).create(state.pendingAcls(), others, finished);
            directory.write(state);
        }
    }

    void stopFetching(Collection<String> names) {
        Map<String, Relay.Topic> topics = relay().topics();
        List<String> fetched = names.stream()
                .filter(name -> topics.containsKey(name) && !topics.get(name).paused())
                .toList();
        warn(Finding.failures(relay().pause(fetched), fetched));
    }

    /** It must also follow when a topic is no longer finished. */
    void writeReceipt(List<Finding> errors) {
        List<String> topics = state.topicsIn(Stage.FINISHED);
        if (topics.isEmpty()) {
            directory.deleteReceipt();
        } else {
            directory.writeReceipt(outcome(Outcome.State.FINISHED, topics, null, Outcome.Users.NONE, errors)
                    .toJson());
        }
    }

    Outcome outcome(Outcome.State result, List<String> topics, Plan plan, Outcome.Users users, List<Finding> errors) {
        List<String> moved = result == Outcome.State.FINISHED ? topics : finished;
        Map<String, Receipt> all = moved.isEmpty() ? Map.of() : relay().receipts();
        List<Receipt> receipts =
                moved.stream().map(all::get).filter(Objects::nonNull).toList();
        return new Outcome(
                result,
                source.cluster(),
                target.cluster(),
                topics,
                state.topicsIn(Stage.COPYING).stream()
                        .filter(Predicate.not(Set.copyOf(topics)::contains))
                        .toList(),
                plan,
                receipts,
                users,
                errors,
                Stream.of(
                                warnings.stream(),
                                state.losses(moved).stream(),
                                receipts.stream().flatMap(Finding::remaining))
                        .flatMap(Function.identity())
                        .distinct()
                        .toList());
    }
}
