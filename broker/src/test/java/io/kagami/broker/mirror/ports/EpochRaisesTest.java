package io.kagami.broker.mirror.ports;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochsRaised;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EpochRaisesTest {
    private static final Uuid ID = new Uuid(7, 8);

    @TempDir
    Path directory;

    private RaftCluster cluster;

    @BeforeEach
    void open() {
        cluster = RaftCluster.start(directory, 1, null, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
    }

    /** The cluster, whose changes of leader epochs begin when {@code gate} completes. */
    private Cluster slow(CompletableFuture<Void> gate) {
        return (Cluster) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Cluster.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("propose")) {
                        return gate.thenCompose(open -> cluster.propose((ClusterRecord) arguments[0]));
                    }
                    return method.invoke(cluster, arguments);
                });
    }

    @Test
    void raisesThatGatherBecomeFewChanges() {
        get(cluster.createTopic(
                "t", ID, Collections.nCopies(9000, 10), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1)));
        long index = cluster.image().index();
        CompletableFuture<Void> gate = new CompletableFuture<>();
        EpochRaises raises = new EpochRaises(slow(gate));
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (int p = 0; p < 9000; p++) {
            all.add(raises.raise(ID, p, 20 + p % 3).toCompletableFuture());
        }
        CompletableFuture<Void> gone = raises.raise(new Uuid(9, 9), 0, 3).toCompletableFuture();
        gate.complete(null);
        all.forEach(EpochRaisesTest::get);
        assertThat(gone).failsWithin(Duration.ofSeconds(30));
        assertThat(cluster.image().topics().get("t").leaderEpochs()).allMatch(epoch -> epoch >= 20);
        // the first alone, then as many as one change takes, then the rest
        assertThat(cluster.image().index() - index).isEqualTo(3);
        long after = cluster.image().index();
        get(raises.raise(ID, 5, 11)); // it is that already
        assertThat(cluster.image().index()).isEqualTo(after);
        get(cluster.propose(new LeaderEpochsRaised(List.of(new LeaderEpochRaised(ID, 0, 99)))));
        assertThat(cluster.image().topics().get("t").leaderEpochs().get(0)).isEqualTo(99);
    }
}
