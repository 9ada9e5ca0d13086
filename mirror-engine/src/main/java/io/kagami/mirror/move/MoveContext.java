package io.kagami.mirror.move;

import io.kagami.mirror.Texts;
import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.mirror.move.core.End;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView;
import io.kagami.protocol.move.MoveView.Question;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.OutcomeJson;
import io.kagami.protocol.move.PlanSummary;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.move.Users;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** What the steps of one command share, and the changes to the stored move. */
final class MoveContext {
    private final MoveRequest request;
    private final Side source;
    private final Side target;
    private final MoveDirectory directory;
    private final StoredMove stored;
    private final BufferNode node;
    private final MoveView view;
    private final Predicate<String> scope;

    /** Those that have been printed. */
    private final Set<Finding> warnings = new LinkedHashSet<>();

    private final Set<Finding> reported = new HashSet<>();

    /** The topics that this command has finished. */
    private final List<String> finished = new ArrayList<>();

    /** Null unless the operator has been shown one. */
    private Plan plan;

    MoveContext(
            MoveRequest request,
            Side source,
            Side target,
            MoveDirectory directory,
            StoredMove stored,
            BufferNode node,
            MoveView view) {
        this.request = request;
        this.source = source;
        this.target = target;
        this.directory = directory;
        this.stored = stored;
        this.node = node;
        this.view = view;
        this.scope = request.narrows() ? request.selection().filter() : name -> true;
    }

    MoveRequest request() {
        return request;
    }

    Side source() {
        return source;
    }

    Side target() {
        return target;
    }

    Route route() {
        return new Route(source.cluster(), target.cluster());
    }

    StoredMove stored() {
        return stored;
    }

    BufferNode node() {
        return node;
    }

    /** The first call waits for the node. */
    Relay relay() {
        return node.relay();
    }

    MoveView view() {
        return view;
    }

    Optional<Plan> plan() {
        return Optional.ofNullable(plan);
    }

    void show(Plan made) {
        plan = made;
        view.plan(made.summary(), stored.topics().size());
        warnings.addAll(made.warnings());
    }

    void confirm(Question question, List<String> topics) {
        if (!request.has(Option.YES)) {
            view.confirm(question, topics);
        }
    }

    /** Whether the command waits for the topic. The move's other topics are only copied meanwhile. */
    boolean isInScope(String topic) {
        return scope.test(topic);
    }

    List<String> finishedInScope() {
        return stored.topicsIn(Stage.FINISHED).stream().filter(scope).toList();
    }

    /** The topics of the move that {@code --topics} picks. */
    List<String> chosen(Stage... stages) {
        requireKnown();
        return Stream.of(stages)
                .flatMap(stage -> stored.topicsIn(stage).stream())
                .filter(scope)
                .distinct()
                .sorted()
                .toList();
    }

    /** A finish may also name a topic that is about to join. */
    void requireKnown() {
        Predicate<String> joins = stored.selection().filter();
        List<String> unknown = request.selection().names().stream()
                .filter(name -> !stored.topics().containsKey(name))
                .filter(name -> request.has(Option.ABANDON)
                        || request.has(Option.START_OVER)
                        || !joins.test(name)
                        || source.existing(List.of(name)).topics().isEmpty())
                .toList();
        if (!unknown.isEmpty()) {
            throw new Refused("The move does not have " + Texts.some(unknown) + ". Nothing was changed.");
        }
    }

    Planner planner() {
        return new Planner(
                source,
                target,
                node::relay,
                name -> stored.topics().containsKey(name)
                        ? stored.topics().get(name).written()
                        : Written.UNKNOWN,
                request.has(Option.ACCEPT_MARKERS));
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
                        name -> !settled.test(name) && (stored.topics().containsKey(name) || !onTarget.contains(name)));
    }

    /** Prints each failure once, and returns all. Unlike a warning, it is no part of the outcome if it passes. */
    List<Finding> report(List<Finding> failures) {
        view.warn(failures.stream().filter(reported::add).toList());
        return failures;
    }

    /** Prints each warning once. */
    void warn(Collection<Finding> found) {
        view.warn(found.stream().filter(warnings::add).toList());
    }

    void store() {
        directory.write(stored);
    }

    void define(Selection selection, boolean copiesAcls) {
        stored.define(route(), selection, copiesAcls);
        store();
    }

    /** Stores the plan's topics. Nothing is written to the target for a topic that is not stored. */
    void accept(Plan accepted, Selection selection, boolean copiesAcls) {
        Set<String> admitted = Set.copyOf(accepted.admitted());
        Set<String> urgent = accepted.forecast().urgentNames();
        for (SourceTopic topic : accepted.forecast().topics()) {
            if (admitted.contains(topic.name())) {
                double bytesPerOffset =
                        topic.bytes() == 0 ? StoredMove.BYTES_PER_OFFSET : (double) topic.bytes() / topic.offsets();
                stored.topics()
                        .putIfAbsent(
                                topic.name(),
                                new StoredMove.Topic(Stage.COPYING, bytesPerOffset, urgent.contains(topic.name())));
            }
        }
        accepted.warnings().stream()
                .filter(warning -> warning.is(StatusCode.PUSH_CONFIG_DIFF) && admitted.contains(warning.topic()))
                .forEach(diff -> stored.topics().computeIfPresent(diff.topic(), (name, topic) -> topic.withLoss(diff)));
        stored.pendingAcls().addAll(accepted.acls());
        define(selection, copiesAcls);
    }

    void setStage(Collection<String> topics, Stage stage) {
        stored.setStage(topics, stage);
        store();
    }

    void change(String name, UnaryOperator<StoredMove.Topic> change) {
        StoredMove.Topic before = stored.topics().get(name);
        StoredMove.Topic after = before == null ? null : change.apply(before);
        if (after != null && !after.equals(before)) {
            stored.topics().put(name, after);
            store();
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
        if (!stored.pendingAcls().isEmpty()) {
            Set<String> finished = new TreeSet<>(finishing);
            finished.addAll(stored.topicsIn(Stage.FINISHED));
            List<String> others = stored.topics().keySet().stream()
                    .filter(name -> !finished.contains(name))
                    .toList();
            new AclCopy(source, target).create(stored.pendingAcls(), others, finished);
            store();
        }
    }

    void stopFetching(Collection<String> names) {
        Map<String, Relay.Topic> topics = relay().topics();
        List<String> fetched = names.stream()
                .filter(name -> topics.containsKey(name) && !topics.get(name).paused())
                .toList();
        warn(Findings.failures(relay().pause(fetched), fetched));
    }

    /** It must also follow when a topic is no longer finished. */
    void writeReceipt(List<Finding> errors) {
        List<String> topics = stored.topicsIn(Stage.FINISHED);
        if (topics.isEmpty()) {
            directory.deleteReceipt();
        } else {
            directory.writeReceipt(OutcomeJson.of(outcome(new End(State.FINISHED, topics, Users.NONE, errors), null)));
        }
    }

    Outcome outcome(End end) {
        return outcome(end, plan().map(Plan::summary).orElse(null));
    }

    private Outcome outcome(End end, PlanSummary shown) {
        List<String> topics = end.topics();
        List<String> moved = end.state() == State.FINISHED ? topics : finished;
        Map<String, Receipt> all = moved.isEmpty() ? Map.of() : relay().receipts();
        List<Receipt> receipts =
                moved.stream().map(all::get).filter(Objects::nonNull).toList();
        return new Outcome(
                end.state(),
                route(),
                topics,
                stored.topicsIn(Stage.COPYING).stream()
                        .filter(Predicate.not(Set.copyOf(topics)::contains))
                        .toList(),
                shown,
                receipts,
                end.users(),
                end.errors(),
                Stream.of(
                                warnings.stream(),
                                stored.losses(moved).stream(),
                                receipts.stream().flatMap(Findings::remaining))
                        .flatMap(Function.identity())
                        .distinct()
                        .toList());
    }
}
