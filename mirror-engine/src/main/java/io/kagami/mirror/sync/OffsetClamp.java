package io.kagami.mirror.sync;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.group.GroupRules;
import io.kagami.mirror.core.group.GroupRules.There;
import io.kagami.mirror.core.group.SyncedOffset;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalGroups.At;
import io.kagami.mirror.ports.LocalGroups.Committed;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.FinalLog;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.common.Uuid;

/**
 * Brings synced offsets into the log's range and flushes them before a stopping partition becomes writable. It does not need the source. A failure
 * is reported in the receipt and does not block the failover. Used on the mirror's loop only.
 */
final class OffsetClamp {
    private record Request(List<FinalLog> logs, Runnable done) {}

    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final List<Request> waiting = new ArrayList<>();
    private final Map<String, String> failures = new HashMap<>();
    private boolean running;

    OffsetClamp(MirrorContext mirror, PartitionLeaders leaders, SyncedGroups synced) {
        this.leaders = leaders;
        this.mirror = mirror;
        this.synced = synced;
    }

    void clamp(List<FinalLog> logs, Runnable done) {
        List<FinalLog> withGroups =
                logs.stream().filter(log -> synced.has(log.id().topicId())).toList();
        if (withGroups.isEmpty()) {
            done.run();
            return;
        }
        waiting.add(new Request(withGroups, done));
        mirror.executor().post(this::next);
    }

    /** Handles all waiting partitions together. */
    private void next() {
        if (running || waiting.isEmpty()) {
            return;
        }
        running = true;
        List<Request> requests = List.copyOf(waiting);
        waiting.clear();
        // A former leader's request can arrive after its successor's, so neither replaces the other.
        Map<At, List<FinalLog>> logs = new HashMap<>();
        Map<String, Uuid> topics = new HashMap<>();
        requests.stream().flatMap(request -> request.logs().stream()).distinct().forEach(log -> {
            logs.computeIfAbsent(log.at(), at -> new ArrayList<>()).add(log);
            topics.put(log.id().topic(), log.id().topicId());
        });
        Runnable done = () -> {
            running = false;
            requests.forEach(request -> request.done().run());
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
                        for (FinalLog log : logs.getOrDefault(new At(topic, key.partition()), List.of())) {
                            decide(
                                    log,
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
            FinalLog part,
            String group,
            boolean selected,
            Standing standing,
            SyncedOffset last,
            OffsetCommits commits) {
        Committed current = standing.offsets().get(part.at());
        if (current == null) {
            return;
        }
        GroupRules.Log log = part.range().orElse(null);
        if (log == null) {
            failures.put(part.id().topic(), "the log of partition " + part.id().partition() + " is offline");
            return;
        }
        boolean follows = !standing.subscribed().contains(part.id().topic()) && !part.neverAligned() && selected;
        long offset = GroupRules.atStop(last, current.offset(), follows, part.mirroredEnd(), log);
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

    void retain(Set<String> topics) {
        failures.keySet().retainAll(topics);
    }

    void forget(String topic) {
        failures.remove(topic);
    }
}
