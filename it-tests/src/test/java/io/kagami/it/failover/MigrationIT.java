package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

/** Moves running applications off a real Kafka topic by topic. The source has a quota and its own broker defaults; Kagami has its default intervals. */
@FullTier
class MigrationIT {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final List<String> TOPICS = List.of("orders", "payments");

    private final Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
    private final Queue<String> processed = new ConcurrentLinkedQueue<>();
    private final AtomicInteger sequence = new AtomicInteger();
    private final Map<String, Application> applications = new HashMap<>();

    @Test
    void noRecordIsLostOrReadTwice() {
        Map<String, String> settings = Map.of(
                "log.retention.ms",
                "-1",
                "message.max.bytes",
                "5000000",
                "log.message.timestamp.type",
                "LogAppendTime");
        try (SourceKafka source =
                        SourceKafka.start("migration", new SourceKafka.Spec(Sources.NEWEST, 1, settings, "512m"));
                KagamiProcess kagami = KagamiProcess.start(
                        "migration",
                        Map.of("mirror.metadata.refresh.interval.ms", "60000", "log.retention.ms", "604800000"));
                Admin admin = Fill.admin(source.bootstrap())) {
            try {
                migrate(source.bootstrap(), admin, kagami);
            } finally {
                applications.values().forEach(Application::stop);
            }
            assertThat(processed.stream().sorted().toList())
                    .isEqualTo(acknowledged.stream().sorted().toList());
            assertThat(Cli.kagami(
                                    "configs",
                                    "--describe",
                                    "--topic",
                                    "orders",
                                    "--bootstrap-server",
                                    kagami.bootstrap())
                            .ok()
                            .out())
                    .containsPattern("retention.ms +-1")
                    .containsPattern("max.message.bytes +5000000")
                    .containsPattern("message.timestamp.type +LogAppendTime");
        }
    }

    private void migrate(String source, Admin admin, KagamiProcess kagami) {
        Fill.get(admin.alterClientQuotas(List.of(new ClientQuotaAlteration(
                        new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, "kagami-mirror-m")),
                        List.of(new ClientQuotaAlteration.Op("consumer_byte_rate", 400_000.0)))))
                .all());
        for (String topic : TOPICS) {
            Fill.create(source, topic, 2, Map.of());
            applications.put(topic, new Application(source, topic));
        }
        kagami.createMirror("m", source);
        kagami.startTopics("m", "all");
        for (String topic : TOPICS) {
            applications.get(topic).awaitWork();
            applications.get(topic).stop();
            // A backlog above the quota, in a partition that the mirror has not discovered.
            Fill.get(admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3)))
                    .all());
            Eventually.succeeds(PATIENCE, () -> assertThat(Eventually.ends(source, List.of(topic)))
                    .hasSize(3));
            try (KafkaProducer<String, String> producer = producer(source)) {
                for (int i = 0; i < 70; i++) {
                    send(producer, topic, 2, 100_000);
                }
            }
            Cli.Result drained = Cli.kagami(
                            "mirrors",
                            "--stop",
                            "--drain",
                            "--timeout",
                            "100",
                            "--mirror",
                            "m",
                            "--topics",
                            topic,
                            "--bootstrap-server",
                            kagami.bootstrap())
                    .ok();
            assertThat(drained.out()).contains("lag 0 as of", "drained").doesNotContain("differences");
            assertThat(drained.err()).contains("Draining:");
            applications.put(topic, new Application(kagami.bootstrap(), topic));
            applications.get(topic).awaitWork();
        }
        applications.values().forEach(application -> application.producing = false);
        Eventually.succeeds(PATIENCE, () -> {
            assertThat(applications.values()).allMatch(application -> application.idle);
            assertThat(processed).hasSizeGreaterThanOrEqualTo(acknowledged.size());
        });
    }

    private static KafkaProducer<String, String> producer(String bootstrap) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", bootstrap), new StringSerializer(), new StringSerializer());
    }

    private void send(KafkaProducer<String, String> producer, String topic, Integer partition, int bytes) {
        String key = topic + "-" + sequence.incrementAndGet();
        assertThat(producer.send(new ProducerRecord<>(topic, partition, key, "x".repeat(bytes))))
                .succeedsWithin(PATIENCE);
        acknowledged.add(key);
    }

    /** Writes to a topic and reads it. All applications share one group id. */
    private final class Application {
        private final AtomicInteger polls = new AtomicInteger();
        private final CompletableFuture<Void> run;
        private volatile boolean running = true;
        private volatile boolean producing = true;
        private volatile boolean idle;

        Application(String bootstrap, String topic) {
            run = CompletableFuture.runAsync(() -> work(bootstrap, topic), task -> new Thread(task).start());
        }

        private void work(String bootstrap, String topic) {
            Map<String, Object> configs = Map.of(
                    "bootstrap.servers",
                    bootstrap,
                    "group.id",
                    "billing",
                    "auto.offset.reset",
                    "earliest",
                    "fetch.min.bytes",
                    "100000",
                    "fetch.max.wait.ms",
                    "100");
            try (KafkaProducer<String, String> producer = producer(bootstrap);
                    KafkaConsumer<String, String> consumer =
                            new KafkaConsumer<>(configs, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of(topic));
                while (running) {
                    ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(50));
                    records.forEach(record -> processed.add(record.key()));
                    polls.addAndGet(records.isEmpty() ? 0 : 1);
                    if (producing) {
                        send(producer, topic, null, 100);
                    } else {
                        idle = true;
                    }
                }
            }
        }

        void awaitWork() {
            Eventually.within(PATIENCE).until(() -> polls.get() >= 10 || run.isDone());
            assertThat(run).isNotDone();
        }

        /** The consumer commits its position when it closes. */
        void stop() {
            running = false;
            run.join();
        }
    }
}
