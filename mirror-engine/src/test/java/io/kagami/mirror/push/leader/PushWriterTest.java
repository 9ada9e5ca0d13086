package io.kagami.mirror.push.leader;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.LogView;
import io.kagami.log.core.Removal;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.StubSource;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FlightBudget;
import io.kagami.mirror.core.ByteRate;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.ports.LocalPushes.LeaderLog;
import io.kagami.mirror.ports.LocalPushes.PushedTopic;
import io.kagami.mirror.push.TargetResponses;
import io.kagami.mirror.source.RangeReader;
import io.kagami.mirror.source.SourceCluster;
import io.kagami.protocol.client.AnswerLost;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.status.Notice;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A leader pushes a log whose batches have one record each to an empty target, which responds to writes only on demand. */
class PushWriterTest {
    private static final long PRODUCER_ID = 7;

    private final MirrorFixture fixture = new MirrorFixture();
    private final List<Runnable> unanswered = new ArrayList<>();
    private final List<CompletableFuture<Reply>> responses = new ArrayList<>();

    /** The writes since the last responses: the producer epoch and sequence of a batch, or the generation of a marker. */
    private final List<String> sent = new ArrayList<>();

    private TemporaryLog log;
    private Push push;
    private PartitionPush part;
    private int leaderEpoch;
    private long producerExpiryMs = 1_000_000;
    private int owner = PushProgress.NO_OWNER;
    private Consumer<PartitionProduceResponse> fault = response -> {};
    private Errors markerError = Errors.NONE;
    private boolean appends = true;

    @BeforeEach
    void open(@TempDir Path root) {
        log = new TemporaryLog(root);
        fixture.pushes.put("find", any -> Optional.of(new PushedTopic("t", TOPIC_ID, push)));
        fixture.pushes.put("log", any -> Optional.of(leaderLog()));
        fixture.pushes.put("store", arguments -> {
            push = push.with(List.of((PushProgress) arguments[3]));
            return completedFuture(true);
        });
        fixture.local.put("onCommit", any -> (Runnable) () -> {});
        // Batches are not merged before the share groups are known.
        fixture.groups.put("standings", any -> new CompletableFuture<>());

        StubSource target = fixture.client;
        target.startOffsets.put(0, 0L);
        target.endOffsets.put(0, 0L);
        target.on(MetadataRequestData.class, request -> new MetadataResponseData().setClusterId("source"));
        target.on(DescribeProducersRequestData.class, TargetResponses::noProducers);
        target.on(ProduceRequestData.class, request -> produced());
        target.on(WriteTxnMarkersRequestData.class, request -> {
            append(request.markers().size());
            return TargetResponses.marked(markerError);
        });
        target.onFetch(offset -> StubSource.records(TemporaryLog.batch(offset, 0)
                .producer(PRODUCER_ID, (short) 0, (int) offset)
                .build()));
    }

    @AfterEach
    void close() {
        log.close();
    }

    private LeaderLog leaderLog() {
        LogView view = log.log().view();
        return new LeaderLog(view, view.endOffset(), view.endOffset(), leaderEpoch);
    }

    /** Returns the first offset. */
    private long append(int offsets) {
        long end = fixture.client.endOffsets.get(0);
        fixture.client.endOffsets.put(0, appends ? end + offsets : end);
        return end;
    }

    private ApiMessage produced() {
        PartitionProduceResponse partition = new PartitionProduceResponse().setBaseOffset(append(1));
        fault.accept(partition);
        ProduceResponseData response = new ProduceResponseData();
        response.responses()
                .add(new ProduceResponseData.TopicProduceResponse()
                        .setName("t")
                        .setPartitionResponses(List.of(partition)));
        return response;
    }

    private CompletableFuture<Reply> send(ApiMessage request) {
        switch (request) {
            case ProduceRequestData produce -> {
                assertThat(produce.acks()).isEqualTo((short) -1);
                var batch = ((MemoryRecords) produce.topicData()
                                .iterator()
                                .next()
                                .partitionData()
                                .getFirst()
                                .records())
                        .firstBatch();
                assertThat(batch.producerId()).isEqualTo(PRODUCER_ID);
                sent.add(batch.producerEpoch() + "/" + batch.baseSequence());
            }
            case WriteTxnMarkersRequestData markers ->
                markers.markers().forEach(marker -> {
                    assertThat(marker.producerId()).isEqualTo(PRODUCER_ID);
                    sent.add((marker.transactionResult() ? "commit" : "abort") + marker.coordinatorEpoch());
                });
            default -> {
                if (unanswered.isEmpty()) {
                    return fixture.client.sendToAny(request);
                }
            }
        }
        CompletableFuture<Reply> response = new CompletableFuture<>();
        responses.add(response);
        unanswered.add(() -> Stages.forward(fixture.client.sendToAny(request), response));
        return response;
    }

    private void begin() {
        Connection stub = fixture.client.connect(1).join();
        Connection connection = port(
                Connection.class,
                Map.of(
                        "node", any -> stub.node(),
                        "version", arguments -> stub.version((Short) arguments[0]),
                        "send", arguments -> send((ApiMessage) arguments[0]),
                        "open", any -> true,
                        "close", any -> null));
        SourceCluster target = fixture.sourceWith(Map.of("connect", any -> completedFuture(connection)));
        TargetConfigs configs = new TargetConfigs(
                Map.of("max.message.bytes", "1000000", "segment.bytes", "100000000", "segment.ms", "1000000"),
                Set.of());
        push = new Push(
                "m",
                1,
                1,
                Push.Stage.PUSHING,
                false,
                new Push.Target(TOPIC_ID, PRODUCER_ID, producerExpiryMs, 1_000_000, configs),
                List.of(PushProgress.NEW.ownedBy(3, owner)));
        PushContext context = new PushContext(
                fixture.mirror,
                target,
                new FlightBudget(1 << 20, ByteRate.UNLIMITED),
                RangeReader.ofTarget(fixture.mirror, target));
        part = new PartitionPush(context, PARTITION, 0, push);
        fixture.loop.run(1);
        tick(500);
    }

    private void tick(long ms) {
        part.advance();
        fixture.loop.run(ms);
    }

    /** Responds to the writes in flight, and returns them. */
    private String respond() {
        String writes = String.join(" ", sent);
        List<Runnable> due = List.copyOf(unanswered);
        sent.clear();
        unanswered.clear();
        due.forEach(Runnable::run);
        fixture.loop.run(0);
        return writes;
    }

    private long confirmed() {
        return part.status().description().sourceOffset();
    }

    private String failure() {
        return push.failure().map(Notice::code).orElse(null);
    }

    @Test
    void theFirstBatchGoesAloneAndThenFiveAreInFlight() {
        log.fillTo(8);
        begin();

        assertThat(confirmed()).isZero();
        assertThat(List.of(respond(), respond(), respond())).containsExactly("0/0", "0/1 0/2 0/3 0/4 0/5", "0/6 0/7");
        assertThat(confirmed()).isEqualTo(8);
    }

    @ParameterizedTest
    @CsvSource({"1000, 0/1 0/2", "1001, 0/1"})
    void aBatchGoesAloneIfTheTargetMayHaveForgottenItsPredecessor(long atMs, String expected) {
        producerExpiryMs = 2_000;
        log.fillTo(3);
        begin();
        fixture.loop.run(atMs - fixture.loop.nowMs());
        respond();

        assertThat(respond()).isEqualTo(expected);
    }

    /** The offsets 2 and 3 have no record. */
    private void beginWithGap() {
        log.fillTo(2);
        log.log().appendMirrored(TemporaryLog.batch(4, 0).build());
        begin();
        assertThat(List.of(respond(), respond())).containsExactly("0/0", "0/1");
    }

    @Test
    void markersGoAloneAndCarryTheNewGeneration() {
        beginWithGap();

        assertThat(List.of(respond(), respond())).containsExactly("abort4 abort4", "0/2");
        assertThat(confirmed()).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, false, ",
        "NOT_ENOUGH_REPLICAS, true, ",
        "CLUSTER_AUTHORIZATION_FAILED, false, PUSH_NEEDS_MARKERS"
    })
    void markersCountOnlyWithoutAnErrorAndAtTheirEndOffset(Errors error, boolean appended, String expected) {
        beginWithGap();
        markerError = error;
        appends = appended;
        respond();

        assertThat(sent).isEmpty();
        assertThat(confirmed()).isEqualTo(2);
        assertThat(failure()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // The response to the first of two batches, which belongs at offset 1.
        "NONE,                       1, -1, 3, ",
        "NONE,                       2, -1, 1, ",
        "NONE,                       0, -1, 0, PUSH_DIFFERS",
        "NONE,                       1, 0,  1, ",
        "NOT_LEADER_OR_FOLLOWER,     1, -1, 1, ",
        "MESSAGE_TOO_LARGE,          1, -1, 1, PUSH_REJECTED",
        "INVALID_PRODUCER_EPOCH,     1, -1, 1, PUSH_REJECTED",
        "TOPIC_AUTHORIZATION_FAILED, 1, -1, 1, PUSH_DENIED"
    })
    void nothingIsConfirmedFromAFailedOrMisplacedBatchOn(
            Errors error, long offset, long appendTimeMs, long confirmed, String expected) {
        log.fillTo(3);
        begin();
        respond();
        fault = response -> {
            response.setErrorCode(error.code()).setBaseOffset(offset).setLogAppendTimeMs(appendTimeMs);
            fault = next -> {};
        };
        respond();

        assertThat(confirmed()).isEqualTo(confirmed);
        assertThat(failure()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"0, 1/0", "1, 0/0"})
    void theProducerEpochRisesOnlyIfABatchWasTakenForAnEarlierOne(long reportedOffset, String expected) {
        log.fillTo(2);
        begin();
        respond();
        appends = false;
        fault = response -> response.setBaseOffset(reportedOffset).setLogAppendTimeMs(1);
        respond();
        tick(1_000);

        assertThat(respond()).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aWriteThatMayStillLandDelaysTheNextRound(boolean ofPreviousLeader) {
        owner = ofPreviousLeader ? 0 : PushProgress.NO_OWNER;
        log.fillTo(1);
        begin();
        responses.forEach(response -> response.completeExceptionally(new AnswerLost("timed out", null)));
        unanswered.clear();
        sent.clear();

        tick(PushProgress.FENCE_MS - 1_000);
        tick(1_000);
        assertThat(sent).isEmpty();
        assertThat(push.partitions().getFirst().owner()).isZero();

        tick(1_000);
        assertThat(sent).containsExactly("0/0");
    }

    @ParameterizedTest
    @CsvSource({"14999, 0/1", "15500, ''"})
    void aLeaderWritesOnlyWithRecentMetadata(long atMs, String expected) {
        log.fillTo(2);
        begin();
        fixture.catchUp = new CompletableFuture<>();
        fixture.loop.run(atMs - fixture.loop.nowMs());
        respond();

        assertThat(respond()).isEqualTo(expected);
    }

    @Test
    void aPauseEndsTheWritesAndReleasesThePartitionAfterTheLastResponse() {
        log.fillTo(3);
        begin();
        push = new Push("m", 1, 2, push.stage(), true, push.target(), push.partitions());
        fixture.loop.run(1_000);
        assertThat(part.isReleased()).isFalse();

        respond();
        assertThat(sent).isEmpty();
        assertThat(push.partitions().getFirst().owner()).isEqualTo(PushProgress.NO_OWNER);
    }

    @Test
    void aNewLeaderEpochRepeatsTheCheckBeforeTheNextRead() {
        log.fillTo(1);
        begin();
        log.fillTo(2);
        leaderEpoch++;
        respond();
        tick(1_000);

        assertThat(push.partitions().getFirst().generation()).isEqualTo(5);
    }

    @ParameterizedTest
    @CsvSource({"12, 5, true", "11, 5, false", "11, 11, false", "11, 12, true"})
    void aDeletionAheadOfTheWriterRepeatsTheCheck(long checkedStart, long from, boolean covered) {
        log.fillTo(20);
        log.log().advanceStart(12);

        assertThat(new PushWriter.Checked(0, 0, checkedStart).covers(leaderLog(), from))
                .isEqualTo(covered);
    }

    @ParameterizedTest
    @CsvSource({"3, 0, true", "2, 2, false", "2, 3, true"})
    void aCompactionAheadOfTheWriterRepeatsTheCheck(long checkedRemoval, long from, boolean covered) {
        log.log().appendReplicated(0, TemporaryLog.batch(4, 0).build(), 3);

        assertThat(new PushWriter.Checked(0, checkedRemoval, 4).covers(leaderLog(), from))
                .isEqualTo(covered);
    }

    @ParameterizedTest
    @CsvSource({"true, 0, true", "true, 1, false", "false, 0, false"})
    void onlyABufferDropsRecordsAndOnlyThoseThatItHasCompared(boolean buffer, int valueOnTarget, boolean drops) {
        List<Long> dropped = new ArrayList<>();
        if (buffer) {
            fixture.makeBuffer();
        }
        fixture.local.put("position", any -> Optional.empty());
        fixture.local.put("remove", arguments -> {
            dropped.add(((Removal) arguments[1]).offset());
            return new CompletableFuture<>();
        });
        fixture.client.onFetch(offset -> StubSource.records(TemporaryLog.batch(offset, valueOnTarget)
                .producer(PRODUCER_ID, (short) 0, 0)
                .build()));
        log.fillTo(1);
        begin();
        respond();
        part.compareAhead();
        tick(1_000);

        assertThat(dropped).isEqualTo(drops ? List.of(1L) : List.of());
    }
}
