package io.kagami.mirror.sync.moves;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.ports.LocalCluster;
import io.kagami.mirror.ports.LocalGroups.Arrival;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceMembers;
import io.kagami.mirror.source.SourceMembers.Members;
import io.kagami.mirror.source.SourceMembers.Presence;
import io.kagami.mirror.sync.offsets.GroupSync;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.offsets.WriteBackMarks;
import io.kagami.protocol.Printable;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a group on forwarded topics consume on the destination only while it has no members on the source. The group's coordinator keeps the admission, and
 * nothing changes while the source's state is unknown. Each group has one step in progress at most. Used on the mirror's loop only.
 */
public final class GroupMoves {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMoves.class);
    private static final long POLL_MS = 1_000;
    /** A failover starts a waiting group at its synced offsets, so they are kept this recent. */
    private static final long REFRESH_MS = 5_000;
    /** A poll omits a group while its coordinator changes or its only member restarts. */
    private static final long ABSENCE_MS = 20_000;

    private record Sighting(Set<String> topics, long atMs) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private final GroupSync sync;
    private final SourceMembers members;
    private final WriteBackMarks marks;
    private final OffsetWriteBack writeBack;
    private final ForgottenTopics forgotten;
    private final Changelogs changelogs;
    private final Supplier<List<LocalCluster.TopicDelta>> deltas;
    private final Set<String> forwarded = new HashSet<>();
    private final Set<String> busy = new HashSet<>();
    /** Why each group waits. */
    private final Map<String, String> waiting = new TreeMap<>();

    /** Since when each waiting group has had no members on the source. */
    private final Map<String, Long> leftAtMs = new HashMap<>();

    /** The groups whose members on the source share no topic with those on this cluster. */
    private final Set<String> shared = new TreeSet<>();

    private final Map<String, Sighting> sightings = new HashMap<>();
    private Map<String, Arrival> lastArrivals = Map.of();
    private boolean polling;
    private boolean closed;
    private long refreshAtMs;

    public GroupMoves(
            MirrorContext mirror, SourceCluster source, GroupSync sync, SyncedGroups synced, Changelogs changelogs) {
        this.forgotten = new ForgottenTopics(mirror, source);
        this.changelogs = changelogs;
        this.mirror = mirror;
        this.source = source;
        this.sync = sync;
        this.members = new SourceMembers(mirror.flow(), source);
        this.marks = new WriteBackMarks(mirror, synced);
        this.writeBack = new OffsetWriteBack(mirror, source, sync, synced, marks);
        this.deltas = mirror.cluster().topicDeltas(mirror.name());
    }

    public void onMetadata() {
        forgotten.onMetadata();
        boolean ended = false;
        for (LocalCluster.TopicDelta delta : deltas.get()) {
            if (delta.after() != null && delta.after().isForwarded()) {
                forwarded.add(delta.name());
            } else {
                // Forwarding may also have ended under an earlier coordinator.
                ended |= forwarded.remove(delta.name())
                        || (delta.before() == null
                                && delta.after() != null
                                && delta.after().hasBeenForwarded());
            }
        }
        if (ended) {
            marks.retain(forwarded);
        }
        if (!polling) {
            poll();
        }
    }

    private void poll() {
        polling = !closed && !forwarded.isEmpty();
        if (!polling) {
            follow(Map.of());
            writeBack.clear();
            return;
        }
        forgotten.refresh();
        if (source.state().is(StatusCode.CONNECTED)
                && !mirror.config().syncs().groups().isEmpty()) {
            // A failover names forgotten changelogs without the source.
            changelogs.list(Long.MIN_VALUE);
        }
        // What is read of these groups may be older than the result of their step.
        Set<String> unfinished = Set.copyOf(busy);
        mirror.onLoop(
                mirror.groups().arrivals(mirror.name()),
                arrivals -> {
                    mirror.executor().after(POLL_MS, this::poll);
                    onArrivals(arrivals, unfinished);
                },
                failure -> {
                    mirror.executor().after(POLL_MS, this::poll);
                    waiting.replaceAll((group, before) -> Texts.reason(failure));
                });
    }

    /** The groups with members on this cluster, as of the last poll. */
    Map<String, Arrival> arrivals() {
        return lastArrivals;
    }

    /** The start of those of the groups that wait on this cluster, after a stop of these topics. */
    Changelogs.Start startOf(Set<String> groups, Collection<String> stopped) {
        Map<String, Arrival> own = new TreeMap<>(lastArrivals);
        own.keySet().retainAll(groups);
        return new Changelogs.Start(own, Set.copyOf(stopped));
    }

    /** Whether the group has just had members on this cluster that subscribe to the topic, or that show no topics. */
    boolean hasArrived(String group, String topic) {
        Sighting last = sightings.get(group);
        return last != null && (last.topics().isEmpty() || last.topics().contains(topic));
    }

    private void follow(Map<String, Arrival> arrivals) {
        lastArrivals = arrivals;
        long nowMs = mirror.executor().elapsedMs();
        arrivals.forEach((group, arrival) -> sightings.put(group, new Sighting(arrival.topics(), nowMs)));
        sightings.values().removeIf(last -> !polling || nowMs - last.atMs() > ABSENCE_MS);
        forgotten.onArrivals(arrivals);
        waiting.keySet()
                .removeIf(group ->
                        !arrivals.containsKey(group) || arrivals.get(group).admitted());
        leftAtMs.keySet().retainAll(waiting.keySet());
        shared.retainAll(waiting.keySet());
    }

    private void onArrivals(Map<String, Arrival> arrivals, Set<String> unfinished) {
        follow(arrivals);
        Set<String> groups = new TreeSet<>(arrivals.keySet());
        groups.addAll(writeBack.groups());
        members.retain(groups);
        groups.removeAll(unfinished);
        busy.addAll(groups);
        members.of(groups, found -> onMembers(arrivals, found));
        if (!waiting.isEmpty() && source.isReachable() && mirror.executor().elapsedMs() >= refreshAtMs) {
            refreshAtMs = Long.MAX_VALUE;
            mirror.whenDone(
                    sync.only(Set.copyOf(waiting.keySet()), false),
                    inexact -> refreshAtMs = mirror.executor().elapsedMs() + REFRESH_MS);
        }
    }

    private void onMembers(Map<String, Arrival> arrivals, Map<String, Members> found) {
        Set<String> ready = new TreeSet<>();
        found.forEach((group, onSource) -> {
            Arrival arrival = arrivals.get(group);
            boolean empty = onSource.presence() == Presence.EMPTY;
            if (onSource.exist() || (arrival == null && !empty)) {
                writeBack.forget(group);
            }
            shared.remove(group);
            if (arrival == null) {
                mirror.whenDone(writeBack.onAbsent(group), done -> busy.remove(group));
            } else if (arrival.admitted()) {
                watch(group, arrival, onSource);
            } else if (!empty) {
                leftAtMs.remove(group);
                if (onSource.presence() == Presence.SUBSCRIBED
                        && Collections.disjoint(onSource.topics(), arrival.topics())) {
                    shared.add(group);
                }
                keepWaiting(group, reason(onSource));
            } else if (arrival.idle()) {
                ready.add(group);
            } else {
                keepWaiting(group, "its members are giving up their partitions");
            }
        });
        if (!ready.isEmpty()) {
            long lastLeftAtMs = Long.MIN_VALUE;
            for (String group : ready) {
                leftAtMs.putIfAbsent(group, mirror.executor().elapsedMs());
                lastLeftAtMs = Math.max(lastLeftAtMs, leftAtMs.get(group));
            }
            mirror.whenDone(changelogs.verify(ready, startOf(ready, Set.of()), lastLeftAtMs), reasons -> {
                reasons.forEach(this::keepWaiting);
                ready.removeAll(reasons.keySet());
                if (!ready.isEmpty()) {
                    mirror.whenDone(
                            writeBack.yieldConflicts(ready).thenCompose(yielded -> sync.only(ready, true)),
                            inexact -> onSynced(ready, arrivals, inexact));
                }
            });
        }
    }

    private void watch(String group, Arrival arrival, Members onSource) {
        if (onSource.exist() || writeBack.hasConflict(group)) {
            admit(group, false);
        } else if (onSource.presence() == Presence.EMPTY) {
            writeBack.track(group, arrival.topics());
            mirror.whenDone(writeBack.write(group), done -> busy.remove(group));
        } else {
            busy.remove(group);
        }
    }

    private void onSynced(Set<String> groups, Map<String, Arrival> arrivals, GroupSync.Obstacles obstacles) {
        List<String> synced = new ArrayList<>();
        for (String group : groups) {
            obstacles
                    .of(group, arrivals.get(group).topics())
                    .or(() -> Optional.of("its offsets from the source cannot be stored")
                            .filter(reason -> writeBack.hasConflict(group)))
                    .ifPresentOrElse(reason -> keepWaiting(group, reason), () -> synced.add(group));
        }
        mirror.whenDone(
                marks.reset(synced, arrivals, forwarded),
                stored -> admitIfEmpty(synced, arrivals),
                failure -> synced.forEach(group ->
                        keepWaiting(group, "its offsets from the source cannot be stored: " + Texts.reason(failure))));
    }

    /** A member may have joined during the sync. The coordinators are looked up again, because a deposed one would not know. */
    private void admitIfEmpty(List<String> synced, Map<String, Arrival> arrivals) {
        new SourceMembers(mirror.flow(), source)
                .of(
                        synced,
                        found -> found.forEach((group, onSource) -> {
                            if (onSource.presence() == Presence.EMPTY) {
                                writeBack.onAdmitted(group, arrivals.get(group).topics());
                                admit(group, true);
                            } else {
                                keepWaiting(group, reason(onSource));
                            }
                        }));
    }

    private static String reason(Members onSource) {
        return onSource.exist()
                ? "it has members on the source"
                : "its members on the source are not known: " + onSource.problem();
    }

    private void keepWaiting(String group, String reason) {
        if (polling) {
            waiting.put(group, reason);
        }
        busy.remove(group);
    }

    private void admit(String group, boolean admitted) {
        if (closed) {
            return;
        }
        mirror.onLoop(
                mirror.groups().admit(mirror.name(), group, admitted),
                done -> {
                    LOG.atInfo()
                            .addKeyValue("mirror", mirror.name())
                            .addKeyValue("group", Printable.logValue(group))
                            .log(
                                    admitted
                                            ? "A group has no members on the source and starts on this cluster"
                                            : "A group has members or other offsets on the source and loses its partitions on this cluster");
                    waiting.remove(group);
                    busy.remove(group);
                },
                failure -> keepWaiting(group, Texts.reason(failure)));
    }

    public List<Notice> warnings() {
        List<Notice> notices = new ArrayList<>();
        notice(StatusCode.GROUPS_WAITING, waiting).ifPresent(notices::add);
        notice(StatusCode.OFFSETS_NOT_WRITTEN_BACK, writeBack.failures()).ifPresent(notices::add);
        if (!writeBack.overruled().isEmpty()) {
            notices.add(StatusCode.OFFSETS_CHANGED_ON_SOURCE.of(
                    "groups", Texts.named(writeBack.overruled(), Printable::of)));
        }
        if (!shared.isEmpty()) {
            notices.add(StatusCode.GROUP_IDS_SHARED.of("groups", Texts.named(shared, Printable::of)));
        }
        notices.addAll(forgottenTopics());
        return notices;
    }

    List<Notice> forgottenTopics() {
        return polling ? forgotten.warnings() : List.of();
    }

    static Optional<Notice> notice(StatusCode code, Map<String, String> reasons) {
        return reasons.isEmpty()
                ? Optional.empty()
                : Optional.of(code.about(
                        Texts.named(reasons.keySet(), group -> Printable.of(group) + " (" + reasons.get(group) + ")")));
    }

    public void close() {
        closed = true;
    }
}
