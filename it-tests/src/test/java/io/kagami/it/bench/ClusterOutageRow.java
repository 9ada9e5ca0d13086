package io.kagami.it.bench;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Three nodes with three replicas and acks=all: how long writes stop when a partition's leader is killed or falls silent. */
record ClusterOutageRow(boolean silent) implements Row {
    static final Row KILLED = new ClusterOutageRow(false);
    static final Row SILENT = new ClusterOutageRow(true);
    static final String OUTAGE = "outage s";

    private static final long RECORDS = 16 * 1024;

    @Override
    public String name() {
        return silent ? "cluster-silence" : "cluster-outage";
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

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        lab.quiet();
        try (Trio cluster = Trio.start(system, lab);
                KafkaProducer<byte[], byte[]> producer = Payloads.producer(
                        cluster.bootstrap(),
                        Map.of(
                                ProducerConfig.ACKS_CONFIG,
                                "all",
                                ProducerConfig.BATCH_SIZE_CONFIG,
                                Pair.LARGE_BATCH,
                                ProducerConfig.LINGER_MS_CONFIG,
                                5));
                Admin admin = cluster.admin()) {
            cluster.create(new NewTopic("replicated", Pair.PARTITIONS, (short) Trio.NODES));
            Payloads.send(
                    producer,
                    "replicated",
                    Pair.PARTITIONS,
                    RECORDS,
                    lab.options().recordBytes());
            Machine.settle();
            return Map.of(OUTAGE, outage(cluster, admin, producer, run % 2 == 0));
        }
    }

    /** @param ofController whether the killed node also leads the quorum, so that both systems get the same cases */
    private double outage(Trio cluster, Admin admin, KafkaProducer<byte[], byte[]> producer, boolean ofController)
            throws Exception {
        int controller = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
        int victim = ofController ? controller : controller % Trio.NODES + 1;
        int partition = producer.partitionsFor("replicated").stream()
                .filter(each -> each.leader().id() == victim)
                .findFirst()
                .orElseThrow()
                .partition();
        long began = System.nanoTime();
        if (silent) {
            cluster.pause(victim);
            awaitOtherLeader(cluster, victim, partition);
            try (var fresh = Payloads.producer(
                    cluster.bootstrap(victim % Trio.NODES + 1), Map.of(ProducerConfig.ACKS_CONFIG, "all"))) {
                return secondsUntilWritten(fresh, partition, began);
            }
        }
        cluster.kill(victim);
        return secondsUntilWritten(producer, partition, began);
    }

    /** A client that has sent a request to the silent node would only measure its own request timeout. */
    private static void awaitOtherLeader(Trio cluster, int victim, int partition) throws IOException {
        try (RawClient client = new RawClient(cluster.ports().get(victim % Trio.NODES))) {
            Wait.until("another node leads", Duration.ofMinutes(1), Duration.ofMillis(20), () -> {
                int leader = client.leader("replicated", partition);
                return leader >= 0 && leader != victim;
            });
        }
    }

    private static double secondsUntilWritten(KafkaProducer<byte[], byte[]> producer, int partition, long began)
            throws Exception {
        producer.send(new ProducerRecord<>("replicated", partition, null, new byte[1]))
                .get(1, TimeUnit.MINUTES);
        return Wait.secondsSince(began);
    }
}
