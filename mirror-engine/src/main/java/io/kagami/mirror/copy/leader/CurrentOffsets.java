package io.kagami.mirror.copy.leader;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.core.TopicSelector;
import io.kagami.mirror.ports.LocalGroups.Standing;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.mirror.source.SourceGroups;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Reads where the mirror's groups are now, because their synced offsets can be a minute old. A group has the source's offset, unless it has none
 * there or consumes on the destination. Concurrent requests share one read. Used on the mirror's loop only.
 */
final class CurrentOffsets {
    private static final long PAUSE_MS = 500;

    /**
     * @param current the groups for which the source has responded; the others have their synced offsets
     * @param complete false if a later read may find more
     * @param consumedOffset the lowest offset of these groups on either cluster, or -1 if the source has none
     */
    record Groups(Map<String, Long> offsets, Set<String> current, boolean complete, long consumedOffset) {}

    private final MirrorContext mirror;
    private final SourceCluster source;
    private Read next;
    private boolean busy;

    CurrentOffsets(MirrorContext mirror, SourceCluster source) {
        this.mirror = mirror;
        this.source = source;
    }

    /**
     * @param startOffset a lower offset is abandoned, and omitted, if the group has none on the source and no member on the destination
     * @param listed whether to list the source's groups, which also finds those that were never synced
     */
    CompletableFuture<Groups> of(PartitionName partition, long startOffset, boolean listed) {
        if (next == null) {
            next = new Read();
        }
        Read read = next;
        read.offsets.putIfAbsent(partition, new TreeMap<>());
        read.startOffsets.put(partition, startOffset);
        read.listed |= listed;
        if (!busy) {
            busy = true;
            mirror.executor().post(this::startNext);
        }
        return read.done.thenApply(complete ->
                new Groups(read.offsets.get(partition), read.current, complete, read.consumedOffset(partition)));
    }

    private void startNext() {
        Read read = next;
        next = null;
        busy = read != null;
        if (read != null) {
            read.start();
        }
    }

    private final class Read implements SourceGroups.Reader {
        private final TopicSelector selected = mirror.config().syncs().groups();
        private final Map<PartitionName, Map<String, Long>> offsets = new HashMap<>();
        private final CompletableFuture<Boolean> done = new CompletableFuture<>();
        private final Map<PartitionName, Long> startOffsets = new HashMap<>();
        private final Map<PartitionName, Long> lowestOnSource = new HashMap<>();
        private final Set<String> current = new HashSet<>();
        private Map<String, Standing> onDestination = Map.of();
        private boolean listed;
        private boolean complete = true;

        void start() {
            Set<String> topics =
                    offsets.keySet().stream().map(PartitionName::topic).collect(Collectors.toSet());
            mirror.onLoop(mirror.groups().standings(topics), this::readSource, failure -> {
                complete = false;
                listed = true;
                readSource(Map.of());
            });
        }

        private void readSource(Map<String, Standing> standings) {
            onDestination = standings;
            Set<String> known = new HashSet<>();
            standings.forEach((group, standing) -> {
                if (selected.matches(group)) {
                    known.add(group);
                    standing.offsets().forEach((partition, committed) -> put(group, partition, committed.offset()));
                }
            });
            SourceGroups groups = new SourceGroups(
                    source,
                    mirror.flow(),
                    new SourceGroups.Query(selected, known, List.of(), offsets.keySet(), false),
                    this);
            mirror.whenDone(listed ? groups.read() : groups.readKnown(), listing -> {
                mirror.executor().after(PAUSE_MS, CurrentOffsets.this::startNext);
                done.complete(complete);
            });
        }

        /** A consumer that a deletion has passed resets its offset, so the other cluster's offset counts too. */
        long consumedOffset(PartitionName partition) {
            return offsets.get(partition).keySet().stream()
                    .mapToLong(group ->
                            onDestination.getOrDefault(group, Standing.NONE).offset(partition))
                    .filter(offset -> offset >= 0)
                    .reduce(lowestOnSource.getOrDefault(partition, -1L), Math::min);
        }

        private void put(String group, PartitionName partition, long offset) {
            if (offset >= 0 && offsets.containsKey(partition)) {
                offsets.get(partition).put(group, offset);
            }
        }

        @Override
        public CompletionStage<Void> onGroups(Map<String, SourceGroups.Offsets> groups, long requestedAtMs) {
            groups.forEach((group, onSource) -> {
                if (onSource.errors().isEmpty()) {
                    current.add(group);
                } else {
                    complete = false;
                }
                Standing standing = onDestination.getOrDefault(group, Standing.NONE);
                standing.offsets().forEach((partition, own) -> {
                    if (own.offset() < startOffsets.getOrDefault(partition, Long.MIN_VALUE)
                            && !onSource.has(partition)
                            && !standing.subscribed().contains(partition.topic())) {
                        offsets.get(partition).remove(group);
                    }
                });
                onSource.committed().forEach((partition, committed) -> {
                    if (committed.offset() >= 0) {
                        lowestOnSource.merge(partition, committed.offset(), Math::min);
                    }
                    if (!standing.subscribed().contains(partition.topic()) || standing.offset(partition) < 0) {
                        put(group, partition, committed.offset());
                    }
                });
            });
            return completedFuture(null);
        }

        @Override
        public boolean admits(String group) {
            return true;
        }

        @Override
        public void onDenied(String group) {
            // Its synced offset applies, and the group sync reports the missing ACL.
        }

        @Override
        public void onProblem(String text) {
            complete = false;
        }
    }
}
