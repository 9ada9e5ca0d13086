package io.kagami.mirror.forward.leader;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.ProducerEntry;
import io.kagami.log.core.ProducerIdRange;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.TemporaryLog;
import io.kagami.mirror.copy.fetch.FetchedPartition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.protocol.client.ClusterClient;
import io.kagami.protocol.client.ClusterMetadata;
import io.kagami.protocol.client.Connection;
import io.kagami.protocol.client.Reply;
import io.kagami.protocol.records.BatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The way of a write to the source and back. The log ends at offset 5, and the mirror counts as caught up for the first 10 seconds. */
class PartitionForwardTest {
    private static final long ANONYMOUS = -1;
    private static final long PRODUCER = ProducerIdRange.of("destination").first();
    private static final short FETCH_VERSION = 13;

    /** What the log has with the producer's sequence 0, at offset 4. */
    enum Copy {
        NONE,
        SAME_RECORDS,
        OTHER_RECORDS,
        DELETED,
        DELETED_WITH_OTHER_TIMESTAMP
    }

    private final MirrorFixture fixture = new MirrorFixture();
    private final FetchedPartition fetched = new FetchedPartition(fixture, 0);
    private final ForwardContext context =
            new ForwardContext(fixture.mirror, fixture.source, id -> Optional.of(fetched.fetch));
    private final PartitionForward partition = new PartitionForward(context, PARTITION, 0, 0);

    /** The Produce requests without a response. */
    private final Deque<CompletableFuture<Reply>> inFlight = new ArrayDeque<>();

    private CompletableFuture<Void> accepting = completedFuture(null);
    private long highWatermark = 5;

    @BeforeEach
    void start() {
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        fixture.local.put("position", any -> Optional.of(new Position(0, highWatermark, highWatermark, 0, 1, 0)));
        fixture.local.put("onCommit", any -> (Runnable) () -> {});
        store(Copy.NONE);
        fixture.client.on(MetadataRequestData.class, request -> new MetadataResponseData().setClusterId("source"));
        fixture.source.reconnect(
                () -> port(
                        ClusterClient.class,
                        Map.of(
                                "connect",
                                any -> accepting.thenApply(now -> connection()),
                                "metadata",
                                any -> fixture.client.metadata(null))),
                null);
        fetched.connect();
    }

    private Connection connection() {
        return port(
                Connection.class,
                Map.of(
                        "version", any -> OptionalInt.of(FETCH_VERSION),
                        "send", arguments -> send(arguments[0]),
                        "open", any -> true,
                        "closed", any -> new CompletableFuture<>(),
                        "close", any -> inFlight.remove().completeExceptionally(new IOException("closed")),
                        // A writer has its connections in a map. All of them are alike here.
                        "hashCode", any -> 0,
                        "equals", any -> true));
    }

    private CompletableFuture<Reply> send(Object request) {
        if (request instanceof MetadataRequestData metadata) {
            return fixture.client.sendToAny(metadata);
        }
        CompletableFuture<Reply> reply = new CompletableFuture<>();
        if (request instanceof ProduceRequestData) {
            inFlight.add(reply);
        }
        return reply;
    }

    private void store(Copy copy) {
        ProducerEntry.Batch batch = new ProducerEntry.Batch(0, 4, 0, copy == Copy.DELETED_WITH_OTHER_TIMESTAMP ? 2 : 1);
        fixture.local.put(
                "producer",
                arguments -> copy == Copy.NONE
                        ? ProducerEntry.unknown((long) arguments[1])
                        : new ProducerEntry((long) arguments[1], (short) 0, -1, 1, -1, List.of(batch)));
        Optional<ByteBuffer> records =
                switch (copy) {
                    case SAME_RECORDS ->
                        Optional.of(TemporaryLog.batch(0, 0).baseOffset(4).build());
                    case OTHER_RECORDS ->
                        Optional.of(TemporaryLog.batch(0, 1).baseOffset(4).build());
                    default -> Optional.empty();
                };
        fixture.local.put("lastBatch", any -> completedFuture(records));
    }

    /** Ends with the leader's periodic call. */
    private void run(long ms) {
        fixture.loop.run(ms);
        partition.advance();
        fixture.loop.run(0);
    }

    private ClientWrite write(long producerId, int sequence) {
        BatchBuilder batch = producerId == ANONYMOUS
                ? TemporaryLog.batch(0, 0)
                : TemporaryLog.batch(0, 0).producer(producerId, (short) 0, sequence);
        ClientWrite write =
                new ClientWrite(PARTITION, "connection", batch.build(), 5_000, false, true, new CompletableFuture<>());
        partition.add(write);
        run(0);
        return write;
    }

    private void respond(Errors error, long baseOffset) {
        assertThat(inFlight).hasSize(1);
        ProduceResponseData body = new ProduceResponseData();
        body.responses()
                .add(new TopicProduceResponse()
                        .setName("t")
                        .setPartitionResponses(List.of(new PartitionProduceResponse()
                                .setErrorCode(error.code())
                                .setBaseOffset(baseOffset))));
        inFlight.remove().complete(port(Reply.class, Map.of("body", any -> body, "close", any -> null)));
        run(0);
    }

    private void copyUpTo(long offset) {
        highWatermark = offset;
        run(0);
    }

    private void assertResponse(ClientWrite write, Errors error, long baseOffset) {
        PartitionProduceResponse response = fixture.result(write.result()).orElseThrow();
        assertThat(Errors.forCode(response.errorCode())).isEqualTo(error);
        assertThat(response.baseOffset()).isEqualTo(baseOffset);
    }

    @Test
    void writesAreSentOneAtATimeAndAcknowledgedOnceTheirCopiesAreCommitted() {
        ClientWrite first = write(PRODUCER, 0);
        ClientWrite second = write(PRODUCER, 1);
        respond(Errors.NONE, 5);
        respond(Errors.NONE, 6);
        assertThat(first.result()).isNotDone();
        copyUpTo(6);
        assertResponse(first, Errors.NONE, 5);
        assertThat(second.result()).isNotDone();
        copyUpTo(7);
        assertResponse(second, Errors.NONE, 6);
    }

    @Test
    void theRetryOfAMirroredBatchIsAcknowledgedWithoutTheSource() {
        store(Copy.SAME_RECORDS);
        assertResponse(write(PRODUCER, 0), Errors.NONE, 4);
        assertThat(inFlight).isEmpty();
    }

    @Test
    void aProducerOfTheSourceWaitsUntilItsDirectBatchesAreMirrored() {
        ClientWrite retry = write(7, 0);
        assertThat(inFlight).isEmpty();
        store(Copy.SAME_RECORDS);
        run(0);
        run(0);
        assertResponse(retry, Errors.NONE, 4);
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, 4, REQUEST_TIMED_OUT, -1",
        "OTHER_RECORDS, 4, OUT_OF_ORDER_SEQUENCE_NUMBER, -1",
        "OTHER_RECORDS, 5, NONE, 5",
        "DELETED, 4, NONE, 4",
        "DELETED, 3, REQUEST_TIMED_OUT, -1"
    })
    void anOffsetThatWasMirroredBeforeIsAcknowledgedOnlyIfItMayHaveHeldTheSameRecords(
            Copy copy, long sourceOffset, Errors error, long baseOffset) {
        store(copy);
        ClientWrite write = write(PRODUCER, 0);
        respond(Errors.NONE, sourceOffset);
        copyUpTo(6);
        assertResponse(write, error, baseOffset);
    }

    @ParameterizedTest
    @CsvSource({
        "true, 4, OUT_OF_ORDER_SEQUENCE_NUMBER",
        "true, 5, OUT_OF_ORDER_SEQUENCE_NUMBER",
        "false, 5, REQUEST_TIMED_OUT"
    })
    void aWriteThatTheMirrorHasSkippedIsNeverAcknowledged(boolean idempotent, long sourceOffset, Errors error) {
        ClientWrite write = write(idempotent ? PRODUCER : ANONYMOUS, 0);
        fetched.fetch.onUncopied(sourceOffset, sourceOffset + 1);
        respond(Errors.NONE, sourceOffset);
        copyUpTo(6);
        assertResponse(write, error, -1);
    }

    @ParameterizedTest
    @CsvSource({"UNKNOWN_PRODUCER_ID, 1", "INVALID_RECORD, 0"})
    void anEqualBatchIsANewWriteOnlyAfterTheSourceHasForgottenItsProducer(Errors error, int sent) {
        store(Copy.SAME_RECORDS);
        write(PRODUCER, 1);
        respond(error, -1);
        write(PRODUCER, 0);
        assertThat(inFlight).hasSize(sent);
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, false",
        "SAME_RECORDS, false",
        "DELETED, false",
        "OTHER_RECORDS, true",
        "DELETED_WITH_OTHER_TIMESTAMP, true"
    })
    void afterForwardingAWriteGoesToTheLogUnlessThatWouldMistakeItForARetry(Copy copy, boolean refused) {
        fixture.topics.put("t", new LocalTopic("t", TOPIC_ID, 1, MIRRORED, TOPIC_ID, 1, 0, 0));
        store(copy);
        assertThat(fixture.result(write(PRODUCER, 0).result()).map(response -> Errors.forCode(response.errorCode())))
                .isEqualTo(refused ? Optional.of(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) : Optional.empty());
    }

    @Test
    void aWriteInFlightWaitsOneSecondForItsResponseAfterAStop() {
        ClientWrite write = write(PRODUCER, 0);
        TopicRole stopping = new TopicRole.Stopping(new TopicRole.Stop("m", false, false, true, Set.of()));
        fixture.topics.put("t", new LocalTopic("t", TOPIC_ID, 1, stopping, TOPIC_ID, 2, 0, 1));
        run(999);
        assertThat(write.result()).isNotDone();
        run(1);
        assertResponse(write, ClientWrite.UNKNOWN_OUTCOME, -1);
    }

    @Test
    void aWriteInFlightWaitsForASlowSourceUnlessTheMirrorHasALastingProblem() {
        ClientWrite write = write(PRODUCER, 0);
        run(2_000);
        fetched.state = new PartitionState(Phase.FAILED, 1, null, 0, null);
        run(1_000);
        assertThat(write.result()).isNotDone();
        run(2_000);
        assertResponse(write, ClientWrite.UNKNOWN_OUTCOME, -1);
    }

    @Test
    void aWriteIsNotSentToABrokerThatHasLostItsLeadershipWhileConnecting() {
        // Acquires the lease, so that a connection would take the next write at once.
        context.lease().isHeldFor(new ProducerQueue(partition, context));
        accepting = new CompletableFuture<>();
        write(PRODUCER, 0);
        fixture.client.topics.put(
                "t",
                new ClusterMetadata.Topic(
                        "t",
                        TOPIC_ID,
                        false,
                        (short) 0,
                        List.of(new ClusterMetadata.PartitionInfo(0, (short) 0, -1, 1))));
        fixture.refreshMetadata();
        run(0);
        accepting.complete(null);
        run(0);
        assertThat(inFlight).isEmpty();
    }

    @Test
    void aProducerIsForgottenAfterThirtySecondsWithoutAWrite() {
        write(PRODUCER, 0);
        assertThat(partition.advance()).isTrue();
        respond(Errors.INVALID_RECORD, -1);
        assertThat(partition.advance()).isFalse();
        run(29_999);
        assertThat(partition.hasProducers()).isTrue();
        run(1);
        assertThat(partition.hasProducers()).isFalse();
    }
}
