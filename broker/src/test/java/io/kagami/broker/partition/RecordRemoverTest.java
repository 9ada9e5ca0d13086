package io.kagami.broker.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.BucketRecord;
import io.kagami.broker.metadata.core.BucketState;
import io.kagami.broker.metadata.core.ChunkList;
import io.kagami.broker.metadata.core.ChunkRef;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.ClusterSnapshot;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.ConfigRecord.TopicConfigChanged;
import io.kagami.broker.metadata.core.HeadUpdate;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ObjectKey;
import io.kagami.broker.metadata.core.ObjectRef;
import io.kagami.broker.metadata.core.PushRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.broker.partition.core.FollowerFetch;
import io.kagami.broker.partition.core.FullDisks;
import io.kagami.broker.storage.clean.RecordRewriter;
import io.kagami.log.DamagedRange;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogDirectory;
import io.kagami.log.LogIntegrity;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogView;
import io.kagami.log.StartDigest;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Pace;
import io.kagami.log.core.Removal;
import io.kagami.log.core.Removal.Reason;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.DiskWatch;
import io.kagami.log.disk.FileDisk;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.cut.CutHold;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.protocol.status.FrozenMark;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** The replica of node 1 has the offsets 0 to 5, in three segments of one batch each. */
class RecordRemoverTest {
    private static final Uuid TOPIC = TestCluster.PARTITION.topicId();
    private static final long LATER_MS = 1_000_000;
    private static final LogOptions OPTIONS = new LogOptions(100, LATER_MS, 4096, 1024)
            .with(new LogOptions.Retention(true, 1, -1, 0))
            .with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0));

    private final TestCluster cluster = TestCluster.of(2);
    private final AtomicReference<Throwable> fatal = new AtomicReference<>();
    private final PartitionLoops loops =
            new PartitionLoops(1, new DiskWatch(List.of(), System::nanoTime), (what, failure) -> fatal.set(failure));
    private final Logger logger = (Logger) LoggerFactory.getLogger(RecordRemover.class);
    private final ListAppender<ILoggingEvent> lines = new ListAppender<>();
    private volatile CompletableFuture<Void> snapshotGate = CompletableFuture.completedFuture(null);
    private volatile long freeBytes = 1 << 30;
    private final DiskSpace space = new DiskSpace(
            Path.of("data"), () -> new DiskSpace.Measurement(freeBytes, 1 << 30), () -> 1 << 20, () -> {});

    @TempDir
    Path directory;

    private LogDirectory logs;
    private PartitionTable table;
    private LocalPartition partition;

    /** @param mirror null for an ordinary topic */
    private void start(String mirror, Integer... replicas) {
        logs = LogDirectories.open(
                withGatedSnapshots(new FileDisk(FileDisk.filesMax(), path -> space)),
                List.of(directory),
                name -> OPTIONS,
                InstantSource.fixed(Instant.EPOCH),
                1);
        table = new PartitionTable(
                logs,
                loops,
                (topic, overrides) -> OPTIONS,
                Map::of,
                new LocalNode(1, () -> 0, Map.of(), DirectoryEvidence.NONE, new AtomicBoolean(), false));
        cluster.apply(new MirrorRecord.MirrorCreated("m", Map.of("failover.consistent", "true")));
        apply(new TopicRecord.TopicCreated(
                "t", TOPIC, List.of(0), Map.of(), mirror, TOPIC, List.of(List.of(replicas))));
        var emptied = new ReplicationChange.AppliedTruncation(
                TestCluster.PARTITION, cluster.state().index());
        apply(new ReplicationChange.TruncationsApplied(1, cluster.epoch(1), List.of(emptied)));
        table.cleaning().hold("m", Map.of());
        partition = (LocalPartition) table.replica("t", 0).orElseThrow();
        SimpleRecord record = new SimpleRecord(1, new byte[1], new byte[1]);
        run(() -> {
            for (long offset = 0; offset < 6; offset += 2) {
                partition
                        .log()
                        .appendMirroredUpTo(
                                0,
                                MemoryRecords.withRecords(offset, Compression.NONE, 0, record, record)
                                        .buffer());
            }
            partition.announceAppend();
        });
        lines.start();
        logger.setLevel(Level.DEBUG);
        logger.addAppender(lines);
    }

    private Disk withGatedSnapshots(Disk disk) {
        return (Disk) Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (self, method, args) -> {
                    if (method.getName().equals("rename") && args[1].toString().endsWith(".snapshot")) {
                        snapshotGate.get(30, TimeUnit.SECONDS);
                    }
                    try {
                        return method.invoke(disk, args);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @AfterEach
    void close() {
        logger.detachAppender(lines);
        logger.setLevel(null);
        table.close();
        loops.close();
        logs.close();
        assertThat(fatal.get()).isNull();
    }

    private void apply(ClusterRecord record) {
        assertThat(cluster.apply(record)).isEmpty();
        table.follow(table.image(), cluster.state());
    }

    private void run(Runnable step) {
        CompletableFuture.runAsync(step, partition.loop()).join();
    }

    private Optional<Truncation> remove(Removal removal) {
        return partition.remove(removal).toCompletableFuture().join();
    }

    private boolean applyStored(Truncation truncation) {
        return CompletableFuture.supplyAsync(() -> partition.remover().applyStored(truncation), partition.loop())
                .join();
    }

    private void assertLog(long startOffset, long endOffset) {
        assertThat(partition.view()).returns(startOffset, LogView::startOffset).returns(endOffset, LogView::endOffset);
    }

    private long bound(Reason reason) {
        return partition.remover().bound(reason);
    }

    private Stream<Object> loggedReasons() {
        return lines.list.stream()
                .flatMap(line -> line.getKeyValuePairs().stream())
                .filter(pair -> pair.key.equals("reason"))
                .map(pair -> pair.value);
    }

    @Test
    void aTruncationTakesWholeBatchesAndNoneThatWasNotAnnounced() {
        start("m", 1);
        partition.mirrorWrites().onReplicated(6);
        Removal removal = Removal.from(3, Reason.SOURCE_TRUNCATION);
        assertThatThrownBy(() -> remove(removal.announcedUpTo(5))).hasCauseInstanceOf(IllegalArgumentException.class);
        assertLog(0, 6);
        assertThat(remove(removal.announcedUpTo(6))).isEmpty();
        assertLog(0, 2);
        assertThat(partition.mirrorWrites().commonEndOffset()).isEqualTo(2);
        remove(Removal.restartAt(9, Reason.SOURCE_START));
        assertLog(9, 9);
        assertThat(loggedReasons()).containsExactly(Reason.SOURCE_TRUNCATION, Reason.SOURCE_START);
    }

    private void beginBackup(long sinceMs) {
        apply(new BucketRecord.RoundBegun(0, 1));
        apply(new BucketRecord.TargetSet(
                cluster.state().bucket().round(), new BucketState.Target("file:/b", "c", sinceMs, List.of())));
    }

    private void commitHead(long chunkedEnd) {
        long round = cluster.state().bucket().floor();
        ObjectRef object = new ObjectRef(new ObjectKey("c", round, 0), 1, 1);
        ChunkList chunks = new ChunkList(List.of(), List.of(new ChunkRef(object, 0, chunkedEnd, 0)));
        BucketHead head = new BucketHead(0, 1, 0, 6, chunks, Optional.of(object), 0, BucketHead.Facts.NONE);
        apply(new BucketRecord.HeadsCommitted(
                cluster.state().bucket().round(),
                List.of(new HeadUpdate(partition.id(), partition.leaderEpoch(), head, round))));
    }

    @Test
    void withABackupASingleReplicaTruncatesOnlyWhatTheMetadataHas() {
        start("m", 1);
        beginBackup(0);

        Truncation proposed = remove(Removal.from(4, Reason.SOURCE_TRUNCATION)).orElseThrow();
        assertLog(0, 6);
        applyStored(proposed);
        assertThat(partition.backup().term().firstEndOffset()).isEqualTo(4);
    }

    @Test
    void theLossOfTheOnlyLogMarksItsHead() {
        start("m", 1);
        beginBackup(0);
        commitHead(2);
        assertThat(cluster.state().bucket().head(partition.id()).refillDue()).isFalse();

        apply(new ReplicationChange.ReplicasFailed(
                1, cluster.epoch(1), ReplicationChange.Failure.LOST, List.of(partition.id())));
        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(cluster.state()))
                        .bucket()
                        .head(partition.id()))
                .returns(true, BucketHead::refillDue)
                .returns(6L, BucketHead::endOffset)
                .returns(0L, BucketHead::offloadedEnd);
    }

    @Test
    void aBackupRoundHoldsDeletionsAndFurtherCompactionUntilItsLeaseEnds() {
        start(null, 1);
        assertThat(partition.backup().hold(2, LATER_MS)).isEqualTo(6);
        appendTombstone();

        assertThat(List.of(Reason.RETENTION, Reason.SOURCE_DELETION, Reason.COMPACTION, Reason.DELETE_RECORDS))
                .map(this::bound)
                .containsExactly(2L, 2L, 6L, 7L);
        assertThat(partition.backup().hold(2, 0)).isEqualTo(7);
        assertThat(bound(Reason.RETENTION)).isEqualTo(7);
    }

    private void appendTombstone() {
        partition
                .append(MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1, new byte[1], null))
                        .buffer())
                .toCompletableFuture()
                .join();
    }

    @Test
    void allHoldsOfTheBackupYieldToAFullDisk() {
        start(null, 1);
        beginBackup(Long.MAX_VALUE);
        commitHead(2);
        partition.backup().hold(2, LATER_MS);
        partition.backup().holdTombstones(LATER_MS);
        appendTombstone();
        List<Reason> reasons = List.of(Reason.RETENTION, Reason.COMPACTION, Reason.TOMBSTONE_EXPIRY);
        assertThat(reasons).map(this::bound).containsExactly(2L, 6L, 0L);

        freeBytes = 1 << 19;
        space.refresh();
        assertThat(reasons).map(this::bound).containsExactly(7L, 7L, RemovalHolds.NONE);
    }

    @Test
    void aFollowerKeepsTombstonesAboveTheChunks() {
        start(null, 2, 1);
        beginBackup(Long.MAX_VALUE);
        commitHead(2);

        assertThat(bound(Reason.TOMBSTONE_EXPIRY)).isEqualTo(2);
    }

    @Test
    void afterALongOutageOnlyAReplacementOfTheCopyKeepsTombstones() {
        start(null, 1);
        beginBackup(0);

        assertThat(bound(Reason.TOMBSTONE_EXPIRY)).isEqualTo(RemovalHolds.NONE);
        partition.backup().holdTombstones(LATER_MS);
        assertThat(bound(Reason.TOMBSTONE_EXPIRY)).isZero();
    }

    @Test
    void aLeaderWithFollowersTruncatesOnlyWhatTheMetadataHas() {
        start(null, 1, 2);
        Truncation proposed =
                remove(Removal.from(4, Reason.CONSISTENT_FAILOVER)).orElseThrow();
        assertLog(0, 6);
        assertThat(applyStored(proposed)).isTrue();
        assertThat(applyStored(proposed)).isFalse();
        assertLog(0, 4);
        partition.role().onFetch(new FollowerFetch(2, cluster.epoch(2), 0, 4, 0, false));
        assertThat(partition.followersApart(true)).isEmpty();

        remove(Removal.from(2, Reason.CONSISTENT_FAILOVER));
        assertThat(applyStored(Truncation.restartAt(0))).isTrue();
        assertThat(applyStored(Truncation.restartAt(0))).isFalse();
        assertThat(loggedReasons()).containsExactly(Reason.CONSISTENT_FAILOVER, Reason.STORED_TRUNCATION);
    }

    @Test
    void aFollowerRemovesOnlyWhatItsLeaderLacks() {
        start("m", 2, 1);
        assertThatThrownBy(() -> remove(Removal.below(2, Reason.SOURCE_DELETION)))
                .hasCauseInstanceOf(NotLeaderOrFollowerException.class);
        run(() -> partition.remover().followStart(1, -1));
        assertThat(partition.view().startDigest()).isEmpty();
        run(() -> partition.remover().followStart(1, 0));
        assertThat(partition.view().startDigest()).contains(new StartDigest(1, 0));
        remove(Removal.from(4, Reason.DAMAGED_TAIL));
        applyStored(new Truncation(2, 0));
        assertLog(1, 2);
        run(() -> partition.remover().followStart(2, 8));
        assertThat(partition.view().startDigest()).contains(new StartDigest(2, 8));
        assertThat(loggedReasons()).startsWith(Reason.LEADER_DELETION, Reason.DAMAGED_TAIL, Reason.LEADER_TRUNCATION);
    }

    @Test
    void retentionWaitsForTheComparedConfigsTheAlignmentAndTheCut() {
        start("m", 1);
        partition.mirrorWrites().onReplicated(2);
        assertThat(bound(Reason.RETENTION)).isZero();
        table.cleaning().allow(TOPIC, OPTIONS);
        assertThat(bound(Reason.RETENTION)).isEqualTo(2);
        table.upkeep().phases((topic, number) -> Phase.MIRRORING);
        assertThat(bound(Reason.RETENTION)).isEqualTo(6);
        table.cleaning().hold("m", Map.of(TOPIC, List.of(new CutHold(3, 4, 1))));
        assertThat(bound(Reason.COMPACTION)).isEqualTo(3);
        assertThat(bound(Reason.SOURCE_DELETION)).isEqualTo(1);
        run(() -> partition.remover().retain(LATER_MS));
        assertLog(4, 6);
        assertThat(partition.view().startDigest()).isPresent();
        assertThat(loggedReasons()).containsExactly(Reason.RETENTION);
    }

    @Test
    void aLogThatTheSourceEmptiesKeepsADigestOfItsLastRecord() {
        start("m", 1);
        remove(Removal.below(2, Reason.SOURCE_DELETION));
        assertLog(2, 6);
        remove(Removal.below(6, Reason.SOURCE_DELETION));
        assertThat(partition.view().startDigest()).map(StartDigest::startOffset).contains(6L);
        Optional<StartDigest> kept = partition.view().startDigest();
        run(() -> partition.remover().retain(LATER_MS));
        assertThat(partition.view().startDigest()).isEqualTo(kept);
    }

    @Test
    void heldRecordsOutlastTheSourcesDeletionAndTheFailover() {
        start("m", 1);
        apply(new TopicConfigChanged(TOPIC, Map.of(RetentionRules.START_HELD, "true")));
        remove(Removal.below(4, Reason.SOURCE_DELETION));
        assertThat(bound(Reason.DELETE_RECORDS)).isEqualTo(6);
        apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        apply(new ReplicationChange.MirrorsReleased(List.of(new ReplicationChange.Release(
                TestCluster.PARTITION, 0, cluster.state().index(), 1))));
        assertThatThrownBy(() -> remove(Removal.below(4, Reason.DELETE_RECORDS)))
                .hasCauseInstanceOf(PolicyViolationException.class);
        run(() -> partition.remover().retain(LATER_MS));
        assertLog(0, 6);
        apply(new TopicConfigChanged(TOPIC, Map.of(RetentionRules.START_HELD, "false")));
        remove(Removal.below(4, Reason.DELETE_RECORDS));
        assertLog(4, 6);
    }

    @Test
    void aFullDiskLetsAnOperatorDeleteHeldRecordsButNotRetention() {
        start("m", 1);
        apply(new TopicConfigChanged(TOPIC, Map.of(RetentionRules.START_HELD, "true")));
        apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        apply(new ReplicationChange.MirrorsReleased(List.of(new ReplicationChange.Release(
                TestCluster.PARTITION, 0, cluster.state().index(), 1))));
        table.fullDisks(new FullDisks(List.of(new FullDisks.Disk(1, "data", false, false, Optional.empty()))));

        run(() -> partition.remover().retain(LATER_MS));
        assertLog(0, 6);

        remove(Removal.below(4, Reason.DELETE_RECORDS));
        assertLog(4, 6);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFollowerLearnsOfRemovedTombstonesAlsoInACatchUp(boolean uncached) {
        start(null, 2, 1);
        ByteBuffer batch = MemoryRecords.withRecords(
                        6, Compression.NONE, 0, new SimpleRecord(1, new byte[1], new byte[1]))
                .buffer();
        LeaderResponse response = new LeaderResponse(0, 6, false, null, Optional.empty(), batch, 7, 0, 20, -1);

        run(() -> response.applyTo(partition.log(), partition, uncached));

        assertLog(0, 7);
        assertThat(partition.view().removals().endOffset()).isGreaterThanOrEqualTo(7);
    }

    @Test
    void compactionStopsAtWhatAPushHasConfirmed() throws Exception {
        start(null, 1);
        assertThat(bound(Reason.COMPACTION)).isEqualTo(6);
        PushProgress progress = new PushProgress(
                new PushProgress.Origin(0, 0, 0),
                new PushProgress.Compaction(0, 0, 0),
                4,
                4,
                0,
                PushProgress.NO_OWNER,
                null);
        Push.Target target = new Push.Target(TOPIC, 8, 9, 10, new TargetConfigs(Map.of(), Set.of()));
        apply(new PushRecord.Started(
                TOPIC, -1, new Push("m", 0, 0, Push.Stage.PREPARING, false, target, List.of(progress))));
        assertThat(bound(Reason.COMPACTION)).isEqualTo(4);
        assertThat(compact()).isEqualTo(4);
    }

    @Test
    void aFrozenClusterCompactsAndExpiresNothingUntilItTakesOver() throws Exception {
        start(null, 1);
        apply(new BrokerConfigChanged(ClusterImage.ALL_BROKERS, Map.of(FrozenMark.KEY, "1")));
        long bytes = partition.view().sizeInBytes();
        compact();
        run(() -> partition.remover().retain(LATER_MS));
        assertThat(partition.view().sizeInBytes()).isEqualTo(bytes);

        apply(new BrokerConfigChanged(ClusterImage.ALL_BROKERS, Collections.singletonMap(FrozenMark.KEY, null)));
        compact();
        assertThat(partition.view().sizeInBytes()).isLessThan(bytes);
    }

    /** Returns the offset that it has reached. */
    private long compact() throws Exception {
        Compactor compactor = new Compactor(
                new RecordRewriter(1 << 20), Pace.UNLIMITED, new Compactor.Limits(1 << 14, 0.9, 4096, 1 << 20));
        return partition
                .remover()
                .compact(compactor, LATER_MS, partition.loop())
                .cleanedTo();
    }

    @Test
    void aRepairReportsEachLossOnce() throws Exception {
        start(null, 1);
        try (FileChannel segment =
                FileChannel.open(directory.resolve("t-0/00000000000000000002.log"), StandardOpenOption.WRITE)) {
            segment.write(ByteBuffer.wrap(new byte[] {42}), segment.size() - 2);
        }
        LogIntegrity integrity = partition.log().integrity().orElseThrow();
        integrity.requestVerification(2);
        assertThat(partition
                        .remover()
                        .repair(integrity, List::of, Pace.UNLIMITED)
                        .lost())
                .extracting(DamagedRange::extent)
                .containsExactly(new Removal.Extent(2, 4));
        assertThat(partition
                        .remover()
                        .repair(integrity, List::of, Pace.UNLIMITED)
                        .lost())
                .isEmpty();
        assertThat(loggedReasons()).containsExactly(Reason.DAMAGE);
    }

    @Test
    void retentionWakesAParkedFollowerOnlyIfTheLogStartMoves() {
        start(null, 1, 2);
        AtomicBoolean woken = new AtomicBoolean();
        FollowerFetch fetch = new FollowerFetch(2, cluster.epoch(2), 0, 6, 0, false);
        partition.role().onFetch(fetch);
        partition.role().park(fetch, new ParkedFetch() {
            @Override
            public long repeatedMs() {
                return 0;
            }

            @Override
            public void wake() {
                woken.set(true);
            }
        });
        run(() -> partition.remover().retain(0));
        assertThat(woken).isFalse();
        run(() -> partition.remover().retain(LATER_MS));
        assertThat(woken).isTrue();
    }

    @Test
    void aLogThatNobodyHasDeletedKeepsItsFiles() {
        start(null, 1);
        LogName name = new LogName("unknown", 0);
        logs.create(name, new UUID(3, 3), OPTIONS);
        RecordRemover.detach(logs, name, Reason.STRAY);
        logs.disposeDetached();
        assertThat(directory).isDirectoryContaining("glob:**/unknown-0*-stray");
    }

    @Test
    void retentionLeavesTheLoopDuringItsFlushAndThenObeysNewHolds() {
        start("m", 1);
        table.cleaning().allow(TOPIC, OPTIONS);
        table.upkeep().phases((topic, number) -> Phase.MIRRORING);
        snapshotGate = new CompletableFuture<>();
        table.upkeep().retain(LATER_MS);
        run(() -> assertLog(0, 6));

        table.cleaning().hold("m", Map.of(TOPIC, List.of(new CutHold(2, 2, 2))));
        snapshotGate.complete(null);
        await().atMost(30, TimeUnit.SECONDS).until(() -> partition.view().startOffset() > 0);
        run(() -> assertLog(2, 6));
    }
}
