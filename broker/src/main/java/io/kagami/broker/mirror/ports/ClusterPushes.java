package io.kagami.broker.mirror.ports;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.SharedCall;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.TopicChange;
import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.broker.mirror.kept.KeptStore;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.broker.partition.core.Watermarks;
import io.kagami.log.LogView;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.ports.LocalPushes;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.StageChange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.protocol.platform.Platform;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** Pushed topics as the mirror engine sees them. The threads {@code push} end when they are idle. Thread-safe. */
public final class ClusterPushes implements LocalPushes, AutoCloseable {
    private static final int READER_THREADS = 2;
    private static final int BUCKET_THREADS = 8;

    private final Cluster cluster;
    private final Partitions partitions;
    private final RetainedRecords retained;
    private final SharedCall<PushRecord.Report, ClusterImage> reports;
    private final ExecutorService readers = Platform.current().newPool("push", READER_THREADS);
    private final ExecutorService bucketReaders = Platform.current().newPool("mirror-bucket", BUCKET_THREADS);

    public ClusterPushes(Cluster cluster, Partitions partitions, NodeCalls calls, KeptStore kept) {
        this.cluster = cluster;
        this.partitions = partitions;
        this.retained = new ClusterRetainedRecords(cluster, calls, kept);
        this.reports = SharedProposals.of(batch -> cluster.propose(new PushRecord.Progressed(batch)));
    }

    @Override
    public Optional<PushedTopic> find(String topic) {
        return Optional.ofNullable(cluster.image().topics().get(topic))
                .filter(image -> image.push() != null)
                .map(ClusterPushes::pushed);
    }

    @Override
    public List<PushedTopic> of(String mirror) {
        return cluster.image().topics().values().stream()
                .filter(topic -> topic.role().isPushedBy(mirror))
                .map(ClusterPushes::pushed)
                .sorted(Comparator.comparing(PushedTopic::name))
                .toList();
    }

    private static PushedTopic pushed(TopicImage topic) {
        return new PushedTopic(topic.name(), topic.id(), topic.push());
    }

    @Override
    public Supplier<List<String>> changedTopics() {
        AtomicReference<ClusterImage> seen = new AtomicReference<>(ClusterState.EMPTY);
        return () -> {
            ClusterImage after = cluster.image();
            return TopicChange.between(seen.getAndSet(after), after).stream()
                    .flatMap(change -> Stream.of(change.before(), change.after()))
                    .filter(topic -> topic != null && topic.push() != null)
                    .map(TopicImage::name)
                    .distinct()
                    .toList();
        };
    }

    @Override
    public CompletionStage<?> start(int term, Uuid topicId, Push push) {
        return cluster.propose(new PushRecord.Started(topicId, term, push));
    }

    @Override
    public CompletionStage<?> remember(String mirror, int term, Uuid topicId, TargetMemory memory) {
        return cluster.propose(new PushRecord.Remembered(topicId, mirror, term, memory));
    }

    @Override
    public CompletionStage<?> change(String mirror, int term, List<StageChange> changes) {
        return cluster.propose(new PushRecord.StagesChanged(mirror, term, changes));
    }

    @Override
    public CompletionStage<?> finish(PushedTopic topic, List<KeptPrefix> prefixes) {
        return cluster.propose(
                new PushRecord.Finished(topic.topicId(), topic.push().index(), prefixes));
    }

    @Override
    public CompletionStage<Boolean> store(
            MirrorPartition partition, long pushId, int electedEpoch, PushProgress progress) {
        PartitionId id = new PartitionId(partition.topicId(), partition.partition());
        return reports.request(new PushRecord.Report(id, pushId, electedEpoch, progress))
                .thenApply(after -> after.topic(id.topicId())
                        .map(TopicImage::push)
                        .filter(push -> push.id() == pushId
                                && push.partitions().get(id.partition()).equals(progress))
                        .isPresent());
    }

    @Override
    public Optional<LeaderLog> log(MirrorPartition partition) {
        return partitions
                .get(partition.topicId(), partition.partition())
                .filter(local ->
                        local.mode() != Partition.Mode.OFFLINE && local.settled() && local.watermarksAreCurrent())
                .map(local -> {
                    // The limit is read first, because a stop lifts it after it has truncated the log.
                    long limit = local.pushableOffset();
                    LogView view = local.view();
                    Watermarks watermarks = local.watermarks(view);
                    return new LeaderLog(
                            view,
                            watermarks.high(),
                            watermarks.lastStable(),
                            local.leaderEpoch(),
                            Math.min(limit, watermarks.lastStable()),
                            isOfOtherMirror(partition) ? local.sourceRange() : SourceRange.UNKNOWN);
                });
    }

    private boolean isOfOtherMirror(MirrorPartition partition) {
        return cluster.image()
                .topic(partition.topicId())
                .map(TopicImage::mirror)
                .filter(mirror -> !mirror.equals(partition.mirror()))
                .isPresent();
    }

    @Override
    public RetainedRecords retained() {
        return retained;
    }

    @Override
    public Executor readers() {
        return readers;
    }

    @Override
    public Executor bucketReaders() {
        return bucketReaders;
    }

    /** Does not interrupt, because that would close a segment's file. */
    @Override
    public void close() {
        readers.shutdown();
        bucketReaders.shutdown();
    }
}
