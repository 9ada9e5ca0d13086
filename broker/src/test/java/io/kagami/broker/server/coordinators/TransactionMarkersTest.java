package io.kagami.broker.server.coordinators;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopicCollection;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TransactionMarkersTest {
    private static final Duration SOON = Duration.ofSeconds(60);

    @TempDir
    Path dir;

    /** Until a stop has ended, and after a restart for a moment, a topic that left its mirror is read-only still. */
    @Test
    void aMarkerWaitsUntilATopicThatLeftItsMirrorTakesIt() {
        try (GroupWorld world = new GroupWorld(dir, 0)) {
            world.createTopic("t", 1);
            world.transactions().ensureTopic().toCompletableFuture().join();
            InitProducerIdResponseData producer = await().atMost(SOON)
                    .until(
                            () -> world.ask(
                                    InitProducerIdResponseData.class,
                                    new InitProducerIdRequestData()
                                            .setTransactionalId("x")
                                            .setTransactionTimeoutMs(60_000),
                                    4),
                            answer -> answer.errorCode() == 0);
            AddPartitionsToTxnRequestData add = new AddPartitionsToTxnRequestData()
                    .setV3AndBelowTransactionalId("x")
                    .setV3AndBelowProducerId(producer.producerId())
                    .setV3AndBelowProducerEpoch(producer.producerEpoch())
                    .setV3AndBelowTopics(new AddPartitionsToTxnTopicCollection(
                            List.of(new AddPartitionsToTxnTopic().setName("t").setPartitions(List.of(0)))
                                    .iterator()));
            world.ask(AddPartitionsToTxnResponseData.class, add, 3);
            world.failingTopic = "t";
            world.appendFailure = new InvalidRequestException("Topic t belongs to a mirror");
            world.send(
                    new EndTxnRequestData()
                            .setTransactionalId("x")
                            .setProducerId(producer.producerId())
                            .setProducerEpoch(producer.producerEpoch())
                            .setCommitted(true),
                    3);
            await().atMost(SOON).until(() -> world.failedAppends.get() > 0);
            assertThat(world.endOffset("t")).isZero();
            world.appendFailure = null;
            await().atMost(SOON).until(() -> world.endOffset("t") == 1);
        }
    }
}
