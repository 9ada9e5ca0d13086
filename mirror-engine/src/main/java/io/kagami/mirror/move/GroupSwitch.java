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
     * @param due the groups whose offsets must be set, or accepted
     * @param refusals what only the operator can end
     * @param running the groups that still use the source
     * @param delays why stopped groups cannot move yet
     */
    record Readiness(Map<String, GroupPlace> due, List<Finding> refusals, List<String> running, List<Finding> delays) {
        static final Readiness READY = new Readiness(Map.of(), List.of(), List.of(), List.of());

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

    /** By named group, the topics that its application writes. */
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
    }

    /** Those that must be on the target when these topics finish. */
    SortedSet<String> groups(Collection<String> finishing) {
        SortedSet<String> groups = new TreeSet<>(move.request().groups());
        stored.groups().forEach((name, group) -> {
            if (group.byItself() && !Collections.disjoint(group.joined(), finishing)) {
                groups.add(name);
            }
        });
        return groups;
    }

    /**
     * Why a named group cannot run on the target.
     *
     * @param stays whether a topic will not be writable there, without the operator having said so
     */
    List<Finding> refusals(Applications applications, Predicate<String> stays) {
        Set<String> copied = stored.copiedTopics();
        List<Finding> refusals = new ArrayList<>();
        for (String name : move.request().groups()) {
            GroupReader.Group group = source.watch().groups().get(name);
            String named = "the group " + Printable.of(name);
            if (group.within(copied).isEmpty()) {
                if (!stored.groups().containsKey(name)) {
                    refusals.add(
                            Code.NO_GROUP.of(
                                    null,
                                    named
                                            + " has neither offsets nor members in the source's topics of this move. Check --groups"));
                }
                continue;
            } else if (!Relay.canExclude(name)) {
                refusals.add(Code.ERROR.of(null, named + " has too long a name to move before its topics"));
            }
            writes.put(name, applications.writtenBy(name));
            List<String> missing = group.topics().stream()
                    .filter(topic -> !copied.contains(topic) && !move.isExcluded(topic))
                    .sorted()
                    .toList();
            List<String> written = writes.get(name).stream().filter(stays).toList();
            if (!missing.isEmpty()) {
                refusals.add(
                        Code.APPLICATION_SPLIT.of(
                                null,
                                named + " also reads " + Printable.list(missing, Printable::of, 20)
                                        + ", which this move does not copy. Add those to the move, or name them in --exclude if it does not need them"));
            }
            if (!written.isEmpty()) {
                refusals.add(
                        Code.APPLICATION_SPLIT.of(
                                null,
                                "the application of " + named + " writes to "
                                        + Printable.list(written, Printable::of, 20)
                                        + ", and nobody may write to the target's topic before it has finished. Add those to --topics"));
            }
        }
        return refusals;
    }

    /** The topics that the named groups read. Their fillers must be gone, so their copy must have caught up. */
    Set<String> neededTopics() {
        if (move.request().groups().isEmpty()) {
            return Set.of();
        }
        source.refreshGroups(false);
        return topicsOf(move.request().groups());
    }

    private SortedSet<String> topicsOf(Collection<String> groups) {
        return groups.stream()
                .flatMap(name -> source.watch().groups().get(name).topics().stream())
                .filter(stored.copiedTopics()::contains)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** By the last reading of the source's groups. Once nothing keeps them from moving, it stores them, so that no handover sets their offsets. */
    Readiness await(Collection<String> finishing) {
        Set<String> groups = groups(finishing);
        if (groups.isEmpty()) {
            return Readiness.READY;
        }
        GroupReader.Listing onTarget = GroupReader.read(move.target().wire(), groups::contains);
        List<Finding> refusals = new ArrayList<>();
        List<Finding> delays = new ArrayList<>();
        SortedMap<String, GroupPlace> due = new TreeMap<>();
        for (String name : groups) {
            GroupPlace place = stored.place(name, source.watch().groups(), onTarget, stored.copiedTopics());
            boolean forces = force && move.request().groups().contains(name);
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
                case MOVABLE -> due.put(name, place);
            }
        }
        due.forEach((name, place) ->
                CopyStarts.unread(stored.starts(), name, place.source()).ifPresent(refusals::add));
        SortedSet<String> read = topicsOf(due.keySet());
        read.retainAll(Set.copyOf(stored.topicsIn(Stage.COPYING)));
        refusals.addAll(gaps.apply(List.copyOf(read)));
        SortedSet<String> early = topicsOf(
                due.keySet().stream().filter(name -> !due.get(name).switched()).toList());
        early.removeIf(name -> !read.contains(name) || finishing.contains(name));
        refusals.addAll(markers.readerRefusals(early));
        if (refusals.isEmpty()) {
            delays.addAll(awaitTopics(read, due.values()));
        }
        Readiness readiness = new Readiness(due, refusals, source.watch().running(due.keySet(), !force), delays);
        if (readiness.isReady()) {
            due.keySet().forEach(name -> move.changeGroup(name, group -> group.joining(joinedTopics(name))));
        }
        return readiness;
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
        readiness.due().forEach((name, place) -> {
            boolean keeps = place.verdict() == GroupPlace.Verdict.ON_BOTH;
            move.changeGroup(name, group -> group.leaving(place.source(), keeps ? Map.of() : place.target()));
            if (!keeps && !place.source().isEmpty()) {
                boolean share = source.watch().groups().get(name).share();
                new GroupCopy(move, name, share).set(place);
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
