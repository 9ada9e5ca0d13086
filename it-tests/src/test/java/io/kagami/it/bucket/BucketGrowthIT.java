package io.kagami.it.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.bucket.store.ObjectStore;
import io.kagami.it.support.Announce;
import io.kagami.it.support.BucketView;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.S3Server;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Retention or compaction keeps a source topic at a constant size under steady writes. Its bucket must stop growing too. */
@FullTier
class BucketGrowthIT {
    private static final int KEYS = 16;
    private static final int VALUE_BYTES = 16 << 10;
    private static final long STEP_BYTES = (long) KEYS * VALUE_BYTES;
    private static final int STEPS = 150;
    private static final Map<String, String> PROMPT_CLEANING =
            Map.of("log.retention.check.interval.ms", "200", "log.cleaner.backoff.ms", "200");

    private static S3Server s3;
    private static SourceKafka source;

    @BeforeAll
    static void startServers() throws IOException {
        s3 = S3Server.seaweedFs("growth-s3");
        Map<String, String> config = new HashMap<>(PROMPT_CLEANING);
        config.put("log.initial.task.delay.ms", "0");
        source = SourceKafka.start("growth", new SourceKafka.Spec(Sources.NEWEST, 1, config, "512m"));
    }

    @AfterAll
    static void stopServers() {
        if (source != null) {
            source.close();
        }
        if (s3 != null) {
            s3.close();
        }
    }

    /** Each step waits for its point, so the history holds at most ten steps on a machine of any speed. */
    @ParameterizedTest
    @ValueSource(strings = {"delete", "compact"})
    void theBucketStopsGrowing(String policy) throws IOException {
        String topic = "constant-" + policy;
        Fill.create(
                source.bootstrap(),
                topic,
                1,
                Map.of("cleanup.policy", policy, "segment.bytes", "1048576", "retention.bytes", "2097152"));
        Map<String, String> config = new HashMap<>(s3.newBucket(topic));
        config.putAll(PROMPT_CLEANING);
        config.putAll(Map.of("bucket.interval.ms", "150", "bucket.history.ms", "1500"));
        // A mirrored record is cleaned only after the config sync has confirmed the policy for it.
        config.put("mirror.metadata.refresh.interval.ms", "200");
        try (KagamiProcess kagami = KagamiProcess.start(topic, config);
                BucketView bucket = new BucketView(config);
                KafkaProducer<byte[], byte[]> producer =
                        Fill.producer(source.bootstrap(), Map.of("batch.size", 1 << 19))) {
            kagami.createMirror("prod", source.bootstrap());
            kagami.startTopics("prod", topic);
            List<Long> bytes = new ArrayList<>();
            List<Long> counts = new ArrayList<>();
            for (long step = 1; step <= STEPS; step++) {
                writeEveryKey(producer, topic, new Random(step));
                bucket.awaitRecords(topic, step * KEYS);
                List<ObjectStore.Entry> objects = bucket.objects();
                bytes.add(objects.stream()
                        .mapToLong(ObjectStore.Entry::sizeInBytes)
                        .sum());
                counts.add((long) objects.size());
            }
            assertLevel(topic + ", bytes", bytes, STEP_BYTES);
            assertLevel(topic + ", objects", counts, 1);

            kagami.sigterm();
            Cli.kagami("bucket", "verify", "--config", kagami.configFile().toString())
                    .ok();
        }
    }

    private static void writeEveryKey(KafkaProducer<byte[], byte[]> producer, String topic, Random random) {
        byte[] value = new byte[VALUE_BYTES];
        random.nextBytes(value);
        IntStream.range(0, KEYS)
                .mapToObj(key -> producer.send(new ProducerRecord<>(topic, Fill.bytes("key-" + key), value)))
                .toList()
                .forEach(Fill::get);
    }

    /** The size rises and falls with the collections. From the first third to the last, its peak may gain only a quarter of what a leak would add. */
    private static void assertLevel(String what, List<Long> sizes, long leakPerStep) {
        int third = STEPS / 3;
        List<Long> peaks = IntStream.range(0, 3)
                .mapToObj(i -> Collections.max(sizes.subList(i * third, (i + 1) * third)))
                .toList();
        Announce.say(what + ": the peaks of the thirds are " + peaks);
        assertThat(peaks.get(2) - peaks.get(0))
                .as("growth of %s: %s", what, sizes)
                .isLessThan(2L * third * leakPerStep / 4);
    }
}
