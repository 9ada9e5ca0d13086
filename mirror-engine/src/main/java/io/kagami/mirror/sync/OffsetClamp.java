package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.GroupRules;
import io.kagami.mirror.core.GroupRules.There;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.SyncedOffset;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * Brings synced offsets into the log's range and flushes them before a stopping partition becomes writable. It does not need the source. A failure
 * is reported in the receipt and does not block the failover. Used on the mirror's loop only.
 */
final class OffsetClamp {
    private record Request(PartitionStatus part, long mirroredEnd, Runnable done) {}

    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final Map<At, Request> waiting = new LinkedHashMap<>();
    private final Map<String, String> failures = new HashMap<>();
    private boolean running;

    OffsetClamp(MirrorContext mirror, PartitionLeaders leaders, SyncedGroups synced) {
        this.leaders = leaders;
        this.mirror = mirror;
        this.synced = synced;
    }

    /** Replaces a waiting request for the same partition. */
    void clamp(PartitionStatus part, long mirroredEnd, Runnable done) {
        if (!synced.has(part.id().topicId())) {
            done.run();
            return;
        }
        waiting.put(part.at(), new Request(part, mirroredEnd, done));
        mirror.executor().post(this::next);
    }

    /** Handles all waiting partitions together. */
    private void next() {
        if (running || waiting.isEmpty()) {
            return;
        }
        running = true;
        Map<At, Request> requests = new LinkedHashMap<>(waiting);
        waiting.clear();
        Map<String, Uuid> topics = new HashMap<>();
        requests.forEach(
                (at, request) -> topics.put(at.topic(), request.part().id().topicId()));
        Runnable done = () -> {
            running = false;
            requests.values().forEach(request -> request.done().run());
            next();
        };
        Consumer<Throwable> failed = failure -> {
            topics.keySet().forEach(topic -> failures.put(topic, Texts.reason(failure)));
            done.run();
        };
        mirror.onLoop(
                mirror.groups().standings(topics.keySet()),
                groups -> {
                    OffsetCommits commits = new OffsetCommits(mirror, leaders);
                    // Once for each group: matching the longest ID takes milliseconds.
                    Map<String, Boolean> selected = new HashMap<>();
                    topics.forEach((topic, id) -> synced.forEach(id, (key, last) -> {
                        Request request = requests.get(new At(topic, key.partition()));
                        if (request != null) {
                            decide(
                                    request,
                                    key.group(),
                                    selected.computeIfAbsent(
                                            key.group(), mirror.config().syncs().groups()::matches),
                                    groups.getOrDefault(key.group(), Standing.NONE),
                                    last,
                                    commits);
                        }
                    }));
                    commits.run(
                            failures::put, () -> mirror.onLoop(mirror.groups().flush(), flushed -> done.run(), failed));
                },
                failed);
    }

    private void decide(
            Request request,
            String group,
            boolean selected,
            Standing standing,
            SyncedOffset last,
            OffsetCommits commits) {
        PartitionStatus part = request.part();
        Committed current = standing.offsets().get(part.at());
        if (current == null) {
            return;
        }
        Position log = part.log().orElse(null);
        if (log == null) {
            failures.put(part.id().topic(), "the log of partition " + part.id().partition() + " is offline");
            return;
        }
        boolean follows =
                !standing.subscribed().contains(part.id().topic()) && !Lifecycle.neverAligned(part.state()) && selected;
        long offset =
                GroupRules.atStop(last, current.offset(), follows, request.mirroredEnd(), FencedOffset.range(log));
        if (offset != current.offset()) {
            There original = new There(current.offset(), current.leaderEpoch(), current.metadata());
            // If a client commits in the meantime, its offset stays.
            commits.add(
                    group,
                    new FencedOffset(part.id(), part.action(), current.offset(), offset, original, true),
                    applied -> {});
        }
    }

    List<Notice> differences(String topic) {
        return failures.containsKey(topic)
                ? List.of(StatusCode.OFFSETS_NOT_CLAMPED.of(failures.get(topic)))
                : List.of();
    }

    void forget(String topic) {
        failures.remove(topic);
    }
}
