package io.kagami.broker.partition.api.produce;

import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static io.kagami.broker.partition.HostedReplica.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.network.CloseConnection;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.protocol.Request;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProduceHandlerTest {
    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private CompletableFuture<List<PartitionProduceResponse>> produce(int acks, ByteBuffer... batches) {
        TopicProduceData topic =
                new TopicProduceData().setName(replica.replica().topic());
        Stream.of(batches)
                .forEach(batch -> topic.partitionData()
                        .add(new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch))));
        ProduceRequestData body = new ProduceRequestData().setAcks((short) acks).setTimeoutMs(1_000);
        body.topicData().add(topic);
        ProduceHandler handler = new ProduceHandler(
                replica.table,
                (partition, batch, id, version) -> partition.append(batch),
                new ForwardedWrites(replica.table, (mirror, writes) -> {}),
                new PendingFailovers(replica.table),
                1 << 20,
                InstantSource.system());
        return handler.handle(
                        new Request(null, new RequestHeaderData().setRequestApiVersion((short) 12), body, null, 0),
                        new Session(new InetSocketAddress(0), "TEST"))
                .thenApply(response -> ((ProduceResponseData) response)
                        .responses()
                        .iterator()
                        .next()
                        .partitionResponses())
                .toCompletableFuture();
    }

    private static List<Errors> errors(CompletableFuture<List<PartitionProduceResponse>> response) {
        return response.orTimeout(30, TimeUnit.SECONDS).join().stream()
                .map(each -> Errors.forCode(each.errorCode()))
                .toList();
    }

    @ParameterizedTest
    @CsvSource({
        "t, 1, NONE",
        "t, -1, NOT_ENOUGH_REPLICAS",
        "t, 2, INVALID_REQUIRED_ACKS",
        "t, -2, INVALID_REQUIRED_ACKS",
        "__consumer_offsets, 1, INVALID_TOPIC_EXCEPTION",
        "__mirror_state, 1, INVALID_TOPIC_EXCEPTION",
        "__mirror_kept_1, 1, INVALID_TOPIC_EXCEPTION"
    })
    void aLeaderBelowItsMinimumIsrTakesOnlyAClientsTopicWithOneAck(String topic, int acks, Errors error) {
        replica = new HostedReplica(topic, directory, PLAIN, null, 1, 2);
        replica.configure("min.insync.replicas", "2");
        replica.fence(2);

        assertThat(errors(produce(acks, batch(0, 1, 0)))).containsExactly(error);
        replica.assertLog(0, error == Errors.NONE ? 7 : 6);
    }

    @Test
    void allAcksAwaitTheLastRecordAlsoOfARepeatedBatch() {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
        BatchBuilder two = new BatchBuilder(Codec.NONE)
                .producer(7, (short) 0, 0)
                .append(1, null, new byte[1])
                .append(1, null, new byte[1]);
        var responses = List.of(produce(-1, two.build()), produce(-1, two.build()));
        replica.replica().producers().toCompletableFuture().join(); // follows both appends

        replica.fetch(0, 7);
        assertThat(responses).noneMatch(CompletableFuture::isDone);
        replica.fetch(0, 8);
        assertThat(responses)
                .allSatisfy(response ->
                        assertThat(response.join().getFirst().baseOffset()).isEqualTo(6));
        replica.assertLog(0, 8);
    }

    @Test
    void aPartitionTakesOneBatchPerRequestAndATransactionNeedsItsId() {
        replica = new HostedReplica(directory, PLAIN, null, 1);
        ByteBuffer transactional = new BatchBuilder(Codec.NONE)
                .producer(7, (short) 0, 0)
                .transactional()
                .append(1, null, new byte[1])
                .build();

        assertThat(errors(produce(1, batch(0, 1, 0), batch(0, 1, 0))))
                .containsExactly(Errors.NONE, Errors.INVALID_REQUEST);
        assertThat(errors(produce(1, transactional))).containsExactly(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED);
        replica.assertLog(0, 7);
    }

    @Test
    void aRefusalNamesTheFaultyRecordsOrClosesAConnectionWithoutAcks() {
        replica = new HostedReplica(directory, PLAIN, null, 1);
        replica.configure("cleanup.policy", "compact");
        BatchBuilder keyless =
                new BatchBuilder(Codec.NONE).append(1, new byte[1], new byte[1]).append(1, null, new byte[1]);

        assertThat(produce(1, keyless.build()).join().getFirst().recordErrors())
                .extracting(each -> each.batchIndex())
                .containsExactly(1);
        assertThatThrownBy(produce(0, keyless.build())::join).hasCauseInstanceOf(CloseConnection.class);
        replica.assertLog(0, 6);
    }
}
