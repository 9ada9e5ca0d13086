package io.kagami.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.kagami.cli.file.FileReason;
import io.kagami.cli.view.Numbers;
import io.kagami.protocol.client.blocking.Groups;
import io.kagami.protocol.client.blocking.Offsets;
import io.kagami.protocol.client.blocking.Wire;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * The demo after the sample data is mirrored: a topic is spoiled on Kafka, and {@code mirrors undo} returns it to a point of the backup.
 * Each step throws {@link DemoFailed} unless its result is the one that it prints. Blocks; for one thread.
 */
record Undo(Demo.Plan plan, Wire kafka, Wire standby, String mirror, Steps steps) {
    private static final String TOPIC = "orders";
    private static final List<String> TOPICS = List.of(TOPIC);
    private static final TopicPartition SPOILED = new TopicPartition(TOPIC, 1);
    private static final String GROUP = "billing";
    private static final int BAD_RECORDS = 500;
    private static final long DELETED_RECORDS = 5_000;
    private static final int WAIT_MS = 120_000;

    /** A failover uses synced offsets only when the mirror has confirmed that it has the records before them. */
    private static final long COVERED_MS = 3_000;

    /** The group is the time. The name of an incomplete point has a suffix. */
    private static final Pattern COMPLETE_POINT = Pattern.compile("\\p{XDigit}+-(\\d+)-\\p{XDigit}+");

    /** Creates a directory as the bucket, and returns the standby's settings for it. */
    static Map<String, String> createBucket(Demo.Plan plan) {
        try {
            return Map.of("bucket.url", "file:" + Files.createDirectories(bucket(plan)), "bucket.interval.ms", "1000");
        } catch (IOException e) {
            throw new DemoFailed("Cannot create " + bucket(plan) + ": " + FileReason.of(e), e);
        }
    }

    private static Path bucket(Demo.Plan plan) {
        return plan.dir().toAbsolutePath().resolve("kagami").resolve("bucket");
    }

    /** @param address of the standby */
    void run(String address) {
        Map<TopicPartition, VisibleRecords> records = VisibleRecords.readAll(kafka, TOPICS);
        Map<TopicPartition, Long> offsets = committed(kafka);
        Instant before = awaitPoint();
        spoil();
        undo(before, address);

        steps.begin("Reading " + TOPIC + " from Kafka");
        // The undo has ended each log with a control record, which consumers do not see.
        records.replaceAll((partition, old) -> new VisibleRecords(old.count(), old.endOffset() + 1, old.digest()));
        VisibleRecords.requireEqual(records, VisibleRecords.readAll(kafka, TOPICS));
        if (!committed(kafka).equals(offsets)) {
            throw new DemoFailed("Group " + GROUP + " has the offsets " + committed(kafka) + " instead of " + offsets);
        }
        steps.done("Kafka has the earlier " + VisibleRecords.total(records) + " records, and group " + GROUP
                + " is back at offset " + Numbers.count(offsets.get(SPOILED)));

        steps.begin("Waiting for the standby");
        awaitStandby();
        VisibleRecords.requireEqual(records, VisibleRecords.readAll(standby, TOPICS));
        steps.done("The standby has the same records, and mirrors " + TOPIC + " again");
    }

    /** Returns a whole second at which the backup has the present state. */
    private Instant awaitPoint() {
        steps.begin("Backing up to the bucket");
        awaitStandby();
        long syncedMs = steps.nowMs() + COVERED_MS;
        await("a complete point", () -> newestPointMs() > syncedMs);
        Instant time = Instant.ofEpochSecond(newestPointMs() / 1000 + 1);
        await("the next second", () -> steps.nowMs() > time.toEpochMilli());
        steps.done("Backed up all topics and groups to a directory that serves as the bucket");
        return time;
    }

    private long newestPointMs() {
        return namesIn(bucket(plan))
                .flatMap(cluster -> namesIn(bucket(plan).resolve(cluster).resolve("points")))
                .map(COMPLETE_POINT::matcher)
                .filter(Matcher::matches)
                .mapToLong(name -> Long.parseLong(name.group(1)))
                .max()
                .orElse(-1);
    }

    private static Stream<String> namesIn(Path directory) {
        return Stream.of(Objects.requireNonNullElse(directory.toFile().list(), new String[0]));
    }

    private void spoil() {
        steps.begin("Spoiling " + TOPIC + " on Kafka");
        SourceWriter writer = new SourceWriter(kafka);
        writer.findLeaders(TOPIC);
        BatchBuilder batch = new BatchBuilder(Codec.NONE);
        for (int i = 0; i < BAD_RECORDS; i++) {
            batch.append(steps.nowMs(), UTF_8.encode("bad-" + i), UTF_8.encode("{\"total\":-1}"), List.of());
        }
        writer.produce(TOPIC, SPOILED.partition(), batch.build(), null);
        writer.flush();
        writer.deleteRecords(TOPIC, SPOILED.partition(), DELETED_RECORDS);
        writer.commit(GROUP, TOPIC, Map.of(SPOILED.partition(), ends(kafka).get(SPOILED)));
        steps.done("Spoiled " + TOPIC + " on Kafka: " + BAD_RECORDS + " bad records, " + Numbers.count(DELETED_RECORDS)
                + " deleted ones, a group reset");

        steps.begin("Waiting for the standby");
        awaitStandby();
        steps.done("The standby has mirrored the bad records and the reset");
    }

    private void undo(Instant to, String address) {
        steps.begin("Undoing the mistake");
        plan.runTool(
                "The undo",
                bucket(plan).resolveSibling("undo.log"),
                "mirrors",
                "undo",
                mirror,
                "--topics",
                TOPIC,
                "--to",
                to.toString(),
                "--bootstrap-server",
                address);
        steps.done("Ran kagami mirrors undo " + mirror + " --topics " + TOPIC + " --to " + to);
    }

    private void awaitStandby() {
        await(
                "the standby",
                () -> committed(standby).equals(committed(kafka))
                        && ends(standby).equals(ends(kafka)));
    }

    private void await(String what, BooleanSupplier condition) {
        for (long deadlineMs = steps.nowMs() + WAIT_MS; !condition.getAsBoolean(); SourceWriter.pause()) {
            if (steps.nowMs() > deadlineMs) {
                throw new DemoFailed("Timed out after " + WAIT_MS / 1000 + " s waiting for " + what);
            }
        }
    }

    private static Map<TopicPartition, Long> committed(Wire cluster) {
        return new Groups(cluster).committed(GROUP);
    }

    private static Map<TopicPartition, Long> ends(Wire cluster) {
        return new Offsets(cluster).ends(cluster.metadata(TOPICS));
    }
}
