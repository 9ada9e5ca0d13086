package io.kagami.it.bench;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The CPU that three nodes spend on mirroring and replicating single records of one partition, while all others are idle. It includes their idle CPU. */
record ClusterRecordRow(int partitions) implements Row {
    static final String CPU = "CPU per record ms";

    private static final int RECORDS = 5_000;

    @Override
    public String name() {
        return "cluster-record-" + partitions;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI);
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        ManyTopics topics = ManyTopics.withPartitions(partitions);
        try (Trio cluster = Trio.start(system, lab);
                FakeSource source = FakeSource.start(lab.options().recordBytes());
                HighWatermarks watermarks = HighWatermarks.connect(cluster.ports())) {
            topics.fill(source);
            topics.mirror(source.bootstrap(), cluster.ports());
            String topic = topics.names().get(0);
            mirrorRecords(source, topic, watermarks); // warm-up
            double before = cluster.sum(ProcessUse::cpuSeconds);
            mirrorRecords(source, topic, watermarks);
            return Map.of(CPU, (cluster.sum(ProcessUse::cpuSeconds) - before) * 1000 / RECORDS);
        }
    }

    /** Each record waits for the previous one, so that a slow fetch cannot share its cost among several. */
    private static void mirrorRecords(FakeSource source, String topic, HighWatermarks watermarks) {
        long first = watermarks.sum(List.of(topic), 1);
        for (int i = 1; i <= RECORDS; i++) {
            long end = first + i;
            source.append(topic, 0);
            Wait.pass(Duration.ofMillis(5));
            Wait.until(
                    "a record is replicated",
                    ManyTopics.PATIENCE,
                    Duration.ofMillis(5),
                    () -> watermarks.sum(List.of(topic), 1) == end);
        }
    }
}
