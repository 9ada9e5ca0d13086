package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawKafka;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.StreamsApp;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What is exactly once at the source is so over a failover to Kagami, as far as docs/mirror/failover-runbook.md says. */
@ExtendWith(Sources.class)
class ExactlyOnceFailoverIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private static SourceKafka source;
    private static KagamiProcess kagami;

    @BeforeAll
    static void start(SourceKafka shared) {
        source = shared;
        kagami = KagamiProcess.start("exactly-once-failover", Map.of("mirror.metadata.refresh.interval.ms", "1000"));
        kagami.createMirror("m", source.bootstrap());
    }

    @AfterAll
    static void stop() {
        if (kagami != null) {
            kagami.close();
        }
    }

    private static KafkaProducer<byte[], byte[]> transactional(String bootstrap, String id) {
        KafkaProducer<byte[], byte[]> producer =
                Fill.producer(bootstrap, Map.of(ProducerConfig.TRANSACTIONAL_ID_CONFIG, id));
        producer.initTransactions();
        return producer;
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, String topic, String... values) {
        for (String value : values) {
            producer.send(new ProducerRecord<>(topic, 0, null, Fill.bytes(value)));
        }
        producer.flush();
    }

    private static List<String> committed(String topic) {
        return Reading.all(kagami.bootstrap(), topic, "read_committed").stream()
                .filter(line -> !line.contains(" from "))
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .toList();
    }

    private static void mirrored(String... topics) {
        Eventually.mirrored(PATIENCE, source.bootstrap(), kagami.bootstrap(), List.of(topics));
    }

    @Test
    void transactionalAndProducerIdsOfTheSourceWorkAtOnceAndReadersSeeWhatBothLivesCommitted() {
        String topic = "eof-ledger";
        Fill.create(source.bootstrap(), topic, 1, Map.of());
        kagami.startTopics("m", topic);
        ProducerState known;
        try (KafkaProducer<byte[], byte[]> there = transactional(source.bootstrap(), "till");
                KafkaProducer<byte[], byte[]> plain = Fill.producer(source.bootstrap(), Map.of())) {
            there.beginTransaction();
            send(there, topic, "a1", "a2");
            there.commitTransaction();
            there.beginTransaction();
            send(there, topic, "aborted");
            there.abortTransaction();
            send(plain, topic, "plain1", "plain2");
            known = plainProducer(topic);
            there.beginTransaction();
            send(there, topic, "open");
            mirrored(topic);
            kagami.mirrors("--stop", "--mirror", "m", "--topics", topic).ok();
            there.abortTransaction();
        }
        // a client that has moved over without a restart goes on with its id, epoch and sequence
        assertThat(produce(
                        topic, known.producerId(), (short) known.producerEpoch(), known.lastSequence() + 1, "plain3"))
                .isEqualTo(Errors.NONE);
        try (KafkaProducer<byte[], byte[]> here = transactional(kagami.bootstrap(), "till")) {
            here.beginTransaction();
            send(here, topic, "b1");
            here.commitTransaction();
            here.beginTransaction();
            send(here, topic, "aborted too");
            here.abortTransaction();
            here.beginTransaction();
            send(here, topic, "b2");
            here.commitTransaction();
        }
        // A commit can return before its markers are written.
        Eventually.succeeds(PATIENCE, () -> assertThat(committed(topic))
                .containsExactly("a1", "a2", "plain1", "plain2", "plain3", "b1", "b2"));
    }

    /** The one that has written last, which is in no transaction. */
    private static ProducerState plainProducer(String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        try (Admin admin = Fill.admin(source.bootstrap())) {
            return Fill.get(admin.describeProducers(List.of(partition))
                            .partitionResult(partition)
                            .toCompletionStage()
                            .toCompletableFuture())
                    .activeProducers()
                    .stream()
                    .max((a, b) -> Long.compare(a.producerId(), b.producerId()))
                    .orElseThrow();
        }
    }

    private static Errors produce(String topic, long producerId, short epoch, int sequence, String value) {
        MemoryRecords records = MemoryRecords.withIdempotentRecords(
                Compression.NONE, producerId, epoch, sequence, new SimpleRecord(Fill.bytes(value)));
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData()
                .add(new ProduceRequestData.TopicProduceData()
                        .setName(topic)
                        .setPartitionData(List.of(new ProduceRequestData.PartitionProduceData()
                                .setIndex(0)
                                .setRecords(records))));
        try (RawKafka kafka = new RawKafka(kagami.bootstrap())) {
            InetSocketAddress leader = kafka.leaders(topic).get(0);
            ProduceResponseData answer = (ProduceResponseData) kafka.send(leader, ApiKeys.PRODUCE, (short) 9, request);
            return Errors.forCode(answer.responses()
                    .iterator()
                    .next()
                    .partitionResponses()
                    .get(0)
                    .errorCode());
        }
    }

    /** As docs/mirror/failover-runbook.md says: each partition is a copy up to some moment of its own. */
    @Test
    @FullTier
    void aTransactionWhoseEndIsNotCopiedEverywhereIsAbortedWhereItIsNotAndADrainWaitsForIt() {
        Fill.create(source.bootstrap(), "eof-debit", 1, Map.of());
        Fill.create(source.bootstrap(), "eof-credit", 1, Map.of());
        kagami.startTopics("m", "eof-debit,eof-credit");
        try (KafkaProducer<byte[], byte[]> there = transactional(source.bootstrap(), "transfer")) {
            there.beginTransaction();
            send(there, "eof-debit", "minus");
            send(there, "eof-credit", "plus");
            mirrored("eof-debit", "eof-credit");
            kagami.mirrors("--pause", "--mirror", "m", "--topics", "eof-credit").ok();
            there.commitTransaction();
        }
        mirrored("eof-debit");
        assertThat(kagami.mirrors("--stop", "--mirror", "m", "--topics", "eof-credit", "--drain")
                        .exitCode())
                .isNotZero();
        kagami.mirrors("--stop", "--mirror", "m", "--topics", "eof-debit,eof-credit")
                .ok();
        assertThat(committed("eof-debit")).containsExactly("minus");
        assertThat(committed("eof-credit")).isEmpty();
    }

    @Test
    @FullTier
    void kafkaStreamsGoesOnWithItsStateAfterADrain() {
        for (String topic : List.of("sales", "totals")) {
            Fill.create(source.bootstrap(), topic, 2, Map.of());
        }
        Map<String, Long> sums = new HashMap<>();
        try (StreamsApp app = StreamsApp.start(source.bootstrap(), "source")) {
            sell(source.bootstrap(), 200, sums);
            app.awaitTotals(sums);
        }
        kagami.startTopics("m", "sales,totals,totals-by-shop-repartition,totals-total-changelog");
        mirrored("sales", "totals", "totals-by-shop-repartition", "totals-total-changelog");
        kagami.mirrors("--stop", "--mirror", "m", "--topics", "sales,totals.*", "--drain")
                .ok();
        try (StreamsApp app = StreamsApp.start(kagami.bootstrap(), "kagami")) {
            sell(kagami.bootstrap(), 100, sums);
            app.awaitTotals(sums);
        }
        assertThat(StreamsApp.totals(kagami.bootstrap()))
                .as("one total for each sale, none twice")
                .hasSize(300)
                .doesNotHaveDuplicates();
    }

    private static void sell(String bootstrap, int sales, Map<String, Long> sums) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of())) {
            StreamsApp.sell(producer, sales, sums);
        }
    }
}
