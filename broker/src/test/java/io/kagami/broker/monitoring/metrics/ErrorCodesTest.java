package io.kagami.broker.monitoring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.codec.PrivateMessages;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.junit.jupiter.api.Test;

class ErrorCodesTest {
    private static List<Integer> codes(ApiMessage response) {
        List<Integer> codes = new ArrayList<>();
        ErrorCodes.find(response, code -> codes.add((int) code));
        return codes;
    }

    @Test
    void theEmptyResponseOfEveryApiHasNoErrors() {
        assertThat(ApiKeys.clientApis()).allSatisfy(api -> assertThat(codes(api.messageType.newResponse()))
                .isEmpty());
    }

    @Test
    void eachPartitionOfProduceAndFetchCounts() {
        ProduceResponseData produce = new ProduceResponseData();
        ProduceResponseData.PartitionProduceResponse refused =
                new ProduceResponseData.PartitionProduceResponse().setErrorCode((short) 6);
        produce.responses()
                .add(new ProduceResponseData.TopicProduceResponse()
                        .setPartitionResponses(
                                List.of(refused, new ProduceResponseData.PartitionProduceResponse(), refused)));
        assertThat(codes(produce)).containsExactly(6, 6);

        FetchResponseData fetch = new FetchResponseData().setErrorCode((short) 70);
        fetch.responses()
                .add(new FetchResponseData.FetchableTopicResponse()
                        .setPartitions(List.of(new FetchResponseData.PartitionData().setErrorCode((short) 1))));
        assertThat(codes(fetch)).containsExactly(70, 1);
    }

    @Test
    void codesAreFoundInListsAndKeyedCollections() {
        MetadataResponseData metadata = new MetadataResponseData();
        metadata.topics()
                .add(new MetadataResponseData.MetadataResponseTopic()
                        .setErrorCode((short) 3)
                        .setPartitions(List.of(new MetadataResponseData.MetadataResponsePartition()
                                .setErrorCode((short) 5)
                                .setReplicaNodes(List.of(1)))));
        assertThat(codes(metadata)).containsExactly(3, 5);

        OffsetCommitResponseData commit = new OffsetCommitResponseData();
        commit.topics()
                .add(new OffsetCommitResponseData.OffsetCommitResponseTopic()
                        .setPartitions(List.of(new OffsetCommitResponseData.OffsetCommitResponsePartition()
                                .setErrorCode((short) 16))));
        assertThat(codes(commit)).containsExactly(16);
    }

    @Test
    void mirrorResponsesCountToo() {
        short code = MirrorError.UNKNOWN_CLUSTER_MIRROR.code();
        assertThat(codes(PrivateMessages.response(
                        PrivateApi.START_MIRROR_TOPICS, new MirrorResponse(code, "", List.of(), List.of("warning")))))
                .containsExactly((int) code);
    }
}
