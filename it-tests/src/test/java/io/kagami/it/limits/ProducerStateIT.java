package io.kagami.it.limits;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Scraped;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A client writes with more producer IDs than the heap can hold. */
@FullTier
class ProducerStateIT {
    private static final int PARTITIONS = 100;
    private static final int REQUESTS = 4_000;

    @AutoClose
    private final KagamiProcess kagami = KagamiProcess.stopped("producer-state", "64m", Map.of());

    @AutoClose
    private RawKafka raw;

    @Test
    void theBrokerEvictsProducersOfTheLargestPartitionsAndRecovers() {
        kagami.start();
        Fill.create(
                kagami.bootstrap(),
                List.of(new NewTopic("busy", PARTITIONS, (short) 1), new NewTopic("quiet", 1, (short) 1)));
        awaitFirstOffset();
        for (int id = 1; id <= REQUESTS; id++) {
            assertThat(produce("busy", PARTITIONS, id)).allMatch(partition -> partition.errorCode() == 0);
        }
        requireBounded();
        raw.close();
        kagami.kill9();
        kagami.start();
        awaitFirstOffset();
        requireBounded();
    }

    private void requireBounded() {
        Scraped scrape = Scraped.of(kagami);
        double limit = scrape.value("kagami_producer_state_limit_entries").orElseThrow();
        assertThat(scrape.value("kagami_producer_state_entries").orElseThrow()).isBetween(limit / 2, limit);
        assertThat(scrape.value("kagami_producer_state_evictions_total").orElseThrow())
                .isPositive();
    }

    /** Every call but the first is a retry, which must be recognized as one. */
    private void awaitFirstOffset() {
        raw = new RawKafka(kagami.bootstrap());
        Eventually.succeeds(Duration.ofMinutes(1), () -> assertThat(produce("quiet", 1, 0))
                .allMatch(partition -> partition.errorCode() == 0 && partition.baseOffset() == 0));
    }

    private List<PartitionProduceResponse> produce(String name, int partitions, long producerId) {
        TopicProduceData topic = new TopicProduceData().setName(name);
        for (int partition = 0; partition < partitions; partition++) {
            SimpleRecord record = new SimpleRecord(System.currentTimeMillis(), new byte[1]);
            topic.partitionData()
                    .add(new PartitionProduceData()
                            .setIndex(partition)
                            .setRecords(MemoryRecords.withIdempotentRecords(
                                    Compression.NONE, producerId, (short) 0, 0, record)));
        }
        ProduceRequestData request = new ProduceRequestData().setAcks((short) 1).setTimeoutMs(30_000);
        request.topicData().add(topic);
        ProduceResponseData response = (ProduceResponseData)
                raw.send(RawKafka.address(kagami.bootstrap()), ApiKeys.PRODUCE, (short) 9, request);
        return response.responses().iterator().next().partitionResponses();
    }
}
