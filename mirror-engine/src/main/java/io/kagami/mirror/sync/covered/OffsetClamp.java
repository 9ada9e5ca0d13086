package io.kagami.mirror.sync.covered;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.Texts;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.GroupRules;
import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.peer.PartitionLeaders;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.mirror.status.FencedOffset;
import io.kagami.mirror.status.FinalLog;
import io.kagami.mirror.sync.offsets.OffsetCommits;
import io.kagami.mirror.sync.offsets.SyncedGroups;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;

/**
 * Brings synced offsets into the log's range, sets them back to the covered round and flushes them before a stopping partition becomes writable. It does
 * not need the source. A lasting failure is reported in the receipt and does not block the failover. Used on the mirror's loop only.
 */
public final class OffsetClamp {
    /** How long a failover retries to set offsets back. It covers the election of a group coordinator. */
    private static final long PATIENCE_MS = 15_000;

    private static final long RETRY_MS = 500;

    private record Request(List<FinalLog> logs, long deadlineMs, CompletableFuture<Void> done) {}

    private final MirrorContext mirror;
    private final PartitionLeaders leaders;
    private final SyncedGroups synced;
    private final CoveredOffsets covered;
    private final List<Request> waiting = new ArrayList<>();
    private final Map<String, String> failures = new HashMap<>();
    private boolean running;

    public OffsetClamp(MirrorContext mirror, PartitionLeaders leaders, SyncedGroups synced, CoveredOffsets covered) {
        this.covered = covered;
        this.leaders = leaders;
        this.mirror = mirror;
        this.synced = synced;
    }

    public CompletableFuture<Void> clamp(List<FinalLog> logs) {
        List<FinalLog> withGroups =
                logs.stream().filter(log -> synced.has(log.id().topicId())).toList();
        if (withGroups.isEmpty()) {
            return completedFuture(null);
        }
        Request request =
                new Request(withGroups, mirror.executor().elapsedMs() + PATIENCE_MS, new CompletableFuture<>());
        add(request);
        return request.done();
    }

    private void add(Request request) {
        waiting.add(request);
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
        Map<PartitionName, List<FinalLog>> logs = new HashMap<>();
        Map<String, Uuid> topics = new HashMap<>();
        requests.stream().flatMap(request -> request.logs().stream()).distinct().forEach(log -> {
            logs.computeIfAbsent(log.at(), at -> new ArrayList<>()).add(log);
            topics.put(log.id().topic(), log.id().topicId());
        });
        // For each log, the offsets that have yet to go back.
        Map<FinalLog, Integer> unset = new HashMap<>();
        Map<String, String> reasons = new HashMap<>();
        CompletableFuture<Void> flushed = mirror.flow()
                .on(mirror.groups().standings(topics.keySet()))
                .thenCompose(groups -> {
                    OffsetCommits commits = new OffsetCommits(mirror, leaders);
                    // Once for each group: matching the longest ID takes milliseconds.
                    Map<String, Boolean> selected = new HashMap<>();
                    Map<Uuid, String> names = new HashMap<>();
                    topics.forEach((topic, id) -> names.put(id, topic));
                    return commits.run(synced.offsets(names.keySet()).iterator(), offset -> {
                        SyncedOffsets.Key key = offset.key();
                        for (FinalLog log : logs.getOrDefault(
                                new PartitionName(names.get(key.topicId()), key.partition()), List.of())) {
                            decide(
                                    log,
                                    key,
                                    selected.computeIfAbsent(
                                            key.group(), mirror.config().syncs().groups()::matches),
                                    groups.getOrDefault(key.group(), Standing.NONE),
                                    offset.value(),
                                    commits,
                                    unset);
                        }
                    });
                })
                .thenCompose(refusals -> {
                    refusals.forEach(
                            each -> reasons.put(each.topic(), each.notice().text()));
                    return mirror.groups().flush();
                });
        mirror.onLoop(flushed, durable -> end(requests, unset, reasons), failure -> {
            topics.keySet().forEach(topic -> reasons.put(topic, Texts.reason(failure)));
            logs.values().stream()
                    .flatMap(List::stream)
                    .filter(log -> covered.goesBack(log.id().topic()))
                    .forEach(log -> unset.put(log, 1));
            end(requests, unset, reasons);
        });
    }

    /** Repeats the requests whose offsets have yet to go back, until their deadlines. */
    private void end(List<Request> requests, Map<FinalLog, Integer> unset, Map<String, String> reasons) {
        running = false;
        for (Request request : requests) {
            if (mirror.executor().elapsedMs() < request.deadlineMs()
                    && request.logs().stream().anyMatch(log -> unset.getOrDefault(log, 0) > 0)) {
                mirror.executor().after(RETRY_MS, () -> add(request));
            } else {
                request.logs().stream()
                        .map(log -> log.id().topic())
                        .filter(reasons::containsKey)
                        .forEach(topic -> failures.put(topic, reasons.get(topic)));
                request.done().complete(null);
            }
        }
        next();
    }

    private void decide(
            FinalLog part,
            SyncedOffsets.Key key,
            boolean selected,
            Standing standing,
            SyncedOffset last,
            OffsetCommits commits,
            Map<FinalLog, Integer> unset) {
        GroupPosition current = standing.offsets().get(part.id().at());
        if (current == null) {
            return;
        }
        GroupRules.Log log = part.range()
                .map(range -> range.from(
                        mirror.relayedFrom(part.id().topic(), part.id().partition())))
                .orElse(null);
        if (log == null) {
            failures.put(part.id().topic(), "the log of partition " + part.id().partition() + " is offline");
            return;
        }
        boolean follows = !standing.subscribed().contains(part.id().topic()) && !part.neverAligned() && selected;
        long offset = GroupRules.atStop(last, current.offset(), follows, part.mirroredEnd(), log);
        ShareState share = current.shareState();
        GroupPosition back = covered.target(part.id().topic(), key)
                .map(target -> current.isShare() ? target.asShare() : target)
                .filter(target -> follows
                        && !share.isLocalProgress()
                        && (log.clamp(target.offset()) < offset || hasLaterRanges(share, target))
                        && !GroupRules.hasMoved(last, current.offset(), false, log.startOffset()))
                .orElse(null);
        // If a client commits in the meantime, its offset stays.
        if (back != null && (log.clamp(back.offset()) != current.offset() || hasLaterRanges(share, back))) {
            unset.merge(part, 1, Integer::sum);
            commits.add(
                    key.group(),
                    new FencedOffset(part.id(), part.action(), current.offset(), log.clamp(back.offset()), back, false),
                    applied -> unset.merge(part, applied ? -1 : 0, Integer::sum));
        } else if (back == null && (offset != current.offset() || share.endOffset() > log.highWatermark())) {
            commits.add(
                    key.group(),
                    new FencedOffset(part.id(), part.action(), current.offset(), offset, current, true),
                    applied -> {});
        }
    }

    /** Whether a share group has acknowledged more above the same start offset since the covered round. */
    private static boolean hasLaterRanges(ShareState share, GroupPosition covered) {
        return !share.ranges().isEmpty()
                && covered.offset() == share.startOffset()
                && !covered.metadata().equals(share.metadata());
    }

    public List<Notice> differences(String topic) {
        return failures.containsKey(topic)
                ? List.of(StatusCode.OFFSETS_NOT_CLAMPED.of("reason", failures.get(topic)))
                : List.of();
    }

    public void retain(Set<String> topics) {
        failures.keySet().retainAll(topics);
    }

    public void forget(String topic) {
        failures.remove(topic);
    }
}
