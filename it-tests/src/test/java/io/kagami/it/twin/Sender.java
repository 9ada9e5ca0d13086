package io.kagami.it.twin;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Fill;
import io.kagami.it.support.RawKafka;
import io.kagami.it.twin.Script.Ending;
import io.kagami.it.twin.Script.Write;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/** Writes exactly the given batches. Only transactions use Kafka's producer, because it cannot leave a timestamp out. One thread at a time. */
final class Sender implements AutoCloseable {
    private static final short PRODUCE = 7;

    private final Site site;
    private final String codec;
    private final RawKafka raw;
    private KafkaProducer<byte[], byte[]> transactional;

    Sender(Site site, String codec) {
        this.site = site;
        this.codec = codec;
        this.raw = new RawKafka(site.bootstrap());
    }

    void send(Write write) {
        if (write.ending() == Ending.PLAIN) {
            write.batches().forEach(batch -> send(write.partition(), batch));
        } else {
            transact(write);
        }
    }

    /** Returns the offset of the first record. */
    long send(TopicPartition partition, List<SimpleRecord> batch) {
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(partition.topic())
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setIndex(partition.partition())
                                .setRecords(MemoryRecords.withRecords(
                                        Compression.of(codec).build(), batch.toArray(SimpleRecord[]::new))))));
        InetSocketAddress leader = raw.leaders(partition.topic()).get(partition.partition());
        ProduceResponseData.PartitionProduceResponse response = ((ProduceResponseData)
                        raw.send(leader, ApiKeys.PRODUCE, PRODUCE, request))
                .responses()
                .iterator()
                .next()
                .partitionResponses()
                .get(0);
        assertThat(Errors.forCode(response.errorCode()))
                .as("write to %s: %s", partition, response)
                .isEqualTo(Errors.NONE);
        return response.baseOffset();
    }

    private void transact(Write write) {
        TopicPartition partition = write.partition();
        if (transactional == null) {
            transactional = Fill.producer(
                    site.bootstrap(),
                    Map.of(
                            "transactional.id",
                            partition.topic(),
                            "compression.type",
                            codec,
                            "linger.ms",
                            60_000,
                            "batch.size",
                            50_000,
                            "retry.backoff.ms",
                            20));
            transactional.initTransactions();
        }
        transactional.beginTransaction();
        for (List<SimpleRecord> batch : write.batches()) {
            List<Future<RecordMetadata>> sent = batch.stream()
                    .map(record -> transactional.send(new ProducerRecord<>(
                            partition.topic(),
                            partition.partition(),
                            record.timestamp(),
                            Utils.toNullableArray(record.key()),
                            Utils.toNullableArray(record.value()),
                            List.of(record.headers()))))
                    .toList();
            transactional.flush();
            sent.forEach(Fill::get);
        }
        if (write.ending() == Ending.COMMIT) {
            transactional.commitTransaction();
        } else {
            transactional.abortTransaction();
        }
        // The marker follows the response, and must precede the next write for a seed to give the same offsets.
        site.awaitStable(partition);
    }

    @Override
    public void close() {
        raw.close();
        if (transactional != null) {
            transactional.close();
        }
    }
}
