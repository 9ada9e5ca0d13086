package io.kagami.it.push;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Reading;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.LongUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code kagami move} copies far more than its directory holds. {@code -Dmove.mib=15360} moves 15 GiB through 1 GiB. */
@FullTier
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class LargeMoveIT {
    private static final long BYTES = Long.getLong("move.mib", 2_400) << 20;
    private static final int RATIO = 15;
    private static final int RECORD_BYTES = 4_096;
    private static final Duration PATIENCE = Duration.ofMinutes(25);
    private static final List<String> TOPICS = List.of("wide", "narrow");
    private static final List<TopicPartition> PARTITIONS = Stream.concat(
                    IntStream.range(0, 11).mapToObj(number -> new TopicPartition("wide", number)),
                    Stream.of(new TopicPartition("narrow", 0)))
            .toList();
    private static final Pattern PEAK_RSS = Pattern.compile("VmHWM:\\s+(\\d+) kB");

    private static SourceKafka source;
    private static Map<TopicPartition, Long> checksums;

    @BeforeAll
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    static void fillTheSource() {
        source = start("large-move-from");
        Fill.create(source.bootstrap(), "wide", PARTITIONS.size() - 1, Map.of());
        Fill.create(source.bootstrap(), "narrow", 1, Map.of());
        Random random = Seed.random("LargeMoveIT");
        byte[] noise = new byte[1 << 20];
        random.nextBytes(noise);
        try (KafkaProducer<byte[], byte[]> producer =
                Fill.producer(source.bootstrap(), Map.of("batch.size", 256 << 10, "linger.ms", 100))) {
            for (int i = 0; i < BYTES / RECORD_BYTES; i++) {
                TopicPartition partition = PARTITIONS.get(i % PARTITIONS.size());
                int from = random.nextInt(noise.length - RECORD_BYTES);
                var unused = producer.send(new ProducerRecord<>(
                        partition.topic(),
                        partition.partition(),
                        Fill.bytes("key-" + i),
                        Arrays.copyOfRange(noise, from, from + RECORD_BYTES)));
            }
        }
        checksums = checksums(source);
        Announce.say("The source has " + (BYTES >> 20) + " MiB");
    }

    @AfterAll
    static void removeTheSource() throws IOException {
        remove(source, "large-move-from");
    }

    @Test
    void theDirectoryStaysBelowOneGibibyteOnALargeDisk() throws IOException {
        Path dir = TestDirs.fresh("large-move-directory");
        assertThat(move(dir, List.of(), pid -> size(dir.toFile()) + deletedButOpen(pid, dir)))
                .isBetween(1L << 20, 1L << 30);
    }

    /** The file system's own count includes deleted files that are still open. */
    @Test
    void aFileSystemOfOneFifteenthNeverFills() throws IOException {
        Path dir = TestDirs.fresh("large-move-file-system");
        long size = BYTES / RATIO;
        String mount = "mount -t tmpfs -o size=" + size + " tmpfs \"$0\" && exec \"$@\"";
        assumeTrue(
                Cli.works("unshare", "--map-root-user", "--mount", "sh", "-c", mount, dir.toString(), "true"),
                "a small file system needs a mount namespace");
        long peak =
                move(dir, List.of("unshare", "--map-root-user", "--mount", "sh", "-c", mount, dir.toString()), pid -> {
                    File mounted = new File("/proc/" + pid + "/root" + dir);
                    long free = mounted.getFreeSpace();
                    long total = mounted.getTotalSpace();
                    // Before the mount and after the exit, the path leads to no such file system.
                    return total == size ? total - free : 0;
                });
        assertThat(peak).isBetween(1L << 20, size - 1);
    }

    /**
     * Moves all records to a new cluster, and returns the largest sample.
     *
     * @param used measures the directory, given the command's process ID
     */
    private static long move(Path dir, List<String> launcher, LongUnaryOperator used) throws IOException {
        SourceKafka target = start("large-move-to");
        List<String> arguments = List.of(
                "--from",
                source.bootstrap(),
                "--to",
                target.bootstrap(),
                "--topics",
                "all",
                "--dir",
                dir.toString(),
                "--yes",
                "--finish");
        Path logs = TestDirs.fresh(dir.getFileName() + "-output");
        try (RunningMove run = new RunningMove(logs, launcher, arguments)) {
            LongSummaryStatistics bytes = new LongSummaryStatistics();
            LongSummaryStatistics rss = new LongSummaryStatistics();
            long beganNanos = System.nanoTime();
            Eventually.within(PATIENCE)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(50))
                    .until(() -> {
                        bytes.accept(used.applyAsLong(run.pid()));
                        rss.accept(peakRss(run));
                        return !run.isAlive();
                    });
            Announce.say("Moved " + (BYTES >> 20) + " MiB in "
                    + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beganNanos)
                    + " s through " + dir.getFileName() + ", with a peak of " + (bytes.getMax() >> 20) + " MiB in "
                    + bytes.getCount()
                    + " samples, and a peak RSS of " + (rss.getMax() >> 20) + " MiB");
            run.awaitExit(0, "FINISHED");
            assertThat(checksums(target)).isEqualTo(checksums);
            return bytes.getMax();
        } finally {
            remove(target, "large-move-to");
        }
    }

    /** Counts all files, whatever their names. One that vanishes meanwhile has the length 0. */
    private static long size(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(LargeMoveIT::size).sum();
    }

    /** Such files still take space. */
    private static long deletedButOpen(long pid, Path dir) {
        File[] descriptors = Objects.requireNonNullElse(new File("/proc/" + pid + "/fd").listFiles(), new File[0]);
        return Stream.of(descriptors)
                .filter(descriptor -> isDeleted(descriptor, dir))
                .mapToLong(File::length)
                .sum();
    }

    private static boolean isDeleted(File descriptor, Path dir) {
        try {
            Path file = Files.readSymbolicLink(descriptor.toPath());
            return file.startsWith(dir) && file.toString().endsWith(" (deleted)");
        } catch (IOException closed) {
            return false;
        }
    }

    /** 0 if the process has ended, or the system does not tell. */
    private static long peakRss(RunningMove run) {
        try {
            return PEAK_RSS.matcher(Files.readString(Path.of("/proc/" + run.pid() + "/status")))
                    .results()
                    .mapToLong(match -> Long.parseLong(match.group(1)) << 10)
                    .sum();
        } catch (IOException ended) {
            return 0;
        }
    }

    /** Of the offsets, timestamps, keys and values. Fails unless the cluster has all records. */
    private static Map<TopicPartition, Long> checksums(SourceKafka kafka) {
        Map<String, Long> ends = Eventually.ends(kafka.bootstrap(), TOPICS);
        assertThat(ends.values().stream().mapToLong(Long::longValue).sum()).isEqualTo(BYTES / RECORD_BYTES);
        Map<TopicPartition, CRC32C> sums = new HashMap<>();
        PARTITIONS.forEach(partition -> sums.put(partition, new CRC32C()));
        try (KafkaConsumer<byte[], byte[]> consumer = Reading.consumer(
                kafka.bootstrap(),
                Map.of("isolation.level", "read_committed", "max.poll.records", 10_000, "receive.buffer.bytes", -1))) {
            consumer.assign(PARTITIONS);
            Eventually.within(PATIENCE)
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(1))
                    .until(() -> {
                        for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(200))) {
                            CRC32C sum = sums.get(new TopicPartition(record.topic(), record.partition()));
                            sum.update(ByteBuffer.allocate(16)
                                    .putLong(record.offset())
                                    .putLong(record.timestamp())
                                    .flip());
                            sum.update(record.key());
                            sum.update(record.value());
                        }
                        return PARTITIONS.stream()
                                .allMatch(partition -> consumer.position(partition) >= ends.get(partition.toString()));
                    });
        }
        return PARTITIONS.stream().collect(Collectors.toMap(partition -> partition, partition -> sums.get(partition)
                .getValue()));
    }

    private static SourceKafka start(String name) {
        return SourceKafka.start(name, new SourceKafka.Spec(Sources.NEWEST, 1, Map.of(), "1g"));
    }

    /** The data is too large to keep for a look at a failure. */
    private static void remove(SourceKafka kafka, String name) throws IOException {
        kafka.kill(1);
        kafka.close();
        TestDirs.remove(Checkout.scratch().resolve("source-" + name).resolve("data1"));
    }
}
