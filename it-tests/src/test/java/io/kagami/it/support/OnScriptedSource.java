package io.kagami.it.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.ScriptedSource.Log;
import io.kagami.it.support.ScriptedSource.Topic;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * One Kagami for all tests of a class, and for each a scripted source of two nodes with a topic of two partitions, three records in
 * each. A subclass starts the Kagami and stops it; when its tests touch nothing but their own mirror, they run at the same time. Whatever
 * a test does, the source may only ever be read from.
 */
public abstract class OnScriptedSource {
    public static final Duration SOON = Duration.ofSeconds(30);

    private static final AtomicInteger NUMBERS = new AtomicInteger();

    private final KagamiProcess broker;

    protected Operator operator;
    protected ScriptedSource source;
    protected String mirror;
    protected Topic topic;

    protected OnScriptedSource(KagamiProcess broker) {
        this.broker = broker;
    }

    public static KagamiProcess startKagami(String name, Map<String, String> config) {
        Map<String, String> all = new HashMap<>(
                Map.of("mirror.metadata.refresh.interval.ms", "500", "mirror.failed.retry.initial.backoff.ms", "50"));
        all.putAll(config);
        return KagamiProcess.start(name, all);
    }

    @BeforeEach
    protected void startSource() {
        operator = new Operator(broker);
        source = ScriptedSource.start(2);
        int number = NUMBERS.incrementAndGet();
        mirror = "m" + number;
        topic = create("t" + number, 2);
    }

    protected Topic create(String name, int partitions) {
        Topic created = source.create(name, partitions);
        source.change(() -> created.logs.forEach(log -> {
            log.elect(1, 3);
            log.append(3);
        }));
        return created;
    }

    @AfterEach
    protected void stopSource() {
        operator.close();
        source.close();
        assertThat(source.asked())
                .isSubsetOf(EnumSet.of(
                        ApiKeys.API_VERSIONS,
                        ApiKeys.METADATA,
                        ApiKeys.LIST_OFFSETS,
                        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
                        ApiKeys.FETCH,
                        ApiKeys.DESCRIBE_CONFIGS,
                        ApiKeys.LIST_GROUPS,
                        ApiKeys.DESCRIBE_CLUSTER));
        assertThat(source.askedToCreate())
                .as("questions that may create a topic")
                .isZero();
    }

    /** Begins to mirror the topic and waits until all is here. */
    protected void mirrorIt(String... configs) {
        createMirror(topic.name, configs);
        mirrored();
    }

    protected void createMirror(String include, String... configs) {
        String[] all = java.util.Arrays.copyOf(configs, configs.length + 3);
        all[configs.length] = "topics.include=" + include;
        all[configs.length + 1] = "fetch.wait.max.ms=200";
        all[configs.length + 2] = "request.timeout.ms=1500";
        operator.create(mirror, source.bootstrap(), all);
    }

    protected void mirrored() {
        Eventually.mirrored(SOON, source.bootstrap(), broker.bootstrap(), List.of(topic.name));
        RawComparer.assertIdentical(source.bootstrap(), broker.bootstrap(), topic.name);
    }

    /** Writes to the topic here. */
    protected void write(int partition, String value) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(broker.bootstrap(), Map.of())) {
            Fill.get(producer.send(new ProducerRecord<>(topic.name, partition, null, Fill.bytes(value))));
        }
    }

    protected MirrorPartitionDescription described(int partition) {
        return operator.partition(mirror, topic.name, partition);
    }

    protected MirrorPartitionDescription becomes(int partition, Predicate<MirrorPartitionDescription> wanted) {
        return operator.becomes(mirror, topic.name, partition, wanted);
    }

    public static boolean failedForGood(MirrorPartitionDescription p) {
        return p.state().equals("FAILED") && p.retryAttempt() == -1;
    }

    public static boolean isMirroring(MirrorPartitionDescription p) {
        return p.state().equals("MIRRORING");
    }

    public static void append(Log log, byte[] value) {
        log.append(MemoryRecords.withRecords(log.end, Compression.NONE, log.leaderEpoch, new SimpleRecord(value)));
    }

    public static byte[] bytesOf(SimpleRecord record, long offset, int epoch) {
        return ScriptedSource.bytes(MemoryRecords.withRecords(offset, Compression.NONE, epoch, record));
    }
}
