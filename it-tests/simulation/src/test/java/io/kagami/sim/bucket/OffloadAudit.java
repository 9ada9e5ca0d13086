package io.kagami.sim.bucket;

import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.partition.Replica;
import io.kagami.log.PartitionLog;
import io.kagami.mirror.core.Mark;
import io.kagami.sim.runtime.Probe;
import io.kagami.sim.world.Invariant;
import io.kagami.sim.world.Node;
import io.kagami.sim.world.Violation;
import io.kagami.sim.world.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Checks {@link Invariant#OFFLOADED_COPY} for the world's cluster. */
final class OffloadAudit {
    private static final long INTERVAL_MS = 50;

    private final SimBucket bucket;
    private final World world;
    private final Consumer<OffloadFact> facts;
    /** The offloaded chunks of each head. */
    private final Map<PartitionId, List<ChunkRef>> chunks = new HashMap<>();

    private ClusterImage image;

    OffloadAudit(SimBucket bucket, Consumer<OffloadFact> facts) {
        this.bucket = bucket;
        this.world = bucket.world;
        this.facts = facts;
        world.onImage(this::onImage);
        world.scheduler()
                .hooks()
                .watch(
                        Probe.LOG_RESTART,
                        (log, none) -> reached(
                                OffloadFact.REBUILT_REPLICA,
                                !((PartitionLog) log).view().evicted().isEmpty()
                                        && world.nodes().stream()
                                                .anyMatch(node -> node.process()
                                                        == world.scheduler().process())));
        tick();
    }

    /** The topics that have offloaded records. */
    List<TopicImage> offloaded() {
        return image.bucket().heads().entrySet().stream()
                .filter(head -> head.getValue().isOffloaded())
                .flatMap(head -> image.topic(head.getKey().topicId()).stream())
                .toList();
    }

    private void onImage(ClusterImage next) {
        ClusterImage before = Objects.requireNonNullElse(image, next);
        if (next.index() < before.index()) {
            return;
        }
        image = next;
        chunks.keySet().retainAll(next.bucket().heads().keySet());
        next.bucket().heads().forEach((id, head) -> {
            BucketHead old = before.bucket().head(id);
            if (!head.equals(old)) {
                chunks.remove(id);
            }
            if (old.isOffloaded()) {
                count(old, head);
                count(
                        before.topic(id.topicId()).orElseThrow(),
                        next.topic(id.topicId()).orElseThrow());
            }
        });
    }

    private void count(BucketHead old, BucketHead head) {
        boolean truncated = head.endOffset() < old.offloadedEnd();
        reached(OffloadFact.TRUNCATION, truncated);
        reached(OffloadFact.DELETION, head.startOffset() > old.startOffset());
        reached(OffloadFact.DOWNLOAD, !head.isOffloaded() && !truncated && head.startOffset() == old.startOffset());
    }

    private void count(TopicImage old, TopicImage topic) {
        reached(OffloadFact.PUSH, old.push() == null && topic.push() != null);
        reached(
                OffloadFact.HANDOVER,
                !old.permits().contains(Mark.HANDOVER) && topic.permits().contains(Mark.HANDOVER));
    }

    private void reached(OffloadFact fact, boolean holds) {
        if (holds) {
            facts.accept(fact);
        }
    }

    private void tick() {
        for (Node node : world.nodes()) {
            if (node.ready() && image != null && node.partitions().image().index() == image.index()) {
                node.partitions().replicas().forEach(replica -> check(node, replica));
            }
        }
        world.scheduler().after(INTERVAL_MS, this::tick);
    }

    /** A replica outside the ISR may have an outdated log. */
    private void check(Node node, Replica replica) {
        if (!replica.readable() || replica.view().evicted().isEmpty() || !replica.settled()) {
            return;
        }
        PartitionImage partition = image.topic(replica.topicId())
                .map(topic -> topic.partition(replica.partition()))
                .orElse(null);
        BucketHead head = image.bucket().head(replica.id());
        long localStart = replica.view().localStartOffset();
        if (!replica.role().image().equals(partition)
                || !partition.isr().contains(node.id())
                || localStart <= head.startOffset()) {
            return;
        }
        facts.accept(OffloadFact.EVICTION);
        Supplier<String> found =
                () -> replica.topic() + "-" + replica.partition() + " begins at " + localStart + " on " + node;
        Violation.require(
                localStart <= head.offloadedEnd(), Invariant.OFFLOADED_COPY, () -> found.get() + ", but has " + head);
        for (ChunkRef chunk : chunks.computeIfAbsent(
                replica.id(), id -> world.evicted(node, replica).chunks())) {
            Violation.require(
                    chunk.startOffset() >= localStart
                            || bucket.isIntact(chunk.object().key().path()),
                    Invariant.OFFLOADED_COPY,
                    () -> found.get() + ", but the bucket lacks " + chunk);
        }
    }
}
