package io.kagami.it.bench;

import io.kagami.cli.demo.KafkaJars;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Sources;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;

/** Kafka's ShareConsumerPerformance with eight consumers, on three nodes with three replicas. The clusters stay up, and a new group reads the same records in each turn. */
record ShareRow() implements Row {
    static final String NAME = "cluster-share";
    private static final String TOPIC = "queue";
    private static final int CONSUMERS = 8;
    private static final Duration PATIENCE = Duration.ofMinutes(5);

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public List<String> systems() {
        return List.of(Systems.KAGAMI, Systems.KAFKA);
    }

    @Override
    public boolean needsWarmUpRun() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return true;
    }

    @Override
    public void prepare(String system, Lab lab) throws Exception {
        lab.quiet();
        Trio cluster = cluster(system, lab);
        cluster.create(new NewTopic(TOPIC, Pair.PARTITIONS, (short) Trio.NODES));
        try (var producer = Payloads.producer(
                cluster.bootstrap(),
                Map.of(ProducerConfig.BATCH_SIZE_CONFIG, Pair.LARGE_BATCH, ProducerConfig.LINGER_MS_CONFIG, 5))) {
            Payloads.send(
                    producer,
                    TOPIC,
                    Pair.PARTITIONS,
                    lab.options().brokerRecords(),
                    lab.options().recordBytes());
        }
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        long records = lab.options().brokerRecords();
        Trio cluster = cluster(system, lab);
        String group = "readers-" + Long.toString(System.nanoTime(), 36);
        startAtZero(cluster, group);
        Machine.settle();
        double cpu = cluster.sum(ProcessUse::cpuSeconds);
        double seconds = consume(cluster, group, records, lab);
        Map<String, Double> figures = ProduceRow.figures(
                records * lab.options().recordBytes(), records, seconds, cluster.sum(ProcessUse::cpuSeconds) - cpu);
        figures.put(Trio.NODE_RSS, Trio.largestPeakMiB(cluster.pids()));
        return figures;
    }

    private static Trio cluster(String system, Lab lab) throws Exception {
        return lab.keep(system, Trio.class, () -> Trio.start(system, lab));
    }

    /** Kafka would otherwise set the partitions up between two heartbeats, which the tool's time includes. */
    private static void startAtZero(Trio cluster, String group) {
        Map<TopicPartition, Long> starts = IntStream.range(0, Pair.PARTITIONS)
                .boxed()
                .collect(Collectors.toMap(partition -> new TopicPartition(TOPIC, partition), partition -> 0L));
        try (Admin admin = cluster.admin()) {
            Trio.join(admin.alterShareGroupOffsets(group, starts).all());
        }
    }

    /** Returns the seconds that the tool reports. Client 4.3 would drop acknowledgements, and a run would then last until their locks expire. */
    private static double consume(Trio cluster, String group, long records, Lab lab)
            throws IOException, InterruptedException {
        Path log = Directories.fresh(lab.dir("share-consumers")).resolve("output.txt");
        List<String> command = List.of(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                "-Xms512m",
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-Dlog4j2.configurationFile="
                        + Checkout.root().resolve("cli/src/main/resources/kafka/log4j2-tool.properties"),
                "-cp",
                String.join(File.pathSeparator, KafkaJars.classPath(Sources.NEWEST, Progress::say)),
                "org.apache.kafka.tools.ShareConsumerPerformance",
                "--bootstrap-server",
                cluster.bootstrap(),
                "--topic",
                TOPIC,
                "--group",
                group,
                "--num-records",
                Long.toString(records),
                "--threads",
                Integer.toString(CONSUMERS),
                "--timeout",
                Long.toString(PATIENCE.toMillis()));
        try (Child tool = Child.start("ShareConsumerPerformance", command, Map.of(), log)) {
            Wait.until("the share consumers have finished", PATIENCE, Duration.ofMillis(100), () -> ProcessHandle.of(
                            tool.pid())
                    .isEmpty());
            // The last two columns are the records and the milliseconds.
            return Files.readAllLines(log).stream()
                    .map(line -> line.split(", ", -1))
                    .filter(columns ->
                            columns.length == 7 && columns[5].matches("\\d+") && Long.parseLong(columns[5]) >= records)
                    .mapToDouble(columns -> Long.parseLong(columns[6]) / 1000.0)
                    .findAny()
                    .orElseThrow(() -> new IllegalStateException(
                            "the share consumers have not read all records:\n" + tool.tail()));
        }
    }
}
