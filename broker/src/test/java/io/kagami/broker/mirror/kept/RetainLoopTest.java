package io.kagami.broker.mirror.kept;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.Stages.errorOf;
import static io.kagami.broker.Stages.get;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.metadata.Cluster;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.metadata.core.Uuids;
import io.kagami.broker.mirror.shard.ShardContext;
import io.kagami.broker.network.peer.NoPeers;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogOptions;
import io.kagami.log.RetainedSegments;
import io.kagami.log.disk.FileDisk;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.protocol.status.KeptItem.Cause;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 has the handed-over offsets in two files of an earlier release, which meet at offset 100. */
class RetainLoopTest extends HandoverFixture {
    private static final MirrorPartition ORIGIN = new MirrorPartition("m", "t", ID, 0);

    /** A sweep and what follows from it are fewer tasks of the loop's thread than this. */
    private static final int TASKS = 5;

    @TempDir
    Path directory;

    private final Map<String, Object> replica = new HashMap<>(Map.of(
            "mode", Partition.Mode.MIRRORED, "highWatermark", 200L, "force", completedFuture(null), "settled", true));
    private final List<ClusterRecord> imports = new CopyOnWriteArrayList<>();

    /** The import of a range never ends. */
    @SuppressWarnings("unchecked")
    private Object node(String method, Object[] arguments) {
        return switch (method) {
            case "image" -> cluster.state();
            case "nodeId" -> LEADER;
            case "listen" -> null;
            case "createTopic" -> {
                imports.add(new TopicRecord.TopicCreated(
                        (String) arguments[0],
                        (Uuid) arguments[1],
                        List.of(0),
                        (Map<String, String>) arguments[3],
                        null,
                        Uuid.ZERO_UUID));
                yield new CompletableFuture<>();
            }
            default -> throw new UnsupportedOperationException(method);
        };
    }

    private RetainLoop loop(RetainedSegments files) {
        Cluster node = (Cluster) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Cluster.class},
                (self, method, arguments) -> node(method.getName(), arguments));
        Optional<Partition> log = Optional.of(fake(Partition.class, replica));
        NodeCalls calls = new NodeCalls(node, new NoPeers());
        return new RetainLoop(
                new ShardContext(
                        node,
                        fake(Partitions.class, Map.of("replica", log, "get", log)),
                        calls,
                        InstantSource.system(),
                        Runnable::run),
                files,
                new RangeWriter(
                        node,
                        new KeptStore(node, calls, Optional.empty()),
                        Optional.empty(),
                        InstantSource.system(),
                        Runnable::run),
                () -> {});
    }

    /** Returns the number of files that remain. */
    private long sweep(Uuid topicId, long owner) throws IOException {
        Path files = Files.createDirectory(directory.resolve("handover"));
        for (String offsets : List.of("40-100", "100-200")) {
            Files.createFile(files.resolve(Uuids.toJava(topicId) + "-0-" + owner + "-" + offsets + "-0.batches"));
        }
        try (LogDirectories logs = LogDirectories.open(
                        new FileDisk(), List.of(directory), name -> LogOptions.DEFAULT, InstantSource.system(), 1);
                RetainLoop loop = loop(logs.newRetainedSegments())) {
            loop.start();
            for (int i = 0; i < TASKS; i++) {
                get(loop.read(ORIGIN, 0, 0));
            }
        }
        try (Stream<Path> remaining = Files.list(files)) {
            return remaining.count();
        }
    }

    private long sweep() throws IOException {
        return sweep(ID, range.purpose().owner());
    }

    @Test
    void aRunningPushKeepsItsFiles() throws IOException {
        assertThat(sweep()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "1, 2"})
    void theFilesOfAnUnknownTopicStayUntilTheMetadataHasReachedTheirPush(long ahead, int files) throws IOException {
        assertThat(sweep(new Uuid(7, 7), cluster.state().index() + ahead)).isEqualTo(files);
    }

    @ParameterizedTest
    @CsvSource({"0, 2", "1, 0"})
    void onlyTheCurrentStopOfAnUndoKeepsItsFiles(long earlier, int files) throws IOException {
        handOver(false);

        assertThat(sweep(ID, stop(Mark.UNDO) - earlier)).isEqualTo(files);
    }

    @ParameterizedTest
    @CsvSource({
        "nothing,     99,  2",
        "nothing,     100, 1",
        "nothing,     199, 1",
        "nothing,     200, 0",
        "compacted,   199, 2",
        "compacted,   200, 0",
        "untruncated, 200, 2",
        "offline,     200, 2",
        "unflushed,   200, 2"
    })
    void aLaterHolderDeletesOnlyWhatHasReturnedToItsDisk(String obstacle, long highWatermark, int files)
            throws IOException {
        handOver(obstacle.equals("compacted"), List.of(2, LEADER));
        if (!obstacle.equals("untruncated")) {
            truncate();
        }
        replica.put("highWatermark", highWatermark);
        if (obstacle.equals("offline")) {
            replica.put("mode", Partition.Mode.OFFLINE);
        } else if (obstacle.equals("unflushed")) {
            replica.put("force", new CompletableFuture<>());
        }

        assertThat(sweep()).isEqualTo(files);
        assertThat(imports).isEmpty();
    }

    @Test
    void theFirstHolderKeepsItsFilesWhileItImportsThem() throws IOException {
        handOver(false);
        truncate();
        replica.put("highWatermark", 199L);

        assertThat(sweep()).isEqualTo(2);
        imports.forEach(this::apply);
        assertThat(cluster.state().topicIndex().keptRanges())
                .extracting(KeptRange::origin, KeptRange::purpose, KeptRange::fromOffset)
                .containsExactly(tuple(ORIGIN, range.purpose(), 40L));
    }

    @ParameterizedTest
    @CsvSource({"200, 0, 0", "199, 0, 2", "200, 1, 2"})
    void onlyAWholeRangeOfTheSamePushReplacesTheFiles(long toOffset, long laterPush, int files) throws IOException {
        handOver(false);
        store(range(ID, Cause.HANDOVER, range.purpose().owner() + laterPush).upTo(toOffset, range.tally()));

        assertThat(sweep()).isEqualTo(files);
    }

    @ParameterizedTest
    @CsvSource({"99, 2", "100, 1", "200, 0"})
    void whatAFailoverHasNotRestoredBecomesSalvageFiles(long restoredOffset, int salvaged) throws IOException {
        handOver(false);
        truncate();
        apply(new PushRecord.Restored(List.of(new PushRecord.RestoredLog(
                PARTITION, cluster.partition().electedEpoch(), stop(Permit.FORCE), restoredOffset))));

        assertThat(sweep()).isZero();
        try (Stream<Path> all = Files.walk(directory)) {
            assertThat(all.filter(file -> file.toString().endsWith(".batches"))).hasSize(salvaged);
        }
    }

    @ParameterizedTest
    @CsvSource({"MIRRORED, true", "WRITABLE, false"})
    void aLateCallKeepsNothingOfALogThatIsTruncatedOrCopiedBack(Partition.Mode mode, boolean settled) {
        replica.putAll(Map.of("mode", mode, "settled", settled));

        try (RetainLoop loop = loop(null)) {
            assertThat(errorOf(loop.retain(
                            ORIGIN, new RetainedRecords.Range(range.purpose().owner(), 40, 200, false))))
                    .isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
        }
    }
}
