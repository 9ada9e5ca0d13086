package io.kagami.mirror.move;

import io.kagami.mirror.move.StoredMove.Stage;
import io.kagami.protocol.Printable;
import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Finding.Code;
import io.kagami.protocol.move.MoveRequest.Option;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;

/** Moves the groups of a {@link GroupChoice}, even while the topics that they read are still copied. A finish of those leaves their offsets alone. */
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
    private final GroupChoice choice;
    private final TargetMarkers markers;
    private final Function<List<String>, List<Finding>> gaps;
    private final boolean force;

    /** By group, the offsets that the last {@link #await} has found for the target. */
    private final Map<String, Map<TopicPartition, Long>> given = new HashMap<>();

    private Set<String> moved = Set.of();

    /** By topic, since when it has been fit for readers. */
    private final Map<String, Long> steadySinceMs = new HashMap<>();

    /** @param gaps the refusals for the topics that lack records */
    GroupSwitch(MoveContext move, SourceReader source, GroupChoice choice, Function<List<String>, List<Finding>> gaps) {
        this.gaps = gaps;
        this.move = move;
        this.stored = move.stored();
        this.source = source;
        this.markers = new TargetMarkers(move.source(), move.target());
        this.force = move.request().has(Option.FORCE);
        this.choice = choice;
    }

    /** Those whose offsets the last {@link #set} has found on the target. */
    Set<String> moved() {
        return moved;
    }

    /** By the last reading of the source's groups. Once nothing keeps them from moving, it stores them, so that no handover sets their offsets. */
    Readiness await(Collection<String> finishing) {
        Set<String> groups = choice.required(finishing);
        Set<String> optional = choice.optional(finishing);
        store(optional.stream().filter(Relay::canExclude).toList());
        // Nobody has vouched that the members of a group which may stay are dead.
        optional.removeAll(source.watch().running(optional, true));
        optional.removeIf(name -> !choice.mayMove(name, finishing));
        groups.addAll(optional);
        if (groups.isEmpty()) {
            return Readiness.READY;
        }
        GroupReader.Listing onTarget = GroupReader.read(move.target().wire(), groups::contains);
        List<Finding> refusals = new ArrayList<>();
        List<Finding> delays = new ArrayList<>();
        SortedMap<String, GroupPlace> due = new TreeMap<>();
        Set<String> ready = new TreeSet<>();
        Set<String> copied = stored.copiedTopics();
        for (String name : groups) {
            GroupPlace place = stored.place(name, source.watch().groups(), onTarget, copied);
            boolean forces = force && move.request().groups().contains(name);
            if (optional.contains(name)
                    && place.verdict() != GroupPlace.Verdict.MOVABLE
                    && place.verdict() != GroupPlace.Verdict.NEVER_LEFT) {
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
        SortedSet<String> read = choice.topicsOf(due.keySet());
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
        SortedSet<String> early = choice.topicsOf(
                due.keySet().stream().filter(name -> !due.get(name).switched()).toList());
        early.removeIf(name -> !read.contains(name) || finishing.contains(name));
        refusals.addAll(markers.readerRefusals(early));
        if (refusals.isEmpty()) {
            delays.addAll(awaitTopics(read, due.values()));
        }
        Readiness readiness = new Readiness(ready, due, refusals, source.watch().running(due.keySet(), !force), delays);
        if (readiness.isReady()) {
            store(ready);
        }
        return readiness;
    }

    private void store(Collection<String> names) {
        move.changeGroups(names, (name, group) -> group.joining(choice.joinedTopics(name)));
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

    private static boolean keepsOffsets(GroupPlace place) {
        return place.verdict() == GroupPlace.Verdict.ON_BOTH || place.verdict() == GroupPlace.Verdict.NEVER_LEFT;
    }

    /** Sets the offsets of ready groups. Returns whether a later reading of the source shows that they were the last ones. */
    boolean set(Readiness readiness) {
        moved = readiness.groups();
        Map<String, GroupPlace> due = readiness.due();
        move.changeGroups(
                due.keySet(),
                (name, group) -> group.leaving(
                        due.get(name).source(),
                        keepsOffsets(due.get(name)) ? Map.of() : due.get(name).target()));
        due.forEach((name, place) -> {
            if (!keepsOffsets(place) && !place.source().isEmpty()) {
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
        Set<String> copied = stored.copiedTopics();
        return source.watch().running(readiness.due().keySet(), !force).isEmpty()
                && readiness.due().keySet().stream()
                        .noneMatch(name -> stored.place(name, after, GroupReader.Listing.NONE, copied)
                                .hasCommittedSince());
    }
}
