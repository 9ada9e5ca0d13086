package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.kagami.broker.metadata.core.PartitionImage.EpochStart;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.SecurityChange.UsersImported;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalPushes.KeptPrefix;
import io.kagami.mirror.ports.LocalPushes.StageChange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.FailoverLoss;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares each metadata record with its released bytes in {@code metadata-records.properties}. Add lines to that file, but never change one. */
class RecordBytesTest {
    private static final Uuid A = new Uuid(0xa1, 0xa2);
    private static final Uuid B = new Uuid(0xb1, 0xb2);
    private static final PartitionId PARTITION = new PartitionId(A, 9);
    private static final Map<String, String> CONFIGS = Map.of("k", "v", "b", "ü");
    private static final Map<String, String> REMOVAL = Collections.singletonMap("k", null);
    private static final Notice NOTICE = new Notice("CODE", Map.of("k", "v"));
    private static final Map<String, ClusterRecord> SAMPLES = new TreeMap<>();

    static {
        topics();
        mirrors();
        operations();
        configsAndSecurity();
        replication();
        pushes();
        bucket();
        keptRanges();
    }

    static Set<String> names() {
        return SAMPLES.keySet();
    }

    @ParameterizedTest
    @MethodSource("names")
    void aRecordHasItsReleasedBytesAndIsReadOnlyWhole(String name) throws IOException {
        ClusterRecord record = SAMPLES.get(name);
        byte[] bytes = ClusterRecordCodec.encode(record);
        assertThat(HexFormat.of().formatHex(bytes)).isEqualTo(released().getProperty(name));
        assertThat(ClusterRecordCodec.decode(ByteBuffer.wrap(bytes))).isEqualTo(record);
        IntStream.rangeClosed(0, bytes.length + 1)
                .filter(length -> length != bytes.length)
                .forEach(length -> assertThatThrownBy(
                                () -> ClusterRecordCodec.decode(ByteBuffer.wrap(Arrays.copyOf(bytes, length))))
                        .isInstanceOf(IllegalStateException.class));
    }

    @Test
    void everyTypeHasASample() throws IOException {
        assertThat(released().stringPropertyNames()).isEqualTo(names());
        assertThat(SAMPLES.values().stream()
                        .map(each -> (int)
                                ByteBuffer.wrap(ClusterRecordCodec.encode(each)).getShort())
                        .distinct())
                .containsExactlyInAnyOrderElementsOf(IntStream.rangeClosed(0, Short.MAX_VALUE)
                        .filter(RecordBytesTest::isReadable)
                        .boxed()
                        .toList());
        assertThat(SAMPLES.values().stream().<Class<?>>map(Object::getClass).distinct())
                .containsExactlyInAnyOrderElementsOf(
                        implementations(ClusterRecord.class).toList());
    }

    /** A header without fields has a buffer underflow as its cause only if the codec knows the type. */
    private static boolean isReadable(int type) {
        ByteBuffer header = ByteBuffer.allocate(4).putShort(0, (short) type);
        return catchThrowable(() -> ClusterRecordCodec.decode(header)).getCause() != null;
    }

    private static Stream<Class<?>> implementations(Class<?> type) {
        return type.isSealed()
                ? Arrays.stream(type.getPermittedSubclasses()).flatMap(RecordBytesTest::implementations)
                : Stream.of(type);
    }

    private static Properties released() throws IOException {
        try (InputStream in = RecordBytesTest.class.getResourceAsStream("/metadata-records.properties")) {
            Properties released = new Properties();
            released.load(in);
            return released;
        }
    }

    private static void add(ClusterRecord record) {
        add("", record);
    }

    private static void add(String variant, ClusterRecord record) {
        assertThat(SAMPLES.put(record.getClass().getSimpleName() + variant, record))
                .isNull();
    }

    private static void topics() {
        List<List<Integer>> replicas = List.of(List.of(3, 4), List.of(5));
        add(new ClusterRecord.ClusterIdSet("id"));
        add(new ClusterRecord.ProducerIdsAllocated(1000));
        add(new ClusterRecord.ProducerIdsRaised(1L << 40));
        add(new TopicRecord.TopicCreated("t", A, List.of(1, 2), CONFIGS, null, Uuid.ZERO_UUID));
        add(".assigned", new TopicRecord.TopicCreated("t", A, List.of(1, 2), CONFIGS, "m", B, replicas));
        add(new TopicRecord.TopicDeleted(A));
        add(new TopicRecord.MirrorTopicDeleted("m", 3, A, 7));
        for (boolean byMirror : List.of(false, true)) {
            add("." + byMirror, new TopicRecord.TopicGrown(A, 7, List.of(1, 2), byMirror));
            add(".assigned." + byMirror, new TopicRecord.TopicGrown(A, 7, List.of(1, 2), byMirror, replicas));
        }
        add(new TopicRecord.LeaderEpochRaised(A, 1, 2));
        add(new TopicRecord.LeaderEpochsRaised(
                List.of(new TopicRecord.LeaderEpochRaised(A, 1, 2), new TopicRecord.LeaderEpochRaised(B, 3, 4))));
    }

    private static void mirrors() {
        add(new MirrorRecord.MirrorCreated("m", CONFIGS));
        add(new MirrorRecord.MirrorConfigChanged("m", REMOVAL));
        add(new MirrorRecord.MirrorsApplied(List.of(
                new MirrorRecord.MirrorReplacement("m", "digest", CONFIGS),
                new MirrorRecord.MirrorReplacement("n", null, Map.of()))));
        add(new MirrorRecord.SourcePinned("m", "s"));
        add(new MirrorRecord.TransactionCopied("m"));
        add(new MirrorRecord.PairingSet("m", true));
        add(new MirrorRecord.SourceIdsLearned("m", List.of(new MirrorRecord.SourceId(A, B))));
        add(new MirrorRecord.MirrorDeleted("m"));
        add(new MirrorRecord.TopicAdopted(A, "m", B, Set.of(Permit.TRUNCATE_LOCAL, Permit.FROM_SCRATCH)));
        add(new MirrorRecord.RestoresFinished(List.of(A, B), 7));
        add(new MirrorRecord.DesiredSet("m", List.of(), null, Set.of()));
        for (Desired desired : Desired.values()) {
            add("." + desired, new MirrorRecord.DesiredSet("m", List.of("t", "u"), desired, Set.of()));
        }
        for (Flag permit : Flag.all()) {
            add("." + permit, new MirrorRecord.DesiredSet("m", List.of("t"), Desired.MIRRORING, Set.of(permit)));
        }
        for (Forwarding.Stage stage : Forwarding.Stage.values()) {
            add("." + stage, new ForwardingSet("m", 3, List.of(A, B), Forwarding.Stage.OPEN, stage));
        }
    }

    private static void operations() {
        MirrorOperation.Kind kind = MirrorOperation.Kind.DRAIN;
        MirrorOperation running =
                new MirrorOperation("id", kind, 4, MirrorOperation.State.DRAINING, 5, 6, 0, null, null);
        TopicRequest selection = new TopicRequest(List.of("t"), List.of("u"), Set.of(Permit.FORCE));
        add(
                ".running",
                new MirrorRecord.OperationStored(
                        "m", 3, new StoredOperation(running, new OperationRequest("id", kind, selection, 7), 8)));
        List<TopicResult> topics = List.of(
                new TopicResult("t", (short) 1, "text", List.of(NOTICE), new FailoverLoss(2, true, 3, false, 4, 5)),
                new TopicResult("u", (short) 0, null, List.of(), null));
        MirrorOperation ended = new MirrorOperation("id", kind, 4, MirrorOperation.State.FAILED, 5, 6, 0, null, null)
                .withResult(new MirrorResponse((short) 9, "error", topics, List.of("warning"), "id"));
        add(".ended", new MirrorRecord.OperationStored("m", 3, new StoredOperation(ended, null, 8)));
    }

    private static void configsAndSecurity() {
        add(new ConfigRecord.TopicConfigChanged(A, REMOVAL));
        add(new ConfigRecord.BrokerConfigChanged("1", CONFIGS));
        add(new ConfigRecord.GroupConfigChanged("g", CONFIGS));
        add(new ConfigRecord.SubscriptionChanged("s", CONFIGS));
        add(new SecurityChange.AclsChanged("m", List.of(acl("t")), List.of(acl("u"))));
        add(new SecurityChange.CredentialsChanged("u", CONFIGS, "seed"));
        add(new UsersImported(
                new UserSource("s", 1, 2, 3),
                List.of(new UsersImported.User("u", 4, UserImports.Standing.CURRENT, CONFIGS)),
                List.of(5L),
                "seed"));
        add(".user", new SecurityChange.QuotasChanged(new QuotaEntity("u", null), CONFIGS));
        add(".client", new SecurityChange.QuotasChanged(new QuotaEntity(null, "c"), REMOVAL));
        add(".ip", new SecurityChange.QuotasChanged(new QuotaEntity(null, null, "::1"), REMOVAL));
        add(new SecurityChange.QuotasSynced(
                "s", List.of(new SecurityChange.QuotasChanged(new QuotaEntity("u", null), CONFIGS))));
    }

    private static Acl acl(String topic) {
        return Acl.fromCodes((byte) 2, topic, (byte) 4, "User:u", "*", (byte) 5, (byte) 3)
                .orElseThrow();
    }

    private static void replication() {
        Map<String, Registration.Endpoint> endpoints =
                Map.of("B", new Registration.Endpoint("b", 1), "A", new Registration.Endpoint("a", 2));
        add(new ReplicationChange.BrokerRegistered(new Registration(1, A, true, endpoints, "rack", 2, false, 3), 4));
        add(
                ".controller",
                new ReplicationChange.BrokerRegistered(new Registration(1, A, false, Map.of(), null, 2, true, 3), -1));
        add(new ReplicationChange.BrokerFenced(1, 2));
        add(new ReplicationChange.BrokerUnfenced(1, 2));
        add(new ReplicationChange.BrokerUnregistered(1));
        add(new ReplicationChange.IsrsChanged(
                1, 2, List.of(new ReplicationChange.IsrChange(PARTITION, 3, Map.of(4, 5L, 6, 7L)))));
        for (ReplicationChange.Failure failure : ReplicationChange.Failure.values()) {
            add("." + failure, new ReplicationChange.ReplicasFailed(1, 2, failure, List.of(PARTITION)));
        }
        ReplicationChange.LogEndReport plain = new ReplicationChange.LogEndReport(PARTITION, 3, new LogEnd(4, 5));
        add(new ReplicationChange.LogEndsReported(1, 2, List.of(plain)));
        LogEnd withEpochs = new LogEnd(4, 5, List.of(new EpochStart(6, 7)), 8, 9);
        add(
                ".epochs",
                new ReplicationChange.LogEndsReported(
                        1, 2, List.of(plain, new ReplicationChange.LogEndReport(PARTITION, 3, withEpochs))));
        add(new ReplicationChange.DirectoriesStamped(1, 2, Map.of(A, 3L, B, 4L), 5));
        add(new ReplicationChange.LostLogsDiscarded(1, 2, List.of(new ReplicationChange.Discard(PARTITION, 3))));
        add(new ReplicationChange.LeadersElected(false, List.of(PARTITION)));
        add(".unclean", new ReplicationChange.LeadersElected(true, List.of(PARTITION)));
        add(new ReplicationChange.IncidentsDated(1, 2));
        add(new ReplicationChange.PartitionsReassigned(
                List.of(new ReplicationChange.Reassignment(PARTITION, List.of(1, 2)))));
        add(new ReplicationChange.LogsTruncated(
                1,
                2,
                List.of(
                        new ReplicationChange.TruncationPoint(PARTITION, 3, new Truncation(4, 5), false),
                        new ReplicationChange.TruncationPoint(PARTITION, 6, Truncation.restartAt(7), true))));
        add(new ReplicationChange.TruncationsApplied(
                1, 2, List.of(new ReplicationChange.AppliedTruncation(PARTITION, 3))));
        add(new ReplicationChange.MirrorsReleased(List.of(new ReplicationChange.Release(PARTITION, 1, 2, 3))));
    }

    private static void bucket() {
        add(new BucketRecord.RoundBegun(1, 2));
        add(new BucketRecord.TargetSet(1, new BucketState.Target("u", "p", 2, List.of(NOTICE))));
        ObjectRef object = new ObjectRef(new ObjectKey("p", 2, 3), 4, 5);
        ChunkList chunks = new ChunkList(
                List.of(new ChunkList.Page(List.of(object.key()), 6, 7, 8, 9, 5, OffsetRanges.NONE)),
                List.of(new ChunkRef(object, 7, 8, 9, 5, new ChunkDigest(1, 2, 3))));
        BucketHead.Facts facts = new BucketHead.Facts(
                1, 2, 3, new LastBatch(4, 5, 6), OffsetRanges.of(7, 8), new BucketHead.Surplus(9, 10));
        add(new BucketRecord.HeadsCommitted(
                1,
                List.of(new HeadUpdate(
                        PARTITION, 2, new BucketHead(3, 4, 6, 10, chunks, Optional.of(object), 11, facts), 12))));
        add(new BucketRecord.PointClaimed(1, 2, 3));
        add(new BucketRecord.ObjectLost(new BucketState.Loss(object.key(), 4, 5)));
        add(new BucketRecord.PointsExpired(1));
        add(new BucketRecord.OnlyCopyEnded(1));
        add(new BucketRecord.OffloadEnded(1, List.of(new PartitionId(new Uuid(2, 3), 4))));
        add(new BucketRecord.RoundEnded(1, BucketState.Outcome.PARTIAL, 2, List.of(NOTICE)));
    }

    private static void keptRanges() {
        KeptRange range = new KeptRange(
                "0123456789ab",
                new MirrorPartition("m", "t", A, 1),
                new KeptRange.Purpose(KeptItem.Cause.PURGED, 2, 3, 4),
                5,
                6,
                17,
                false,
                Optional.of(new PinnedRange("kept-1", 6, 8, 9)),
                new KeptRange.Tally(10, 11, 12));
        add(new KeptRangesChanged(List.of(
                new KeptRangesChanged.Replacement(range, range.from(7)),
                new KeptRangesChanged.Replacement(range, Optional.empty()))));
    }

    private static void pushes() {
        PushProgress progress = new PushProgress(
                new PushProgress.Origin(1, 2, 3), new PushProgress.Compaction(4, 5, 6), 7, 8, 9, 10, null);
        Push.Target target = new Push.Target(B, 4, 5, 6, new TargetConfigs(CONFIGS, Set.of("k", "b")));
        add(new PushRecord.Started(A, 1, new Push("m", 2, 3, Push.Stage.PREPARING, true, target, List.of(progress))));
        TargetMemory.GroupPartition group = new TargetMemory.GroupPartition("g", 2);
        TargetMemory.Recreation recreation = new TargetMemory.Recreation(
                "c", B, 3, CONFIGS, List.of(4L), Map.of(group, new TargetMemory.SavedOffset(5, "metadata")));
        add(new PushRecord.Remembered(
                A,
                "m",
                1,
                new TargetMemory(recreation, Map.of(group, new TargetMemory.SeenOffset(6, 7)), List.of("k"))));
        add(".none", new PushRecord.Remembered(A, "m", 1, TargetMemory.NONE));
        for (Push.Stage stage : Push.Stage.values()) {
            add(
                    "." + stage,
                    new PushRecord.StagesChanged(
                            "m",
                            1,
                            List.of(
                                    new StageChange(A, 2, stage, true, false),
                                    new StageChange(B, 3, stage, false, true))));
        }
        add(new PushRecord.Progressed(List.of(new PushRecord.Report(PARTITION, 11, 12, progress.failed(NOTICE)))));
        KeptPrefix plain = new KeptPrefix(2, 3, null);
        add(new PushRecord.Finished(A, 1, List.of(plain)));
        CopyBack copy = new CopyBack(
                4, new CopyBack.Original(5, 6, 7, true, 8), new CopyBack.Pushed(9, 10, 11), List.of(12), 13, 14);
        add(".retaining", new PushRecord.Finished(A, 1, List.of(plain, new KeptPrefix(2, 3, copy))));
        add(new PushRecord.Restored(List.of(new PushRecord.RestoredLog(PARTITION, 1, 2, 3))));
    }
}
