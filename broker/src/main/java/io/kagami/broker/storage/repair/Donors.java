package io.kagami.broker.storage.repair;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.PartitionImage;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Replica;
import io.kagami.log.Removals;
import io.kagami.log.core.Removal.Reason;
import io.kagami.log.repair.Donor;
import io.kagami.log.repair.Donor.Chunk;
import io.kagami.log.repair.Donor.Unavailable;
import io.kagami.mirror.core.Lifecycle;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.SourceLoss;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.runtime.Inspections;
import io.kagami.mirror.source.RangeReader;
import io.kagami.protocol.Causes;
import io.kagami.protocol.platform.Platform;
import io.kagami.protocol.platform.Tasks;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.protocol.Errors;

/** The other copies of this broker's replicas, during one round of repairs. A copy that has timed out is not asked again. Not thread-safe. */
final class Donors {
    private static final long TIMEOUT_MS = 10_000;
    private static final long ELECTION_PAUSE_MS = 100;
    private static final int ATTEMPTS = 20;
    private static final long CATCH_UP_MS = 5_000;
    private static final long CATCH_UP_PAUSE_MS = 20;

    /** A source does not tell what its compaction has removed. */
    private static final Removals UNKNOWN_REMOVALS = new Removals(Long.MAX_VALUE, 0);

    private final Cluster cluster;
    private final NodeCalls calls;
    private final Inspections sources;
    private final MirrorStates states;
    private final Optional<BackupCopy> backup;
    private final Map<Replica, Donor> askedBackups = new HashMap<>();
    private final Map<String, Unavailable> silent = new HashMap<>();

    private final Map<Replica, Source> askedSources = new HashMap<>();
    private final Set<Replica> incomplete = new HashSet<>();

    private boolean onlyLocal;

    private record Fetched(Chunk chunk, int throttleMs) {}

    Donors(Cluster cluster, NodeCalls calls, Inspections sources, MirrorStates states, Optional<BackupCopy> backup) {
        this.cluster = cluster;
        this.calls = calls;
        this.sources = sources;
        this.states = states;
        this.backup = backup;
    }

    /** For a repair of the bucket, which no replica may answer from there. */
    Donors onlyLocal() {
        onlyLocal = true;
        return this;
    }

    /** The in-sync replicas, the other replicas, the bucket, and the source. */
    List<Donor> of(Replica replica) {
        PartitionImage partition = replica.role().image();
        List<Donor> donors = new ArrayList<>();
        partition.replicas().stream()
                .filter(node -> node != cluster.nodeId() && !abandons(replica, node))
                .sorted(Comparator.comparing(node -> !partition.isr().contains(node)))
                .forEach(node -> donors.add(new Peer(replica, node)));
        // A replica that may have diverged takes its leader's records instead.
        backup.filter(any -> isInSync(replica))
                .ifPresent(copy -> donors.add(askedBackups.computeIfAbsent(
                        replica, any -> new BackupDonor(cluster, copy, replica, () -> incomplete.add(replica)))));
        cluster.image()
                .topic(replica.topicId())
                .filter(topic -> topic.mirror() != null)
                .ifPresent(topic -> donors.add(askedSources.computeIfAbsent(replica, any -> source(replica, topic))));
        donors.add((from, to) -> {
            // Outside the ISR, the range may be one that the next fetch truncates, and whose loss must not be reported.
            if (!isInSync(replica)) {
                throw new Unavailable("this replica is not in sync");
            }
            return Chunk.NONE;
        });
        return donors;
    }

    /** Whether a copy that may have the replica's lost ranges was left out for now. */
    boolean omittedAny(Replica replica) {
        return incomplete.contains(replica);
    }

    /** Followers cannot fetch a pending range, so a reassignment or a forced stop would otherwise wait for a node that is down. */
    private boolean abandons(Replica replica, int node) {
        ClusterImage image = cluster.image();
        PartitionImage partition = replica.role().image();
        boolean abandoned = !image.brokers().isActive(node)
                && (partition.removing().contains(node)
                        || image.topic(replica.topicId())
                                .filter(topic -> partition.isr().size()
                                        < image.policy(topic).minIsr(partition))
                                .filter(topic -> isForcedToStop(topic, image))
                                .isPresent());
        if (abandoned) {
            incomplete.add(replica);
        }
        return abandoned;
    }

    /** A repeated stop writes no new desired state, so only its operation has the permit. */
    private static boolean isForcedToStop(TopicImage topic, ClusterImage image) {
        return topic.stopping()
                && (topic.role().lastStop().forced()
                        || image.operations().of(topic.mirror()).stream()
                                .anyMatch(each ->
                                        !each.hasEnded() && each.request().forcesStopOf(topic.name())));
    }

    /** A truncation salvages what it removes, so the repair of a log that awaits one must not wait for the source. */
    private Source source(Replica replica, TopicImage topic) {
        if (!topic.mirrored()) {
            return new Source(replica, topic, true, Optional.empty());
        }
        String name = "the state of mirror " + topic.mirror();
        try {
            requireResponsive(name);
            Optional<PartitionState> stored = Tasks.orTimeout(
                            states.read(replica.id()).copy(), TIMEOUT_MS)
                    .join();
            // A lost source topic will never supply a range, and consumers could not read past one that waits for it.
            boolean unaligned = stored.filter(state -> Lifecycle.mayHaveForeignRecords(state)
                            || SourceLoss.of(state).isPresent())
                    .isPresent();
            if (unaligned) {
                incomplete.add(replica);
            }
            return new Source(replica, topic, unaligned, Optional.empty());
        } catch (Unavailable e) {
            return new Source(replica, topic, false, Optional.of(e));
        } catch (CompletionException e) {
            return new Source(replica, topic, false, Optional.of(unavailable(name, Causes.of(e))));
        }
    }

    private boolean isInSync(Replica replica) {
        PartitionImage partition = replica.role().image();
        return partition.ledBy(cluster.nodeId()) || partition.isr().contains(cluster.nodeId());
    }

    private Chunk readReplica(Replica replica, int node, long from, long to) throws Unavailable {
        String name = "node " + node;
        requireResponsive(name);
        if (!cluster.image().brokers().isActive(node)) {
            throw new Unavailable(name + " has a replica, but is not running");
        }
        for (int attempt = 1; ; attempt++) {
            RepairCalls.Range range = new RepairCalls.Range(
                    replica.topic(), replica.topicId(), replica.partition(), replica.leaderEpoch(), from, to);
            try {
                LocalDonor.requireSettled(replica, range);
                RepairCalls peer = calls.on(node, RepairCalls.class, "", TIMEOUT_MS);
                Chunk chunk = (onlyLocal ? peer.readLocal(range) : peer.read(range))
                        .toCompletableFuture()
                        .join();
                if (node == replica.role().image().leader() && chunk.startOffset() > from) {
                    throw new Unavailable("this replica has not followed its leader's deletion or truncation yet");
                }
                return limited(chunk, replica);
            } catch (Refused | CompletionException e) {
                if (attempt == ATTEMPTS || Refused.codeOf(Causes.of(e)) != Errors.FENCED_LEADER_EPOCH.code()) {
                    throw unavailable(name, Causes.of(e));
                }
                pause(ELECTION_PAUSE_MS);
            }
        }
    }

    /** A log that may have diverged must not learn other epochs, because they would hide that from its leader. */
    private Chunk limited(Chunk chunk, Replica replica) {
        return isInSync(replica)
                ? chunk
                : new Chunk(chunk.startOffset(), chunk.batches(), chunk.endOffset(), 0, chunk.removals());
    }

    private final class Peer implements Donor {
        private final Replica replica;
        private final int node;

        Peer(Replica replica, int node) {
            this.replica = replica;
            this.node = node;
        }

        @Override
        public Chunk read(long from, long to) throws Unavailable {
            return readReplica(replica, node, from, to);
        }

        /** Replicas compact only committed records. A replica that lacks some will fetch them, so nothing is given up meanwhile. */
        @Override
        public boolean mayAdoptCompaction(Chunk chunk, long logEndOffset) throws Unavailable {
            if (logEndOffset < (isInSync(replica) ? chunk.committedEnd() : chunk.endOffset())) {
                throw new Unavailable("this replica has not caught up with node " + node);
            }
            return true;
        }
    }

    private final class Source implements Donor {
        private final Replica replica;
        private final TopicImage topic;
        private final boolean mayHaveDiverged;
        private final Optional<Unavailable> obstacle;
        private final long mirroredEnd;
        private boolean staysAhead;

        Source(Replica replica, TopicImage topic, boolean mayHaveDiverged, Optional<Unavailable> obstacle) {
            this.replica = replica;
            this.topic = topic;
            this.mayHaveDiverged = mayHaveDiverged;
            this.obstacle = obstacle;
            this.mirroredEnd = replica.highWatermark();
        }

        /** A source that ends below this log was truncated, and may have lost the records for which it removed older ones. */
        @Override
        public boolean mayAdoptCompaction(Chunk chunk, long logEndOffset) {
            return replica.remover().compaction().enabled()
                    && chunk.endOffset() >= mirroredEnd
                    && catchesUp(chunk.endOffset());
        }

        /** The mirror of a busy topic is always a little behind, so it gets some time. */
        private boolean catchesUp(long sourceEnd) {
            for (long waitedMs = 0; !staysAhead && isHeld(sourceEnd); waitedMs += CATCH_UP_PAUSE_MS) {
                staysAhead = waitedMs >= CATCH_UP_MS;
                pause(CATCH_UP_PAUSE_MS);
            }
            return !isHeld(sourceEnd);
        }

        private boolean isHeld(long sourceEnd) {
            return replica.remover().bound(Reason.SOURCE_COMPACTION) < sourceEnd;
        }

        @Override
        public Optional<Audit> audit() {
            return Optional.of(new SourceAudit(
                    replica.remover().compaction(),
                    Platform.current().wallClock().millis()));
        }

        @Override
        public boolean mayHaveDiverged() {
            return mayHaveDiverged;
        }

        @Override
        public Chunk read(long from, long to) throws Unavailable {
            if (obstacle.isPresent()) {
                throw obstacle.get();
            }
            String name = "the source of mirror " + topic.mirror();
            requireResponsive(name);
            try {
                for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                    CompletableFuture<Fetched> read = sources.readSource(
                                    topic.mirror(), topic.name(), replica.partition(), from, LocalDonor.CHUNK_BYTES)
                            .thenApply(Donors::copy)
                            .toCompletableFuture();
                    // The timeout is on a copy, so that a late response is still released.
                    Fetched fetched = Tasks.orTimeout(read.copy(), TIMEOUT_MS).join();
                    if (fetched.throttleMs() == 0) {
                        return limited(fetched.chunk(), replica);
                    }
                    pause(Math.min(fetched.throttleMs(), TIMEOUT_MS));
                }
                throw new Unavailable(name + " throttles its fetches");
            } catch (Refused | CompletionException e) {
                throw unavailable(name, Causes.of(e));
            }
        }

        /** The source's compaction may have replaced records with some that lie beyond the consistent cut. */
        @Override
        public void beforeInexactUse() throws Unavailable {
            MirrorPartition id = new MirrorPartition(topic.mirror(), topic.name(), topic.id(), replica.partition());
            try {
                Tasks.orTimeout(sources.beforeRepair(id).toCompletableFuture().copy(), TIMEOUT_MS)
                        .join();
            } catch (Refused | CompletionException e) {
                throw unavailable("the coordinator of mirror " + topic.mirror(), Causes.of(e));
            }
        }
    }

    private static Fetched copy(RangeReader.Batches response) {
        try (response) {
            ByteBuffer batches = ByteBuffer.allocate(response.batches().remaining())
                    .put(response.batches().duplicate())
                    .flip();
            long end = response.highWatermark();
            return new Fetched(
                    new Chunk(response.startOffset(), batches, end, end, UNKNOWN_REMOVALS), response.throttleMs());
        }
    }

    private void requireResponsive(String name) throws Unavailable {
        if (silent.containsKey(name)) {
            throw silent.get(name);
        }
    }

    private Unavailable unavailable(String name, Throwable cause) {
        if (cause instanceof TimeoutException || Refused.codeOf(cause) == Errors.COORDINATOR_NOT_AVAILABLE.code()) {
            return silent.computeIfAbsent(name, any -> new Unavailable(name + " does not respond"));
        }
        return new Unavailable(name + ": " + cause.getMessage());
    }

    private static void pause(long ms) {
        CompletableFuture<Void> over = new CompletableFuture<>();
        Platform.current().schedule(() -> over.complete(null), ms);
        over.join();
    }
}
