package io.kagami.mirror.sync.moves;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.protocol.Printable;
import io.kagami.protocol.platform.Tasks;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Checks the groups that a stop lets start without an admission by {@link GroupMoves}. Used on the mirror's loop only. */
public final class GroupsAtStop {
    /**
     * @param warnings for the response
     * @param changelogs the warnings about the changelogs of one topic's groups
     */
    public record Findings(List<Notice> warnings, Function<String, List<Notice>> changelogs) {}

    /** What a stop does about the lag of its changelogs. */
    public enum Kind {
        /** It removes the lag. */
        DRAIN,
        /** It takes the groups back to a cut, which the changelogs match. */
        CONSISTENT,
        ORDINARY,
        /** An ordinary stop that an earlier coordinator began, so the lag at that time is unknown. */
        INHERITED
    }

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final SyncedGroups synced;
    private final GroupMoves moves;
    private final Changelogs changelogs;
    /** By topic, from its stop until its receipt is written. */
    private final Map<String, CompletableFuture<Findings>> stops = new HashMap<>();

    public GroupsAtStop(
            MirrorContext mirror, SourceCluster source, SyncedGroups synced, GroupMoves moves, Changelogs changelogs) {
        this.mirror = mirror;
        this.source = source;
        this.synced = synced;
        this.moves = moves;
        this.changelogs = changelogs;
    }

    /** Omits the groups that have moved, because they have restored their state already. */
    private Set<String> groupsOf(Collection<String> topics) {
        Set<String> names = Set.copyOf(topics);
        Set<String> groups = synced.groupsOf(topics);
        groups.removeIf(group -> !mirror.config().syncs().groups().matches(group));
        moves.arrivals().forEach((group, arrival) -> {
            if (arrival.admitted()) {
                groups.remove(group);
            } else if (arrival.topics().stream().anyMatch(names::contains)) {
                groups.add(group);
            }
        });
        return groups;
    }

    private boolean isForwarded(String topic) {
        return mirror.cluster().topic(topic).filter(LocalTopic::isForwarded).isPresent();
    }

    /** Why each of the forwarded topics must not be drained yet. Its drain would start the waiting members at once. */
    public CompletableFuture<Map<String, Notice>> obstacles(List<String> topics, long drainStartedAtMs) {
        Set<String> groups = groupsOf(topics);
        return changelogs
                .verify(groups, moves.startOf(groups, topics), drainStartedAtMs)
                .thenApply(reasons -> {
                    Map<String, Notice> obstacles = new HashMap<>();
                    for (String topic : topics) {
                        if (!reasons.isEmpty() && isForwarded(topic)) {
                            Map<String, String> own = new TreeMap<>(reasons);
                            own.keySet().retainAll(groupsOf(List.of(topic)));
                            GroupMoves.notice(StatusCode.CHANGELOGS_INCOMPLETE, own)
                                    .ifPresent(notice -> obstacles.put(topic, notice));
                        }
                    }
                    return obstacles;
                });
    }

    /** Updates what {@link #find} knows of the source. */
    public CompletableFuture<?> refresh(List<String> topics) {
        Set<String> groups = groupsOf(topics);
        return changelogs.verify(
                groups, moves.startOf(groups, topics), mirror.executor().elapsedMs());
    }

    /** It does not need the source, and never fails. */
    public CompletableFuture<Findings> find(List<String> topics, Kind kind) {
        Set<String> groups = groupsOf(topics);
        Map<String, Arrival> arrivals = moves.arrivals();
        List<Notice> warnings =
                new ArrayList<>(topics.stream().anyMatch(this::isForwarded) ? moves.forgottenTopics() : List.of());
        boolean unlisted = source.listedChangelogs().isEmpty()
                && topics.stream()
                        .flatMap(name -> mirror.cluster().topic(name).stream())
                        .anyMatch(topic ->
                                topic.role().isOrWasForwarded() && !topic.role().wasDrained());
        return changelogs.recall(groups, moves.startOf(groups, topics), kind).thenApply(reasons -> {
            warnings.addAll(notices(groups, unlisted, reasons));
            return new Findings(warnings, topic -> {
                Set<String> readers = synced.groupsOf(List.of(topic));
                arrivals.keySet().stream()
                        .filter(group -> arrivals.get(group).topics().contains(topic))
                        .forEach(readers::add);
                readers.retainAll(groups);
                return notices(readers, unlisted, reasons);
            });
        });
    }

    private static List<Notice> notices(Set<String> groups, boolean unlisted, Map<String, String> reasons) {
        List<Notice> notices = new ArrayList<>();
        if (unlisted && !groups.isEmpty()) {
            notices.add(StatusCode.CHANGELOGS_UNKNOWN.of("groups", Texts.named(new TreeSet<>(groups), Printable::of)));
        }
        Map<String, String> own = new TreeMap<>(reasons);
        own.keySet().retainAll(groups);
        GroupMoves.notice(StatusCode.CHANGELOGS_INCOMPLETE, own).ifPresent(notices::add);
        return notices;
    }

    /** Returns the warnings of a stop, and keeps them for its receipts. Must be called before the topics are stopped. */
    public CompletableFuture<List<Notice>> onStop(List<String> topics, Kind kind) {
        CompletableFuture<Findings> findings = find(topics, kind);
        topics.stream().filter(topic -> !isStopped(topic)).forEach(topic -> stops.put(topic, findings));
        return findings.thenApply(Findings::warnings);
    }

    private boolean isStopped(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> topic.role().isStopped())
                .isPresent();
    }

    /** These topics were to go to a cut, and have stopped as in an ordinary failover. */
    public void onCutMissed(List<String> topics) {
        findAgain(topics, Kind.ORDINARY);
    }

    private void findAgain(List<String> topics, Kind kind) {
        if (!topics.isEmpty()) {
            CompletableFuture<Findings> findings = find(topics, kind);
            topics.forEach(topic -> stops.put(topic, findings));
        }
    }

    /** Completes the {@link #differences} of stopped topics, also of those that an earlier coordinator has stopped. */
    public CompletableFuture<?> prepareReceipts(Collection<LocalTopic> topics) {
        Map<Boolean, List<String>> inherited = topics.stream()
                .filter(topic -> !stops.containsKey(topic.name()))
                .collect(Collectors.partitioningBy(
                        topic -> topic.role().lastStop().isConsistent(),
                        Collectors.mapping(LocalTopic::name, Collectors.toList())));
        findAgain(inherited.get(true), Kind.CONSISTENT);
        findAgain(inherited.get(false), Kind.INHERITED);
        return Tasks.all(
                topics.stream().map(topic -> stops.get(topic.name())).distinct().toList());
    }

    public List<Notice> differences(String topic) {
        Findings findings =
                isStopped(topic) && stops.containsKey(topic) ? stops.get(topic).getNow(null) : null;
        return findings == null ? List.of() : findings.changelogs().apply(topic);
    }

    public void retain(Set<String> topics) {
        stops.keySet().retainAll(topics);
    }

    public void forget(String topic) {
        stops.remove(topic);
    }
}
