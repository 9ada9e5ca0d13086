package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.protocol.Printable;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * Moves groups by themselves, while the topics that they read are still copied. A finish of those topics then leaves their offsets alone.
 *
 * <p>A command moves the groups that it names. It also answers for the earlier ones that use its topics, because their command may have died, or their
 * application may have returned to the source.
 */
final class GroupSwitch {
    /** The node may have been about to begin fillers when it learned of the readers. */
    private static final long SETTLE_MS = 1_000;

    /**
     * @param due those of the groups whose offsets must be set, or accepted
     * @param refusals what only the operator can end
     * @param running the groups that still use the source
     * @param delays why stopped groups cannot move yet
     */
    record Readiness(
            Set<String> groups,
            Map<String, GroupPlace> due,
            List<Finding> refusals,
            List<String> running,
            List<Finding> delays) {
        static final Readiness READY = new Readiness(Set.of(), Map.of(), List.of(), List.of(), List.of());

        boolean isReady() {
            return refusals.isEmpty() && running.isEmpty() && delays.isEmpty();
        }
    }

    private final MoveContext move;
    private final StoredMove stored;
    private final SourceReader source;
    private final TargetMarkers markers;
    private final Function<List<String>, List<Finding>> gaps;
    private final boolean force;

    private final boolean twoWay;

    /** The optional groups that nothing refuses. */
    private final Set<String> movable = new HashSet<>();

    /** By group, the offsets that the last {@link #await} has found for the target. */
    private final Map<String, Map<TopicPartition, Long>> given = new HashMap<>();

    private Set<String> moved = Set.of();

    /** By group, the topics that its application writes. */
    private final Map<String, List<String>> writes = new HashMap<>();

    /** By topic, since when it has been fit for readers. */
    private final Map<String, Long> steadySinceMs = new HashMap<>();

    /** @param gaps the refusals for the topics that lack records */
    GroupSwitch(MoveContext move, SourceReader source, Function<List<String>, List<Finding>> gaps) {
        this.gaps = gaps;
        this.move = move;
        this.stored = move.stored();
        this.source = source;
        this.markers = new TargetMarkers(move.source(), move.target());
        this.force = move.request().has(Option.FORCE);
        this.twoWay = move.request().has(Option.TWO_WAY);
    }

    /** Whether a finish of these topics has any group that moves, or stays, by itself. */
    boolean isNeeded(List<String> finishing) {
        return !required(finishing).isEmpty() || (twoWay && !finishing.isEmpty());
    }

    /** Those that must be on the target when these topics finish. */
    Set<String> required(Collection<String> finishing) {
        Set<String> groups = new TreeSet<>(move.request().groups());
        stored.groups().forEach((name, group) -> {
            if (group.byItself() && !twoWay && !Collections.disjoint(group.joined(), finishing)) {
                groups.add(name);
            }
        });
        if (source.watch().groups() != null) {
            source.watch().groups().groups().forEach((name, group) -> {
                boolean writer = !Collections.disjoint(writes.getOrDefault(name, List.of()), finishing);
                // A handover sets only the offsets in its own topics, and takes those that the group has left on the
                // target for a trial.
                boolean continued = group.topics().stream()
                        .anyMatch(topic -> stored.resumed().containsKey(topic)
                                || stored.opposite().topics().containsKey(topic));
                if (twoWay ? writer : continued && (writer || !Collections.disjoint(group.topics(), finishing))) {
                    groups.add(name);
                }
            });
        }
        return groups;
    }

    /** With {@code --two-way}, the other groups of these topics. Each moves if it has stopped and nothing refuses it, and otherwise stays. */
    Set<String> optional(Collection<String> finishing) {
        Set<String> groups =
                new TreeSet<>(twoWay ? source.watch().groups().within(finishing).keySet() : Set.of());
        groups.removeAll(required(finishing));
        return groups;
    }

    /** Those whose offsets the last {@link #set} has found on the target. */
    Set<String> moved() {
        return moved;
    }

    /**
     * Why a required group cannot run on the target.
     *
     * @param stays whether a topic will not be writable there, without the operator having said so
     */
    List<Finding> refusals(List<String> finishing, Applications applications, Predicate<String> stays) {
        Set<String> copied = stored.copiedTopics();
        applications.all().stream()
                .filter(application -> application.group() != null)
                .forEach(application -> writes.put(application.group(), List.copyOf(application.writes())));
        optional(finishing).stream()
                .filter(name -> refusals(name, copied, stays).isEmpty())
                .forEach(movable::add);
        return required(finishing).stream()
                .filter(name -> move.request().groups().contains(name) || !hasSwitched(name))
                .flatMap(name -> refusals(name, copied, stays).stream())
                .toList();
    }

    private boolean hasSwitched(String group) {
        return stored.groups().getOrDefault(group, StoredMove.Group.NEW).switched();
    }

    private List<Finding> refusals(String name, Set<String> copied, Predicate<String> stays) {
        GroupReader.Group group = source.watch().groups().get(name);
        String named = "the group " + Printable.of(name);
        List<String> missing = group.topics().stream()
                .filter(topic -> !copied.contains(topic) && !move.isExcluded(topic))
                .sorted()
                .toList();
        List<String> written =
                writes.getOrDefault(name, List.of()).stream().filter(stays).toList();
        if (group.topics().stream().noneMatch(stored::knows)) {
            return stored.groups().containsKey(name)
                    ? List.of()
                    : List.of(
                            Code.NO_GROUP.of(
                                    null,
                                    named
                                            + " has neither offsets nor members in the source's topics of this move. Check --groups"));
        } else if (!Relay.canExclude(name)) {
            return List.of(Code.ERROR.of(null, named + " has too long a name to move by itself"));
        } else if (!written.isEmpty()) {
            return List.of(
                    Code.APPLICATION_SPLIT.of(
                            null,
                            "the application of " + named + " writes to " + Printable.list(written, Printable::of, 20)
                                    + ", and nobody may write to the target's topic before it has finished. Add those to --topics"));
        }
        return missing.isEmpty()
                ? List.of()
                : List.of(Code.APPLICATION_SPLIT.of(
                        null,
                        named + " also reads " + Printable.list(missing, Printable::of, 20)
                                + ", which nothing copies to the target. "
                                + (missing.stream().allMatch(stored::knows)
                                        ? "Add those to --topics, or finish them with --two-way"
                                        : "Add those to the move")
                                + ", or name them in --exclude if it does not need them"));
    }

    /** The topics that the groups read which have yet to move. Their fillers must be gone, so their copy must have caught up. */
    Set<String> neededTopics(List<String> finishing) {
        if (!move.request().finishes()) {
            return Set.of();
        }
        source.refreshGroups(false);
        return topicsOf(required(finishing).stream()
                .filter(name -> move.request().groups().contains(name) || !hasSwitched(name))
                .toList());
    }

    private SortedSet<String> topicsOf(Collection<String> groups) {
        return groups.stream()
                .flatMap(name -> source.watch().groups().get(name).topics().stream())
                .filter(stored.copiedTopics()::contains)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** By the last reading of the source's groups. Once nothing keeps them from moving, it stores them, so that no handover sets their offsets. */
    Readiness await(Collection<String> finishing) {
        Set<String> groups = required(finishing);
        Set<String> optional = optional(finishing);
        optional.stream().filter(Relay::canExclude).forEach(this::store);
        optional.removeAll(source.watch().running(optional, !force));
        optional.removeIf(name -> !movable.contains(name) || !isReadable(name, finishing));
        groups.addAll(optional);
        if (groups.isEmpty()) {
            return Readiness.READY;
        }
        GroupReader.Listing onTarget = GroupReader.read(move.target().wire(), groups::contains);
        List<Finding> refusals = new ArrayList<>();
        List<Finding> delays = new ArrayList<>();
        SortedMap<String, GroupPlace> due = new TreeMap<>();
        Set<String> ready = new TreeSet<>();
        for (String name : groups) {
            GroupPlace place = stored.place(name, source.watch().groups(), onTarget, stored.copiedTopics());
            boolean forces = force && move.request().groups().contains(name);
            if (optional.contains(name) && place.verdict() != GroupPlace.Verdict.MOVABLE) {
                continue;
            }
            ready.add(name);
            switch (place.verdict()) {
                case MOVED -> {}
                case ACTIVE_ON_TARGET -> delays.add(ofGroup(StatusCode.HANDOVER_TARGET_GROUPS, name));
                case TRIED_ON_TARGET, ON_BOTH -> {
                    if (forces) {
                        due.put(name, place);
                    } else {
                        refusals.add(place.switched() ? Findings.stillOnSource(null, name) : tried(name));
                    }
                }
                case MOVABLE, NEVER_LEFT -> due.put(name, place);
            }
        }
        due.forEach((name, place) ->
                CopyStarts.unread(stored.starts(), name, place.source()).ifPresent(refusals::add));
        SortedSet<String> read = topicsOf(due.keySet());
        read.retainAll(Set.copyOf(stored.topicsIn(Stage.COPYING)));
        refusals.addAll(gaps.apply(List.copyOf(read)));
        if (!source.watch().knows(due.keySet())) {
            delays.add(Code.NO_PROGRESS.of(null, "the source's groups have not been read for long enough"));
        }
        CommonOffsets common = new CommonOffsets(move);
        due.forEach((name, place) -> common.limit(place.source())
                .ifPresentOrElse(
                        offsets -> given.put(name, offsets),
                        () -> delays.add(Code.NO_PROGRESS.of(
                                null,
                                "the copy to the source has not confirmed what the group " + Printable.of(name)
                                        + " has read"))));
        SortedSet<String> early = topicsOf(
                due.keySet().stream().filter(name -> !due.get(name).switched()).toList());
        early.removeIf(name -> !read.contains(name) || finishing.contains(name));
        refusals.addAll(markers.readerRefusals(early));
        if (refusals.isEmpty()) {
            delays.addAll(awaitTopics(read, due.values()));
        }
        Readiness readiness = new Readiness(ready, due, refusals, source.watch().running(due.keySet(), !force), delays);
        if (readiness.isReady()) {
            ready.forEach(this::store);
        }
        return readiness;
    }

    /** An optional group does not wait for a further topic's copy. */
    private boolean isReadable(String group, Collection<String> finishing) {
        return topicsOf(List.of(group)).stream()
                .allMatch(name -> finishing.contains(name)
                        || !stored.isIn(name, Stage.COPYING)
                        || stored.topics().get(name).read());
    }

    private void store(String name) {
        move.changeGroup(name, group -> group.joining(joinedTopics(name)));
    }

    private List<String> joinedTopics(String group) {
        return Stream.concat(topicsOf(List.of(group)).stream(), writes.getOrDefault(group, List.of()).stream())
                .toList();
    }

    private static Finding ofGroup(StatusCode code, String group) {
        return Findings.of(null, code.of("groups", Printable.of(group)));
    }

    private Finding tried(String group) {
        return move.request().groups().contains(group)
                ? ofGroup(StatusCode.HANDOVER_TRIAL_COMMITS, group)
                : Findings.onBoth(
                        null, group, "has committed on the target before its move had finished. Stop it there");
    }

    /** A reader must find its offset on the target, and must get no fillers there. Returns the delays. */
    private List<Finding> awaitTopics(SortedSet<String> read, Collection<GroupPlace> places) {
        move.admitReaders(read);
        Map<TopicPartition, Long> ends = source.watch().ends(read);
        Map<String, Relay.Topic> topics =
                read.isEmpty() ? Map.of() : move.relay().topics();
        List<Finding> delays = new ArrayList<>();
        for (String name : read) {
            Relay.Topic topic = topics.getOrDefault(name, Relay.Topic.ABSENT);
            if (topic.isHandedOver() || topic.isSteady()) {
                steadySinceMs.putIfAbsent(name, Pauses.nowMs());
            } else {
                steadySinceMs.remove(name);
            }
            boolean reached = places.stream()
                    .flatMap(place -> place.source().entrySet().stream())
                    .filter(offset -> offset.getKey().topic().equals(name))
                    .allMatch(offset -> topic.confirmedOffset(offset.getKey().partition())
                            >= Math.min(offset.getValue(), ends.getOrDefault(offset.getKey(), Long.MAX_VALUE)));
            boolean settled = Pauses.nowMs() - steadySinceMs.getOrDefault(name, Pauses.nowMs()) >= SETTLE_MS;
            if (!settled || !(reached || topic.isHandedOver())) {
                delays.add(Code.NO_PROGRESS.of(name, "the copy has not reached the offsets of its groups"));
            }
        }
        return delays;
    }

    /** Sets the offsets of ready groups. Returns whether a later reading of the source shows that they were the last ones. */
    boolean set(Readiness readiness) {
        moved = readiness.groups();
        readiness.due().forEach((name, place) -> {
            boolean keeps =
                    place.verdict() == GroupPlace.Verdict.ON_BOTH || place.verdict() == GroupPlace.Verdict.NEVER_LEFT;
            move.changeGroup(name, group -> group.leaving(place.source(), keeps ? Map.of() : place.target()));
            if (!keeps && !place.source().isEmpty()) {
                boolean share = source.watch().groups().get(name).share();
                new GroupCopy(move, name, share).set(place, given.get(name));
                if (!given.get(name).equals(place.source())) {
                    move.warn(
                            List.of(
                                    Code.OFFSETS_DIFFER.of(
                                            null,
                                            "the group " + Printable.of(name)
                                                    + " has read records that only the source has, so it continues where the two clusters part")));
                }
            }
        });
        if (readiness.due().isEmpty()) {
            return true;
        }
        GroupReader.Listing after = source.readGroups();
        return source.watch().running(readiness.due().keySet(), !force).isEmpty()
                && readiness.due().keySet().stream()
                        .noneMatch(name -> stored.place(name, after, GroupReader.Listing.NONE, stored.copiedTopics())
                                .hasCommittedSince());
    }
}
