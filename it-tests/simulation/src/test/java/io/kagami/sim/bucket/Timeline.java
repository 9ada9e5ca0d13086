package io.kagami.sim.bucket;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.PartitionTable;
import io.kagami.log.LogView;
import io.kagami.sim.mirror.ReplicaLog;
import io.kagami.sim.mirror.ReplicaLog.Stored;
import io.kagami.sim.world.Machine;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.World;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The metadata and the committed logs that one cluster has had over time. It reads the leaders' disks, and knows nothing of uploads. */
final class Timeline {
    private final World world;
    private final List<Node> nodes;
    private final NavigableMap<Long, Published> images = new TreeMap<>();
    private final Map<List<?>, Track> tracks = new HashMap<>();

    private record Published(long atMs, ClusterImage image) {}

    /**
     * A log from one change to the next.
     *
     * @param afterMs the change has happened between this time and {@code atMs}
     * @param batches by end offset, with those that were compacted or deleted, and with later ones up to the next truncation
     */
    record State(long afterMs, long atMs, long start, long highWatermark, NavigableMap<Long, Stored> batches) {
        @Override
        public String toString() {
            return "[" + start + ", " + highWatermark + ") at " + atMs + " ms";
        }
    }

    private static final class Track {
        final ReplicaLog log = new ReplicaLog();
        final List<State> states = new ArrayList<>(List.of(new State(0, 0, 0, 0, new TreeMap<>())));
        NavigableMap<Long, Stored> batches = new TreeMap<>();
        int electedEpoch;
        long seenMs;
    }

    Timeline(World world, List<Node> nodes) {
        this.world = world;
        this.nodes = nodes;
    }

    boolean has(Machine machine) {
        return nodes.stream().anyMatch(node -> node.machine() == machine);
    }

    void onImage(ClusterImage image) {
        images.putIfAbsent(image.index(), new Published(world.scheduler().nowMs(), image));
    }

    /** When the first node published the record with that index. */
    long timeOf(long index) {
        return images.tailMap(index).values().stream()
                .mapToLong(Published::atMs)
                .min()
                .orElse(world.scheduler().nowMs());
    }

    /** Those from the index on that were published by that time. */
    Stream<ClusterImage> images(long index, long untilMs) {
        return images.tailMap(Objects.requireNonNullElse(images.floorKey(index), index)).values().stream()
                .filter(each -> each.atMs <= untilMs)
                .map(Published::image);
    }

    /** The states that the log may have had between the two times. */
    List<State> states(TopicImage topic, int partition, long fromMs, long toMs) {
        List<State> all = track(topic, partition).states;
        return IntStream.range(0, all.size())
                .filter(i -> all.get(i).afterMs <= toMs && (i + 1 == all.size() || all.get(i + 1).atMs >= fromMs))
                .mapToObj(all::get)
                .toList();
    }

    private Track track(TopicImage topic, int partition) {
        return tracks.computeIfAbsent(List.of(topic.id(), topic.incarnation(), partition), key -> new Track());
    }

    /** A node that is stopping still leads, so it is read too. */
    void sample() {
        for (Node node : nodes) {
            if (node.running() && node.broker() != null) {
                onImage(node.cluster().image());
                PartitionTable table = node.partitions();
                for (TopicImage topic : table.image().topics().values()) {
                    for (int number = 0; number < topic.partitions(); number++) {
                        if (topic.partition(number).leader() == node.id()) {
                            table.get(topic.name(), number)
                                    .filter(leader -> leader.readable()
                                            && leader.watermarksAreCurrent()
                                            && leader.topicId().equals(topic.id()))
                                    .ifPresent(leader -> sample(node, topic, leader));
                        }
                    }
                }
            }
        }
    }

    private void sample(Node node, TopicImage topic, Partition leader) {
        Track track = track(topic, leader.partition());
        int electedEpoch = topic.partition(leader.partition()).electedEpoch();
        if (electedEpoch < track.electedEpoch) {
            return;
        }
        track.electedEpoch = electedEpoch;
        LogView view = leader.view();
        ReplicaLog.Change change = track.log.follow(view, world.evicted(node, leader), Contents.isCompacted(topic));
        if (!track.log.shows(view)) {
            return;
        }
        if (change != null) {
            if (change.truncated()) {
                track.batches = new TreeMap<>(track.batches.headMap(
                        change.previous() == null ? 0 : change.previous().next(), true));
            }
            change.added().forEach(batch -> track.batches.put(batch.next(), batch));
        }
        long highWatermark = leader.watermarks(view).high();
        long nowMs = world.scheduler().nowMs();
        if (change != null || highWatermark != track.states.get(track.states.size() - 1).highWatermark) {
            track.states.add(new State(track.seenMs, nowMs, view.startOffset(), highWatermark, track.batches));
        }
        track.seenMs = nowMs;
    }
}
