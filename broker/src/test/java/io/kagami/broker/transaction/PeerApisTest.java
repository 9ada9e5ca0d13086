package io.kagami.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.transaction.core.TxnShard;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarkerTopic;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a coordinator and the leaders of its partitions send to each other. */
class PeerApisTest {
    private static final Map<String, Set<Integer>> PARTITIONS = Map.of("t", Set.of(3));

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aMarkerKeepsItsDecisionAndItsEpochs(boolean commit) {
        WriteTxnMarkersRequestData request = (WriteTxnMarkersRequestData)
                new WriteMarkersApi().request(Map.of(new Marker(7, (short) 4, commit, 9, (short) 2), PARTITIONS));

        assertThat(request.markers())
                .containsExactly(new WritableTxnMarker()
                        .setProducerId(7)
                        .setProducerEpoch((short) 4)
                        .setTransactionResult(commit)
                        .setCoordinatorEpoch(9)
                        .setTransactionVersion((byte) 2)
                        .setTopics(List.of(
                                new WritableTxnMarkerTopic().setName("t").setPartitionIndexes(List.of(3)))));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVerificationAddsNoPartition(boolean verifyOnly) {
        AddPartitionsApi.Addition addition =
                new AddPartitionsApi.Addition(new TxnShard.Producer("x", 7, (short) 4), verifyOnly);

        AddPartitionsToTxnRequestData request =
                (AddPartitionsToTxnRequestData) new AddPartitionsApi().request(Map.of(addition, PARTITIONS));

        assertThat(request.transactions().find("x"))
                .returns(7L, row -> row.producerId())
                .returns((short) 4, row -> row.producerEpoch())
                .returns(verifyOnly, row -> row.verifyOnly());
    }
}
