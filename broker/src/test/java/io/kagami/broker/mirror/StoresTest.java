package io.kagami.broker.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kagami.broker.group.core.offsets.OffsetRetention;
import io.kagami.broker.metadata.InternalTopic;
import io.kagami.broker.metadata.Placement;
import io.kagami.broker.metadata.RaftCluster;
import io.kagami.broker.metadata.Releases;
import io.kagami.broker.metadata.core.MirrorRecord.DesiredSet;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorDeleted;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.mirror.core.LedgerKeys;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoredState;
import io.kagami.broker.mirror.ledger.LedgerCalls;
import io.kagami.broker.mirror.ledger.LedgerCalls.Line;
import io.kagami.broker.mirror.ledger.LedgerStore;
import io.kagami.broker.mirror.state.StateCalls;
import io.kagami.broker.mirror.state.StateCalls.Change;
import io.kagami.broker.mirror.state.StateCalls.Proposal;
import io.kagami.broker.mirror.state.StateCalls.StopPosition;
import io.kagami.broker.mirror.state.StateCalls.Write;
import io.kagami.broker.mirror.state.StateStore;
import io.kagami.broker.network.rpc.NodeCalls;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.log.LogReader;
import io.kagami.log.LogView;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.failover.core.ReceiptGroups;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.mirror.ports.MirrorJournal;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.Causes;
import io.kagami.protocol.ledger.GroupDifference;
import io.kagami.protocol.ledger.LedgerEntry;
import io.kagami.protocol.ledger.LedgerJson;
import io.kagami.protocol.ledger.LeftOut;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Salvaged;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordBatches;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stores on real metadata and real logs. */
class StoresTest {
    private static final Uuid ID = new Uuid(7, 8);

    @TempDir
    Path directory;

    private RaftCluster cluster;
    private StorageNode node;
    private NodeCalls calls;
    private StateStore states;
    private LedgerStore ledger;

    @BeforeEach
    void open() {
        node = new StorageNode(directory);
        cluster = node.cluster;
        calls = node.context.calls();
        states = new StateStore(
                node.context, InternalTopic.states(cluster, 4, 3), new CoordinatorMemory(1 << 30, () -> 0));
        states.start();
        ledger = node.ledger();
        get(states.loaded());
        load();
    }

    /** As a mirror does when it begins. */
    private void load() {
        get(states.load("m"));
        cluster.image()
                .topic(ID)
                .ifPresent(topic -> IntStream.range(0, topic.partitions()).forEach(p -> get(states.load(at(p)))));
    }

    private List<PartitionState> statesOf(int partitions) {
        return IntStream.range(0, partitions)
                .mapToObj(p -> states.state(at(p)).orElseThrow())
                .toList();
    }

    private List<Line> lines(boolean receipts) {
        return get(ledger.read(0, receipts)).lines();
    }

    private Map<LedgerEntry.Kind, Long> count() {
        get(ledger.refreshCount("m"));
        return ledger.count("m");
    }

    @AfterEach
    void close() {
        states.close();
        ledger.close();
        node.close();
    }

    private void restart() {
        close();
        open();
    }

    private static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().orTimeout(30, TimeUnit.SECONDS).join();
    }

    private void create(String topic, Uuid id, int count) {
        get(cluster.createTopic(topic, id, Collections.nCopies(count, 10), Map.of(), "m", id, Placement.automatic(1)));
        load();
    }

    private static MirrorPartition at(int partition) {
        return new MirrorPartition("m", "t", ID, partition);
    }

    private static PartitionState in(Phase phase) {
        return new PartitionState(phase, 0, null, 0, null);
    }

    @Test
    void statesAndPositionsAreThereAfterARestartAndTheTopicIsMadeWhenFirstNeeded() {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 9);
        assertThat(cluster.image().topics()).doesNotContainKey(OwnTopics.MIRROR_STATE);
        for (int p = 0; p < 9; p++) {
            assertThat(get(states.propose(at(p), in(Phase.LOG_ALIGNMENT), 0)).stateEpoch())
                    .isEqualTo(1);
            get(states.propose(
                    at(p),
                    new PartitionState(
                            Phase.FAILED, 0, Origin.FETCH, -1, StatusCode.UNCLASSIFIED.of("text", "why \u00fc " + p)),
                    1));
        }
        long stopId = cluster.image().index();
        LastPosition position = new LastPosition(stopId, "m", 4, 100, 5);
        get(states.putLastPosition("source", ID, 3, position));
        assertThat(get(states.putLastPosition("source", ID, 3, new LastPosition(stopId, "m", 4, 7, 7))))
                .isEqualTo(position);
        List<PartitionState> before = statesOf(9);
        assertThat(cluster.image().topics().get(OwnTopics.MIRROR_STATE).partitions())
                .isEqualTo(4);
        restart();
        assertThat(statesOf(9)).isEqualTo(before);
        assertThat(states.state(at(2)).orElseThrow().errorMessage()).isEqualTo("why \u00fc 2");
        assertThat(states.lastPosition("source", ID, 3)).contains(position);
        assertThat(states.propose(at(2), in(Phase.MIRRORING), 1).toCompletableFuture())
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableThat()
                .withCauseInstanceOf(MirrorJournal.Fenced.class);
    }

    @Test
    void theRetentionOfSyncedOffsetsStartsAtTheStopAndOutlivesTheMirror() {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 1);
        SyncedOffsets.Key key = new SyncedOffsets.Key("g", ID, 0);
        get(states.put("m", Map.of(key, 5L, SyncedOffsets.Key.ofCompleteness(ID, 0), 1L)));
        restart();
        assertThat(states.groupKeys("m")).containsExactly(key);
        assertThat(states.retentionStartMs("g", "t", 0)).isEqualTo(OffsetRetention.NOT_STARTED);
        assertThat(states.retentionStartMs("local", "t", 0)).isEqualTo(OffsetRetention.NO_DELAY);
        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        assertThat(states.retentionStartMs("g", "t", 0)).isEqualTo(OffsetRetention.NOT_STARTED);
        get(states.putLastPosition(
                "source", ID, 0, new LastPosition(cluster.image().index(), "m", 4, 100, 777)));
        Releases.of(cluster, "t");
        assertThat(states.retentionStartMs("g", "t", 0)).isEqualTo(777);
        get(cluster.propose(new MirrorDeleted("m")));
        restart();
        assertThat(states.retentionStartMs("g", "t", 0)).isEqualTo(777);
    }

    @Test
    void aDeletedTopicTakesStatesAndPositionsWithItAndOneMadeAgainMeetsNone() {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 2);
        get(states.propose(at(0), in(Phase.STOPPED), 0));
        get(states.putLastPosition(
                "source", ID, 0, new LastPosition(cluster.image().index(), "m", 4, 100, 5)));
        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        get(cluster.propose(new TopicDeleted(ID)));
        create("t", ID, 2);
        assertThat(states.state(at(0))).isEmpty();
        assertThat(states.lastPosition("source", ID, 0)).isEmpty();
        assertThat(get(states.propose(at(0), in(Phase.LOG_ALIGNMENT), 0)).stateEpoch())
                .isEqualTo(1);
        restart();
        assertThat(states.state(at(0)).orElseThrow().phase()).isEqualTo(Phase.LOG_ALIGNMENT);
        assertThat(states.lastPosition("source", ID, 0)).isEmpty();
    }

    @Test
    void aWriterOfAnotherTenureIsFencedByTheMetadata() {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 1);
        get(states.propose(at(0), in(Phase.MIRRORING), 0));
        StateCalls shard = calls.on(1, StateCalls.class, "", 0);
        PartitionId id = new PartitionId(ID, 0);
        StateCalls.Writer former = new StateCalls.Writer(
                id, 1, cluster.image().partition(id).orElseThrow().electedEpoch() - 1);
        LastPosition position = new LastPosition(cluster.image().index(), "m", 4, 100, 5);
        long incarnation = cluster.image().topic(ID).orElseThrow().incarnation();
        int number = new StoreKey.OfCuts(ID, incarnation, 0).shard(4);
        StateCalls.Writer leader = new StateCalls.Writer(id, 1, former.electedEpoch() + 1);
        Change fail = Change.of(new Proposal("m", in(Phase.FAILED), Integer.MAX_VALUE, 1));
        List<StateCalls.Rows> before = get(shard.readAll(number, List.of(id)));

        List<Write> stale = List.of(
                new Write(former, incarnation, fail),
                new Write(new StateCalls.Writer(id, 2, leader.electedEpoch()), incarnation, fail),
                new Write(former, incarnation, Change.of(new StopPosition("source", position))),
                new Write(former, incarnation, Change.truncation(0)),
                new Write(leader, incarnation - 1, fail));
        assertThat(get(shard.writeAll(number, stale)))
                .extracting(written -> Errors.forCode(written.error()))
                .containsExactly(
                        Errors.FENCED_LEADER_EPOCH,
                        Errors.FENCED_LEADER_EPOCH,
                        Errors.FENCED_LEADER_EPOCH,
                        Errors.FENCED_LEADER_EPOCH,
                        Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThatThrownBy(() -> get(shard.putOffsets(0, 2, "m", Map.of()))).hasMessageContaining("no longer");
        assertThat(get(shard.readAll(number, List.of(id)))).isEqualTo(before);

        Write valid = new Write(leader, incarnation, fail);
        assertThat(get(shard.writeAll(number, List.of(stale.get(0), valid, valid))))
                .extracting(written -> Errors.forCode(written.error()))
                .containsExactly(Errors.FENCED_LEADER_EPOCH, Errors.NONE, Errors.FENCED_STATE_EPOCH);
        assertThat(get(states.read(id)).state().state().phase()).isEqualTo(Phase.FAILED);
    }

    @Test
    void aDeletedMirrorForgetsStatesAndKeepsPositions() {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 1);
        get(states.propose(at(0), in(Phase.STOPPED), 0));
        LastPosition position = new LastPosition(cluster.image().index(), "m", 4, 100, 5);
        get(states.putLastPosition("source", ID, 0, position));
        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        get(cluster.propose(new MirrorDeleted("m")));
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        // what is forgotten is written behind the change of the metadata
        await().atMost(Duration.ofSeconds(30)).untilAsserted(() -> {
            get(cluster.propose(new TopicAdopted(ID, "m", ID, Set.of())));
            assertThat(states.lastPosition("source", ID, 0)).contains(position);
        });
        restart();
        assertThat(states.lastPosition("source", ID, 0)).contains(position);
    }

    @Test
    void positionsOfEverySourceAreLoweredToWhereTheLogIsCut() {

        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 2);
        long stopId = cluster.image().index();
        for (String source : List.of("a", "b")) {
            for (int p = 0; p < 2; p++) {
                get(states.putLastPosition(source, ID, p, new LastPosition(stopId, "m", 4, 100, 5)));
            }
        }
        get(states.putLastPosition("c", ID, 0, new LastPosition(stopId, "m", 1, 30, 5)));
        get(states.lowerPositions(ID, 0, 60));
        restart();
        for (String source : List.of("a", "b")) {
            assertThat(states.lastPosition(source, ID, 0)).contains(new LastPosition(stopId, "m", -1, 60, 5));
            assertThat(states.lastPosition(source, ID, 1)).contains(new LastPosition(stopId, "m", 4, 100, 5));
        }
        assertThat(states.lastPosition("c", ID, 0)).contains(new LastPosition(stopId, "m", 1, 30, 5));
        // for who has copied from here, and is not known here
        assertThat(states.cuts(ID, 0).all()).extracting(Cuts.Cut::offset).containsExactly(60L);
        assertThat(states.cuts(ID, 1)).isEqualTo(Cuts.NONE);
        get(states.lowerPositions(ID, 0, 80));
        assertThat(states.cuts(ID, 0).all()).extracting(Cuts.Cut::offset).containsExactly(60L, 80L);

        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        get(cluster.propose(new TopicDeleted(ID)));
        create("t", ID, 2);
        assertThat(states.cuts(ID, 0)).as("of another topic with the same id").isEqualTo(Cuts.NONE);
    }

    private static LedgerEntry entry(String mirror, String topic, long first, String action) {
        return new LedgerEntry(
                1000 + first,
                mirror,
                topic,
                ID,
                0,
                LedgerEntry.Kind.RETENTION_GAP,
                first,
                first + 9,
                -1,
                -1,
                action,
                new Salvaged(1, "/x/\"y\"\n", "ab", 3),
                null);
    }

    private static Receipt receipt(long stopId, String remark) {
        return new Receipt(
                "m",
                "t",
                ID,
                stopId,
                "source",
                5,
                true,
                false,
                List.of(new Receipt.PartitionReceipt(
                        0,
                        3,
                        10,
                        11,
                        12,
                        -1,
                        -1,
                        -1,
                        -1,
                        -1,
                        true,
                        List.of(new Receipt.AbortedTransaction(4, 5, 6)),
                        remark,
                        LeftOut.NONE)),
                List.of(
                        new Receipt.GroupReceipt("g", 0, 7, 8, null),
                        new Receipt.GroupReceipt("h", 0, 7, -1, GroupDifference.GONE)),
                List.of(),
                0);
    }

    @Test
    void theFirstEntryOfAnIdentityCountsAlsoAfterARestart() {
        LedgerEntry first = entry("m", "t", 5, "went on, \u00fc \\ \"quoted\"");
        assertThat(get(ledger.add(first))).isEqualTo(first);
        assertThat(get(ledger.add(entry("m", "t", 5, "again")))).isEqualTo(first);
        get(ledger.add(entry("n", "u", 6, "other")));
        assertThat(get(ledger.add(receipt(3, null)))).isEqualTo(receipt(3, null));
        restart();
        assertThat(get(ledger.add(entry("m", "t", 5, "after a restart")))).isEqualTo(first);
        assertThat(get(ledger.add(receipt(3, "another")))).isEqualTo(receipt(3, null));
        assertThat(get(ledger.add(receipt(4, "later")))).isEqualTo(receipt(4, "later"));
        assertThat(lines(false)).hasSize(2);
        assertThat(lines(false)).extracting(Line::mirror).containsExactly("m", "n");
        assertThat(lines(true)).hasSize(2);
        assertThat(node.registry
                        .get("kagami.mirror.ledger.entries")
                        .tag("mirror", "m")
                        .counter()
                        .count())
                .isEqualTo(1);
    }

    @Test
    void aCutThatWasCalledOffIsTakenBackAndMayBeToldOfAgain() {
        LedgerEntry first = entry("m", "t", 5, "first");
        get(ledger.takeBack(first, 1)); // nothing told of it
        get(ledger.add(first));
        // as they come, in one write or in several
        List<CompletableFuture<?>> all = new ArrayList<>();
        all.add(ledger.takeBack(first, 2).toCompletableFuture());
        all.add(ledger.takeBack(first, 3).toCompletableFuture());
        all.forEach(CompletableFuture::join);
        assertThat(count()).isEmpty();
        restart();
        assertThat(count()).isEmpty();

        LedgerEntry second = entry("m", "t", 5, "second");
        CompletableFuture<LedgerEntry> told = ledger.add(second).toCompletableFuture();
        CompletableFuture<Void> back = ledger.takeBack(second, 4).toCompletableFuture();
        LedgerEntry third = entry("m", "t", 5, "third");
        assertThat(get(ledger.add(third))).isEqualTo(third);
        assertThat(told).isCompletedWithValue(second);
        assertThat(back).isCompleted();
        restart();
        assertThat(get(ledger.add(entry("m", "t", 5, "a repeat")))).isEqualTo(third);
        assertThat(count()).containsExactly(Map.entry(LedgerEntry.Kind.RETENTION_GAP, 1L));
        assertThat(lines(false))
                .extracting(line -> LedgerJson.readEntry(line.text()).kind())
                .containsExactly(
                        LedgerEntry.Kind.RETENTION_GAP,
                        LedgerEntry.Kind.CUT_CALLED_OFF,
                        LedgerEntry.Kind.RETENTION_GAP,
                        LedgerEntry.Kind.CUT_CALLED_OFF,
                        LedgerEntry.Kind.RETENTION_GAP);
    }

    @Test
    void manyRepeatsAtOnceAreOneEntry() {
        get(ledger.add(receipt(1, null)));
        List<CompletableFuture<LedgerEntry>> all = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            all.add(ledger.add(entry("m", "t", i % 10, "number " + i)).toCompletableFuture());
        }
        for (int i = 0; i < 200; i++) {
            assertThat(get(all.get(i)).action()).isEqualTo("number " + i % 10);
        }
        List<String> texts = new ArrayList<>();
        long from = 0;
        while (from >= 0) {
            LedgerCalls.Page page = get(ledger.read(from, false));
            page.lines().forEach(line -> texts.add(line.text()));
            from = page.nextOffset();
        }
        assertThat(texts).hasSize(10);
    }

    private static final String LONGEST_GROUP = "g".repeat(Short.MAX_VALUE);

    private List<BatchView> batches(String topic) throws IOException {
        List<BatchView> batches = new ArrayList<>();
        for (int number = 0; number < cluster.image().topics().get(topic).partitions(); number++) {
            LogView view = node.partitions.get(topic, number).orElseThrow().view();
            if (view.endOffset() > 0) {
                new LogReader(view, LogReader.Check.COLD, Integer.MAX_VALUE)
                        .scan(0, view.endOffset(), bytes -> batches.addAll(RecordBatches.of(bytes)));
            }
        }
        return batches;
    }

    @Test
    void syncedOffsetsOfLongGroupIdsAreWrittenAndDeletedInBoundedBatches() throws IOException {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 1);
        int groups = 100;
        get(states.put("m", Map.of(new SyncedOffsets.Key("creates-the-topic", ID, 0), 5L)));
        IntStream.range(1, groups)
                .mapToObj(group ->
                        states.put("m", Map.of(new SyncedOffsets.Key(LONGEST_GROUP.substring(3) + group, ID, 0), 5L)))
                .toList()
                .forEach(StoresTest::get);
        restart();
        assertThat(states.groupKeys("m").count()).isEqualTo(groups);
        assertThat(states.groupKeys("m").allMatch(key -> states.last("m", key).orElseThrow() == 5))
                .isTrue();
        get(cluster.propose(new DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of())));
        Releases.of(cluster, "t");
        get(cluster.propose(new MirrorDeleted("m")));
        Awaitility.await()
                .until(() -> batches(OwnTopics.MIRROR_STATE).stream()
                                .mapToLong(batch -> batch.lastOffset() - batch.baseOffset() + 1)
                                .sum()
                        == 2L * groups);
        assertThat(batches(OwnTopics.MIRROR_STATE)).allMatch(batch -> batch.sizeInBytes() < 1_100_000);
    }

    @Test
    void theKeysOfOneGroupKeepOneCopyOfItsId() {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 8);
        IntStream.range(0, 8)
                .forEach(partition ->
                        get(states.put("m", Map.of(new SyncedOffsets.Key(LONGEST_GROUP, ID, partition), 5L))));
        restart();
        List<SyncedOffsets.Key> keys = states.groupKeys("m").toList();
        assertThat(keys.size()).isEqualTo(8);
        keys.forEach(key -> assertThat(key.group()).isSameAs(keys.get(0).group()));
    }

    private static Receipt receiptOf(long stopId, List<Receipt.GroupReceipt> groups, int omitted) {
        return new Receipt("m", "t", ID, stopId, "source", 5, false, false, List.of(), groups, List.of(), omitted);
    }

    /** As an earlier release wrote it, with whole group IDs. */
    private static Receipt largeReceipt(long stopId) {
        return receiptOf(stopId, Collections.nCopies(10, new Receipt.GroupReceipt(LONGEST_GROUP, 0, 7, 8, null)), 0);
    }

    @Test
    void receiptsThatWaitTogetherAreWrittenInBoundedBatches() throws IOException {
        IntStream.range(0, 20)
                .mapToObj(stop -> ledger.add(largeReceipt(stop)))
                .toList()
                .forEach(StoresTest::get);
        assertThat(batches(OwnTopics.MIRROR_LEDGER)).allMatch(batch -> batch.sizeInBytes() < 1_400_000);
    }

    @Test
    void aReceiptWithTheLargestRowsStaysWithinItsLimitAndKeepsTheCountOfTheOthers() {
        Receipt.GroupReceipt row = new Receipt.GroupReceipt(
                "\u0001".repeat(300),
                Integer.MAX_VALUE,
                Long.MAX_VALUE,
                Long.MAX_VALUE,
                GroupDifference.DESTINATION_ONLY);
        ReceiptGroups groups = ReceiptGroups.of(Collections.nCopies(3_000, row));
        Receipt stored = get(ledger.add(receiptOf(1, groups.rows(), groups.omitted())));
        assertThat(stored.groupsOmitted())
                .isPositive()
                .isEqualTo(3_000 - stored.groups().size());
        assertThat(lines(true).get(0).text().length()).isLessThan(ReceiptGroups.BYTES_MAX);
    }

    @Test
    void aLargeBatchOfAnEarlierReleaseIsReadWholeInBoundedPages() {
        get(ledger.add(largeReceipt(0)));
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        IntStream.range(1, 20)
                .mapToObj(StoresTest::largeReceipt)
                .forEach(receipt -> batch.append(
                        5,
                        LedgerKeys.identity(receipt).getBytes(StandardCharsets.UTF_8),
                        LedgerJson.write(receipt).getBytes(StandardCharsets.UTF_8)));
        get(node.partitions.get(OwnTopics.MIRROR_LEDGER, 0).orElseThrow().append(batch.build()));
        restart();
        List<Receipt> read = new ArrayList<>();
        for (long offset = 0; offset >= 0; ) {
            LedgerCalls.Page page = get(ledger.read(offset, true));
            assertThat(page.lines().size()).isLessThanOrEqualTo(4);
            page.lines().forEach(line -> read.add(LedgerJson.readReceipt(line.text())));
            offset = page.nextOffset();
        }
        assertThat(read.equals(IntStream.range(0, 20)
                        .mapToObj(StoresTest::largeReceipt)
                        .toList()))
                .isTrue();
    }

    @Test
    void onlyTheLeaderOfAPartitionAddsOrTakesBackItsEntries() {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 1);
        LedgerEntry cut = new LedgerEntry(1, "m", "t", ID, 0, LedgerEntry.Kind.TRUNCATED, 5, 9, 0, 0, "", null, null);
        LedgerEntry other =
                new LedgerEntry(1, "m", "t", ID, 0, LedgerEntry.Kind.RETENTION_GAP, 0, 4, 0, 0, "", null, null);
        get(ledger.add(cut));
        LedgerCalls log = calls.on(1, LedgerCalls.class, "", 0);

        assertThat(Stream.of(log.addEntry(2, other), log.takeBack(2, cut, 2)))
                .map(call -> get(call.handle((done, failure) -> Refused.codeOf(Causes.of(failure)))))
                .containsOnly(Errors.FENCED_LEADER_EPOCH.code());
        assertThat(count()).isEqualTo(Map.of(LedgerEntry.Kind.TRUNCATED, 1L));
    }

    @ParameterizedTest
    @CsvSource({"m, true", "other, false"})
    void aLostStateIsRestoredOnlyForItsOwnMirror(String mirror, boolean restored) {
        get(cluster.propose(new MirrorCreated("m", Map.of())));
        create("t", ID, 1);
        get(states.lowerPositions(ID, 0, 0));
        PartitionId id = new PartitionId(ID, 0);
        long incarnation = cluster.image().topic(ID).orElseThrow().incarnation();
        StateCalls.Writer leader = new StateCalls.Writer(
                id, 1, cluster.image().partition(id).orElseThrow().electedEpoch());
        StateCalls.Rows copy = new StateCalls.Rows(
                1, incarnation, mirror, new StoredState(in(Phase.MIRRORING), 0), Map.of(), Cuts.NONE, null);

        get(calls.on(1, StateCalls.class, "", 0)
                .restore(new StoreKey.OfCuts(ID, incarnation, 0).shard(4), Map.of(leader, copy)));

        assertThat(get(states.readState(id)).isPresent()).isEqualTo(restored);
    }
}
