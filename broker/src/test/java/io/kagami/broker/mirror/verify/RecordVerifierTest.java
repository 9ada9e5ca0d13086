package io.kagami.broker.mirror.verify;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.network.rpc.InMemoryNodes;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.Partitions;
import io.kagami.log.FileLogDirectory;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogSlice;
import io.kagami.log.PartitionLog;
import io.kagami.log.RemoteLog;
import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.inspect.core.Suspect;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.runtime.SourceReads;
import io.kagami.mirror.source.RangeReader;
import io.kagami.protocol.Causes;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MissingRecord;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.assertj.core.groups.Tuple;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Node 1 leads. Unless a test says otherwise, the source and three replicas have the keys a to d at the offsets 0 to 3. */
class RecordVerifierTest {
    private static final VerifyMirrorRecordsResponse OF_PUSH =
            VerifyMirrorRecordsResponse.failed(Errors.NETWORK_EXCEPTION.code(), "target");
    private static final MissingRecord LACKING = new MissingRecord(3, 0, 12345);

    private final Map<Integer, List<ByteBuffer>> replicas = new HashMap<>();
    private final List<String> followerCalls = new CopyOnWriteArrayList<>();
    private final AtomicInteger openReads = new AtomicInteger();
    private TestCluster cluster = TestCluster.of(3);
    private List<ByteBuffer> source = log("a b c d");
    private CompletableFuture<Boolean> compacted = completedFuture(false);
    private long sourceStart = -1;
    private int throttleMs;
    private boolean rebuilt;
    private int sourceBatchesMax = 100;
    private List<Integer> skipped = List.of();
    private List<MissingRecord> missing = List.of();
    private int unreadableBroker;

    /** The log start offsets of the replicas that have evicted all their batches. */
    private Map<Integer, Long> evicted = Map.of();

    private InMemoryNodes nodes;
    private RecordVerifier verifier;
    private LogDirectory logs;

    @BeforeEach
    void open(@TempDir Path root) {
        logs = FileLogDirectory.open(root, name -> LogOptions.DEFAULT, InstantSource.system());
        create("m", List.of(List.of(1, 2, 3)));
    }

    @AfterEach
    void close() {
        verifier.close();
        logs.close();
        assertThat(openReads).hasValue(0);
    }

    private void create(String mirror, List<List<Integer>> assignment) {
        assertThat(cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of()))).isEmpty();
        assertThat(cluster.apply(new TopicRecord.TopicCreated(
                        "t", PARTITION.topicId(), List.of(0), Map.of(), mirror, PARTITION.topicId(), assignment)))
                .isEmpty();
        nodes = new InMemoryNodes(cluster);
    }

    /** One word for each offset: a key, {@code key=value}, {@code -} for a gap, {@code begin} for a transactional record, or {@code commit}. */
    private static List<ByteBuffer> log(String words) {
        List<ByteBuffer> batches = new ArrayList<>();
        String[] all = words.split(" ", -1);
        for (int offset = 0; offset < all.length; offset++) {
            BatchBuilder batch = new BatchBuilder(Codec.NONE).baseOffset(offset).leaderEpoch(0);
            byte[] value = all[offset].getBytes(UTF_8);
            switch (all[offset]) {
                case "-" -> {}
                case "commit" -> batches.add(BatchBuilder.endTxnMarker(offset, 1, 0, 7, (short) 0, true, 0));
                case "begin" ->
                    batches.add(batch.producer(7, (short) 0, 0)
                            .transactional()
                            .append(1, value, value)
                            .build());
                default ->
                    batches.add(batch.append(1, Arrays.copyOf(value, 1), value).build());
            }
        }
        return batches;
    }

    private Partitions partitionsOf(int broker) {
        PartitionLog log = logs.create(new LogName("t", broker), new UUID(1, 1), LogOptions.DEFAULT);
        replicas.getOrDefault(broker, source).forEach(batch -> log.appendMirrored(batch.duplicate()));
        if (evicted.containsKey(broker)) {
            log.advanceStart(evicted.get(broker));
            log.rollIfActive(0);
            log.readEvictedFrom(bucketOf(broker));
            log.evictBelow(4);
        }
        Partition replica = fake(
                Partition.class,
                Map.of("topicId", PARTITION.topicId(), "readable", true, "settled", true, "view", log.view()));
        return fake(Partitions.class, Map.of("replica", Optional.of(replica)));
    }

    /** It has the source's batches. */
    private RemoteLog bucketOf(int broker) {
        PartitionLog copy = logs.create(new LogName("bucket", broker), new UUID(2, 2), LogOptions.DEFAULT);
        source.forEach(batch -> copy.appendMirrored(batch.duplicate()));
        return (RemoteLog) Proxy.newProxyInstance(
                RemoteLog.class.getClassLoader(), new Class<?>[] {RemoteLog.class}, (self, read, range) -> {
                    LogSlice slice =
                            copy.view().read((long) range[0], 4, 4096, true).orElseThrow();
                    return Optional.of(Proxy.newProxyInstance(
                            RemoteLog.class.getClassLoader(),
                            new Class<?>[] {RemoteLog.Slice.class},
                            (proxy, method, arguments) -> method.getName().equals("endOffset")
                                    ? (Object) 4L
                                    : method.invoke(slice, arguments)));
                });
    }

    private ReplicaLogs follower(int broker) {
        ReplicaLogs real = new LocalReplicas(partitionsOf(broker), Runnable::run);
        return (ReplicaLogs) Proxy.newProxyInstance(
                ReplicaLogs.class.getClassLoader(), new Class<?>[] {ReplicaLogs.class}, (self, method, arguments) -> {
                    followerCalls.add(method.getName() + " " + broker);
                    if (broker == unreadableBroker && method.getName().equals("digest")) {
                        return completedFuture(new ReplicaLogs.Digest(0, -1, 0, false));
                    }
                    return broker == unreadableBroker && method.getName().equals("read")
                            ? completedFuture(new ReplicaLogs.Batches(0, 4, ByteBuffer.allocate(0), "I/O error"))
                            : method.invoke(real, arguments);
                });
    }

    private final class Source implements SourceReads {
        @Override
        public CompletionStage<RangeReader.Batches> readSource(
                String mirror, String topic, int partition, long offset, int maxBytes) {
            ByteBuffer bytes = ByteBuffer.allocate(4096);
            source.stream()
                    .filter(batch -> BatchHeader.lastOffset(batch, 0) >= offset)
                    .limit(sourceBatchesMax)
                    .forEach(batch -> bytes.put(batch.duplicate()));
            long end = BatchHeader.lastOffset(source.get(source.size() - 1), 0) + 1;
            openReads.incrementAndGet();
            return completedFuture(new RangeReader.Batches(
                    sourceStart, end, bytes.flip(), throttleMs, List.of(), end, rebuilt, openReads::decrementAndGet));
        }

        @Override
        public CompletionStage<Boolean> isCompacted(String mirror, String topic) {
            return compacted;
        }

        @Override
        public CompletionStage<VerifyMirrorRecordsResponse> verifyPushed(
                VerifyMirrorRecordsRequest request, Uuid topicId) {
            return completedFuture(OF_PUSH);
        }
    }

    /** The first call writes the logs. */
    private RecordVerifier verifier() {
        if (verifier == null) {
            for (int broker : List.of(2, 3)) {
                ReplicaLogs follower = follower(broker);
                nodes.calls(broker).serve(ReplicaLogs.class, key -> follower);
            }
            verifier = new RecordVerifier(nodes.cluster(1), partitionsOf(1), nodes.calls(1), new Source());
        }
        return verifier;
    }

    private VerifyMirrorRecordsRequest request(long from, long to, boolean keysOnly, boolean wasCompacted) {
        return new VerifyMirrorRecordsRequest("m", "t", 0, from, to, 4096, skipped, missing, keysOnly, wasCompacted);
    }

    private VerifyMirrorRecordsResponse verify(VerifyMirrorRecordsRequest request) {
        return verifier().verify(request).toCompletableFuture().join();
    }

    private VerifyMirrorRecordsResponse verify(long from, long to) {
        return verify(request(from, to, false, false));
    }

    private void assertRefused(VerifyMirrorRecordsRequest request, short code) {
        assertThatThrownBy(() -> verify(request))
                .extracting(failure -> Refused.codeOf(Causes.of(failure)))
                .isEqualTo(code);
    }

    /** @param findings the broker, whether it differs, and the offset of each */
    private static void assertResult(
            VerifyMirrorRecordsResponse response, long nextOffset, int equalReplicas, Tuple... findings) {
        assertThat(response.findings())
                .extracting(ReplicaFinding::broker, ReplicaFinding::differs, ReplicaFinding::offset)
                .containsExactly(findings);
        assertThat(response.nextOffset()).isEqualTo(nextOffset);
        assertThat(response.equalReplicas()).isEqualTo(equalReplicas);
    }

    private static List<Tuple> suspects(VerifyMirrorRecordsResponse response) {
        return response.missing().stream()
                .filter(MissingRecord::isSuspect)
                .map(Suspect::decode)
                .map(suspect -> tuple(suspect.broker(), suspect.offset()))
                .toList();
    }

    private long sourceBytes() {
        return source.stream().mapToLong(ByteBuffer::remaining).sum();
    }

    @ParameterizedTest
    @CsvSource({"m, other, 0", "other, t, 0", "m, t, -1", "m, t, 1"})
    void aPartitionOutsideTheMirrorIsRefused(String mirror, String topic, int partition) {
        assertRefused(
                new VerifyMirrorRecordsRequest(mirror, topic, partition, 0, 4, 1, skipped, missing, false, false),
                MirrorError.TOPIC_NOT_IN_CLUSTER_MIRROR.code());
    }

    @ParameterizedTest
    @CsvSource({"-1, 4, 1", "4, 4, 1", "0, 4, 0"})
    void anEmptyRangeOrSizeIsRefused(long from, long to, int bytes) {
        assertRefused(
                new VerifyMirrorRecordsRequest("m", "t", 0, from, to, bytes, skipped, missing, false, false),
                Errors.INVALID_REQUEST.code());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void otherBatchesWithTheSameRecordsPassOnlyIfTheSourceRebuildsThem(boolean rebuilds) {
        rebuilt = rebuilds;
        replicas.putAll(Map.of(1, log("a b"), 2, log("a b"), 3, log("a b=other")));
        BatchBuilder merged = new BatchBuilder(Codec.GZIP);
        Stream.of("a", "b").forEach(word -> merged.append(1, word.getBytes(UTF_8), word.getBytes(UTF_8)));
        source = List.of(merged.build());
        if (rebuilds) {
            assertResult(verify(0, 2), 2, 2, tuple(3, true, 1L));
        } else {
            assertThat(verify(0, 2).equalReplicas()).isZero();
        }
    }

    @Test
    void aTransactionThatTheSourceHasEndedWithoutAMarkerDiffers() {
        source = log("a begin b");
        assertResult(verify(0, 3), 3, 0, tuple(1, true, 1L), tuple(2, true, 1L), tuple(3, true, 1L));
    }

    @Test
    void onlyTheLeaderVerifies() {
        cluster.fence(1);
        assertRefused(request(0, 4, false, false), Errors.NOT_LEADER_OR_FOLLOWER.code());
    }

    @Test
    void aPushedPartitionIsComparedByItsPush() {
        cluster = TestCluster.of(3);
        create(null, List.of(List.of(1)));
        PushProgress progress = new PushProgress(
                new PushProgress.Origin(0, 0, 0),
                new PushProgress.Compaction(0, 0, 0),
                4,
                4,
                0,
                PushProgress.NO_OWNER,
                null);
        Push.Target target = new Push.Target(PARTITION.topicId(), 8, 9, 10, new TargetConfigs(Map.of(), Set.of()));
        assertThat(cluster.apply(new PushRecord.Started(
                        PARTITION.topicId(),
                        -1,
                        new Push("m", 0, 0, Push.Stage.PREPARING, false, target, List.of(progress)))))
                .isEmpty();
        assertThat(verify(0, 4)).isSameAs(OF_PUSH);
    }

    @Test
    void anUnassignedPartitionHasOnlyTheLocalReplica() {
        cluster = TestCluster.of(0);
        create("m", List.of());
        assertResult(verify(0, 4), 4, 1);
    }

    @Test
    void followersWithTheLeadersDigestSendNoBatches() {
        VerifyMirrorRecordsResponse response = verify(0, 4);
        assertResult(response, 4, 3);
        assertThat(response.bytes()).isEqualTo(sourceBytes());
        assertThat(response.sourceEndOffset()).isEqualTo(4);
        assertThat(followerCalls).containsExactly("digest 2", "digest 3");
    }

    @Test
    void aFollowerThatDiffersIsReportedAndExamined() {
        replicas.put(3, log("a b c=2 d"));
        assertResult(verify(0, 4), 4, 2, tuple(3, true, 2L));
        assertThat(followerCalls).containsExactly("digest 2", "digest 3", "read 3", "examine 3");
    }

    @Test
    void aLeaderThatDiffersDoesNotTaintItsFollowers() {
        replicas.put(1, log("a - c d"));
        assertResult(verify(0, 4), 4, 2, tuple(1, true, 1L));
    }

    @Test
    void skippedReplicasAreNeitherReadNorCounted() {
        replicas.put(3, log("a b c=2 d"));
        skipped = List.of(3);
        assertResult(verify(0, 4), 4, 2);
        skipped = List.of(1, 2, 3);
        VerifyMirrorRecordsResponse response = verify(0, 4);
        assertResult(response, 4, 0);
        assertThat(response.bytes()).isEqualTo(sourceBytes());
        assertThat(followerCalls).containsExactly("digest 2");
    }

    @Test
    void aShortFollowerLimitsTheStepAndIsThenOutOfSync() {
        replicas.put(2, log("a b"));
        assertResult(verify(0, 4), 2, 3);
        assertResult(verify(2, 4), 4, 2, tuple(2, false, 2L));
    }

    @Test
    void aFollowerThatCannotBeAskedIsNeitherEqualNorDifferent() {
        compacted = completedFuture(true);
        cluster.fence(2);
        nodes.unreachable.add(3);
        assertResult(verify(0, 4), 4, 1, tuple(2, false, 0L), tuple(3, false, 0L));
        assertThat(followerCalls).isEmpty();
    }

    @Test
    void aLogThatCannotBeReadDiffers() {
        unreadableBroker = 2;
        assertResult(verify(0, 4), 4, 2, tuple(2, true, 0L));
    }

    @Test
    void aThrottledStepKeepsItsOffsetAndTheFollowedRecords() {
        throttleMs = 50;
        missing = List.of(LACKING);
        VerifyMirrorRecordsResponse response = verify(1, 4);
        assertResult(response, 1, 3);
        assertThat(response.throttleMs()).isEqualTo(50);
        assertThat(response.missing()).isEqualTo(missing);
    }

    @Test
    void whatTheSourceHasDeletedIsSkippedWithTheFollowedRecords() {
        sourceStart = 2;
        missing = List.of(LACKING);
        VerifyMirrorRecordsResponse response = verify(1, 4);
        assertResult(response, 2, 3);
        assertThat(response.firstOffset()).isEqualTo(2);
        assertThat(response.missing()).isEmpty();
        assertThat(verify(2, 4))
                .returns(4L, VerifyMirrorRecordsResponse::nextOffset)
                .returns(missing, VerifyMirrorRecordsResponse::missing);
    }

    @Test
    void aSourceWithoutAWholeBatchProvesNothing() {
        assertResult(verify(0, 4), 4, 3);
        source = List.of(source.get(0).limit(65));
        assertRefused(request(0, 4, false, false), Errors.CORRUPT_MESSAGE.code());
    }

    @Test
    void onlyEightStepsRunAtOnce() {
        compacted = new CompletableFuture<>();
        List<CompletionStage<VerifyMirrorRecordsResponse>> running = Stream.generate(
                        () -> verifier().verify(request(0, 4, false, false)))
                .limit(8)
                .toList();
        assertThatThrownBy(() -> verifier().verify(request(0, 4, false, false)))
                .extracting(Refused::codeOf)
                .isEqualTo(Errors.THROTTLING_QUOTA_EXCEEDED.code());
        compacted.complete(false);
        running.forEach(step -> assertResult(step.toCompletableFuture().join(), 4, 3));
        assertResult(verify(0, 4), 4, 3);
    }

    @Test
    void aReplicaMayLackRecordsOnlyIfTheTopicIsOrWasCompacted() {
        replicas.put(2, log("a - c d"));
        assertResult(verify(0, 4), 4, 2, tuple(2, true, 1L));
        VerifyMirrorRecordsResponse response = verify(request(0, 4, false, true));
        assertResult(response, 4, 3);
        assertThat(response.compactedBatches()).isOne();
        assertThat(response.missing())
                .extracting(MissingRecord::broker, MissingRecord::offset)
                .containsExactly(tuple(2, 1L));
    }

    /** Only node 2 still has the key a, and no replica has the offset 4 yet. */
    private void compactSourceTo(String words) {
        compacted = completedFuture(true);
        source = log(words);
        replicas.putAll(Map.of(1, log("- b c d"), 2, log("a b c d"), 3, log("- b c d")));
    }

    @Test
    void aRecordThatTheSourceHasDeletedIsReportedOnlyWhileTheTopicIsMirrored() {
        compactSourceTo("- b c d");
        assertResult(verify(0, 4), 4, 2, tuple(2, true, 0L));
        assertThat(cluster.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())))
                .isEmpty();
        assertResult(verify(0, 4), 4, 3);
    }

    @ParameterizedTest
    @CsvSource({"a, 3", "a, 4", "e, 3", "e, 4"})
    void aRecordThatTheSourceLacksIsFollowedIntoWhatIsNotMirroredYet(String lastKey, long from) {
        compactSourceTo("- b c d " + lastKey);
        missing = verify(0, 2).missing();
        VerifyMirrorRecordsResponse ahead = verify(request(2, from, true, false));
        assertResult(ahead, from, 1);
        assertThat(suspects(ahead)).containsExactly(tuple(2, 0L));
        VerifyMirrorRecordsResponse last = verify(request(from, 5, true, false));
        if (lastKey.equals("a")) {
            assertResult(last, 5, 1);
        } else {
            assertResult(last, 5, 0, tuple(2, true, 0L));
        }
        assertThat(last.missing()).isEmpty();
    }

    @Test
    void anUnreadableLogWithASuspectDoesNotCountAsEqual() {
        compactSourceTo("- b c d");
        missing = verify(0, 2).missing();
        assertThat(missing).hasSize(1);
        unreadableBroker = 2;
        VerifyMirrorRecordsResponse response = verify(request(2, 4, true, false));
        assertResult(response, 4, 0, tuple(2, false, 0L));
        assertThat(response.missing()).isEmpty();
    }

    @Test
    void anOpenTransactionIsFollowedOnlyWithinTheRange() {
        compacted = completedFuture(true);
        source = log("begin b c commit");
        sourceBatchesMax = 2;
        assertThat(suspects(verify(0, 3))).containsExactlyInAnyOrder(tuple(1, 0L), tuple(2, 0L), tuple(3, 0L));
        assertThat(suspects(verify(0, 2))).isEmpty();
    }

    @Test
    void aReportedReplicaIsFollowedNoFurther() {
        compacted = completedFuture(true);
        source = log("begin - commit d e");
        replicas.putAll(Map.of(2, log("begin b - d e"), 3, log("begin b commit d e")));
        VerifyMirrorRecordsResponse response = verify(0, 4);
        assertResult(response, 4, 2, tuple(2, true, 0L));
        assertThat(suspects(response)).containsExactly(tuple(3, 1L));
    }

    @ParameterizedTest
    @CsvSource({"true, 0, false", "true, 1, true", "false, 0, true"})
    void aFollowerReadsTheBucketOnlyIfTheLeaderHasNotReadTheSameRangeThere(
            boolean leaderHasEvicted, long followerStart, boolean reads) {
        evicted = leaderHasEvicted ? Map.of(1, 0L, 2, followerStart) : Map.of(2, followerStart);
        VerifyMirrorRecordsResponse response = verify(0, 4);
        assertResult(response, 4, 3);
        assertThat(response.firstOffset()).isEqualTo(followerStart);
        assertThat(followerCalls.contains("read 2")).isEqualTo(reads);
    }

    @Test
    void aLocalFollowerIsComparedAlthoughTheLeaderReadsTheBucket() {
        evicted = Map.of(1, 0L);
        replicas.put(3, log("a b c=2 d"));
        assertResult(verify(0, 4), 4, 2, tuple(3, true, 2L));
    }
}
