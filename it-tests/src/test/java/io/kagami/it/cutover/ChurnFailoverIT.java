package io.kagami.it.cutover;

import static io.kagami.it.cutover.Clusters.MIRROR;
import static io.kagami.it.cutover.MigrationHistory.PATIENCE;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.Operator;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Seed;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** Kafka dies under a {@link Bank}, a {@link LongJob}, a plain producer and {@link TopicChurn}. The runbook's command has no option. All runs share the clusters. */
@FullTier
class ChurnFailoverIT {
    private static final int RUNS = Integer.getInteger("churn.runs", 1);
    private static final long LOSS_MS_MAX = 5_000;
    private static final Duration TICK = Duration.ofMillis(400);
    private static final int TICKS_PER_CHANGE = 5;

    private record Copied(int partition, long offset, long timestamp, String value) {}

    private record View(String topic, String isolation) {}

    private final Random random = Seed.random("ChurnFailoverIT");
    private final Clusters clusters = new Clusters();
    private Map<Side, ClientProperties> clients;
    private MirrorCommands mirrors;

    @Test
    void theStoredFailoverIsExactWhileTopicsChange() throws Exception {
        assertThat(new Guide("docs/mirror/failover-runbook.md").code("4. Fail over", "sh"))
                .containsExactly("kagami mirrors failover prod --topics all");
        List<String> classPath = Bank.compile();
        try (clusters) {
            clusters.startWithoutMirror(
                    "churn",
                    Sources.NEWEST,
                    Map.of("group.min.session.timeout.ms", "1000", "broker.session.timeout.ms", "9000"));
            mirrors = new MirrorCommands(clusters);
            clients = clusters.applications();
            Bank.grantAcls(clusters);
            for (int run = 1; run <= RUNS; run++) {
                if (run > 1) {
                    reset();
                }
                try (Bank bank = new Bank("bank" + run, classPath, clients)) {
                    startAndMirror(bank, "bank" + run + "-");
                    // In odd runs, the job commits once before the kill.
                    workAndKill(bank, "bank" + run + "-", (run % 2 == 1 ? 60_000 : 15_000) + random.nextInt(25_000));
                    failOver(bank, "bank" + run + "-");
                }
                Announce.say("run " + run + " of " + RUNS + " has passed");
            }
        }
    }

    private void startAndMirror(Bank bank, String prefix) throws Exception {
        List<NewTopic> topics = new ArrayList<>(bank.topicsToCreate());
        Stream.of("ticks", "reports", "shared").forEach(name -> topics.add(new NewTopic(prefix + name, 1, (short) 3)));
        Fill.create(clusters.kafka().plaintext(), topics);
        bank.start(Side.KAFKA);
        bank.awaitStatements(Side.KAFKA);
        try (Operator operator = clusters.operator()) {
            SourceAccess.createMirror(
                    operator,
                    MIRROR,
                    clusters.kafka(),
                    Map.of("failover.mode", "consistent", "topics.include", prefix + ".*"));
        }
        mirrors.awaitMirrored(bank.topics());
        mirrors.awaitCut();
    }

    private void workAndKill(Bank bank, String prefix, long forMs) {
        KafkaProducer<byte[], byte[]> plain = Fill.producer(clusters.kafka().plaintext(), Map.of());
        try (LongJob job = new LongJob(clients.get(Side.KAFKA), prefix + "ticks", prefix + "reports");
                TopicChurn churn = new TopicChurn(clusters, prefix + "shared", random)) {
            long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(forMs);
            for (int tick = 0; System.nanoTime() < endNanos; tick++) {
                LockSupport.parkNanos(TICK.toNanos());
                Fill.get(plain.send(new ProducerRecord<>(prefix + "ticks", Fill.bytes("tick " + tick))));
                Fill.get(plain.send(new ProducerRecord<>(prefix + "shared", Fill.bytes("tick " + tick))));
                job.step();
                if (tick % TICKS_PER_CHANGE == 0) {
                    churn.step();
                }
            }
            int first = random.nextInt(3);
            for (int i = 0; i < 3; i++) {
                LockSupport.parkNanos(random.nextLong(TICK.toNanos()));
                clusters.kill(Side.KAFKA, (first + i) % 3 + 1);
            }
            bank.close();
        } finally {
            plain.close(Duration.ZERO);
        }
    }

    private void failOver(Bank bank, String prefix) throws IOException {
        Map<View, List<Copied>> before = read(Stream.concat(Bank.OWN_TOPICS.stream(), Stream.of("ticks", "shared"))
                .map(prefix::concat)
                .toList());
        mirrors.run("failover", List.of("all"));
        Map<View, List<Copied>> after =
                read(before.keySet().stream().map(View::topic).distinct().toList());
        Map<View, Long> lostMs = new HashMap<>();
        before.forEach((view, records) -> lostMs.put(view, lostMs(records, Set.copyOf(after.get(view)))));
        Announce.say("at most " + Collections.max(lostMs.values()) + " ms of copied records were dropped");
        assertThat(lostMs)
                .allSatisfy((view, ms) -> assertThat(ms).as("%s", view).isLessThanOrEqualTo(LOSS_MS_MAX));
        try (Operator operator = clusters.operator()) {
            assertThat(bank.topics())
                    .flatMap(operator::receipts)
                    .hasSameSizeAs(bank.topics())
                    .allMatch(receipt -> receipt.get("cut") != null);
            assertThat(operator.describe(MIRROR).topics())
                    .flatMap(MirrorTopicDescription::partitions)
                    .allMatch(partition -> "STOPPED".equals(partition.state()));
        }

        bank.startLastTransfers(Side.KAGAMI);
        try (LongJob job = new LongJob(clients.get(Side.KAGAMI), prefix + "ticks", prefix + "reports")) {
            job.finish();
        }
        bank.finish(Side.KAGAMI).assertExact();
        assertThat(values(prefix + "reports")).isNotEmpty().isEqualTo(values(prefix + "ticks"));
    }

    /** From the oldest dropped record to the newest copied one. */
    private static long lostMs(List<Copied> copied, Set<Copied> kept) {
        long newest = copied.stream().mapToLong(Copied::timestamp).max().orElseThrow();
        return newest
                - copied.stream()
                        .filter(record -> !kept.contains(record))
                        .mapToLong(Copied::timestamp)
                        .min()
                        .orElse(newest);
    }

    private List<String> values(String topic) {
        return read(List.of(topic)).get(new View(topic, "read_committed")).stream()
                .map(Copied::value)
                .toList();
    }

    private Map<View, List<Copied>> read(List<String> topics) {
        Map<View, List<Copied>> records = new HashMap<>();
        for (String isolation : List.of("read_committed", "read_uncommitted")) {
            topics.forEach(topic -> records.put(new View(topic, isolation), new ArrayList<>()));
            ClientProperties client = clients.get(Side.KAGAMI).with("isolation.level", isolation);
            try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(client.address(), client.configs())) {
                consumer.assign(clusters.ends(Side.KAGAMI, topics).keySet());
                Map<TopicPartition, Long> ends = consumer.endOffsets(consumer.assignment());
                Eventually.within(PATIENCE)
                        .pollInSameThread()
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> {
                            consumer.poll(Duration.ofMillis(100))
                                    .forEach(record -> records.get(new View(record.topic(), isolation))
                                            .add(new Copied(
                                                    record.partition(),
                                                    record.offset(),
                                                    record.timestamp(),
                                                    new String(record.value(), StandardCharsets.UTF_8))));
                            return ends.keySet().stream().allMatch(each -> consumer.position(each) >= ends.get(each));
                        });
            }
        }
        return records;
    }

    private void reset() {
        try (Operator operator = clusters.operator()) {
            operator.delete(MIRROR);
        }
        clusters.kafka().process().resumeAll();
        clusters.awaitInSync(Side.KAFKA);
        clusters.abortOpenTransactionsOnKafka();
        for (Side side : Side.values()) {
            Admin admin = clusters.admin(side);
            Fill.get(admin.deleteTopics(Fill.get(admin.listTopics().names()).stream()
                            .filter(name -> name.startsWith("bank"))
                            .toList())
                    .all());
        }
    }
}
