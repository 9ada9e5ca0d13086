package io.kagami.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.cli.demo.SourceWriter.Producer;
import io.kagami.cli.verify.Verification;
import io.kagami.cli.verify.VerifyReport;
import io.kagami.cli.verify.VerifyScope;
import io.kagami.cli.view.FindingLines;
import io.kagami.cli.view.Numbers;
import io.kagami.cli.view.PlanLines;
import io.kagami.cli.view.Screen;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordHeader;
import io.kagami.protocol.status.CommandContext;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;

/**
 * The demo after the sample data is mirrored: the topics move to Kagami, get new records, and return to the same Kafka.
 * Each step throws {@link DemoFailed} unless its result is the one that it prints. Blocks; for one thread.
 */
final class RoundTrip {
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);
    private static final TopicPartition PAYMENTS = new TopicPartition("payments", 0);
    /** Kafka does not have this topic before the push. */
    private static final TopicPartition REVIEWS = new TopicPartition("reviews", 0);

    private static final String GROUP = "billing";
    private static final int BATCH_RECORDS = 100;
    private static final int TRANSACTIONS = 6;
    /** Not a multiple of the batch size, so the group stops inside a batch. */
    private static final int UNREAD_RECORDS = 250;

    private final Wire kafka;
    private final Wire kagami;
    private final String mirror;
    private final Screen screen;
    private final Steps steps;
    private final List<String> topics = new ArrayList<>(SampleData.topics());
    private int produced;

    RoundTrip(Wire kafka, Wire kagami, String mirror, Screen screen, Steps steps) {
        this.kafka = kafka;
        this.kagami = kagami;
        this.mirror = mirror;
        this.screen = screen;
        this.steps = steps;
    }

    void run() {
        drain();
        writeOnKagami();
        push();
        verify();
        Map<TopicPartition, Long> position = commitOnKagami();
        // After the handover, Kagami has a copy of Kafka's log, and comparing that would prove nothing.
        steps.begin("Reading the visible records from Kagami");
        Map<TopicPartition, VisibleRecords> all = VisibleRecords.readAll(kagami, topics);
        Map<TopicPartition, VisibleRecords> unread = VisibleRecords.read(kagami, position);
        steps.done("Read " + VisibleRecords.total(all) + " visible records from Kagami");
        handOver();
        steps.begin("Reading the visible records from Kafka");
        VisibleRecords.requireEqual(all, VisibleRecords.readAll(kafka, topics));
        steps.done("Kafka has the same " + VisibleRecords.total(all)
                + " records: offsets, keys, values, headers, timestamps");
        continueGroup(unread);
        mirrorAgain(all.size());
    }

    private void drain() {
        steps.begin("Draining the topics to Kagami");
        command("drain", PrivateApi.STOP_MIRROR_TOPICS, "drain");
        steps.done("Drained " + Numbers.of(topics.size(), "topic") + "; they are writable on Kagami");
    }

    private void writeOnKagami() {
        steps.begin("Producing to Kagami");
        SourceWriter writer = new SourceWriter(kagami);
        writer.create(REVIEWS.topic(), 1, Map.of());
        topics.add(REVIEWS.topic());
        produce(kagami, REVIEWS);
        produce(kagami, ORDERS);
        writer.findLeaders(PAYMENTS.topic());
        Producer producer = writer.initProducer("shop-payments");
        for (int i = 0; i < TRANSACTIONS; i++) {
            writer.addToTransaction(producer, PAYMENTS.topic(), List.of(PAYMENTS.partition()));
            BatchBuilder batch = new BatchBuilder(Codec.ZSTD)
                    .producer(producer.id(), producer.epoch(), i * BATCH_RECORDS)
                    .transactional();
            writer.produce(PAYMENTS.topic(), PAYMENTS.partition(), fill(batch), producer);
            writer.endTransaction(producer, i % 2 == 0);
        }
        steps.done("Produced " + Numbers.count(produced)
                + " records to Kagami: all codecs, aborted transactions, a new topic");
    }

    private void push() {
        steps.begin("Planning the push");
        List<TopicResult> plan = command("plan the push of", PrivateApi.PUSH_MIRROR_TOPICS, "dry-run");
        steps.done("Planned the push");
        PlanLines.of(plan, "    ", CommandContext.NONE)
                .forEach(line -> screen.fit(line).forEach(part -> steps.print(screen.dim(part))));
        steps.begin("Pushing to Kafka");
        command("push", PrivateApi.PUSH_MIRROR_TOPICS);
        produce(kagami, ORDERS);
        awaitEqualEnds(ends(kagami).size());
        steps.done(
                "Pushed " + Numbers.of(topics.size(), "topic") + " to Kafka while Kagami took more records; lag is 0");
    }

    private void verify() {
        steps.begin("Verifying the push");
        VerifyReport report = new Verification(
                        kagami,
                        VerifyScope.all(mirror),
                        steps::print,
                        progress -> steps.show(List.of(Numbers.bytes(progress.bytes()) + " compared")))
                .run();
        if (!report.isEqual()) {
            throw new DemoFailed(report.summary()
                    + report.findings().stream()
                            .map(finding -> "\n" + FindingLines.line(finding))
                            .collect(Collectors.joining()));
        }
        steps.done("Verified the push: no differences");
    }

    private Map<TopicPartition, Long> commitOnKagami() {
        steps.begin("Committing an offset for group " + GROUP + " on Kagami");
        long offset = ends(kagami).get(ORDERS) - UNREAD_RECORDS;
        new SourceWriter(kagami).commit(GROUP, ORDERS.topic(), Map.of(ORDERS.partition(), offset));
        steps.done("Group " + GROUP + " committed offset " + Numbers.count(offset) + " of " + ORDERS + " on Kagami");
        return Map.of(ORDERS, offset);
    }

    private void handOver() {
        steps.begin("Handing the topics over to Kafka");
        command("hand over", PrivateApi.HAND_OVER_MIRROR_TOPICS);
        steps.done("Handed over " + Numbers.of(topics.size(), "topic") + " with their configs and group offsets");
    }

    private void continueGroup(Map<TopicPartition, VisibleRecords> unread) {
        steps.begin("Consuming from Kafka as group " + GROUP);
        long offset = new Groups(kafka).committed(GROUP).getOrDefault(ORDERS, 0L);
        VisibleRecords.requireEqual(unread, VisibleRecords.read(kafka, Map.of(ORDERS, offset)));
        steps.done("Group " + GROUP + " continued at offset " + Numbers.count(offset) + " on Kafka: it read the "
                + VisibleRecords.total(unread) + " remaining records");
    }

    private void mirrorAgain(int partitions) {
        steps.begin("Producing to Kafka, and waiting for Kagami to mirror it");
        Map<TopicPartition, Long> from = Map.of(ORDERS, ends(kafka).get(ORDERS));
        produce(kafka, ORDERS);
        awaitEqualEnds(partitions);
        Map<TopicPartition, VisibleRecords> mirrored = VisibleRecords.read(kagami, from);
        VisibleRecords.requireEqual(VisibleRecords.read(kafka, from), mirrored);
        steps.done("Kagami is the standby again, and has mirrored " + VisibleRecords.total(mirrored) + " new records");
    }

    /** A lag of 0 may have been measured before the last write. */
    private void awaitEqualEnds(int partitions) {
        new MirrorRun(kagami, mirror, screen, steps)
                .untilCaughtUp(topics.size(), partitions, () -> ends(kafka).equals(ends(kagami)));
    }

    private List<TopicResult> command(String verb, PrivateApi api, String... options) {
        return new MirrorRun(kagami, mirror, screen, steps).command(verb, api, topics, options);
    }

    /** Produces one batch of each codec. */
    private void produce(Wire cluster, TopicPartition partition) {
        SourceWriter writer = new SourceWriter(cluster);
        writer.findLeaders(partition.topic());
        for (Codec codec : Codec.values()) {
            writer.produce(partition.topic(), partition.partition(), fill(new BatchBuilder(codec)), null);
        }
        writer.flush();
    }

    private ByteBuffer fill(BatchBuilder batch) {
        for (int i = 0; i < BATCH_RECORDS; i++) {
            produced++;
            batch.append(
                    steps.nowMs(),
                    UTF_8.encode("new-" + produced),
                    UTF_8.encode("{\"number\":" + produced + "}"),
                    List.of(new RecordHeader("origin", UTF_8.encode("round-trip"))));
        }
        return batch.build();
    }

    private Map<TopicPartition, Long> ends(Wire cluster) {
        return new Offsets(cluster).ends(cluster.metadata(topics));
    }
}
