package io.kagami.mirror.move;

import io.kagami.mirror.Texts;
import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.StoredMove.Written;
import io.kagami.mirror.move.core.End;
import io.kagami.mirror.ports.InternalRecords;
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
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** What the steps of one command share, and the changes to the stored move. */
final class MoveContext {
    private final MoveRequest request;
    private final Side source;
    private final Side target;
    private final MoveProcess process;
    private final MoveProcess.Turn turn;
    private final InternalRecords records;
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

    /** The groups that have moved by themselves. */
    private List<String> movedGroups = List.of();

    /** Null unless the operator has been shown one. */
    private Plan plan;

    private PlanSummary summary;

    /** Null until a rollback needs it. */
    private Predicate<String> returning;

    /** For the direction that the command is about. */
    static MoveContext of(
            MoveRequest request, Side old, Side next, MoveProcess process, InternalRecords records, MoveView view) {
        MoveContext forward =
                new MoveContext(request, old, next, process, process.newTurn(old, next), false, records, view);
        return request.isBack() ? forward.reversed() : forward;
    }

    private MoveContext(
            MoveRequest request,
            Side source,
            Side target,
            MoveProcess process,
            MoveProcess.Turn turn,
            boolean back,
            InternalRecords records,
            MoveView view) {
        this.request = request;
        this.source = source;
        this.target = target;
        this.process = process;
        this.turn = turn;
        this.directory = process.directory();
        this.stored = process.stored(back);
        this.node = process.node(back);
        this.records = records;
        this.view = view;
        this.scope = request.movesOnlyGroups()
                ? name -> false
                : request.narrows() ? request.selection().filter() : name -> true;
    }

    /** The same command in the opposite direction, with an outcome of its own. */
    MoveContext reversed() {
        return new MoveContext(request, target, source, process, turn, !stored.isBack(), records, view);
    }

    MoveContext forward() {
        return stored.isBack() ? reversed() : this;
    }

    /** The option that finishes this direction. */
    String finishOption() {
        return stored.isBack() ? "--roll-back" : "--finish";
    }

    /** Findings speak of the source and the target of their direction, and their remedies must not delete the original. */
    List<Finding> worded(List<Finding> findings) {
        return stored.isBack()
                ? findings.stream()
                        .map(finding -> Findings.ofCopyBack(
                                finding, source.wire().address(), target.wire().address()))
                        .toList()
                : findings;
    }

    MoveProcess process() {
        return process;
    }

    MoveProcess.Turn turn() {
        return turn;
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

    void show(Plan made, Applications applications) {
        plan = made;
        summary = made.summary(
                applications.sets(
                        made.forecast().topics().stream().map(SourceTopic::name).toList(),
                        Applications.Application::topics),
                Continuation.needs(source, made.admitted(), true));
        view.plan(summary, stored.topics().size());
        warnings.addAll(made.warnings());
    }

    /** Other commands go on while the operator thinks. */
    void confirm(Question question, List<String> topics) {
        if (!request.has(Option.YES)) {
            List<?> before = state(topics);
            turn.close();
            view.confirm(question, topics);
            turn.take();
            if (!state(topics).equals(before)) {
                throw new Refused(
                        "Another command has changed the move meanwhile. Nothing was changed. Repeat the command.");
            }
        }
    }

    private List<?> state(List<String> topics) {
        return List.of(
                stored.selection(),
                stored.groups().values().stream()
                        .filter(group -> !Collections.disjoint(group.joined(), topics))
                        .toList(),
                topics.stream()
                        .map(name ->
                                Optional.ofNullable(stored.topics().get(name)).map(StoredMove.Topic::stage))
                        .toList());
    }

    /** Whether the command waits for the topic. The move's other topics are only copied meanwhile. */
    boolean isInScope(String topic) {
        return scope.test(topic);
    }

    /** Whether the operator has said that the topic stays on the source. */
    boolean isExcluded(String topic) {
        return request.selection()
                .excluded()
                .or(stored.forward().selection().excluded())
                .test(topic);
    }

    /** Whether a topic of the source that neither direction has joins the copy. */
    Predicate<String> joins() {
        if (!stored.isBack()) {
            return stored.selection().filter();
        } else if (!request.isBack() || !request.finishes()) {
            return name -> false;
        }
        returning = returning == null ? new NewTopics(this).selected() : returning;
        return returning;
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
        Predicate<String> joins = joins();
        List<String> unknown = request.selection().names().stream()
                .filter(name -> request.finishes()
                        ? !stored.knows(name)
                        : !stored.topics().containsKey(name))
                .filter(name -> request.has(Option.ABANDON)
                        || request.has(Option.START_OVER)
                        || !joins.test(name)
                        || source.existing(List.of(name)).topics().isEmpty())
                .toList();
        if (!unknown.isEmpty()) {
            throw new Refused("The move does not have " + Texts.some(unknown) + ". Nothing was changed.");
        }
    }

    Planner planner(boolean acceptsMarkers) {
        return new Planner(
                source,
                target,
                node::relay,
                name -> stored.topics().containsKey(name)
                        ? stored.topics().get(name).written()
                        : Written.UNKNOWN,
                acceptsMarkers,
                stored.bytesPerSecond(request));
    }

    Applications applications(GroupReader.Listing groups) {
        return Applications.read(source, records, groups);
    }

    /**
     * Tells whether a topic would be missing on the target. One that the new cluster has got in another way is not, but the old one still has every topic
     * that has left it.
     *
     * @param settled whether a topic is not needed, or is about to finish
     */
    Predicate<String> staying(Predicate<String> settled) {
        Set<String> onTarget = target.userTopics().topics().keySet();
        return name -> !settled.test(name) && (stored.isBack() || stored.knows(name) || !onTarget.contains(name));
    }

    /** Prints each failure once, and returns all. Unlike a warning, it is no part of the outcome if it passes. */
    List<Finding> report(List<Finding> failures) {
        view.warn(worded(failures.stream().filter(reported::add).toList()));
        return failures;
    }

    /** Prints each warning once. */
    void warn(Collection<Finding> found) {
        view.warn(worded(found.stream().filter(warnings::add).toList()));
    }

    void store() {
        directory.write(stored);
    }

    void define(Selection selection, boolean copiesAcls) {
        if (!stored.isBack()) {
            stored.define(route(), selection, copiesAcls);
        }
        store();
    }

    /** Once for each command, so that a later one's rate lasts. */
    void throttle() {
        if (stored.bytesPerSecond(request) != stored.bytesPerSecond()) {
            stored.throttle(stored.bytesPerSecond(request));
            store();
        }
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
                if (!stored.resumed().containsKey(topic.name())) {
                    stored.starts()
                            .compute(
                                    topic.name(),
                                    (name, earlier) -> accepted.starts().get(name));
                }
            }
        }
        accepted.warnings().stream()
                .filter(warning -> warning.topic() != null && admitted.contains(warning.topic()))
                .filter(warning -> warning.is(StatusCode.PUSH_CONFIG_DIFF)
                        || (warning.is(Finding.Code.START_POSITION)
                                && accepted.starts().containsKey(warning.topic())))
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

    /** The node must know a group that moves by itself before it hands over any topic. */
    void changeGroups(Collection<String> names, BiFunction<String, StoredMove.Group, StoredMove.Group> change) {
        boolean changed = false;
        for (String name : names) {
            StoredMove.Group after = change.apply(name, stored.groups().getOrDefault(name, StoredMove.Group.NEW));
            changed |= !after.equals(stored.groups().put(name, after));
        }
        if (changed) {
            store();
            relay().configure(stored);
        }
    }

    /** From now on, the target gets no record in these topics that the source lacks. */
    void admitReaders(Collection<String> topics) {
        if (!topics.stream().allMatch(name -> stored.topics().get(name).read())) {
            topics.forEach(name -> stored.topics().compute(name, (same, topic) -> topic.withReaders()));
            store();
            relay().configure(stored);
        }
    }

    /** Warns of records or offsets that the target lacks, and keeps that for the topic's receipt. */
    void lose(Finding loss) {
        if (request.has(Option.FOLLOW)
                && stored.losses(List.of(loss.topic())).stream()
                        .noneMatch(earlier -> earlier.code().equals(loss.code()))) {
            stored.unseen().add(loss.topic());
        }
        change(loss.topic(), topic -> topic.withLoss(loss));
        warn(List.of(loss));
    }

    /** For the outcome. */
    void onSwitch(List<String> topics, List<String> groups) {
        finished.addAll(topics);
        movedGroups = groups;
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
            directory.deleteReceipt(stored.isBack());
        } else {
            directory.writeReceipt(
                    stored.isBack(),
                    OutcomeJson.of(outcome(new End(State.FINISHED, topics, Users.NONE, errors), null)));
        }
    }

    Outcome outcome(End end) {
        return outcome(end, summary);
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
                stored.topicsIn(Stage.FINISHED),
                shown,
                receipts,
                movedGroups,
                stored.groups().keySet().stream()
                        .filter(name -> !stored.groups().get(name).switched()
                                && !Collections.disjoint(
                                        stored.groups().get(name).joined(), moved))
                        .toList(),
                end.status(),
                end.users(),
                worded(end.errors()),
                worded(Stream.of(
                                warnings.stream(),
                                stored.losses(moved).stream(),
                                receipts.stream().flatMap(Findings::remaining))
                        .flatMap(Function.identity())
                        .distinct()
                        .toList()));
    }
}
