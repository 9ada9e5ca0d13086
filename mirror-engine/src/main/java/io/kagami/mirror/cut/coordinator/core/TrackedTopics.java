package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.cut.coordinator.core.TrackedLog.Origin;
import io.kagami.mirror.cut.coordinator.core.TrackedTopic.Phase;
import io.kagami.mirror.cut.core.TopicStanding;
import io.kagami.mirror.cut.core.TopicStanding.Place;
import io.kagami.mirror.ports.InternalRecords;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The topics of a {@link CutTracker}, which join and leave while it runs. Leaving is always safe: it removes conditions from the rules, and the cut
 * then claims nothing about the topic. The topics must not be changed between the request for a scan and its result.
 */
public final class TrackedTopics {
    private final Map<String, TrackedTopic> topics = new LinkedHashMap<>();
    private final Map<PartitionName, TrackedLog> logs = new LinkedHashMap<>();
    private final Map<TrackedLog, Assumption> assumptions = new LinkedHashMap<>();
    /** Those of which the cut has gained or lost partitions since it was last taken. */
    private final Set<String> changed = new HashSet<>();

    private final BitSet indexes = new BitSet();
    private final Commits commits;
    private final CutOffsets offsets;
    private long version;

    /** See {@link CutTracker#CutTracker}. */
    TrackedTopics(List<PartitionName> partitions, Predicate<String> expected, Predicate<String> selected) {
        for (PartitionName at : partitions) {
            addLog(topics.computeIfAbsent(at.topic(), name -> new TrackedTopic(name, Phase.INSIDE)), Origin.FOUNDING);
        }
        topics.remove(InternalRecords.OFFSETS_TOPIC);
        this.commits = new Commits(
                logs, at -> topics.containsKey(at.topic()) ? !isOutside(at.topic()) : expected.test(at.topic()));
        this.offsets = new CutOffsets(key ->
                (topics.containsKey(key.at().topic()) || expected.test(key.at().topic()))
                        && selected.test(key.group()));
    }

    Commits commits() {
        return commits;
    }

    CutOffsets offsets() {
        return offsets;
    }

    /** Includes those of {@code __consumer_offsets}. */
    Map<PartitionName, TrackedLog> logs() {
        return logs;
    }

    Collection<TrackedTopic> all() {
        return topics.values();
    }

    /** Null unless it is mirrored. */
    TrackedTopic get(String name) {
        return topics.get(name);
    }

    Map<TrackedLog, Assumption> assumptions() {
        return assumptions;
    }

    Assumption assumption(TrackedLog log) {
        return assumptions.computeIfAbsent(log, any -> new Assumption());
    }

    private TrackedLog addLog(TrackedTopic topic, Origin origin) {
        TrackedLog log = new TrackedLog(topic, topic.logs.size(), indexes.nextClearBit(0), origin);
        indexes.set(log.index());
        topic.logs.add(log);
        logs.put(log.at(), log);
        return log;
    }

    private void replaceLogs(TrackedTopic topic, Phase phase, int partitions) {
        commits.onLeft(topic);
        offsets.dropPending(topic.name);
        for (TrackedLog log : topic.logs) {
            logs.remove(log.at());
            assumptions.remove(log);
            indexes.clear(log.index());
        }
        topic.logs.clear();
        topic.moveTo(phase);
        while (topic.logs.size() < partitions) {
            addLog(topic, Origin.LATE);
        }
        onChanged(topic);
    }

    private void onChanged(TrackedTopic topic) {
        changed.add(topic.name);
        version++;
    }

    /** Changes whenever a topic joins, grows, enters or leaves, and with its {@link Copying}. */
    public long version() {
        return version;
    }

    /** Adds a topic that the source has created after the tracker's start, and that has been expected ever since. */
    public void addNew(String name, int partitions) {
        topics.put(name, new TrackedTopic(name, Phase.INSIDE));
        grow(name, partitions);
    }

    /** Adds any other topic. It stays outside until {@link #enter}. */
    public void addOutside(String name, int partitions) {
        topics.put(name, new TrackedTopic(name, Phase.OUTSIDE));
        replaceLogs(topics.get(name), Phase.OUTSIDE, partitions);
    }

    /** The source must have added the partitions after the tracker's start, and after the topic's {@link #enter}. */
    public void grow(String name, int partitions) {
        TrackedTopic topic = topics.get(name);
        while (topic.logs.size() < partitions) {
            commits.onNewLog(addLog(topic, Origin.NEW));
            onChanged(topic);
        }
    }

    /** The topic is no longer mirrored, or no longer expected. */
    public void remove(String name) {
        commits.waiveAbsent(name);
        offsets.removeTopic(name);
        if (topics.containsKey(name)) {
            replaceLogs(topics.remove(name), Phase.OUTSIDE, 0);
        }
    }

    /** No commit waits for the topic until it has entered again. */
    public void takeOut(String name) {
        leave(topics.get(name));
    }

    void leave(TrackedTopic topic) {
        replaceLogs(topic, Phase.OUTSIDE, topic.logs.size());
    }

    /** An earlier tracker has seen a transaction in the topic. */
    public void onTransactional(String name) {
        topics.get(name).onTransaction();
    }

    public void onCopying(String name, Copying copying) {
        TrackedTopic topic = topics.get(name);
        if (topic.copying() == copying) {
            return;
        }
        if (topic.copying() == Copying.GONE) {
            // Its offset commits were ignored meanwhile.
            offsets.removeTopic(name);
            leave(topic);
        } else if (topic.phase() == Phase.ENTERING) {
            leave(topic);
        }
        topic.onCopying(copying);
        version++;
    }

    /** A listing has shown whether the source's topic has another ID. Unlike the other changes, this one may come at any time. */
    public void onCompared(String name, boolean recreated) {
        topics.get(name).onCompared(recreated);
    }

    /**
     * Whether a plain commit that has waited for a comparison takes effect. The source deletes a topic's offsets with it, and commits name only the
     * topic, so those of a recreated one may be its successor's.
     */
    boolean takes(CutOffsets.Write write) {
        TrackedTopic topic = topics.get(write.key().at().topic());
        return topic == null || (!topic.isRecreated() && (write.value() != null || topic.copying() != Copying.GONE));
    }

    boolean isGone(PartitionName at) {
        TrackedTopic topic = topics.get(at.topic());
        return topic != null && topic.copying() == Copying.GONE;
    }

    public boolean isOutside(String name) {
        return topics.get(name).isOutside();
    }

    /** Whether a barrier is useless without the log's end. */
    public boolean isAwaited(PartitionName log) {
        return logs.get(log).isAwaited();
    }

    /** Whether the topic is outside, and so close to the source that commits can wait for it. */
    public boolean canEnter(String name) {
        return isOutside(name) && topics.get(name).logs.stream().allMatch(TrackedLog::isCaughtUp);
    }

    /** From now on, the topic's scans have the pieces from last stable offsets that were read before this call. */
    public void enter(String name) {
        TrackedTopic topic = topics.get(name);
        replaceLogs(topic, Phase.ENTERING, topic.logs.size());
        for (TrackedLog log : topic.logs) {
            log.waive();
            assumption(log);
        }
    }

    /** Since its {@link #enter}, the brokers have confirmed the topic's holds, and {@link #onFetched} has been given all groups. */
    public void onPrepared(String name) {
        TrackedTopic topic = topics.get(name);
        topic.onPrepared();
        if (topic.phase() == Phase.ENTERING) {
            topic.logs.forEach(log -> assumption(log).renew());
        }
    }

    /** A group's offsets in topics that have joined. One that seems new can have earlier offsets, if the principal could not describe it before. */
    public void onFetched(String group, Map<PartitionName, GroupPosition> committed, Set<PartitionName> pending) {
        Predicate<PartitionName> entering =
                at -> logs.containsKey(at) && logs.get(at).topic().phase() == Phase.ENTERING;
        Map<PartitionName, GroupPosition> earlier = new HashMap<>(committed);
        earlier.keySet().removeIf(entering.negate());
        Set<PartitionName> withheld = pending.stream().filter(entering).collect(Collectors.toSet());
        if (!earlier.isEmpty() || !withheld.isEmpty()) {
            offsets.onFetched(group, earlier, withheld);
        }
        offsets.onFound(group, committed);
    }

    /** Takes the topics into the cut about which nothing is assumed any more. */
    void finishEntering() {
        for (TrackedTopic topic : topics.values()) {
            if (topic.phase() == Phase.ENTERING
                    && topic.isPrepared()
                    && topic.logs.stream().noneMatch(assumptions::containsKey)
                    && offsets.isComplete(at -> at.topic().equals(topic.name))) {
                topic.moveTo(Phase.INSIDE);
                onChanged(topic);
            }
        }
    }

    /** Whether a transaction was seen to use the topic, or withholds one of its offsets. */
    public boolean hasTransactions(String name) {
        return topics.containsKey(name) && (topics.get(name).isTransactional() || offsets.isPending(name));
    }

    /** The first cause in these topics that keeps them from entering, or none. */
    public Optional<CutObstacle> entryObstacle(List<String> names) {
        List<TrackedLog> waiting = names.stream()
                .filter(topics::containsKey)
                .flatMap(name -> topics.get(name).logs.stream())
                .toList();
        Stream<TrackedLog> lagging = waiting.stream()
                .filter(log -> log.topic().isOutside() ? !log.isCaughtUp() : log.scannedOffset() < floorOffset(log));
        Stream<TrackedLog> open = waiting.stream().filter(log -> log.isOpenBelow(floorOffset(log)));
        Stream<String> pending =
                names.stream().anyMatch(offsets::isPending) ? Stream.of(InternalRecords.OFFSETS_TOPIC) : Stream.empty();
        return Stream.of(
                        CutObstacle.of(StatusCode.CUT_WAITS_FOR_RECORDS, lagging),
                        CutObstacle.of(StatusCode.CUT_WAITS_FOR_TRANSACTIONS, Stream.concat(open, pending)))
                .filter(obstacle -> !obstacle.names().isEmpty())
                .findFirst();
    }

    /** 0 unless an assumption about the log has a floor. */
    private long floorOffset(TrackedLog log) {
        Assumption assumption = assumptions.get(log);
        return assumption == null || assumption.floor() == null
                ? 0
                : assumption.floor().end(log);
    }

    /** See {@link CutTracker#takeCut}. */
    ProvenCut takeCut(Barrier admitted, long plainAtMs, Bookmark bookmark, boolean whole) {
        Map<String, List<PartitionCut>> cuts = new HashMap<>();
        Map<String, TopicStanding> standings = new HashMap<>();
        for (TrackedTopic topic : topics.values()) {
            Place place = Place.OUTSIDE;
            if (topic.isInside()) {
                place = Place.CURRENT;
                List<PartitionCut> partitions = new ArrayList<>(topic.logs.size());
                for (TrackedLog log : topic.logs) {
                    partitions.add(log.cut());
                    place = log.isBehind(admitted) ? Place.BEHIND : place;
                }
                cuts.put(topic.name, partitions);
            }
            if (place != Place.CURRENT || topic.isTransactional()) {
                standings.put(topic.name, new TopicStanding(place, topic.isTransactional()));
            }
        }
        if (!changed.isEmpty()) {
            offsets.onScopeChanged(changed);
            changed.clear();
        }
        return new ProvenCut(
                admitted.readAtMs(),
                admitted.readAtMs() - plainAtMs,
                commits.isCounted(),
                cuts,
                offsets.take(whole, topic -> cuts.getOrDefault(topic, List.of()).size()),
                standings,
                commits.producersWithOffsets(),
                bookmark);
    }
}
