package io.kagami.broker.partition.api.produce;

import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static io.kagami.broker.partition.HostedReplica.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.ForwardingSet;
import io.kagami.broker.metadata.core.MirrorRecord;
import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.network.CloseConnection;
import io.kagami.broker.network.Session;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.ports.ClientWrite;
import io.kagami.protocol.Request;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.netty.buffer.Unpooled;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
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

    private final List<ClientWrite> forwarded = new ArrayList<>();
    private ProduceHandler handler;
    private String transactionalId;

    private CompletableFuture<List<PartitionProduceResponse>> produce(int acks, ByteBuffer... batches) {
        TopicProduceData topic =
                new TopicProduceData().setName(replica.replica().topic());
        Stream.of(batches)
                .forEach(batch -> topic.partitionData()
                        .add(new PartitionProduceData().setRecords(MemoryRecords.readableRecords(batch))));
        ProduceRequestData body = new ProduceRequestData()
                .setAcks((short) acks)
                .setTimeoutMs(1_000)
                .setTransactionalId(transactionalId);
        body.topicData().add(topic);
        handler = handler != null
                ? handler
                : new ProduceHandler(
                        replica.table,
                        (partition, batch, id, version) -> partition.append(batch),
                        new ForwardedWrites(replica.table, (mirror, writes) -> forwarded.addAll(writes)),
                        new PendingFailovers(replica.table),
                        1 << 20,
                        InstantSource.system());
        return handler.handle(
                        new Request(
                                null,
                                new RequestHeaderData().setRequestApiVersion((short) 12),
                                body,
                                Unpooled.EMPTY_BUFFER,
                                0),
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

    private static BatchBuilder sequence(long producerId, int sequence) {
        return new BatchBuilder(Codec.NONE)
                .producer(producerId, (short) 0, sequence)
                .append(1, null, new byte[1]);
    }

    @Test
    void noBatchOvertakesOneOfItsProducerThatWasRefusedBeforeTheFailover() {
        replica = new HostedReplica(directory, PLAIN, "m", 1);
        Errors retry = ClientWrite.NOT_SENT;
        assertThat(errors(produce(1, sequence(0, 0).build()))).containsExactly(retry);
        replica.apply(new MirrorRecord.DesiredSet("m", List.of("t"), Desired.STOPPED, Set.of()));
        replica.apply(new ReplicationChange.MirrorsReleased(List.of(new ReplicationChange.Release(
                PARTITION, replica.replica().tenure(), replica.cluster.state().index(), 0))));

        assertThat(errors(produce(1, sequence(1, 1).build()))).containsExactly(Errors.NONE);
        assertThat(errors(produce(1, sequence(0, 1).build()))).containsExactly(retry);
        assertThat(errors(produce(1, sequence(0, 0).build()))).containsExactly(Errors.NONE);
        assertThat(errors(produce(1, sequence(0, 1).build()))).containsExactly(Errors.NONE);
    }

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 0"})
    void aTransactionIsNotForwarded(boolean transactional, int batches) {
        replica = new HostedReplica(directory, PLAIN, "m", 1);
        replica.apply(
                new ForwardingSet("m", -1, List.of(PARTITION.topicId()), Forwarding.Stage.OFF, Forwarding.Stage.OPEN));
        transactionalId = "x";

        var response = produce(1, (transactional ? sequence(7, 0).transactional() : sequence(7, 0)).build());

        assertThat(forwarded).hasSize(batches);
        assertThat(response.isDone()).isEqualTo(transactional);
        replica.assertLog(0, 6);
    }
}
