package io.kagami.mirror.sync.moves;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.TargetClient;
import io.kagami.mirror.source.TargetGroups;
import io.kagami.mirror.sync.core.GroupFact.WriteBack;
import io.kagami.mirror.sync.offsets.GroupSync;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.mirror.sync.offsets.WriteBackMarks;
import io.kagami.protocol.Printable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the offsets of moved groups on the source too, so that they can move back. The source refuses that while a group has members.
 * It replaces only an offset that the group has taken over or that it has written itself. Used on the mirror's loop only.
 */
final class OffsetWriteBack {
    private static final Logger LOG = LoggerFactory.getLogger(OffsetWriteBack.class);
    /** The source logs every denial. */
    private static final long DENIED_RETRY_MS = 30_000;

    private static final int EXPECTED_MAX = 8;
    private static final int REPORTED_MAX = 100;

    private static final class Moved {
        private final Set<String> topics = new TreeSet<>();
        private final Map<PartitionName, GroupPosition> written = new HashMap<>();
        /** What the source had at the admission or at the last read, and the commits since then, whose outcome may be unknown. */
        private final Map<PartitionName, Deque<Long>> expected = new HashMap<>();

        private long retryAtMs;

        void expect(PartitionName at, long offset) {
            Deque<Long> offsets = expected.computeIfAbsent(at, any -> new ArrayDeque<>());
            offsets.remove(offset);
            offsets.add(offset);
            if (offsets.size() > EXPECTED_MAX) {
                offsets.remove();
            }
        }
    }

    private final MirrorContext mirror;
    private final Flow flow;
    private final GroupSync sync;
    private final SyncedGroups synced;
    private final WriteBackMarks marks;
    private final TargetGroups onSource;
    private final Map<String, Moved> groups = new HashMap<>();
    private final Map<String, String> failures = new TreeMap<>();

    /** By group, the offsets that somebody else has committed on the source, until the sync knows that they win. */
    private final Map<String, Map<SyncedOffsets.Key, SyncedOffset>> conflicts = new HashMap<>();

    private final Set<String> overruled = new TreeSet<>();

    /** The written offsets that the sync does not know yet. All groups share one store at a time. */
    private final Map<SyncedOffsets.Key, SyncedOffset> unstored = new HashMap<>();

    private boolean storing;

    OffsetWriteBack(
            MirrorContext mirror, SourceCluster source, GroupSync sync, SyncedGroups synced, WriteBackMarks marks) {
        this.marks = marks;
        this.sync = sync;
        this.synced = synced;
        this.mirror = mirror;
        this.flow = mirror.flow();
        this.onSource = new TargetGroups(new TargetClient(flow, source));
    }

    List<String> groups() {
        return List.copyOf(groups.keySet());
    }

    /** By group, why its last commit failed. */
    Map<String, String> failures() {
        return failures;
    }

    void track(String group, Set<String> topics) {
        groups.computeIfAbsent(group, any -> new Moved()).topics.addAll(topics);
    }

    /** The group starts at the offsets that were just synced. */
    void onAdmitted(String group, Set<String> topics) {
        forget(group);
        track(group, topics);
        Moved moved = groups.get(group);
        partitions(moved)
                .forEach(at -> Optional.ofNullable(synced.get(key(group, at)))
                        .ifPresent(last -> moved.expect(at, last.sourceOffset())));
    }

    boolean hasConflict(String group) {
        return conflicts.containsKey(group);
    }

    /** The groups that have had a conflict. */
    Set<String> overruled() {
        return overruled;
    }

    /** Makes the next sync apply the source's offsets, also lower ones. The groups must have given up their partitions. */
    CompletableFuture<Void> yieldConflicts(Set<String> idle) {
        Map<SyncedOffsets.Key, SyncedOffset> pending = takeUnstored();
        idle.forEach(group -> pending.putAll(conflicts.getOrDefault(group, Map.of())));
        // After a failure, the conflicts keep their groups waiting.
        return Stages.accept(
                flow.resume(sync.store(pending)), stored -> conflicts.keySet().removeAll(idle), failure -> {});
    }

    void clear() {
        groups().forEach(this::forget);
        conflicts.clear();
        unstored.clear();
        overruled.clear();
    }

    void forget(String group) {
        groups.remove(group);
        failures.remove(group);
    }

    /** Ends the tracking of a group that a poll has omitted, once its coordinator confirms that the members have left. */
    CompletableFuture<Void> onAbsent(String group) {
        Moved moved = groups.get(group);
        if (moved == null) {
            return completedFuture(null);
        }
        return Stages.branch(
                flow.on(mirror.groups().standing(group, partitions(moved))),
                standing -> standing.subscribed().isEmpty()
                                || !mirror.config().syncs().groups().matches(group)
                        ? finish(group)
                        : completedFuture(null),
                failure -> Stages.after(() -> onFailure(group, moved, failure)));
    }

    /** Writes what the last member committed as it left. A retry could overwrite the progress of a group that has moved back since. */
    private CompletableFuture<Void> finish(String group) {
        return write(group).thenCompose(written -> {
            forget(group);
            return yieldConflicts(Set.of(group));
        });
    }

    CompletableFuture<Void> write(String group) {
        Moved moved = groups.get(group);
        if (moved == null || hasConflict(group) || mirror.executor().elapsedMs() < moved.retryAtMs) {
            return completedFuture(null);
        }
        return Stages.accept(
                flow.on(flow.on(mirror.groups().standing(group, partitions(moved)))
                        .thenCompose(standing -> commit(group, moved, standing.offsets()))),
                written -> failures.remove(group),
                failure -> onFailure(group, moved, failure));
    }

    private List<PartitionName> partitions(Moved moved) {
        return moved.topics.stream()
                .flatMap(name -> forwarded(name).stream())
                .flatMap(topic -> mirror.partitionsOf(topic).stream())
                .map(id -> id.at())
                .toList();
    }

    private SyncedOffsets.Key key(String group, PartitionName at) {
        return new SyncedOffsets.Key(
                group, mirror.cluster().topic(at.topic()).orElseThrow().topicId(), at.partition());
    }

    private Optional<LocalTopic> forwarded(String name) {
        return mirror.cluster()
                .topic(name)
                .filter(topic -> topic.isForwarded() && mirror.name().equals(topic.mirror()));
    }

    private CompletableFuture<Void> commit(String group, Moved moved, Map<PartitionName, GroupPosition> offsets) {
        Map<PartitionName, GroupPosition> changed = new HashMap<>(offsets);
        // After a stop, an offset may refer to records that the source does not have.
        changed.keySet()
                .removeIf(
                        at -> forwarded(at.topic()).isEmpty() || offsets.get(at).equals(moved.written.get(at)));
        Map<PartitionName, WriteBack> next = new HashMap<>();
        moved.written.forEach((at, last) -> forwarded(at.topic())
                .ifPresent(topic -> next.put(at, WriteBack.of(key(group, at), last.offset(), last.offset()))));
        if (changed.isEmpty()) {
            return synced.put(next.values());
        }
        return unlessForeign(group, moved, changed, found -> {
            changed.forEach(
                    (at, own) -> next.put(at, WriteBack.of(key(group, at), found.getOrDefault(at, -1L), own.offset())));
            // Storing can take long, so the source is read again.
            return synced.put(next.values())
                    .thenCompose(stored ->
                            unlessForeign(group, moved, changed, current -> replace(group, moved, changed, current)));
        });
    }

    private CompletableFuture<Void> unlessForeign(
            String group,
            Moved moved,
            Map<PartitionName, GroupPosition> changed,
            Function<Map<PartitionName, Long>, CompletableFuture<Void>> step) {
        return onSource.offsets(group).thenCompose(current -> {
            findConflict(group, moved, changed, current);
            return hasConflict(group) ? CompletableFuture.completedFuture(null) : step.apply(current);
        });
    }

    private void findConflict(
            String group, Moved moved, Map<PartitionName, GroupPosition> changed, Map<PartitionName, Long> current) {
        Map<SyncedOffsets.Key, SyncedOffset> foreign = new HashMap<>();
        changed.forEach((at, own) -> {
            if (current.containsKey(at) && !mayReplace(group, moved, at, current.get(at), own.offset())) {
                foreign.put(key(group, at), new SyncedOffset(current.get(at), SyncedOffset.State.PENDING));
            }
        });
        if (!foreign.isEmpty()) {
            conflicts.put(group, foreign);
            if (overruled.size() < REPORTED_MAX) {
                overruled.add(group);
            }
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("group", Printable.logValue(group))
                    .log("The offsets of a moved group have changed on the source; the group continues from those");
        }
    }

    private CompletableFuture<Void> replace(
            String group, Moved moved, Map<PartitionName, GroupPosition> changed, Map<PartitionName, Long> current) {
        changed.forEach((at, own) -> {
            moved.expect(at, current.getOrDefault(at, -1L));
            moved.expect(at, own.offset());
        });
        return onSource.commit(group, changed).thenCompose(committed -> {
            moved.written.putAll(changed);
            changed.forEach((at, own) -> {
                moved.expected.get(at).remove(current.getOrDefault(at, -1L));
                moved.expect(at, own.offset());
            });
            return storeWritten(group, changed);
        });
    }

    /**
     * A source offset below the stored one counts as somebody else's rewind, so the stored one must follow each commit. Otherwise a reset between
     * two syncs would pass for an older commit. The group's next step waits only for the store of its own rewind.
     */
    private CompletableFuture<Void> storeWritten(String group, Map<PartitionName, GroupPosition> written) {
        Map<SyncedOffsets.Key, SyncedOffset> lowered = new HashMap<>();
        written.forEach((at, own) -> {
            SyncedOffset last = synced.get(key(group, at));
            if (own.offset() >= 0) {
                unstored.remove(key(group, at));
                (last != null && own.offset() < last.sourceOffset() ? lowered : unstored)
                        .put(key(group, at), new SyncedOffset(own.offset(), SyncedOffset.State.SYNCED));
            }
        });
        storeAdvances();
        return sync.store(lowered);
    }

    private void storeAdvances() {
        if (storing || unstored.isEmpty()) {
            return;
        }
        storing = true;
        Runnable next = () -> {
            storing = false;
            storeAdvances();
        };
        mirror.onLoop(sync.store(takeUnstored()), stored -> next.run(), failure -> {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("reason", Texts.reason(failure))
                    .log("Cannot store the written-back offsets; the next group sync stores them");
            next.run();
        });
    }

    private Map<SyncedOffsets.Key, SyncedOffset> takeUnstored() {
        Map<SyncedOffsets.Key, SyncedOffset> taken = new HashMap<>(unstored);
        unstored.clear();
        return taken;
    }

    /** Without a mark, as before format 8, a predecessor's commits are only known to lie between the last synced offset and the group's own. */
    private boolean mayReplace(String group, Moved moved, PartitionName at, long onSource, long own) {
        if (onSource == own || moved.expected.containsKey(at)) {
            return onSource == own || moved.expected.get(at).contains(onSource);
        }
        SyncedOffset last = synced.get(key(group, at));
        return marks.get(key(group, at))
                .map(mark -> mark.matches(onSource))
                .orElse(onSource < own && (last == null || last.sourceOffset() <= onSource));
    }

    private void onFailure(String group, Moved moved, Throwable failure) {
        Errors error = Errors.forCode(Refused.codeOf(failure));
        String reason = failure instanceof Refused ? error.name() : Texts.reason(failure);
        if (error == Errors.GROUP_AUTHORIZATION_FAILED) {
            moved.retryAtMs = mirror.executor().elapsedMs() + DENIED_RETRY_MS;
            reason = "grant the mirror's principal READ on the group there";
        }
        if (groups.containsKey(group) && failures.put(group, reason) == null) {
            LOG.atWarn()
                    .addKeyValue("mirror", mirror.name())
                    .addKeyValue("group", Printable.logValue(group))
                    .addKeyValue("reason", reason)
                    .log("The offsets of a moved group were not committed on the source");
        }
    }
}
