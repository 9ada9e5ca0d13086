package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.SharedCall;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.Mirroring;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.ReplicationChange.LogsTruncated;
import io.kagami.broker.metadata.core.ReplicationChange.MirrorsReleased;
import io.kagami.broker.metadata.core.ReplicationChange.Release;
import io.kagami.broker.metadata.core.ReplicationChange.TruncationPoint;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.mirror.ports.LocalCluster.Refused;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.apache.kafka.common.protocol.Errors;

/** The metadata changes with which a leader truncates all replicas of a mirror partition, or makes it writable. Thread-safe. */
public final class MirrorChanges implements AutoCloseable {
    private final Cluster cluster;
    private final InstantSource clock;
    private final Executor later;
    private final SharedCall<TruncationPoint, ClusterImage> truncations;
    private final SharedCall<Release, ClusterImage> releases;
    private volatile boolean closed;

    private record Run(PartitionId id, int electedEpoch, Truncation truncation, CompletableFuture<Void> done) {}

    /** @param later runs a task after a pause */
    public MirrorChanges(Cluster cluster, InstantSource clock, Executor later) {
        this.cluster = cluster;
        this.clock = clock;
        this.later = later;
        this.truncations = SharedProposals.of(points -> cluster.propose(
                new LogsTruncated(cluster.nodeId(), cluster.image().brokers().epoch(cluster.nodeId()), points)));
        this.releases = SharedProposals.of(batch -> cluster.propose(new MirrorsReleased(batch)));
    }

    /**
     * Completes when the truncation is recorded for all replicas and applied here. It fails only when the leadership ends: a proposal with an unknown
     * outcome could otherwise take effect after the next append.
     */
    CompletionStage<Void> truncate(PartitionId id, int electedEpoch, Truncation truncation) {
        Run run = new Run(id, electedEpoch, truncation, new CompletableFuture<>());
        advance(run, false);
        return run.done();
    }

    private void advance(Run run, boolean recorded) {
        ClusterImage image = cluster.image();
        PartitionImage partition = image.partition(run.id()).orElse(null);
        if (closed
                || partition == null
                || partition.electedEpoch() != run.electedEpoch()
                || !partition.mirroring().readOnly()) {
            run.done().completeExceptionally(notLeader());
        } else if (!partition.mirroring().settled(cluster.nodeId())) {
            cluster.published(image.index() + 1).thenRun(() -> advance(run, recorded));
        } else if (recorded) {
            run.done().complete(null);
        } else {
            truncations
                    .request(new TruncationPoint(run.id(), partition.leaderEpoch(), run.truncation(), true))
                    .whenComplete((after, failure) -> {
                        if (failure == null) {
                            advance(run, wasRecorded(after, run.id()));
                        } else {
                            later.execute(() -> advance(run, false));
                        }
                    });
        }
    }

    private boolean wasRecorded(ClusterImage after, PartitionId id) {
        Mirroring.Pending own = after.partition(id)
                .map(partition -> partition.mirroring().pending().get(cluster.nodeId()))
                .orElse(null);
        return own != null && own.index() == after.index();
    }

    /** Makes the partition writable, unless it is already or its topic is mirrored again. */
    public CompletionStage<Void> release(PartitionId id, int electedEpoch) {
        TopicImage topic = cluster.image().topic(id.topicId()).orElse(null);
        if (!awaitsRelease(topic, id)) {
            return CompletableFuture.completedFuture(null);
        }
        return releases.request(new Release(id, electedEpoch, topic.desiredIndex(), clock.millis()))
                .thenAccept(after -> {
                    if (awaitsRelease(after.topic(id.topicId()).orElse(null), id)) {
                        throw notLeader();
                    }
                });
    }

    private static boolean awaitsRelease(TopicImage topic, PartitionId id) {
        return topic != null
                && !topic.mirrored()
                && topic.partition(id.partition()).mirroring().readOnly();
    }

    private static Refused notLeader() {
        return new Refused(Errors.NOT_LEADER_OR_FOLLOWER.code(), "the partition's leader has changed");
    }

    @Override
    public void close() {
        closed = true;
    }
}
