package io.kagami.it.bucket;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.S3Server;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.log.disk.SpaceFloor;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/**
 * Three nodes with default settings mirror fifteen times what one disk holds, from Kafka through SeaweedFS. They then lose a node and, for a while,
 * the bucket. {@code -Dkagami.it.disk.mib=1024} sets the size of each disk, which is a tmpfs.
 */
@FullTier
class SmallDisksIT {
    private static final int DISK_MIB = Integer.getInteger("kagami.it.disk.mib", 64);
    private static final Duration PATIENCE = Duration.ofSeconds(300 + 2L * DISK_MIB);
    private static final String MIRROR = "prod";
    private static final String TOPIC = "events";
    private static final int PARTITIONS = 6;
    private static final int VALUE_BYTES = 8 << 10;
    /** Of each partition. */
    private static final long RECORDS_PER_DISK = ((long) DISK_MIB << 20) / VALUE_BYTES / PARTITIONS;

    private static final long MIRRORED = 15 * RECORDS_PER_DISK;

    private final long startNanos = System.nanoTime();
    private final List<Path> disks = new ArrayList<>();

    @AfterEach
    void unmount() {
        disks.forEach(disk -> Cli.run("umount", List.of("-l", disk.toString())));
    }

    @Test
    void aStandbyOnSmallDisksFailsOverAndBack() throws Exception {
        Path root = TestDirs.fresh("small-disks").toAbsolutePath();
        for (int disk = 0; disk < 4; disk++) {
            mount(Files.createDirectory(root.resolve("disk-" + disk)));
        }
        try (S3Server s3 = S3Server.seaweedFs("small-disks-s3");
                SourceKafka source = SourceKafka.start(
                        "small-disks-source", new SourceKafka.Spec(Sources.NEWEST, 1, Map.of(), "512m"));
                KagamiCluster cluster = KagamiCluster.stopped("small-disks", 3, s3.newBucket("standby"))) {
            for (int id : cluster.ids()) {
                cluster.node(id).configure("log.dirs", disks.get(id).toString());
                cluster.node(id).configure("default.replication.factor", "3");
                cluster.node(id).configure("remote.log.storage.system.enable", "true");
            }
            cluster.start();
            Fill.create(source.bootstrap(), TOPIC, PARTITIONS, Map.of());
            write(source.bootstrap(), 0, MIRRORED);
            catchUp(cluster, source);
            run(cluster, "verify");

            run(cluster, "failover");
            write(cluster.bootstrap(), -10, 0);
            run(cluster, "restore");
            write(source.bootstrap(), MIRRORED, MIRRORED + 1);
            Eventually.mirrored(PATIENCE, source.bootstrap(), cluster.bootstrap(), List.of(TOPIC));

            long written = failOverWithoutTheBucket(cluster, s3, MIRRORED + 1);
            write(cluster.bootstrap(), written, written + RECORDS_PER_DISK);
            run(cluster, "push");
            run(cluster, "handover", "--timeout", PATIENCE.toSeconds() + "s");
            try (Reader returned = new Reader(source.bootstrap(), MIRRORED)) {
                returned.readTo(written + RECORDS_PER_DISK);
            }
            Eventually.mirrored(PATIENCE, source.bootstrap(), cluster.bootstrap(), List.of(TOPIC));
            try (Reader copiedBack = new Reader(cluster.bootstrap(), MIRRORED - RECORDS_PER_DISK)) {
                copiedBack.readTo(written + RECORDS_PER_DISK);
            }
            say("copied back");
        }
    }

    private void mount(Path disk) {
        if (!Cli.works("mount", "-t", "tmpfs", "-o", "size=" + DISK_MIB + "m", "tmpfs", disk.toString())) {
            String reason = "a tmpfs can be mounted by root only";
            Announce.skipped("SmallDisksIT", reason);
            Assumptions.abort(reason);
        }
        disks.add(disk);
    }

    private void catchUp(KagamiCluster cluster, SourceKafka source) {
        say("mirroring " + 15L * DISK_MIB + " MiB");
        cluster.node(1).createMirror(MIRROR, source.bootstrap(), "topics.offload=" + TOPIC);
        cluster.node(1).startTopics(MIRROR, TOPIC);
        awaitRecords(cluster, MIRRORED / 3);
        say("replacing node 3");
        cluster.wipe(3);
        cluster.node(3).configure("log.dirs", disks.get(0).toString());
        cluster.node(3).start();
        awaitRecords(cluster, MIRRORED);
        cluster.awaitInSync();
    }

    /** No disk may reach its floor meanwhile. */
    private void awaitRecords(KagamiCluster cluster, long perPartition) {
        long floorBytes = SpaceFloor.bytes(SpaceFloor.AUTOMATIC, (long) DISK_MIB << 20);
        Eventually.within(PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .failFast("a disk is full", () -> disks.stream()
                        .anyMatch(disk -> disk.toFile().getUsableSpace() < floorBytes))
                .ignoreExceptions()
                .until(() -> Eventually.ends(cluster.bootstrap(), List.of(TOPIC)).values().stream()
                                .mapToLong(Long::longValue)
                                .sum()
                        >= PARTITIONS * perPartition);
    }

    /** Returns the number of records in each partition. */
    private long failOverWithoutTheBucket(KagamiCluster cluster, S3Server s3, long mirrored) {
        long written = mirrored + 10;
        s3.pause();
        try (Reader history = new Reader(cluster.bootstrap(), 0);
                Reader caughtUp = new Reader(cluster.bootstrap(), mirrored)) {
            history.poll();
            run(cluster, "failover");
            write(cluster.bootstrap(), mirrored, written);
            caughtUp.readTo(written);
            history.poll();
            s3.resume();
            say("reading every record");
            history.readTo(written);
        }
        say("writing");
        return written;
    }

    private void run(KagamiCluster cluster, String command, String... options) {
        say(command);
        List<String> arguments = new ArrayList<>(
                List.of("mirrors", command, MIRROR, "--topics", TOPIC, "--bootstrap-server", cluster.bootstrap()));
        arguments.addAll(List.of(options));
        Cli.run(Checkout.distribution().resolve("bin/kagami").toString(), arguments, Map.of(), PATIENCE.toSeconds())
                .ok();
    }

    private void say(String step) {
        Announce.say(Duration.ofNanos(System.nanoTime() - startNanos).toSeconds() + " s: " + step);
    }

    private static byte[] value(int partition, long number) {
        ByteBuffer value = ByteBuffer.allocate(VALUE_BYTES);
        SplittableRandom random = new SplittableRandom(number * PARTITIONS + partition);
        while (value.hasRemaining()) {
            value.putLong(random.nextLong());
        }
        return value.array();
    }

    /** Writes the records with these numbers to each partition. */
    private static void write(String bootstrap, long from, long to) {
        AtomicReference<Exception> failure = new AtomicReference<>();
        try (KafkaProducer<byte[], byte[]> producer = Fill.producer(bootstrap, Map.of("batch.size", 128 << 10))) {
            for (long number = from; number < to; number++) {
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    producer.send(
                            new ProducerRecord<>(TOPIC, partition, null, value(partition, number)),
                            (sent, e) -> failure.compareAndSet(null, e));
                }
            }
        }
        assertThat(failure.get()).isNull();
    }

    /** Expects each partition's records in order and without a gap. It fails instead of resetting its offsets. */
    private static final class Reader implements AutoCloseable {
        private final KafkaConsumer<byte[], byte[]> consumer;
        private final long[] next = new long[PARTITIONS];

        /** @param from a number up to the mirrored end, where numbers equal offsets */
        Reader(String bootstrap, long from) {
            consumer = Reading.consumer(
                    bootstrap, Map.of("auto.offset.reset", "none", "isolation.level", "read_committed"));
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> new TopicPartition(TOPIC, partition))
                    .toList());
            consumer.assignment().forEach(partition -> consumer.seek(partition, from));
            Arrays.fill(next, from);
        }

        void poll() {
            consumer.poll(Duration.ofSeconds(1)).forEach(record -> assertThat(
                            Arrays.mismatch(record.value(), value(record.partition(), next[record.partition()]++)))
                    .as("the first wrong byte at offset %d of partition %d", record.offset(), record.partition())
                    .isNegative());
        }

        void readTo(long end) {
            long deadlineNanos = System.nanoTime() + PATIENCE.toNanos();
            while (Arrays.stream(next).anyMatch(number -> number < end) && System.nanoTime() < deadlineNanos) {
                poll();
            }
            assertThat(next).containsOnly(end);
        }

        @Override
        public void close() {
            consumer.close();
        }
    }
}
