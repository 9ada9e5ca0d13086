package io.kagami.broker.partition;

import static io.kagami.broker.Fakes.overriding;
import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.offload.OffloadLoop;
import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.log.LogOptions;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An {@link OffloadLoop} looks once at a follower whose local retention has expired below offset 4. */
class EvictionBoundsTest {
    private static final String URL = "file:/bucket";
    private static final LogOptions OFFLOADING =
            HostedReplica.PLAIN.with(new LogOptions.Tiering(LogOptions.Tiering.Mode.ON, 1, -1));

    /** What happens to the partition, and has yet to reach the replica. */
    enum Change {
        NONE,
        NEW_EPOCH,
        LICENCE_ENDS
    }

    @TempDir
    Path directory;

    private static ClusterImage withBucket(ClusterImage image, long offloadedEnd) {
        ChunkRef chunk = new ChunkRef(new ObjectRef(new ObjectKey("p", 1, 1), 1, 1), 0, 6, 0);
        BucketHead head = new BucketHead(
                1,
                1,
                0,
                6,
                new ChunkList(List.of(), List.of(chunk)),
                Optional.empty(),
                0,
                BucketHead.Facts.NONE,
                offloadedEnd);
        BucketState bucket = new BucketState(
                new BucketState.Target(URL, "p", 0, List.of()),
                new BucketState.Progress(2, 1, BucketState.Outcome.COMPLETE, 0, List.of(), 2, 0),
                0,
                Map.of(PARTITION, head),
                List.of(),
                Optional.empty(),
                true);
        return overriding(ClusterImage.class, image, Map.of("bucket", bucket));
    }

    @SuppressWarnings("unchecked")
    private static Cluster node(Supplier<ClusterImage> image) {
        return (Cluster) Proxy.newProxyInstance(
                Cluster.class.getClassLoader(),
                new Class<?>[] {Cluster.class},
                (self, method, arguments) -> switch (method.getName()) {
                    case "image" -> image.get();
                    case "nodeId" -> 1;
                    case "listen" -> {
                        ((BiConsumer<ClusterImage, ClusterImage>) arguments[0]).accept(image.get(), image.get());
                        yield null;
                    }
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    @ParameterizedTest
    @CsvSource({
        // The high watermark, the offloaded end, the change, whether it follows the plan, and the new local start.
        "6, 6, NONE,         false, 4",
        "2, 6, NONE,         false, 2",
        "6, 2, NONE,         false, 2",
        "6, 6, NEW_EPOCH,    false, 0",
        "6, 6, NEW_EPOCH,    true,  0",
        "6, 6, LICENCE_ENDS, false, 0",
        "6, 6, LICENCE_ENDS, true,  0"
    })
    void onlyWhatIsAgreedAndOffloadedIsEvicted(
            long highWatermark, long offloadedEnd, Change change, boolean afterPlan, long localStart) {
        try (HostedReplica replica = new HostedReplica(directory, OFFLOADING, null, 2, 1)) {
            get(replica.partition.replicate(replica.response(ByteBuffer.allocate(0), highWatermark, 0)));
            ClusterImage before = withBucket(replica.cluster.state(), offloadedEnd);
            if (change == Change.NEW_EPOCH) {
                assertThat(replica.cluster.apply(new TopicRecord.LeaderEpochRaised(PARTITION.topicId(), 0, 1)))
                        .isEmpty();
            }
            ClusterImage after = withBucket(replica.cluster.state(), change == Change.LICENCE_ENDS ? 0 : offloadedEnd);
            Thread evicting = get(CompletableFuture.supplyAsync(Thread::currentThread, replica.partition.loop()));
            Cluster node = node(() -> afterPlan && !Thread.currentThread().equals(evicting) ? before : after);
            CompletableFuture<Long> passed = new CompletableFuture<>();

            try (var _ = new OffloadLoop(
                    URL,
                    node,
                    replica.table,
                    new NodeCalls(node, new NoPeers()),
                    null,
                    passed::complete,
                    InstantSource.fixed(Instant.ofEpochSecond(1_000)))) {
                get(passed);
            }

            replica.run(log -> assertThat(log.view().localStartOffset()).isEqualTo(localStart));
        }
    }
}
