package io.kagami.it.bench;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A cold start on a slow disk, after a clean stop and after a {@code kill -9} under writes. The writes have {@code acks=1}, so that
 * neither broker has flushed them for its response.
 *
 * @param times the multiple of {@code --stored}
 */
record CrashRow(int batchBytes, int times) implements Row {
    static final String SERVING = "all serve after s";

    private static final int BYTES_PER_SECOND = 5_000_000;
    /** Each record gets a batch of its own, and after the kill the producer neither retries nor waits for new metadata. */
    private static final Map<String, Object> PRODUCER =
            Map.of("acks", "1", "batch.size", 0, "linger.ms", 5, "retries", 0, "metadata.recovery.strategy", "none");

    @Override
    public String name() {
        return GeneratedLogs.rowName(batchBytes, "crash-" + times + "x");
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

    /** Kafka rereads every active segment. With the large logs that takes minutes, and varies little. */
    @Override
    public int runs(String system, int wanted) {
        return times > 1 && system.equals(Systems.KAFKA) ? 1 : wanted;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        GeneratedLogs logs = GeneratedLogs.of(lab.options(), batchBytes, times);
        Map<String, Double> figures = new LinkedHashMap<>();
        try (SlowDisk disk = SlowDisk.of(lab.options().dir());
                StoredBroker broker = new Shelves(lab, logs, Map.of(), name() + "-" + run).writable(system)) {
            double cleanSeconds = broker.startCold(disk);
            SlowDisk.Reads cleanReads = disk.reads();
            PacedWrites writes = new PacedWrites(
                    broker.bootstrap(),
                    new PacedWrites.Load(
                            GeneratedLogs.TOPIC,
                            logs.partitions(),
                            1,
                            BYTES_PER_SECOND / batchBytes,
                            logs.valueBytes(),
                            PRODUCER));
            try (writes) {
                Wait.pass(Duration.ofSeconds(lab.options().turnSeconds()));
                writes.requireNoRefusal();
                broker.kill();
            }

            SlowDisk.Reads before = disk.reads();
            figures.put(SERVING, broker.startCold(disk));
            disk.reads().since(before).putInto(figures, "");
            figures.put("CPU s", ProcessUse.cpuSeconds(broker.pid()));
            requireAcknowledgedRecords(broker, writes);
            figures.put("stored MB", broker.logBytes() / 1e6);
            figures.put("written MB", writes.acknowledgedRecords() * batchBytes / 1e6);
            figures.put("clean " + SERVING, cleanSeconds);
            cleanReads.putInto(figures, "clean ");
        }
        return figures;
    }

    /** The page cache survives the process, so a start that was fast by dropping records does not count. */
    private static void requireAcknowledgedRecords(StoredBroker broker, PacedWrites writes) {
        long[] ends = broker.ends();
        for (int partition = 0; partition < ends.length; partition++) {
            if (ends[partition] < writes.acknowledgedEnd(partition)) {
                throw new IllegalStateException("partition " + partition + " ends at " + ends[partition]
                        + ", but its records were acknowledged up to " + writes.acknowledgedEnd(partition));
            }
        }
    }
}
