package io.kagami.broker.tools.bucket;

import static io.kagami.broker.tools.bucket.HandmadeBackup.START_MS;
import static io.kagami.broker.tools.bucket.HandmadeBackup.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.bucket.format.Point;
import io.kagami.broker.bucket.format.Points;
import io.kagami.broker.bucket.store.BucketException;
import io.kagami.broker.bucket.store.MemoryStore;
import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.broker.config.BrokerConfig;
import io.kagami.broker.group.OffsetsTopic;
import io.kagami.broker.group.core.record.GroupRecord;
import io.kagami.broker.group.core.record.GroupRecords;
import io.kagami.broker.metadata.ClusterReader;
import io.kagami.broker.metadata.core.BucketHead;
import io.kagami.broker.metadata.core.ClusterState;
import io.kagami.broker.metadata.core.ConfigRecord.BrokerConfigChanged;
import io.kagami.broker.metadata.core.Freeze;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.Registration;
import io.kagami.broker.metadata.core.ReplicationChange.BrokerRegistered;
import io.kagami.broker.metadata.core.SecurityChange.AclsChanged;
import io.kagami.broker.metadata.core.SecurityChange.CredentialsChanged;
import io.kagami.broker.metadata.core.Truncation;
import io.kagami.broker.partition.CheckedBatches;
import io.kagami.broker.tools.MetadataDirectory;
import io.kagami.broker.tools.command.StorageTool;
import io.kagami.broker.transaction.TxnTopic;
import io.kagami.broker.transaction.core.Txn;
import io.kagami.broker.transaction.core.TxnPhase;
import io.kagami.broker.transaction.core.TxnRecord;
import io.kagami.broker.transaction.core.TxnRecords;
import io.kagami.log.AbortedTxn;
import io.kagami.log.LogDirectories;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogView;
import io.kagami.log.StartDigest;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.log.disk.FileDisk;
import io.kagami.protocol.acl.Acl;
import io.kagami.protocol.acl.AclResource;
import io.kagami.protocol.command.Times;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordView;
import io.kagami.raft.StoreFault;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.resource.PatternType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RecoverBucketTest {
    private static final String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    private static final long PRODUCER = ProducerIdRange.of("original").first();

    @TempDir
    Path dir;

    private final FaultyStore store = new FaultyStore();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private ObjectStore current = store;
    private HandmadeBackup backup;
    private PartitionId orders;
    private Path data;

    private static final class FaultyStore extends MemoryStore {
        final Map<String, Integer> reads = new ConcurrentHashMap<>();
        final AtomicInteger throttled = new AtomicInteger();
        volatile boolean readOnly;
        volatile boolean readUnpinned;

        @Override
        public void put(String key, List<ByteBuffer> parts) throws BucketException {
            if (readOnly) {
                throw new BucketException(BucketException.Kind.DENIED, key, "read-only");
            }
            super.put(key, parts);
        }

        @Override
        public void read(String key, long position, ByteBuffer target) throws BucketException {
            if (throttled.getAndDecrement() > 0) {
                target.put((byte) 1);
                throw new BucketException(BucketException.Kind.THROTTLED, key, "slow down");
            }
            reads.merge(key, 1, Integer::sum);
            if (position == 0 && new Points(this).pins().isEmpty()) {
                readUnpinned = true;
            }
            super.read(key, position, target);
        }
    }

    @BeforeEach
    void createCluster() throws IOException {
        backup = new HandmadeBackup(store, "original", dir.resolve("key"));
        orders = backup.topic("orders");
        newNode();
    }

    private void newNode(String... settings) throws IOException {
        data = Files.createTempDirectory(dir, "data");
        Files.writeString(
                dir.resolve("config"),
                "node.id=1\nlisteners=PLAINTEXT://127.0.0.1:0\nbucket.url=file:/unused\nlog.dirs=" + data + "\n"
                        + String.join("\n", settings));
    }

    private void run(int exitCode, String... options) {
        output.reset();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        String[] args = Stream.concat(
                        Stream.of("recover", "--config", dir.resolve("config").toString()), Stream.of(options))
                .toArray(String[]::new);
        assertThat(BucketCommand.run(args, out, out, (config, versions) -> versions ? store : current))
                .as(output::toString)
                .isEqualTo(exitCode);
    }

    private void recover(String... options) {
        run(StorageTool.OK, options);
    }

    private void assertRefusedUntouched(String... options) {
        run(StorageTool.FAILED, options);
        assertThat(data).isEmptyDirectory();
    }

    private void assertChooses(Point expected, String... options) throws IOException {
        newNode();
        recover(options);
        assertThat(Freeze.pointOf(metadata()))
                .contains(Instant.ofEpochMilli(expected.key().timeMs()));
    }

    private ClusterState metadata() {
        return ClusterReader.read(data.resolve("cluster_metadata"));
    }

    private List<String> lost() {
        return metadata().incidents().all().stream()
                .flatMap(incident -> incident.partitions().stream())
                .map(each -> each.topic() + "@" + each.endOffset())
                .toList();
    }

    private <T> T inLog(String topic, Function<LogView, T> reader) {
        try (LogDirectories logs = LogDirectories.open(
                new FileDisk(), List.of(data), name -> LogOptions.DEFAULT, InstantSource.system(), 1)) {
            return reader.apply(logs.get(new LogName(topic, 0)).orElseThrow().view());
        }
    }

    /** What a read_committed consumer gets. No transaction may be open. */
    private List<RecordView> visible(String topic) {
        return inLog(topic, log -> {
            assertThat(log.lastStableOffset()).isEqualTo(log.endOffset());
            List<RecordView> records = new ArrayList<>();
            for (long offset = log.startOffset(); offset < log.endOffset(); ) {
                offset = CheckedBatches.readChunk(
                        log,
                        offset,
                        log.endOffset(),
                        batch -> batch.forEach(Integer.MAX_VALUE, record -> {
                            if (!batch.control()
                                    && record.offset() >= log.startOffset()
                                    && log.abortedIn(record.offset(), record.offset() + 1).stream()
                                            .noneMatch(aborted -> aborted.producerId() == batch.producerId())) {
                                records.add(record);
                            }
                        }));
            }
            return records;
        });
    }

    private List<Long> offsets(String topic) {
        return visible(topic).stream().map(RecordView::offset).toList();
    }

    private static List<Long> range(long from, long to) {
        return LongStream.range(from, to).boxed().toList();
    }

    private long committed() {
        List<RecordView> records = visible(OffsetsTopic.NAME);
        RecordView last = records.get(records.size() - 1);
        return ((GroupRecord.Offset)
                        GroupRecords.decode(last.key(), last.value()).orElseThrow())
                .value()
                .offset();
    }

    private static ByteBuffer commit(BatchBuilder batch, long offset) {
        GroupRecord record =
                new GroupRecord.Offset("g", "orders", 0, new GroupRecord.Commit(offset, -1, "", START_MS, -1));
        return batch.append(START_MS, GroupRecords.key(record), GroupRecords.value(record))
                .build();
    }

    private static BatchBuilder inTransaction(long producer, int epoch) {
        return new BatchBuilder(Codec.NONE).producer(producer, (short) epoch, 0).transactional();
    }

    private static ByteBuffer written(int epoch) {
        return inTransaction(PRODUCER, epoch)
                .append(START_MS, null, new byte[1])
                .build();
    }

    private static ByteBuffer marker(long producer, int epoch, boolean commit) {
        return BatchBuilder.endTxnMarker(0, START_MS, 0, producer, (short) epoch, commit, 0);
    }

    private static ByteBuffer state(long producer, int epoch, TxnPhase phase, int version) {
        Txn txn = new Txn(
                "id" + producer,
                producer,
                -1,
                -1,
                (short) epoch,
                (short) -1,
                1,
                phase,
                Set.of(),
                START_MS,
                START_MS,
                (short) version);
        TxnRecord record = new TxnRecord(txn.id(), txn);
        return new BatchBuilder(Codec.NONE)
                .append(START_MS, TxnRecords.key(record), TxnRecords.value(record))
                .build();
    }

    @Test
    void chunksAndPacksArriveInOrderUnderAPinAndEachPackIsReadOnce() throws IOException {
        List<PartitionId> others = Stream.of("a", "b", "c").map(backup::topic).toList();
        for (int i = 0; i < 20; i++) {
            backup.chunk(orders, 2L * i, batch(1, 1 << 20), batch(1, 1 << 20));
        }
        List<String> packs = new ArrayList<>();
        for (int i = 0; i < 90; i++) {
            backup.append(others.get(i % 3), batch(1, 10));
            backup.append(orders, batch(2, 10));
            packs.add(backup.pack());
            backup.point();
        }
        Set<String> before = Set.copyOf(store.objects.keySet());
        recover();
        assertThat(offsets("orders")).isEqualTo(range(0, 220));
        assertThat(offsets("b")).isEqualTo(range(0, 30));
        assertThat(packs)
                .map(store.reads::get)
                .as("its directory, and its batches")
                .containsOnly(2);
        assertThat(store.readUnpinned).isFalse();
        assertThat(store.objects.keySet()).isEqualTo(before);
        assertThat(lost()).isEmpty();
    }

    /** Returns the keys of four offloaded chunks with two offsets each, which a pack with the offset 8 follows. */
    private List<String> offloadOrders() throws IOException {
        List<String> chunks = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            chunks.add(backup.chunk(orders, 2L * i, batch(1, 1), i == 3 ? written(0) : batch(1, 1)));
        }
        backup.append(orders, batch(1, 1));
        backup.pack();
        backup.heads.compute(
                orders,
                (id, head) ->
                        new BucketHead(1, 1, 0, 9, head.chunks(), head.tail(), 0, new BucketHead.Facts(-1, 2, 1), 2));
        backup.point();
        return chunks;
    }

    private void assertInBucketBelow(long offset) throws IOException {
        assertThat(inLog("orders", LogView::startOffset)).isZero();
        assertThat(inLog("orders", LogView::localStartOffset)).isEqualTo(offset);
        assertThat(metadata().bucket().head(orders).offloadedEnd()).isEqualTo(offset);
        assertThat(new Points(store).pins())
                .extracting(Points.Pin::name)
                .isEqualTo(
                        offset == 0
                                ? List.of()
                                : List.of(Points.inheritedPinName(
                                        metadata().bucket().prefix())));
    }

    @Test
    void largeLogsStayInTheBucketAndSmallOnesAreDownloaded() throws IOException {
        List<String> chunks = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            chunks.add(backup.chunk(orders, i, batch(1, 8 << 20)));
        }
        backup.chunk(backup.topic("small"), 0, batch(3, 1));
        backup.point();
        recover();
        assertInBucketBelow(9);
        assertThat(chunks.stream()
                        .mapToInt(key -> store.reads.getOrDefault(key, 0))
                        .sum())
                .as("the last directory")
                .isOne();
        assertThat(offsets("small")).isEqualTo(range(0, 3));
    }

    @Test
    void aTransactionThatIsOpenInTheBucketIsAborted() throws IOException {
        offloadOrders();
        recover();
        assertInBucketBelow(8);
        assertThat(this.<List<AbortedTxn>>inLog("orders", log -> log.abortedIn(8, 10)))
                .containsExactly(new AbortedTxn(PRODUCER, 7, 9));
        assertThat(inLog("orders", LogView::removals).endOffset()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"--download", "--versions", "--url=file:/other", "--without-secrets"})
    void allIsDownloadedOnRequestOrUnlessTheNodeCanRelyOnTheBucket(String option) throws IOException {
        offloadOrders();
        store.readOnly = option.equals("--without-secrets");
        recover(option);
        assertInBucketBelow(0);
        assertThat(metadata().bucket().isActive()).isFalse();
        assertThat(offsets("orders")).containsExactly(0L, 1L, 2L, 3L, 4L, 5L, 6L, 8L);
    }

    @ParameterizedTest
    @CsvSource({"1,missing", "2,short", "3,directory"})
    void aLostChunkIsNotLeftForReadersToFind(int chunk, String fault) throws IOException {
        String key = offloadOrders().get(chunk);
        byte[] bytes = store.objects.remove(key);
        if (!fault.equals("missing")) {
            store.objects.put(key, new byte[fault.equals("short") ? 1 : bytes.length]);
        }
        run(StorageTool.FAILED);
        assertThat(new Points(store).pins()).isEmpty();
        recover("--accept-loss");
        assertInBucketBelow(2L * chunk);
        assertThat(lost()).contains("orders@" + 2 * chunk);
    }

    @Test
    void theHeadClipsTheLogAndRestoresItsFacts() throws IOException {
        PartitionId emptied = backup.topic("emptied");
        backup.append(orders, batch(3, 1), batch(3, 1));
        backup.pack();
        backup.append(orders, batch(3, 1), batch(3, 1));
        backup.pack();
        backup.heads.compute(
                orders,
                (id, head) ->
                        new BucketHead(1, 1, 4, 9, head.chunks(), head.tail(), 0, new BucketHead.Facts(77, 6, 5)));
        backup.heads.put(emptied, BucketHead.NONE.truncated(Truncation.restartAt(1L << 40), 1));
        backup.point();
        recover();
        assertThat(offsets("orders")).isEqualTo(range(4, 9));
        assertThat(inLog("orders", LogView::startDigest)).contains(new StartDigest(4, 77));
        assertThat(inLog("orders", LogView::removals).endOffset()).isEqualTo(6);
        assertThat(inLog("emptied", LogView::startOffset)).isEqualTo(1L << 40);
    }

    @ParameterizedTest
    @CsvSource({"--in-chart,recovery.enabled,kagami server", "--download,kagami server,recovery.enabled"})
    void theReportSaysHowThisNodeIsStarted(String option, String advised, String omitted) throws IOException {
        backup.point();
        recover(option);
        assertThat(output.toString(StandardCharsets.UTF_8)).contains(advised).doesNotContain(omitted);
    }

    @Test
    void aPointWithAclsNeedsAnAuthorizer() throws IOException {
        Acl acl = new Acl(
                AclResource.TOPIC,
                "orders",
                PatternType.LITERAL,
                "User:app",
                "*",
                AclOperation.READ,
                AclPermissionType.ALLOW);
        backup.apply(new AclsChanged("", List.of(acl), List.of()));
        backup.point();
        assertRefusedUntouched();
        assertRefusedUntouched("--dry-run");

        newNode(output.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.matches(" +[a-z.]+=.*"))
                .map(line -> line.replace("<PASSWORD>", "\"new\""))
                .toArray(String[]::new));
        recover();
        assertThat(metadata().security().acls().stream()).containsExactly(acl);
    }

    @ParameterizedTest
    @CsvSource({"false, , false", "false, true, false", "false, false, true", "true, , true", "true, true, true"})
    void anOriginalThatDeniedWhatNoAclAllowsStaysClosed(boolean wasOpen, Boolean open, boolean recovers)
            throws IOException {
        backup.settings.put("authorizer.class.name", AUTHORIZER);
        backup.settings.put("allow.everyone.if.no.acl.found", Boolean.toString(wasOpen));
        backup.point();
        if (open != null) {
            newNode("authorizer.class.name=" + AUTHORIZER, "allow.everyone.if.no.acl.found=" + open);
        }

        if (recovers) {
            recover();
        } else {
            assertRefusedUntouched();
        }
    }

    @Test
    void readOnlyKeysAndThrottlingAreNoObstacle() throws IOException {
        backup.append(orders, batch(3, 1));
        backup.point();
        store.readOnly = true;
        store.throttled.set(3);
        recover();
        assertThat(output.toString(StandardCharsets.UTF_8)).contains("bucket.encryption");
        assertThat(offsets("orders")).isEqualTo(range(0, 3));
    }

    @Test
    void aTimeNeverChoosesALaterState() throws IOException {
        Point first = backup.point();
        Point second = backup.point();
        backup.nowMs = START_MS + 1_000;
        Point afterClockChange = backup.point();
        assertRefusedUntouched("--at", Long.toString(START_MS - 1));
        run(StorageTool.USAGE, "--at", "2999-01-01");
        run(StorageTool.USAGE, "--at", "unknown");
        assertChooses(first, "--at", "2024-01-01 00:00:29.999 UTC");
        assertChooses(second, "--at", second.key().path());
        assertChooses(afterClockChange);
        new Points(store).pin("before", first);
        store.objects.remove(first.key().path());
        assertChooses(first, "--at", "before");
        assertThat(new Points(store).pins()).extracting(Points.Pin::name).containsExactly("before");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aClockThatWasAheadHidesNoLaterPoint(boolean first) throws IOException {
        if (!first) {
            backup.point();
        }
        backup.nowMs += 18_000_000;
        backup.point();
        backup.nowMs -= 18_000_000;
        backup.point();
        backup.nowMs += 3_600_000;
        Point wanted = backup.point();
        backup.point();
        assertChooses(wanted, "--at", Long.toString(wanted.key().timeMs() + 1));
    }

    @Test
    void aClockThatIsSetBackAfterAnOutageGivesNoLaterState() throws IOException {
        backup.point();
        backup.nowMs += 18_000_000;
        Point wanted = backup.point();
        backup.point();
        backup.point();
        backup.nowMs -= 3_600_000;
        backup.point();
        assertChooses(wanted, "--at", Long.toString(wanted.key().timeMs() + 1));
    }

    @Test
    void anIncompletePartitionIsAvoidedBrieflyAndOtherwiseNeedsConsent() throws IOException {
        backup.topic("other");
        PartitionId groups = backup.topic(OffsetsTopic.NAME);
        backup.append(orders, batch(3, 1));
        Point complete = backup.point();
        backup.behind.put(orders, "BACKUP_BACKLOG");
        backup.append(groups, commit(new BatchBuilder(Codec.NONE), 8));
        Point partial = backup.point();
        assertChooses(complete);
        assertChooses(partial, "--topics", "oth.*");
        assertThat(metadata().topics()).containsOnlyKeys("other", OffsetsTopic.NAME);

        backup.nowMs += 3_600_000;
        Point late = backup.point();
        newNode();
        assertRefusedUntouched("--topics", "other,misspelled");
        assertRefusedUntouched();
        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains("orders-0", Times.format(complete.key().timeMs()));
        assertChooses(late, "--accept-loss");
        assertThat(lost()).containsExactly("orders@3");
        assertThat(committed()).isEqualTo(3);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLostPackCostsOnlyItsOwnOffsetsAndCommitsNoAbortedRecord(boolean missing) throws IOException {
        backup.nowMs += 3_600_000;
        backup.append(orders, batch(2, 1), written(0));
        backup.point();
        backup.append(orders, marker(PRODUCER, 0, false));
        String pack = backup.pack();
        backup.point();
        backup.append(orders, written(0), marker(PRODUCER, 0, true));
        backup.point();
        store.objects.get(pack)[3] ^= 1;
        if (missing) {
            store.objects.remove(pack);
        }
        run(StorageTool.FAILED);
        assertThat(output.toString(StandardCharsets.UTF_8)).contains("orders-0", pack);
        assertThat(new Points(store).pins()).isEmpty();
        assertThatThrownBy(() -> MetadataDirectory.prepare(BrokerConfig.load(dir.resolve("config"), List.of())))
                .isInstanceOf(StoreFault.class);
        Path added = Files.createFile(data.resolve("notes"));
        recover("--accept-loss");
        assertThat(added).exists();
        assertThat(offsets("orders")).containsExactly(0L, 1L, 4L);
        assertThat(lost()).containsExactly("orders@3");
    }

    @Test
    void aLaterUploadHealsAnOldPointUnlessItIsOfAnotherGeneration() throws IOException {
        store.objects.remove(backup.chunk(orders, 0, batch(3, 1)));
        Point old = backup.point();
        String again = backup.chunk(orders, 0, batch(3, 1), batch(1, 1));
        backup.point();
        backup.heads.compute(orders, (id, head) -> head.truncated(Truncation.restartAt(0), 9));
        backup.chunk(orders, 0, batch(3, 2));
        backup.point();
        recover("--at", old.key().path());
        assertThat(visible("orders"))
                .extracting(record -> record.value().remaining())
                .containsExactly(1, 1, 1);
        assertThat(lost()).isEmpty();
        store.objects.remove(again);
        newNode();
        run(StorageTool.FAILED, "--at", old.key().path());
    }

    @ParameterizedTest
    @CsvSource({"0, 1, PREPARE_COMMIT", "2, 0, PREPARE_COMMIT", "0, 0, PREPARE_ABORT", "0, 0, COMPLETE_COMMIT"})
    void theDecisionOfAnotherTransactionCommitsNothing(int version, int epoch, TxnPhase phase) throws IOException {
        backup.append(backup.topic(TxnTopic.NAME), state(PRODUCER, epoch, phase, version));
        backup.append(orders, written(0));
        backup.point();

        recover();

        assertThat(offsets("orders")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"0,0", "2,1"})
    void aDecidedTransactionIsCompleted(int version, int markerEpoch) throws IOException {
        backup.append(backup.topic(TxnTopic.NAME), state(PRODUCER, markerEpoch, TxnPhase.PREPARE_COMMIT, version));
        backup.append(backup.topic(OffsetsTopic.NAME), commit(inTransaction(PRODUCER, 0), 1));
        backup.append(backup.topic("early"), written(0));
        backup.append(backup.topic("late"), written(0), marker(PRODUCER, markerEpoch, true));
        backup.point();

        recover();

        assertThat(Stream.of("early", "late").map(this::offsets)).containsOnly(List.of(0L));
        assertThat(committed()).isEqualTo(1);
        assertThat(lost()).isEmpty();
        assertThat(metadata().topics()).doesNotContainKey(TxnTopic.NAME);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anUndecidedTransactionIsAbortedAndAnUnknownOneIsAlsoRecorded(boolean known) throws IOException {
        backup.append(backup.topic(TxnTopic.NAME), state(known ? PRODUCER : PRODUCER + 1, 0, TxnPhase.ONGOING, 0));
        backup.append(orders, written(0), marker(PRODUCER, 0, true), written(0));
        backup.point();

        recover();

        assertThat(offsets("orders")).containsExactly(0L);
        assertThat(lost()).isEqualTo(known ? List.of() : List.of("orders@2"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "cluster.id=original",
                "log.disk.min.free.bytes=1000000000000000",
                "process.roles=broker\ncontroller.listener.names=CONTROLLER\ncontroller.quorum.bootstrap.servers=127.0.0.1:1"
            })
    void anUnfitNodeIsRefused(String setting) throws IOException {
        backup.point();
        newNode(setting);
        assertThat(BrokerConfig.load(dir.resolve("config"), List.of()).logDirs())
                .containsExactly(data);
        assertRefusedUntouched();
    }

    @Test
    void anAddressOfTheOriginalIsRefusedWhileItResponds() throws IOException {
        try (ServerSocket original = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Map<String, Registration.Endpoint> endpoints =
                    Map.of("PLAINTEXT", new Registration.Endpoint("127.0.0.1", original.getLocalPort()));
            backup.apply(new BrokerRegistered(
                    new Registration(1, new Uuid(5, 5), true, endpoints, null, 1, false, Registration.VERSION), -1));
            backup.point();
            newNode("advertised.listeners=PLAINTEXT://127.0.0.1:" + original.getLocalPort());
            assertRefusedUntouched();
        }
        recover();
    }

    @Test
    void nothingIsOverwritten() throws IOException {
        backup.point();
        recover("--dry-run");
        assertThat(data).isEmptyDirectory();
        Path foreign = Files.createFile(data.resolve("notes"));
        run(StorageTool.FAILED);
        Files.move(foreign, data.resolve("lost+found"));
        recover();
        String clusterId = metadata().clusterId();
        run(StorageTool.FAILED);
        assertThat(metadata().clusterId()).isEqualTo(clusterId).isNotEqualTo("original");
    }

    @Test
    void theVersionsOfAnEmptiedBucketAreRead() throws IOException {
        backup.append(orders, batch(3, 1));
        backup.point();
        current = new MemoryStore();
        assertRefusedUntouched();
        recover("--versions");
        assertThat(offsets("orders")).isEqualTo(range(0, 3));
    }

    @Test
    void oneOfSeveralClustersMustBeNamed() throws IOException {
        Point point = backup.point();
        new HandmadeBackup(store, "other", dir.resolve("key")).point();
        assertRefusedUntouched();
        assertRefusedUntouched("--cluster", "o");
        assertRefusedUntouched("--cluster", "other", "--at", point.key().path());
        recover("--cluster", "orig");
        assertThat(metadata().topics()).containsOnlyKeys("orders");
    }

    @Test
    void secretsNeedTheirKeyFileOrConsent() throws IOException {
        backup.apply(new CredentialsChanged("alice", Map.of("SCRAM-SHA-512", "stored"), "seed"));
        backup.point();
        Files.writeString(dir.resolve("wrong"), Base64.getEncoder().encodeToString(new byte[32]));
        assertRefusedUntouched();
        for (String file : List.of("wrong", "absent", "config")) {
            assertRefusedUntouched("--key-file", dir.resolve(file).toString());
        }
        recover("--without-secrets");
        assertThat(output.toString(StandardCharsets.UTF_8)).contains("alice");
        assertThat(metadata().security().credentials()).isEmpty();
        newNode();
        recover("--key-file", dir.resolve("key").toString());
        assertThat(metadata().security().credentials()).containsOnlyKeys("alice");
        assertThat(data.resolve("cluster_metadata/mirror-secrets.key")).hasSameTextualContentAs(dir.resolve("key"));
        Files.writeString(
                dir.resolve("key"), Files.readString(dir.resolve("key")).strip());
        newNode("mirror.secrets.key.file=" + data.resolve("cluster_metadata/mirror-secrets.key"));
        recover("--key-file", dir.resolve("key").toString());
    }

    @Test
    void aTakeOverHasOnlyTheClusterWideConfigsAndUsesAllDirectories() throws IOException {
        backup.apply(new BrokerConfigChanged("", Map.of("log.retention.ms", "-1")));
        backup.apply(new BrokerConfigChanged("1", Map.of("log.retention.ms", "1")));
        backup.topic("other");
        backup.point();
        recover("--take-over", "--override", "log.dirs=" + data + "," + dir.resolve("second"));
        assertThat(metadata().brokerConfigs()).isEqualTo(Map.of("", Map.of("log.retention.ms", "-1")));
        assertThat(List.of(data, dir.resolve("second"))).allMatch(LogDirectories::holdsLogs);
    }

    @Test
    void aGroupIsNotMovedForAnOffsetThatALaterCommitHasReplaced() throws IOException {
        PartitionId groups = backup.topic(OffsetsTopic.NAME);
        backup.append(orders, batch(3, 1));
        backup.append(
                groups,
                commit(inTransaction(PRODUCER, 0), 8),
                commit(new BatchBuilder(Codec.NONE), 1),
                marker(PRODUCER, 0, true));
        backup.behind.put(orders, "BACKUP_BACKLOG");
        backup.point();

        recover("--accept-loss");

        assertThat(committed()).isOne();
    }

    @Test
    void aCommittingTransactionWhoseLastRecordsAreLostIsAborted() throws IOException {
        PartitionId transactions = backup.topic(Topic.TRANSACTION_STATE_TOPIC_NAME);
        backup.append(orders, batch(1, 1), written(0));
        backup.point();
        backup.append(orders, written(0));
        store.objects.remove(backup.pack());
        backup.append(transactions, state(PRODUCER, 0, TxnPhase.PREPARE_COMMIT, 0));

        recover("--accept-loss", "--at", backup.point().key().path());

        assertThat(offsets("orders")).containsExactly(0L);
    }
}
