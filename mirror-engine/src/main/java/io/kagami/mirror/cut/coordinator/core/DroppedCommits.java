package io.kagami.mirror.cut.coordinator.core;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.packed.GroupPartition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The commits that can never be kept, because they need records of a deleted or excluded topic, and the later ones of their transactional IDs. The cut
 * stays exact while it drops them, so barriers pass them by. As soon as that would cost anything else, the topic must leave the cut instead.
 */
final class DroppedCommits {
    private final TrackedTopics topics;
    private final Map<TrackedTopic, List<Commit>> byTopic = new LinkedHashMap<>();
    private final Set<Commit> all = new HashSet<>();
    /** By commit, the ended topic of each marker that it will never get. */
    private final Map<Commit, List<TrackedTopic>> missing = new HashMap<>();
    /** Those whose pieces in the other topics are all known. */
    private final Set<Commit> passed = new HashSet<>();
    /** The COMMIT markers of those pieces. */
    private final Map<TrackedLog, Set<Long>> markers = new HashMap<>();

    /** Finds them among the waiting commits. */
    DroppedCommits(TrackedTopics topics) {
        this.topics = topics;

        topics.commits().forEachMissing((commit, at) -> {
            if (hasEnded(at)) {
                missing.computeIfAbsent(commit, any -> new ArrayList<>()).add(topics.get(at.topic()));
            }
        });
        for (Deque<Commit> queue : topics.commits().queues()) {
            Commit first = queue.getFirst();
            Stream.concat(
                            missing.getOrDefault(first, List.of()).stream(),
                            first.inputs()
                                    .filter(this::isLost)
                                    .map(input -> topics.get(input.key().at().topic())))
                    .min(Comparator.comparing(topic -> topic.name))
                    .ifPresent(topic -> {
                        byTopic.computeIfAbsent(topic, any -> new ArrayList<>()).addAll(queue);
                        all.addAll(queue);
                    });
        }
        for (Commit commit : all) {
            if (isCopied(commit)) {
                passed.add(commit);
                commit.pieces()
                        .forEach(piece -> markers.computeIfAbsent(piece.log(), any -> new HashSet<>())
                                .add(piece.markerOffset()));
            }
        }
    }

    /** Whether the commit has every marker that can still arrive. It is dropped only once it is the first of its transactional ID. */
    boolean isCopied(Commit commit) {
        return commit.isComplete()
                && commit.markersMissing()
                        <= missing.getOrDefault(commit, List.of()).size();
    }

    private boolean hasEnded(PartitionName at) {
        TrackedTopic topic = topics.get(at.topic());
        return topic != null && topic.isInside() && topic.copying().hasEnded();
    }

    /** Whether the input can never become stable. */
    boolean isLost(CutOffsets.Write input) {
        if (input.value() == null || !hasEnded(input.key().at())) {
            return false;
        }
        TrackedLog log = topics.logs().get(input.key().at());
        return log == null
                || input.value().offset() > log.scannedOffset()
                || log.isOpenBelow(input.value().offset());
    }

    /** Whether barriers wait for a commit that is not kept. */
    boolean isAwaited(Commit commit) {
        return !passed.contains(commit);
    }

    /** The log's end as far as barriers are concerned. */
    long end(TrackedLog log) {
        return markers.isEmpty() || !markers.containsKey(log) ? log.end() : log.endWithout(markers.get(log));
    }

    /**
     * Returns the topics that must leave.
     *
     * @param last null before the first barrier
     * @param aboveFloor otherwise, a dropped commit could keep the tracker from its floor
     */
    List<TrackedTopic> review(Barrier last, boolean aboveFloor) {
        List<TrackedTopic> costly = new ArrayList<>();
        for (TrackedTopic topic : topics.all()) {
            List<Commit> commits = topic.copying().hasEnded() ? byTopic.get(topic) : null;
            if (commits == null) {
                topic.onDropped(null);
                continue;
            }
            if (topic.droppedAt() == null && last != null && commits.get(0).number() < last.completeCommits()) {
                topic.onDropped(last);
            }
            if (!aboveFloor || isCostly(topic, commits)) {
                costly.add(topic);
            }
        }
        return costly;
    }

    private boolean isCostly(TrackedTopic topic, List<Commit> commits) {
        Set<TrackedLog> held = commits.stream()
                .flatMap(commit -> commit.prepare().partitions().stream())
                .map(topics.logs()::get)
                .filter(log -> log != null && !log.topic().isOutside())
                .collect(Collectors.toCollection(HashSet::new));
        boolean assumed = held.stream().anyMatch(topics.assumptions()::containsKey);
        held.removeIf(TrackedLog::isOffsetsLog);
        List<GroupPartition> inputs = commits.stream()
                .flatMap(Commit::inputs)
                .map(CutOffsets.Write::key)
                .toList();
        return assumed
                || hasGrown(topic, commits, held)
                || held.stream().anyMatch(log -> log.sourceStart() > log.end())
                || inputs.stream().anyMatch(this::mayBeDeleted)
                || holdsOthers(held, inputs.stream().map(GroupPartition::group).collect(Collectors.toSet()));
    }

    /** Whether a failover would drop more than when the first commit was dropped. */
    private static boolean hasGrown(TrackedTopic topic, List<Commit> commits, Set<TrackedLog> held) {
        Barrier since = topic.droppedAt();
        return since != null
                && (commits.stream().anyMatch(commit -> commit.number() >= since.commits())
                        || held.stream()
                                .anyMatch(log ->
                                        !log.topic().copying().hasEnded() && log.scannedOffset() > since.end(log)));
    }

    /** Whether the group may be unable to compute the dropped output again. */
    private boolean mayBeDeleted(GroupPartition input) {
        TrackedLog log = topics.logs().get(input.at());
        return log != null
                && (topics.assumptions().containsKey(log)
                        || Math.max(log.startOffset(), log.sourceStart())
                                > topics.offsets().offset(input));
    }

    private boolean holdsOthers(Set<TrackedLog> held, Set<String> groups) {
        return topics.commits().queues().stream()
                .map(Deque::getFirst)
                .filter(commit -> !all.contains(commit))
                .anyMatch(commit ->
                        commit.pieces().stream().map(TrackedPiece::log).anyMatch(held::contains)
                                || commit.inputs()
                                        .map(CutOffsets.Write::key)
                                        .anyMatch(key -> groups.contains(key.group())
                                                || held.contains(topics.logs().get(key.at()))));
    }
}
