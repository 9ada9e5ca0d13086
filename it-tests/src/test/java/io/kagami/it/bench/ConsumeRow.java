package io.kagami.it.bench;

import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * How fast Kafka's consumer reads a topic that lies in the page cache: from its beginning again and again, for some seconds, so that neither
 * compilation nor the first requests weigh in.
 *
 * @param once whether each pass costs as much as the first read of older records, whose CRCs Kagami checks
 */
record ConsumeRow(String codec, boolean tls, boolean once) implements Row {
    static final Row ONCE = new ConsumeRow("none", false, true);
    private static final int POLL_RECORDS = 5_000;
    private static final int PARTITION_BYTES = 1 << 20;
    private static final int FETCH_BYTES = 50 << 20;
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Override
    public String name() {
        return "consume-" + (once ? "once" : tls ? "tls" : codec);
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.KAFKA);
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean needsWarmUpRun() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return codec.equals("none");
    }

    @Override
    public List<String> traits() {
        return List.of(codec, Integer.toString(Pair.PARTITIONS));
    }

    @Override
    public void prepare(String system, Lab lab) throws Exception {
        lab.pair();
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        Pair pair = lab.pair();
        String topic = pair.filled(system, codec);
        List<Path> segments = once ? pair.kagamiSegments(system, topic) : List.of();
        Wait.until("a checkpoint covers the topic", PATIENCE, POLL, () -> segments.stream()
                .allMatch(ConsumeRow::isCheckpointed));
        Machine.settle();
        return read(
                pair.client(system, tls),
                topic,
                lab.options().brokerRecords(),
                lab.options().readSeconds(),
                pair.pid(system),
                () -> segments.forEach(ConsumeRow::forgetChecks));
    }

    private static boolean isCheckpointed(Path segment) {
        File checksum = new File(segment.toString().replaceFirst("[.]log$", ".checksum"));
        return checksum.lastModified() >= segment.toFile().lastModified();
    }

    /** Kagami checks a file again once its modification time has changed. */
    private static void forgetChecks(Path segment) {
        if (!segment.toFile().setLastModified(segment.toFile().lastModified() - 1_000)) {
            throw new IllegalStateException("cannot change the time of " + segment);
        }
    }

    /** Reads all {@code total} records at least once. */
    static Map<String, Double> read(
            Map<String, Object> config, String topic, long total, int secondsMin, long pid, Runnable beforePass) {
        config.putAll(Map.of(
                ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false,
                ConsumerConfig.MAX_POLL_RECORDS_CONFIG, POLL_RECORDS,
                ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, PARTITION_BYTES,
                ConsumerConfig.FETCH_MAX_BYTES_CONFIG, FETCH_BYTES));
        List<TopicPartition> partitions = IntStream.range(0, Pair.PARTITIONS)
                .mapToObj(p -> new TopicPartition(topic, p))
                .toList();
        try (KafkaConsumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            // connected and in the know before the clock starts
            partitions.forEach(consumer::position);
            double cpu = ProcessUse.cpuSeconds(pid);
            long began = System.nanoTime();
            long seen = 0;
            long bytes = 0;
            do {
                beforePass.run();
                consumer.seekToBeginning(partitions);
                long all = seen + total;
                while (seen < all) {
                    for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                        seen++;
                        bytes += record.value().length;
                    }
                    if (Wait.secondsSince(began) > PATIENCE.toSeconds()) {
                        throw new IllegalStateException(seen + " of " + all + " records came");
                    }
                }
            } while (Wait.secondsSince(began) < secondsMin);
            double seconds = Wait.secondsSince(began);
            return ProduceRow.figures(bytes, seen, seconds, ProcessUse.cpuSeconds(pid) - cpu);
        }
    }
}
