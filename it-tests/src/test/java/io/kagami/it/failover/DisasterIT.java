package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.ForkedSource;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.RawComparer;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.JsonText;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** A disaster as a user lives it, following docs/mirror/failover-runbook.md: the source dies under load, work goes on here, and it goes back both ways. */
@FullTier
class DisasterIT {
    private static final String TOPIC = "orders";
    private static final String GROUP = "billing";
    private static final int PARTITIONS = 3;
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    /** Writes numbered records as fast as they are acknowledged, until told to stop or nobody answers any more. */
    private static final class Load implements AutoCloseable {
        private final KafkaProducer<byte[], byte[]> producer;
        private final AtomicBoolean ended = new AtomicBoolean();
        private final Thread thread = new Thread(this::run, "load");
        /** End of what was acknowledged, by partition. */
        private final Map<Integer, Long> acked = new TreeMap<>();

        Load(String bootstrap) {
            producer = Fill.producer(
                    bootstrap,
                    Map.of(
                            ProducerConfig.LINGER_MS_CONFIG, 2,
                            ProducerConfig.MAX_BLOCK_MS_CONFIG, 2000,
                            ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 1000,
                            ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 2000));
            thread.start();
        }

        private void run() {
            for (int i = 0; !ended.get(); i++) {
                byte[] value = Fill.bytes("order " + i);
                producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, value), (metadata, failure) -> {
                    if (failure == null) {
                        acked(metadata.partition(), metadata.offset());
                    } else {
                        ended.set(true);
                    }
                });
                if (i % 50 == 0) {
                    producer.flush();
                }
            }
        }

        private synchronized void acked(int partition, long offset) {
            acked.merge(partition, offset + 1, Math::max);
        }

        synchronized Map<Integer, Long> acked() {
            return new TreeMap<>(acked);
        }

        @Override
        public void close() {
            ended.set(true);
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            producer.close(Duration.ZERO);
        }
    }

    @Test
    void theSourceDiesUnderLoadAndWorkGoesOnHereAndBack() throws Exception {
        try (SourceKafka prod = new ForkedSource(
                        "disaster", new SourceKafka.Spec(Sources.NEWEST, 1, Map.of("log.retention.ms", "-1"), "512m"));
                KagamiProcess dr =
                        KagamiProcess.start("disaster-dr", Map.of("mirror.metadata.refresh.interval.ms", "500"))) {
            String oldCluster = clusterId(prod.bootstrap());
            Fill.create(prod.bootstrap(), TOPIC, PARTITIONS, Map.of());
            Map<Integer, Long> acked;
            Map<String, String> seen = new HashMap<>();
            try (Load load = new Load(prod.bootstrap())) {
                dr.createMirror("prod", prod.bootstrap(), "topics.include=" + TOPIC, "fetch.wait.max.ms=100");
                Eventually.within(PATIENCE)
                        .until(() -> List.copyOf(dr.states("prod").values())
                                .equals(Collections.nCopies(PARTITIONS, "MIRRORING")));
                consume(prod.bootstrap(), seen, 200);
                awaitCommitsAtDr(prod, dr);
                prod.kill(1);
                Eventually.within(PATIENCE).until(() -> !load.thread.isAlive());
                acked = load.acked();
            }

            Cli.Result stopped =
                    step("kagami mirrors failover prod --topics all", dr).ok();
            assertThat(stopped.out()).contains("Stopped 1 topic");
            Map<?, ?> receipt = receipt(dr);
            Map<Integer, Long> mirrored = new TreeMap<>();
            partitions(receipt)
                    .forEach(p -> mirrored.put((int) number(p, "partition"), number(p, "lastMirroredOffset")));

            goOnAtDr(dr, seen, mirrored);
            theReceiptTellsTheLoss(prod, receipt, acked);
            writeToTheOldOne(prod);
            prod.stop(1);
            backToAFreshCluster(dr);
            backToTheOldOne(dr, oldCluster, mirrored);
        }
    }

    /** A line of the disaster recovery guide, run as it is there but for the names in pairs that follow. */
    private static Cli.Result step(String line, KagamiProcess at, String... real) {
        assertThat(Stream.of("docs/mirror/failover-runbook.md", "docs/mirror/failback.md")
                        .flatMap(page -> new Guide(page).commands().stream()))
                .as("the disaster recovery guide")
                .contains(line);
        List<String> words = new ArrayList<>(List.of(line.split(" ")).subList(1, line.split(" ").length));
        for (int i = 0; i < real.length; i += 2) {
            String placeholder = real[i];
            String value = real[i + 1];
            words.replaceAll(word -> word.equals(placeholder) ? value : word);
        }
        if (at != null) {
            words.addAll(List.of("--bootstrap-server", at.bootstrap()));
        }
        return Cli.kagami(words.toArray(String[]::new));
    }

    private static String clusterId(String bootstrap) {
        try (Admin admin = Fill.admin(bootstrap)) {
            return Fill.get(
                    admin.describeCluster().clusterId().toCompletionStage().toCompletableFuture());
        }
    }

    /** Reads some as the group and commits each poll. */
    private static void consume(String bootstrap, Map<String, String> seen, int atLeast) {
        try (KafkaConsumer<byte[], byte[]> consumer =
                Reading.consumer(bootstrap, Map.of(ConsumerConfig.GROUP_ID_CONFIG, GROUP))) {
            consumer.subscribe(List.of(TOPIC));
            int before = seen.size();
            Eventually.within(PATIENCE).until(() -> {
                for (ConsumerRecord<byte[], byte[]> r : consumer.poll(Duration.ofMillis(200))) {
                    String was = seen.put(r.partition() + "@" + r.offset(), text(r.value()));
                    assertThat(was)
                            .as("a record that was committed comes again: %s", r)
                            .isNull();
                }
                consumer.commitSync();
                return seen.size() - before >= atLeast;
            });
        }
    }

    private static String text(byte[] value) {
        return new String(value, StandardCharsets.UTF_8);
    }

    private static Map<TopicPartition, OffsetAndMetadata> commits(String bootstrap) {
        try (Admin admin = Fill.admin(bootstrap)) {
            return Fill.get(admin.listConsumerGroupOffsets(GROUP)
                    .partitionsToOffsetAndMetadata()
                    .toCompletionStage()
                    .toCompletableFuture());
        }
    }

    private static void awaitCommitsAtDr(SourceKafka prod, KagamiProcess dr) {
        Map<TopicPartition, OffsetAndMetadata> there = commits(prod.bootstrap());
        assertThat(there).hasSize(PARTITIONS);
        Eventually.succeeds(PATIENCE, () -> {
            Map<TopicPartition, OffsetAndMetadata> here = commits(dr.bootstrap());
            there.forEach((partition, commit) ->
                    assertThat(here.get(partition).offset()).isEqualTo(commit.offset()));
        });
    }

    private static Map<?, ?> receipt(KagamiProcess dr) {
        assertThat(step("kagami mirrors receipt prod", dr).ok().out()).contains(TOPIC);
        Object all = JsonText.read(
                dr.mirrors("--receipt", "--mirror", "prod", "--json").ok().out());
        List<?> receipts = all instanceof List<?> list ? list : (List<?>) ((Map<?, ?>) all).get("receipts");
        assertThat(receipts).hasSize(1);
        return (Map<?, ?>) receipts.get(0);
    }

    private static List<Map<?, ?>> partitions(Map<?, ?> receipt) {
        List<Map<?, ?>> partitions = new ArrayList<>();
        ((List<?>) receipt.get("partitions")).forEach(p -> partitions.add((Map<?, ?>) p));
        return partitions;
    }

    private static long number(Map<?, ?> object, String member) {
        return ((Number) object.get(member)).longValue();
    }

    /** The group continues where it committed, nothing twice and nothing left out, and producers write on. */
    private static void goOnAtDr(KagamiProcess dr, Map<String, String> seen, Map<Integer, Long> mirrored) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(dr.bootstrap(), Map.of())) {
            for (int i = 0; i < 300; i++) {
                Fill.get(producer.send(
                        new ProducerRecord<>(TOPIC, i % PARTITIONS, null, Fill.bytes("after the disaster " + i))));
            }
        }
        long old = mirrored.values().stream().mapToLong(Long::longValue).sum();
        consume(dr.bootstrap(), seen, (int) (old + 300 - seen.size()));
        mirrored.forEach((partition, end) -> {
            for (long offset = 0; offset < end; offset++) {
                assertThat(seen).containsKey(partition + "@" + offset);
            }
        });
        assertThat(seen).hasSize((int) old + 300);
    }

    /** The dead broker is looked at afterwards: what it had and we have not is what the receipt says, and no older than it says. */
    private static void theReceiptTellsTheLoss(SourceKafka prod, Map<?, ?> receipt, Map<Integer, Long> acked) {
        prod.resume(1);
        // it names itself as the leader a moment before it leads
        Eventually.succeeds(PATIENCE, () -> Eventually.ends(prod.bootstrap(), List.of(TOPIC)));
        Map<String, Long> ends = Eventually.ends(prod.bootstrap(), List.of(TOPIC));
        long stoppedAt = number(receipt, "stoppedAtMs");
        for (Map<?, ?> p : partitions(receipt)) {
            int partition = (int) number(p, "partition");
            long last = number(p, "lastMirroredOffset");
            long known = number(p, "sourceEndOffset");
            long end = ends.get(TOPIC + "-" + partition);
            assertThat(end).isGreaterThanOrEqualTo(acked.getOrDefault(partition, 0L));
            assertThat(number(p, "recordsBehind")).isEqualTo(known - last);
            // what the source got after it was last heard of cannot be counted, but its age is told
            long bound = stoppedAt - number(p, "msBehind") - 1000;
            for (ConsumerRecord<byte[], byte[]> lost : read(prod.bootstrap(), partition, last, end)) {
                assertThat(lost.timestamp())
                        .as("a lost record is no older than the receipt says: %s, %s", lost, p)
                        .isGreaterThanOrEqualTo(bound);
            }
            Announce.say("partition " + partition + ": lost " + (end - last) + " records, receipt " + p);
        }
    }

    /** Somebody has not heard of the failover: these records are at the old cluster alone, in any case. */
    private static void writeToTheOldOne(SourceKafka prod) {
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(prod.bootstrap(), Map.of())) {
            for (int i = 0; i < 5 * PARTITIONS; i++) {
                Fill.get(producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, null, Fill.bytes("astray " + i))));
            }
        }
    }

    private static List<ConsumerRecord<byte[], byte[]>> read(String bootstrap, int partition, long from, long to) {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        TopicPartition at = new TopicPartition(TOPIC, partition);
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(bootstrap, Map.of())) {
            consumer.assign(List.of(at));
            consumer.seek(at, from);
            Eventually.within(PATIENCE).until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(records::add);
                return consumer.position(at) >= to;
            });
        }
        return records;
    }

    private static void backToAFreshCluster(KagamiProcess dr) {
        try (KagamiProcess fresh =
                KagamiProcess.start("disaster-fresh", Map.of("mirror.metadata.refresh.interval.ms", "500"))) {
            step("kagami mirrors create dr --source dr:9092", fresh, "dr:9092", dr.bootstrap())
                    .ok();
            step("kagami mirrors start dr --topics orders", fresh).ok();
            Eventually.mirrored(PATIENCE, dr.bootstrap(), fresh.bootstrap(), List.of(TOPIC));
            RawComparer.assertIdentical(dr.bootstrap(), fresh.bootstrap(), TOPIC);
            step("kagami mirrors drain dr --topics orders", fresh).ok();
            assertThat(fresh.states("dr")).hasSize(PARTITIONS).values().containsOnly("STOPPED");
        }
    }

    /** A Kagami with the old cluster's id has its directories: what only it has is shown first, cut when allowed, and kept. */
    private static void backToTheOldOne(KagamiProcess dr, String oldCluster, Map<Integer, Long> mirrored) {
        try (KagamiProcess old = KagamiProcess.stopped("disaster-old", Map.of("cluster.id", oldCluster))) {
            Path theirs = Checkout.scratch().resolve("source-disaster");
            step(
                            "kagami storage adopt /var/lib/kafka --config kagami.properties --old-config /etc/kafka/server.properties --yes",
                            null,
                            "/var/lib/kafka",
                            theirs.resolve("data1").toString(),
                            "kagami.properties",
                            old.configFile().toString(),
                            "/etc/kafka/server.properties",
                            theirs.resolve("node1.properties").toString())
                    .ok();
            old.start();
            Map<String, Long> before = Eventually.ends(old.bootstrap(), List.of(TOPIC));
            Map<Integer, List<ConsumerRecord<byte[], byte[]>>> lost = new TreeMap<>();
            mirrored.forEach((partition, end) ->
                    lost.put(partition, read(old.bootstrap(), partition, end, before.get(TOPIC + "-" + partition))));
            step("kagami mirrors create back --source dr:9092", old, "dr:9092", dr.bootstrap())
                    .ok();
            Cli.Result refused = step("kagami mirrors start back --topics orders", old);
            if (lost.values().stream().anyMatch(list -> !list.isEmpty())) {
                assertThat(refused.exitCode()).isEqualTo(1);
                assertThat(refused.err()).contains("destination records would be truncated", ", written from 2");
                assertThat(Eventually.ends(old.bootstrap(), List.of(TOPIC))).isEqualTo(before);
                step("kagami mirrors start back --topics orders --truncate-local", old)
                        .ok();
            }
            Eventually.mirrored(PATIENCE, dr.bootstrap(), old.bootstrap(), List.of(TOPIC));
            RawComparer.assertIdentical(dr.bootstrap(), old.bootstrap(), TOPIC);
            lost.forEach((partition, records) -> {
                assertSalvaged(old, partition, records);
                assertProducedAgain(old, dr, partition, records);
            });
        }
    }

    private static void assertSalvaged(KagamiProcess old, int partition, List<ConsumerRecord<byte[], byte[]>> records) {
        if (records.isEmpty()) {
            return;
        }
        List<String> kept = new ArrayList<>();
        for (String id : salvaged(old, partition)) {
            String out = Cli.kagami("salvage", "read", id, "--json", "--bootstrap-server", old.bootstrap())
                    .ok()
                    .out();
            for (String line : out.lines().filter(line -> !line.isBlank()).toList()) {
                kept.add(line);
            }
        }
        String all = String.join("\n", kept);
        for (ConsumerRecord<byte[], byte[]> record : records) {
            assertThat(all).contains(text(record.value()));
        }
        assertThat(step("kagami ledger --mirror back", old).ok().out()).contains("FAILBACK_CUT");
        assertThat(step("kagami salvage list", old).ok().out()).contains(TOPIC);
    }

    /** The lost records are written to the leading side, behind what is there, and come back with the mirror. */
    private static void assertProducedAgain(
            KagamiProcess old, KagamiProcess dr, int partition, List<ConsumerRecord<byte[], byte[]>> lost) {
        if (lost.isEmpty()) {
            return;
        }
        long end = Eventually.ends(dr.bootstrap(), List.of(TOPIC)).get(TOPIC + "-" + partition);
        for (String id : salvaged(old, partition)) {
            Cli.Result written = step(
                            "kagami salvage produce ID --kept-on primary:9092 --topic orders --bootstrap-server dr:9092 --yes",
                            null,
                            "ID",
                            id,
                            "primary:9092",
                            old.bootstrap(),
                            "dr:9092",
                            dr.bootstrap())
                    .ok();
            assertThat(written.out()).contains("Wrote ");
        }
        List<ConsumerRecord<byte[], byte[]>> again = read(dr.bootstrap(), partition, end, end + lost.size());
        assertThat(again.stream().map(r -> text(r.value()) + "@" + r.timestamp()))
                .containsExactlyElementsOf(lost.stream()
                        .map(r -> text(r.value()) + "@" + r.timestamp())
                        .toList());
        Eventually.mirrored(PATIENCE, dr.bootstrap(), old.bootstrap(), List.of(TOPIC));
    }

    private static List<String> salvaged(KagamiProcess old, int partition) {
        String json = Cli.kagami("salvage", "list", "--topic", TOPIC, "--json", "--bootstrap-server", old.bootstrap())
                .ok()
                .out();
        return ((List<?>) JsonText.read(json))
                .stream()
                        .map(range -> (Map<?, ?>) range)
                        .filter(range -> range.get("partition").equals((long) partition))
                        .map(range -> (String) range.get("id"))
                        .toList();
    }
}
