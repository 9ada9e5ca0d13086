package io.kagami.mirror.sync.offsets;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.GroupTopic;
import io.kagami.mirror.core.packed.OffsetMap;
import io.kagami.mirror.status.ForwardStatus.Writers;
import io.kagami.mirror.sync.timer.SyncTimer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * When this coordinator's syncs have seen each group commit on the source, which is the only sign of a consumer that uses {@code assign()}.
 * Used on the mirror's loop only.
 */
public final class SourceCommits {
    public enum Activity {

        /** It is too early to tell. */
        WATCHING,
        /** The next sync will tell. */
        AWAITING_SYNC,
        QUIET
    }

    /**
     * @param afterMs the start of the last sync that did not find it yet
     * @param seenAtMs when a sync last found a new or a higher offset
     */
    private record Change(long afterMs, long seenAtMs, long advancingUntilMs) {}

    private static final Codec<Change> CHANGE = new Codec<>(
            (out, change) -> out.number(change.seenAtMs())
                    .number(change.seenAtMs() - change.afterMs())
                    .number(change.advancingUntilMs() - change.seenAtMs()),
            in -> {
                long seenAtMs = in.number();
                return new Change(seenAtMs - in.number(), seenAtMs, seenAtMs + in.number());
            });

    private static final class Watch {

        private long firstSyncEndedAtMs;
        private Long lastSyncStartedAtMs;
    }

    private final MirrorContext mirror;
    private final Map<String, Watch> topics = new HashMap<>();
    private final OffsetMap<GroupTopic, String, Change> changes = GroupTopic.newMap(CHANGE);

    SourceCommits(MirrorContext mirror) {
        this.mirror = mirror;
    }

    private Watch watch(String topic) {
        return topics.computeIfAbsent(topic, any -> new Watch());
    }

    /** @param advanced false for a partition's first offset, which may be old */
    void onCommit(String topic, String group, boolean advanced) {
        long nowMs = mirror.executor().elapsedMs();
        if (advanced || isWatched(topic)) {
            long afterMs = isWatched(topic) ? watch(topic).lastSyncStartedAtMs : Long.MIN_VALUE;
            changes.merge(
                    new GroupTopic(group, topic),
                    new Change(
                            afterMs,
                            nowMs,
                            advanced ? nowMs + SyncTimer.groupsEveryMs(mirror) + Writers.QUIET_MS : nowMs),
                    (before, now) ->
                            new Change(afterMs, nowMs, Math.max(before.advancingUntilMs(), now.advancingUntilMs())));
        }
    }

    /** A sync has read all offsets of the topic. */
    void onSynced(String topic, long startedAtMs) {
        Watch watch = watch(topic);
        if (watch.lastSyncStartedAtMs == null) {
            watch.firstSyncEndedAtMs = mirror.executor().elapsedMs();
        }
        watch.lastSyncStartedAtMs = startedAtMs;
    }

    /** Drops all other topics, and the changes that no longer matter. */
    void retain(Set<String> names) {
        topics.keySet().retainAll(names);
        long oldestMs = mirror.executor().elapsedMs() - SyncTimer.groupsEveryMs(mirror) - Writers.QUIET_MS;
        changes.entrySet()
                .removeIf(each -> each.getValue().seenAtMs() < oldestMs
                        || !names.contains(each.getKey().topic()));
    }

    void forget(String topic) {
        topics.remove(topic);
        changes.removeTopic(topic);
    }

    public boolean isWatched(String topic) {
        return watch(topic).lastSyncStartedAtMs != null;
    }

    /** Whether the group has recently advanced, by a commit that it cannot have made before that time. */
    public boolean isAdvancing(String topic, String group, long sinceMs) {
        Change change = changes.get(new GroupTopic(group, topic));
        return change != null
                && change.afterMs() >= sinceMs
                && mirror.executor().elapsedMs() < change.advancingUntilMs();
    }

    public Activity of(String topic, String group) {
        long nowMs = mirror.executor().elapsedMs();
        Watch watch = watch(topic);
        Change change = changes.get(new GroupTopic(group, topic));

        if (watch.lastSyncStartedAtMs == null) {
            return Activity.AWAITING_SYNC;
        }
        long quietAtMs = (change == null ? watch.firstSyncEndedAtMs : change.seenAtMs()) + Writers.QUIET_MS;
        if (watch.lastSyncStartedAtMs >= quietAtMs) {
            return Activity.QUIET;
        }
        return nowMs < quietAtMs ? Activity.WATCHING : Activity.AWAITING_SYNC;
    }
}
