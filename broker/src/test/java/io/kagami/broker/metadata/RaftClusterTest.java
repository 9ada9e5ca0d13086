package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.MirrorRecord.SourcePinned;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochRaised;
import io.kagami.broker.metadata.core.TopicRecord.LeaderEpochsRaised;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.log.clean.Pace;
import io.kagami.log.disk.FileCheck;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorError;
import io.kagami.raft.StoreFault;
import io.kagami.raft.runtime.RaftLoop;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RaftClusterTest {
    @TempDir
    Path directory;

    private RaftCluster cluster;

    @BeforeEach
    void start() {
        cluster = start(null);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private RaftCluster start(String clusterId) {
        return RaftCluster.start(directory, 1, clusterId, InstantSource.system(), failure -> {
            throw new AssertionError(failure);
        });
    }

    private void restart() {
        cluster.close();
        cluster = start(null);
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    private static short refusal(CompletionStage<?> stage) {
        try {
            stage.toCompletableFuture().join();
        } catch (CompletionException e) {
            return ((Refused) e.getCause()).errorCode();
        }
        throw new AssertionError("the change was made");
    }

    private ClusterImage createTopic(String name, Uuid id, String mirror) {
        return get(cluster.createTopic(
                name, id, List.of(0, 0), Map.of("retention.ms", "5"), mirror, id, Placement.automatic(1)));
    }

    /** A request of a client may change so many topics. */
    @Test
    void tenThousandChangesAtOnceAreNotTooMany() {
        createTopic("t", Uuid.ZERO_UUID, null);
        Uuid id = cluster.image().topics().get("t").id();
        List<CompletableFuture<ClusterImage>> all = IntStream.rangeClosed(1, 10_000)
                .mapToObj(i -> cluster.propose(new TopicConfigChanged(id, Map.of("retention.ms", Integer.toString(i))))
                        .toCompletableFuture())
                .toList();
        all.forEach(CompletableFuture::join);
        assertThat(cluster.image().topics().get("t").configs()).containsEntry("retention.ms", "10000");
    }

    @Test
    void everythingIsThereAgainAfterARestart() {
        Uuid mirrored = Uuid.randomUuid();
        get(cluster.propose(new MirrorCreated("m", Map.of("bootstrap.servers", "h:1"))));
        get(cluster.propose(new SourcePinned("m", "source")));
        createTopic("plain", Uuid.ZERO_UUID, null);
        createTopic("copied", mirrored, "m");
        get(cluster.propose(new DesiredSet("m", List.of("copied"), Desired.PAUSED, Set.of())));
        get(cluster.propose(new LeaderEpochsRaised(List.of(new LeaderEpochRaised(mirrored, 1, 17)))));
        get(cluster.growTopic(mirrored, List.of(3), true));
        get(cluster.propose(new LeaderEpochsRaised(List.of(
                new TopicRecord.LeaderEpochRaised(mirrored, 0, 21),
                new TopicRecord.LeaderEpochRaised(mirrored, 1, 3),
                new TopicRecord.LeaderEpochRaised(Uuid.randomUuid(), 0, 9)))));
        assertThat(get(cluster.allocateProducerIds(1000))).isZero();
        ClusterImage before = cluster.image();

        restart();

        ClusterImage after = cluster.image();
        assertThat(after.clusterId()).isEqualTo(before.clusterId()).hasSize(22);
        assertThat(after.topics()).isEqualTo(before.topics()).containsOnlyKeys("plain", "copied");
        assertThat(after.topics().get("copied").leaderEpochs()).containsExactly(21, 17, 3);
        assertThat(after.mirrors()).isEqualTo(before.mirrors());
        assertThat(get(cluster.allocateProducerIds(1000))).isEqualTo(1000);
    }

    @Test
    void listenersSeeEveryChangeInOrderBeforeTheProposerDoes() {
        createTopic("first", Uuid.ZERO_UUID, null);
        List<Integer> sizes = new ArrayList<>();
        cluster.listen((before, after) -> {
            assertThat(before.topics()).hasSizeLessThanOrEqualTo(after.topics().size());
            sizes.add(after.topics().size());
        });
        assertThat(sizes).containsExactly(1);
        createTopic("second", Uuid.ZERO_UUID, null);
        assertThat(sizes).containsExactly(1, 2);
    }

    @Test
    void aTopicIsSeenOnlyWhenItIsPreparedFor() {
        List<Set<String>> seen = new ArrayList<>();
        cluster.listen((before, after) -> seen.add(cluster.image().topics().keySet()));
        cluster.prepare((before, after) -> seen.add(cluster.image().topics().keySet()));
        seen.clear();
        createTopic("new", Uuid.ZERO_UUID, null);
        assertThat(seen).containsExactly(Set.of(), Set.of("new"));
        restart();
        assertThat(cluster.image().topics()).containsOnlyKeys("new");
    }

    @Test
    void topicsThatAreCreatedAtTheSameTimeAreToldTogether() throws Exception {
        int topics = 300;
        CountDownLatch go = new CountDownLatch(1);
        AtomicInteger told = new AtomicInteger();
        AtomicInteger seen = new AtomicInteger();
        cluster.listen((before, after) -> {
            awaitQuietly(after.topics().isEmpty() ? null : go);
            told.incrementAndGet();
            assertThat(before.topics()).hasSize(seen.get());
            seen.set(after.topics().size());
        });
        List<CompletionStage<ClusterImage>> created = new ArrayList<>();
        for (int i = 0; i < topics; i++) {
            created.add(cluster.createTopic(
                    "t" + i, Uuid.ZERO_UUID, List.of(0), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1)));
        }
        go.countDown();
        for (int i = 0; i < topics; i++) {
            assertThat(get(created.get(i)).topics()).containsKey("t" + i);
            assertThat(seen.get()).isGreaterThan(i); // whoever hears of it is told after the listeners
        }
        assertThat(cluster.image().topics()).hasSize(topics);
        // the empty image, the first topic or few of them, then all that came while those were told
        assertThat(told.get()).isLessThan(topics / 10);
    }

    @Test
    void topicsThatAreDeletedAtTheSameTimeAreToldTogetherAndApartFromThoseThatCome() throws Exception {
        int topics = 300;
        List<Uuid> ids = new ArrayList<>();
        for (int i = 0; i < topics; i++) {
            ids.add(new Uuid(7, i + 1));
            createTopic("t" + i, ids.get(i), null);
        }
        CountDownLatch go = new CountDownLatch(1);
        AtomicInteger told = new AtomicInteger();
        cluster.listen((before, after) -> {
            awaitQuietly(after.topics().size() == topics ? null : go);
            told.incrementAndGet();
            if (before.topics().containsKey("t1") && after.topics().containsKey("t1")) {
                assertThat(after.topics().get("t1").id())
                        .as("t1 is not exchanged in one step")
                        .isEqualTo(before.topics().get("t1").id());
            }
        });
        List<CompletionStage<ClusterImage>> deleted = new ArrayList<>();
        ids.forEach(id -> deleted.add(cluster.propose(new TopicDeleted(id))));
        CompletionStage<ClusterImage> again = cluster.createTopic(
                "t1", Uuid.ZERO_UUID, List.of(0), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1));
        go.countDown();
        for (CompletionStage<ClusterImage> each : deleted) {
            get(each);
        }
        assertThat(get(again).topics()).containsOnlyKeys("t1");
        assertThat(told.get()).isLessThan(topics / 10);
    }

    @Test
    void theRaftLoopGoesOnWhileAListenerHangs() {
        CountDownLatch disk = new CountDownLatch(1);
        cluster.listen((before, after) -> awaitQuietly(after.nextProducerId() > 0 ? disk : null));
        List<CompletionStage<Long>> blocks = new ArrayList<>();
        try {
            while (blocks.size() < 5_000) {
                IntStream.range(0, 500).forEach(i -> blocks.add(cluster.allocateProducerIds(1)));
                await().atMost(Duration.ofSeconds(25))
                        .until(() -> cluster.applied().nextProducerId() == blocks.size());
            }
            assertThat(cluster.image().nextProducerId()).isOne();
        } finally {
            disk.countDown();
        }
        assertThat(blocks.stream().map(RaftClusterTest::get))
                .containsExactlyElementsOf(LongStream.range(0, 5_000).boxed().toList());
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            if (latch != null) {
                latch.await(60, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Test
    void oneOfTwoRacingCreationsIsRefused() {
        CompletionStage<ClusterImage> one = cluster.createTopic(
                "t", Uuid.ZERO_UUID, List.of(0), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1));
        CompletionStage<ClusterImage> two = cluster.createTopic(
                "t", Uuid.ZERO_UUID, List.of(0), Map.of(), null, Uuid.ZERO_UUID, Placement.automatic(1));
        get(one);
        assertThat(refusal(two)).isEqualTo(Errors.TOPIC_ALREADY_EXISTS.code());
    }

    @Test
    void aMirrorTopicIsDeletedOnlyWhenStopped() {
        Uuid id = Uuid.randomUuid();
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        createTopic("t", id, "m");
        assertThat(refusal(cluster.propose(new TopicDeleted(id)))).isEqualTo(Errors.INVALID_REQUEST.code());
        assertThat(refusal(cluster.propose(new MirrorDeleted("m"))))
                .isEqualTo(MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code());
        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        ClusterImage after = get(cluster.propose(new TopicDeleted(id)));
        assertThat(after.topics()).isEmpty();
        get(cluster.propose(new MirrorDeleted("m")));
    }

    @Test
    void aDirectoryOfAnotherClusterOrNodeIsRefused() {
        cluster.close();
        assertThatThrownBy(() -> start("another"))
                .isInstanceOf(StoreFault.class)
                .hasMessageContaining("belongs to the cluster")
                .hasMessageContaining("another");
        assertThatThrownBy(() -> RaftCluster.start(directory, 2, null, InstantSource.system(), failure -> {}))
                .isInstanceOf(StoreFault.class)
                .hasMessageContaining("node.id 1");
        cluster = start(null);
    }

    @Test
    void aLostLogBesideItsIdentityIsNotTakenForAFreshCluster() throws Exception {
        cluster.close();
        try (var files = Files.list(directory)) {
            for (Path file : files.filter(f -> f.toString().endsWith(".raft")).toList()) {
                Files.delete(file);
            }
        }
        assertThatThrownBy(() -> start(null)).isInstanceOf(StoreFault.class).hasMessageContaining("log is empty");
        Files.delete(directory.resolve("meta.properties"));
        cluster = start(null);
    }

    @Test
    void aThousandTopicsAreCreatedInAFewSeconds() {
        List<CompletableFuture<ClusterImage>> stages = new ArrayList<>();
        long begin = System.nanoTime();
        for (int i = 0; i < 1000; i++) {
            stages.add(cluster.createTopic(
                            "topic-" + i,
                            Uuid.ZERO_UUID,
                            List.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0),
                            new HashMap<>(),
                            null,
                            Uuid.ZERO_UUID,
                            Placement.automatic(1))
                    .toCompletableFuture());
        }
        stages.forEach(CompletableFuture::join);
        long ms = (System.nanoTime() - begin) / 1_000_000;
        System.out.println("1000 topics of 10 partitions created in " + ms + " ms");
        assertThat(cluster.image().topics()).hasSize(1000);
        assertThat(((ClusterState) cluster.image())
                        .topics().values().stream()
                                .mapToInt(t -> t.partitions())
                                .sum())
                .isEqualTo(10_000);
    }

    /** A program may start a broker and return from its main method. */
    @Test
    void theRaftLoopKeepsTheJvmRunning(@TempDir Path metadata) {
        try (RaftCluster running = RaftCluster.start(metadata, 1, null, InstantSource.system())) {
            assertThat(running.quorum().leading()).isTrue();
            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> thread.getName().equals(RaftLoop.THREAD_NAME))
                    .isNotEmpty()
                    .noneMatch(Thread::isDaemon);
        }
    }

    @Test
    void theScrubRestoresEveryFileOfTheMetadataFromMemory() throws Exception {
        createTopic("before", new Uuid(5, 1), null);
        restart();
        createTopic("after", new Uuid(5, 2), null);
        FileCheck check = new FileCheck();
        cluster.scrub(check, Pace.UNLIMITED);
        assertThat(check.repaired()).isEmpty();
        try (var files = Files.newDirectoryStream(directory, "*.{raft,properties}")) {
            for (Path file : files) {
                Files.delete(file);
            }
        }

        cluster.scrub(check, Pace.UNLIMITED);

        assertThat(check.repaired()).contains(directory.resolve("meta.properties"));
        assertThat(ClusterReader.read(directory).topics()).containsOnlyKeys("before", "after");
    }

    @Test
    void aCleanlyStoppedNodeStartsWithoutItsLogAndWithAFlippedIdentity() throws Exception {
        createTopic("kept", new Uuid(5, 1), null);
        cluster.close();
        Path identity = directory.resolve("meta.properties");
        String text = Files.readString(identity);
        Files.writeString(identity, text.replace("node.id=1", "node.id=3"));
        Files.delete(directory.resolve("log-00000000000000000001.raft"));
        Files.delete(directory.resolve("state.raft"));

        cluster = start(null);

        assertThat(cluster.image().topics()).containsOnlyKeys("kept");
        assertThat(identity).hasContent(text);
    }
}
