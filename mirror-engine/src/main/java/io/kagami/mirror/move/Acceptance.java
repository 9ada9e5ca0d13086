package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.mirror.move.core.End;
import io.kagami.protocol.ClusterTopics;
import io.kagami.protocol.Printable;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.Finding.Fix;
import io.kagami.protocol.move.MoveRequest;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.move.MoveView.Event;
import io.kagami.protocol.move.MoveView.Question;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Route;
import io.kagami.protocol.move.Selection;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The steps before a command may write to the target: it identifies the clusters, and has the operator accept a plan. */
record Acceptance(MoveContext move, SourceReader source) {
    Optional<Finding> identify() {
        MoveRequest request = move.request();
        Route stored = move.stored().forward().route();
        if (stored == null && !request.has(Option.STATUS)) {
            // Nothing can reach a target before the plan is accepted.
            move.node().start();
        }
        boolean abandons = request.has(Option.ABANDON);
        if (abandons) {
            move.source().assume(move.stored().isBack() ? stored.target() : stored.source());
        } else {
            move.source().identify();
        }
        if (abandons && request.has(Option.FORCE)) {
            move.target().assume(move.stored().isBack() ? stored.source() : stored.target());
        } else {
            move.target().identify();
        }
        Route route = move.forward().route();
        return Optional.ofNullable(stored)
                .flatMap(earlier -> checkClusters(route, earlier))
                .or(() -> Optional.of(Code.SAME_CLUSTER.of(
                                null,
                                "--from and --to are the same cluster, with the ID "
                                        + Printable.of(route.source().id())))
                        .filter(same -> !abandons
                                && route.source().id().equals(route.target().id())
                                && Side.isSameCluster(
                                        move.source().metadata(null),
                                        move.target().metadata(null))));
    }

    static Optional<Finding> checkClusters(Route given, Route stored) {
        Route.Cluster source = given.source();
        Route.Cluster target = given.target();
        // Where both clusters have one ID, only the addresses tell them apart.
        boolean swapped = target.id().equals(stored.source().id())
                && (!source.id().equals(target.id())
                        || target.servers().equals(stored.source().servers()));
        if (!swapped
                && source.id().equals(stored.source().id())
                && target.id().equals(stored.target().id())) {
            return Optional.empty();
        }
        return Optional.of(Code.OTHER_CLUSTER.of(
                null,
                (swapped ? "--from and --to are swapped" : "these are not the clusters of the directory's move")
                        + ". It moves from " + describe(stored.source()) + " to " + describe(stored.target())));
    }

    private static String describe(Route.Cluster cluster) {
        return cluster.servers() + " (cluster ID " + Printable.of(cluster.id()) + ")";
    }

    /** Empty if the copy may begin or continue. */
    Optional<End> plan() {
        MoveRequest request = move.request();
        StoredMove stored = move.stored();
        if (stored.isBack()) {
            move.define(stored.selection(), false);
            move.requireKnown();
            return Optional.empty();
        } else if (!request.has(Option.DRY_RUN)) {
            move.node().start();
        }
        boolean keeps = stored.route() != null && request.narrows();
        Selection selection = keeps ? stored.selection() : stored.selection().changedBy(request.selection());
        boolean addsAcls = request.has(Option.ACLS) && !stored.copiesAcls();
        Optional<End> ended = Optional.empty();
        if (request.has(Option.DRY_RUN) || !selection.equals(stored.selection()) || addsAcls) {
            ended = planAndAccept(selection);
        } else {
            move.view().tell(Event.CONTINUING, List.of());
            move.define(selection, stored.copiesAcls());
        }
        if (keeps && ended.isEmpty()) {
            move.requireKnown();
        }
        return ended;
    }

    /** Takes the topics of a finish that were left on its target into the copy. Empty unless that, or the copy back of {@code --two-way}, is refused. */
    Optional<End> resume() {
        StoredMove stored = move.stored();
        MoveContext reversed = move.reversed();
        boolean twoWay = move.request().has(Option.TWO_WAY);
        Continuation there = new Continuation(move);
        Continuation back = new Continuation(reversed);
        List<String> names = there.candidates();
        List<String> finished = twoWay ? back.candidates() : List.of();
        if (!names.isEmpty() || !finished.isEmpty()) {
            MoveContext forward = move.forward();
            new Switch(forward)
                    .adoptReceipts(() -> GroupReader.read(forward.source().wire(), group -> true));
        }
        List<Finding> refusals = new ArrayList<>(there.differences(names));
        refusals.addAll(there.denials(names, false));
        refusals.addAll(back.differences(finished));
        if (stored.isBack()) {
            refusals.addAll(new NewTopics(move).restartAbandoned());
        }
        if (twoWay) {
            refusals.addAll(back.denials(
                    Stream.of(names, finished, stored.topicsIn(Stage.COPYING))
                            .flatMap(List::stream)
                            .filter(move::isInScope)
                            .toList(),
                    true));
        }
        if (!refusals.isEmpty()) {
            return Optional.of(End.refused(names, refusals));
        }
        names.forEach(stored::resume);
        finished.forEach(reversed.stored()::resume);
        move.store();
        return Optional.empty();
    }

    private Optional<End> planAndAccept(Selection selection) {
        MoveRequest request = move.request();
        StoredMove stored = move.stored();
        Predicate<String> selected = selection.filter();
        ClusterMetadata added =
                Side.only(move.source().userTopics(), name -> selected.test(name) && !stored.knows(name));
        List<String> names = List.copyOf(added.topics().keySet());
        List<Finding> unknown = unknownTopics(selection, added.topics().keySet());
        if (!unknown.isEmpty()) {
            return Optional.of(End.refused(List.of(), unknown));
        }
        List<String> aclTopics = Stream.concat(names.stream(), stored.topicsIn(Stage.COPYING).stream())
                .toList();
        boolean acls = request.has(Option.ACLS) || stored.copiesAcls();
        move.view().tell(Event.PLANNING, names);
        AclCopy.Mode aclMode = AclCopy.Mode.of(acls, request.has(Option.NO_ACLS), !names.isEmpty());
        GroupReader.Listing groups = source.observe(added);
        CopyStarts starts = CopyStarts.resolve(request.settings().startPosition(), move.source(), added, groups);
        Plan plan = move.planner(request.has(Option.ACCEPT_MARKERS))
                .plan(added, starts.offsets(), groups, aclTopics, aclMode, true);
        plan.warnings().addAll(starts.warnings());
        Applications applications = move.applications(groups);
        plan.refusals()
                .addAll(applications.split(
                        names, move.staying(selection.excluded().or(stored.topics()::containsKey))));
        move.show(plan, applications);
        move.warn(stored.topicsIn(Stage.COPYING).stream()
                .filter(selected.negate())
                .map(name -> Code.STILL_MOVING.of(
                        name, "the topic is no longer selected, but stays in the move", Fix.ABANDON))
                .toList());
        if (!plan.refusals().isEmpty()) {
            return Optional.of(End.refused(names, plan.refusals()));
        } else if (request.has(Option.DRY_RUN)) {
            return Optional.of(End.of(State.PLANNED, plan.admitted()));
        }
        if (!request.has(Option.YES)
                && !(plan.admitted().isEmpty() && plan.acls().isEmpty())) {
            move.confirm(Question.COPY, plan.admitted());
            // Another move may have begun while the prompt waited.
            List<Finding> used = move.planner(false).used(move.target().existing(plan.admitted()));
            if (!used.isEmpty()) {
                return Optional.of(End.refused(plan.admitted(), used));
            }
        }
        move.accept(plan, selection, acls);
        return Optional.empty();
    }

    private List<Finding> unknownTopics(Selection selection, Set<String> added) {
        Predicate<String> selected = selection.filter();
        List<String> missing = selection.names().stream()
                .filter(name -> selected.test(name)
                        && !added.contains(name)
                        && !move.stored().knows(name))
                .toList();
        if (missing.isEmpty() && !(added.isEmpty() && move.stored().route() == null)) {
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
}
