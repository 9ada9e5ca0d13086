package io.kagami.it.bench;

import io.kagami.it.support.Fill;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/**
 * What a broker reads to compact one partition up to its active segment. Distinct keys get a small offset map, so that they take many rounds,
 * as a large log does with the default map. The logs fit into the page cache, so the figure to compare is the bytes of the read calls.
 *
 * @param times 1 or 10; the larger log has a sixteenth of {@code --stored}
 */
record CompactionRow(GeneratedLogs.Keys keys, int times) implements Row {
    static final String READ = "read MB";

    private static final int STORED_PER_LOG = 160;
    private static final int SEGMENTS = 16;
    private static final int SEGMENT_BYTES_MIN = 1 << 20;
    private static final int BATCH_BYTES = 16_000;
    private static final int SMALL_MAP_BYTES = 4 << 20;
    private static final Duration IDLE = Duration.ofSeconds(4);
    private static final int IDLE_READ_BYTES = 64 << 10;

    @Override
    public String name() {
        return "compaction-" + keys.name().toLowerCase(Locale.ROOT) + "-" + times + "x";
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
    public boolean ofTargets() {
        return true;
    }

    /** The bytes are the same in every run. */
    @Override
    public int runs(String system, int wanted) {
        return 1;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        long bytes =
                Math.max(2L * SEGMENT_BYTES_MIN, ((long) lab.options().storedMiB() << 20) * times / STORED_PER_LOG);
        int segmentBytes = Math.clamp(bytes / SEGMENTS, SEGMENT_BYTES_MIN, SegmentWriter.SEGMENT_BYTES);
        GeneratedLogs logs = new GeneratedLogs("compaction", 1, bytes, BATCH_BYTES, segmentBytes, keys);
        Shelves shelves = new Shelves(lab, logs, brokerConfig(), name() + "-" + run);
        try (SlowDisk disk = SlowDisk.of(lab.options().dir());
                StoredBroker broker = shelves.writable(system)) {
            shelves.take(system);
            broker.startCold(disk);
            PageCache.evict(broker.data());
            Map<String, Double> figures = new LinkedHashMap<>();
            figures.put("stored MB", broker.logBytes() / 1e6);
            long activeSegment = activeSegment(broker.data());
            SlowDisk.Reads diskBefore = disk.reads();
            long before = ProcessUse.readBytes(broker.pid());
            double cpu = ProcessUse.cpuSeconds(broker.pid());
            compact(broker);
            awaitEndOfReads(broker, before + bytes / SEGMENTS);
            figures.put(READ, (ProcessUse.readBytes(broker.pid()) - before) / 1e6);
            disk.reads().since(diskBefore).putInto(figures, "");
            figures.put("CPU s", ProcessUse.cpuSeconds(broker.pid()) - cpu);
            broker.stop();
            long cleaned = cleanedOffset(broker.data());
            if (cleaned < activeSegment) {
                throw new IllegalStateException("the cleaner has paused at offset " + cleaned + " of " + activeSegment);
            }
            figures.put("remaining MB", broker.logBytes() / 1e6);
            return figures;
        }
    }

    private Map<String, String> brokerConfig() {
        Map<String, String> config = new HashMap<>(Map.of("log.cleaner.backoff.ms", "100"));
        if (keys == GeneratedLogs.Keys.DISTINCT) {
            config.put("log.cleaner.dedupe.buffer.size", Integer.toString(SMALL_MAP_BYTES));
        }
        return config;
    }

    private static void compact(StoredBroker broker) {
        List<AlterConfigOp> changes = Stream.of(
                        new ConfigEntry("cleanup.policy", "compact"), new ConfigEntry("min.cleanable.dirty.ratio", "0"))
                .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                .toList();
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, GeneratedLogs.TOPIC);
        try (Admin admin = Fill.admin(broker.bootstrap())) {
            Fill.get(admin.incrementalAlterConfigs(Map.of(topic, changes)).all());
        }
    }

    /** A running Kagami writes the cleaner's checkpoint only once a minute, so that confirms the end only after the stop. */
    private static void awaitEndOfReads(StoredBroker broker, long readBytesMin) {
        broker.await("the cleaner has begun", () -> ProcessUse.readBytes(broker.pid()) > readBytesMin);
        broker.await("the cleaner has ended", () -> {
            long before = ProcessUse.readBytes(broker.pid());
            Wait.pass(IDLE);
            return ProcessUse.readBytes(broker.pid()) - before < IDLE_READ_BYTES;
        });
    }

    private static long activeSegment(Path data) throws IOException {
        try (Stream<Path> files = Files.list(data.resolve(GeneratedLogs.TOPIC + "-0"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".log"))
                    .mapToLong(name -> Long.parseLong(name.replace(".log", "")))
                    .max()
                    .orElseThrow();
        }
    }

    /** Both brokers write this checkpoint in the same format. */
    private static long cleanedOffset(Path data) throws IOException {
        String partition = GeneratedLogs.TOPIC + " 0 ";
        return Files.readAllLines(data.resolve("cleaner-offset-checkpoint")).stream()
                .filter(line -> line.startsWith(partition))
                .mapToLong(line -> Long.parseLong(line.substring(partition.length())))
                .findFirst()
                .orElse(-1);
    }
}
