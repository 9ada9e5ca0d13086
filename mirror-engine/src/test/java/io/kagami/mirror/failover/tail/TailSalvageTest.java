package io.kagami.mirror.failover.tail;

import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.copy.lag.LagMemory;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.OffsetRules.EpochAnswer;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.mirror.core.failover.StopFigures;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.failover.stop.Assessor;
import io.kagami.mirror.failover.stop.Receipts;
import io.kagami.mirror.peer.MirrorPeers;
import io.kagami.mirror.peer.PushCalls;
import io.kagami.mirror.peer.PushCalls.Append;
import io.kagami.mirror.peer.PushCalls.TailRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.sync.Syncs;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.protocol.ledger.Receipt.PartitionReceipt;
import io.kagami.protocol.status.Notice;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The failover has mirrored 10 of the source's 20 offsets. */
class TailSalvageTest {
    private final MirrorFixture fixture = new MirrorFixture();

    /** What the leader was asked to do. */
    private final List<String> calls = new ArrayList<>();

    private List<Receipt.AbortedTransaction> aborted = List.of();
    private boolean hasGroups;
    private long stableOffset = 20;
    private long transactional;
    private int hashOnSource = 7;
    private Tails tails;

    @BeforeEach
    void stop() {
        fixture.setRole(MirrorFixture.stopped());
        fixture.pushes.put("retained", any -> port(RetainedRecords.class, "copyBack", id -> Optional.empty()));
        fixture.client.endEpochs(epoch -> new EpochAnswer(epoch, 20));
        fixture.client.on(ListOffsetsRequestData.class, request -> {
            var topic = new ListOffsetsResponseData.ListOffsetsTopicResponse().setName("t");
            request.topics()
                    .getFirst()
                    .partitions()
                    .forEach(partition -> topic.partitions()
                            .add(new ListOffsetsResponseData.ListOffsetsPartitionResponse()
                                    .setPartitionIndex(partition.partitionIndex())
                                    .setOffset(
                                            partition.timestamp() != -1
                                                    ? 0
                                                    : request.isolationLevel() == 0 ? 20 : stableOffset)));
            return new ListOffsetsResponseData().setTopics(List.of(topic));
        });
    }

    private Tails newCoordinator() {
        LocalTopic topic = fixture.topics.get("t");
        PartitionReceipt stop = StopFigures.UNKNOWN.receipt(
                0, new LastPosition(topic.desiredIndex(), "m", 0, 10, 0), -1, 11, aborted, true, null, null);
        Receipt receipt = new Receipt(
                "m",
                "t",
                TOPIC_ID,
                topic.desiredIndex(),
                "source",
                0,
                false,
                false,
                List.of(stop),
                List.of(),
                List.of(),
                hasGroups ? 1 : 0);
        fixture.ledger.put("receipts", any -> completedFuture(List.of(receipt)));
        Syncs syncs = fixture.newSyncs();
        LagMemory lags = new LagMemory(fixture.mirror);
        Assessor assessor =
                new Assessor(fixture.mirror, fixture.source, fixture.leaders, syncs, lags, null, name -> false);
        Receipts receipts =
                new Receipts(fixture.mirror, fixture.source, fixture.leaders, syncs, lags, assessor, null, name -> {});
        receipts.begin();
        PushCalls leader = port(
                PushCalls.class,
                Map.of(
                        "locateTail",
                                arguments -> completedFuture(
                                        new PushCalls.TailStart(((TailRange) arguments[1]).commonOffset())),
                        "hashBatch", any -> completedFuture(new PushCalls.BatchHash(hashOnSource)),
                        "salvageTail", arguments -> save((TailRange) arguments[1]),
                        "appendTail", arguments -> append((Append) arguments[1])));
        return new Tails(fixture.mirror, fixture.source, port(MirrorPeers.class, "on", any -> leader), receipts);
    }

    private CompletableFuture<PushCalls.TailStep> save(TailRange range) {
        calls.add("save " + range.fromOffset() + "-" + range.toOffset());
        return completedFuture(new PushCalls.TailStep(range.toOffset(), 1, 7));
    }

    private CompletableFuture<PushCalls.AppendStep> append(Append append) {
        calls.add((append.dryRun() ? "count " : "append ") + append.transactions());
        return completedFuture(new PushCalls.AppendStep(append.range().toOffset(), 0, 7, 1, transactional));
    }

    /** The calls, and the cause if the command has failed. */
    private String salvage(Permit... options) {
        tails = tails == null ? newCoordinator() : tails;
        calls.clear();
        Set<Flag> permits = Stream.of(options).filter(Objects::nonNull).collect(Collectors.toSet());
        TopicResult result = fixture.result(
                        new TailSalvage(fixture.mirror, fixture.source, tails)
                                .run(new TopicRequest(List.of("t"), List.of(), permits)),
                        1_000)
                .getFirst();
        Stream<String> cause = result.causes().stream()
                .map(Notice::code)
                .filter(code -> result.errorCode() != 0
                        && !Set.of("TAIL_SAVED", "TAIL_APPENDED").contains(code))
                .limit(1);
        return Stream.concat(calls.stream(), cause).collect(joining("; "));
    }

    @ParameterizedTest
    @CsvSource({
        // Whether the failover was consistent, and the receipt has groups.
        "false, false, ,                    append APPEND",
        "false, true,  ,                    append STOP; TAIL_HAS_TRANSACTIONS",
        "true,  true,  ,                    append SKIP",
        "true,  false, ,                    append SKIP",
        "false, true,  SKIP_TRANSACTIONS,   append SKIP",
        "true,  true,  APPEND_TRANSACTIONS, append APPEND"
    })
    void transactionsThatApplicationsMayComputeAgainAreAppendedOnlyOnRequest(
            boolean consistent, boolean groups, Permit option, String expected) {
        fixture.setRole(consistent ? MirrorFixture.stopped(Permit.CONSISTENT) : MirrorFixture.stopped());
        hasGroups = groups;
        transactional = 1;

        assertThat(salvage(Permit.APPEND, option)).isEqualTo(expected);
    }

    @Test
    void aTopicWithoutAReceiptMayHaveHadGroups() {
        fixture.topics.put(
                "u", new LocalTopic("u", new Uuid(0, 9), 1, MirrorFixture.stopped(), new Uuid(0, 9), 2, -1, 0));

        assertThat(salvage(Permit.APPEND)).isEqualTo("append STOP");
    }

    @ParameterizedTest
    @CsvSource({
        "compact, ,        count APPEND; TAIL_REPLACES_VALUES, 10",
        "compact, FORCE,   append APPEND,                      0",
        "delete,  DRY_RUN, count APPEND,                       10"
    })
    void aDryRunAndAnUnforcedAppendToACompactedTopicOnlyCount(
            String policy, Permit option, String expected, long unsaved) {
        fixture.overrides.put("cleanup.policy", policy);

        assertThat(salvage(Permit.APPEND, option)).isEqualTo(expected);
        assertThat(tails.unsaved(fixture.topics.get("t"))).isEqualTo(unsaved);
    }

    @Test
    void aSalvageEndsAtAnOpenTransactionAndTheNextCoordinatorContinuesThere() {
        stableOffset = 19;
        assertThat(salvage()).isEqualTo("save 10-19; TAIL_TRANSACTION_OPEN");

        stableOffset = 20;
        tails = newCoordinator();
        assertThat(salvage()).isEqualTo("save 19-20");
    }

    private void push(Push.Stage stage, String mirror, Uuid targetId) {
        Push push = new Push(
                mirror,
                5,
                5,
                stage,
                false,
                new Push.Target(targetId, 7, 0, 0, null),
                List.of(PushProgress.NEW.at(15, 15)));
        fixture.pushes.put("find", any -> Optional.of(new PushedTopic("t", TOPIC_ID, push)));
    }

    @ParameterizedTest
    @CsvSource({
        "aborted transaction, save 8-20",
        "recreated, save 0-20",
        "new partition, save 10-20; TAIL_NEEDS_PARTITIONS",
        "mirrored, TAIL_NOT_STOPPED",
        "pushed, TAIL_COPIED_BACK",
        "pushed by another mirror, TAIL_COPIED_BACK",
        "pushed elsewhere, save 10-20",
        "pushed earlier, save 15-20",
        "unreadable, TAIL_NOT_SAVED"
    })
    void theTailBeginsWhereTheSourceMayHaveRecordsOfItsOwn(String history, String expected) {
        switch (history) {
            case "aborted transaction" -> aborted = List.of(new Receipt.AbortedTransaction(1, 0, 8));
            case "recreated" -> fixture.client.putTopic("t", new Uuid(0, 9), 1, Errors.NONE);
            case "new partition" -> fixture.client.putTopic("t", TOPIC_ID, 2, Errors.NONE);
            case "mirrored" -> fixture.setRole(MirrorFixture.MIRRORED);
            case "pushed" -> push(Push.Stage.PUSHING, "m", TOPIC_ID);
            case "pushed by another mirror" -> push(Push.Stage.PUSHING, "other", TOPIC_ID);
            case "pushed elsewhere" -> push(Push.Stage.PUSHING, "other", new Uuid(0, 9));
            case "pushed earlier" -> push(Push.Stage.OFF, "m", TOPIC_ID);
            case "unreadable" -> stableOffset = -1;
            default -> throw new IllegalArgumentException(history);
        }

        assertThat(salvage()).isEqualTo(expected);
    }

    /** A push that recreates the source's topic does not keep these records again. */
    @ParameterizedTest
    @CsvSource({"none, 20", "other records, 10", "truncated, 12", "frozen, ", "later stop, ", "later push, "})
    void recordsCountAsSavedOnlyWhileTheSourceHasTheSameOnes(String change, Long savedEnd) {
        salvage();
        switch (change) {
            case "other records" -> hashOnSource = 8;
            case "truncated" -> fixture.client.endEpochs(epoch -> new EpochAnswer(epoch, 12));
            case "frozen" -> fixture.mirror.settings().setFrozenAt(Instant.EPOCH);
            case "later stop" -> fixture.setRole(MirrorFixture.stopped());
            case "later push" -> push(Push.Stage.OFF, "m", TOPIC_ID);
            default -> assertThat(change).isEqualTo("none");
        }
        TailRange saved =
                fixture.result(tails.saved(fixture.topics.get("t")), 1_000).get(0);

        assertThat(saved == null ? null : saved.toOffset()).isEqualTo(savedEnd);
    }

    @Test
    void savedRecordsThatCannotBeComparedFailThePush() {
        salvage();
        stableOffset = -1;

        assertThat(fixture.error(fixture.run(tails.saved(fixture.topics.get("t")), 1_000)))
                .isEqualTo(Errors.NETWORK_EXCEPTION);
    }

    @ParameterizedTest
    @CsvSource({"none, ''", "later stop, save 10-20", "later push, save 15-20", "recreated, save 0-20"})
    void aStoredTailCountsOnlyForItsStopPushAndSourceTopic(String change, String expected) {
        salvage();
        switch (change) {
            case "later stop" -> fixture.setRole(MirrorFixture.stopped());
            case "later push" -> push(Push.Stage.OFF, "m", TOPIC_ID);
            case "recreated" -> fixture.client.putTopic("t", new Uuid(0, 9), 1, Errors.NONE);
            default -> assertThat(change).isEqualTo("none");
        }
        tails = newCoordinator();

        assertThat(salvage()).isEqualTo(expected);
    }
}
