package io.kagami.it.bench;

import io.kagami.cli.demo.ForkedKafka;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.common.TopicPartition;

/** How fast a filled topic arrives: Kagami, MirrorMaker 2 with its destination broker, and a second broker that becomes a replica. */
record CatchUpRow(String codec, int partitions, Variant variant) implements Row {
    private static final int FOLLOWER_NODE = 2;
    private static final Duration PATIENCE = Duration.ofMinutes(5);
    private static final Duration SOON = Duration.ofMinutes(1);
    private static final Duration LOOK = Duration.ofMillis(20);

    enum Variant {
        PLAIN,
        SASL_SSL,
        /** One 100-byte record per batch. The size of the topic includes the batch headers. */
        TINY_BATCHES
    }

    @Override
    public String name() {
        String kind =
                switch (variant) {
                    case PLAIN -> codec;
                    case SASL_SSL -> "sasl-ssl";
                    case TINY_BATCHES -> "tiny";
                };
        return "catchup-" + kind + "-" + partitions;
    }

    @Override
    public List<String> systems() {
        return switch (variant) {
            case PLAIN ->
                codec.equals("none")
                        ? List.of(Systems.KAGAMI, Systems.PREFIXED, Systems.MM2, Systems.FOLLOWER, Systems.WRITE)
                        : List.of(Systems.KAGAMI, Systems.MM2, Systems.FOLLOWER);
            // A follower would replicate over the PLAINTEXT inter-broker listener.
            case SASL_SSL -> List.of(Systems.KAGAMI, Systems.MM2);
            case TINY_BATCHES -> List.of(Systems.KAGAMI, Systems.FOLLOWER, Systems.WRITE);
        };
    }

    @Override
    public boolean supportsBaseline() {
        return true;
    }

    @Override
    public boolean ofTargets() {
        return codec.equals("none") || (codec.equals("zstd") && partitions == 6);
    }

    @Override
    public List<String> traits() {
        return List.of(codec, Integer.toString(partitions));
    }

    /** No target compares a follower on compressed data. */
    @Override
    public int runs(String system, int wanted) {
        return ofTargets() && !(system.equals(Systems.FOLLOWER) && !codec.equals("none")) ? wanted : 1;
    }

    @Override
    public Map<String, Double> measure(String system, int run, Lab lab) throws Exception {
        String topic = variant == Variant.TINY_BATCHES
                ? lab.filledWithTinyBatches(partitions, records(lab))
                : lab.filled(codec, partitions);
        if (lab.needsWarmUp(name())) {
            // Otherwise the first system would share its cores with the JIT compiler of the source.
            kagami(Systems.KAGAMI, topic, 0, lab);
        }
        Machine.settle();
        return switch (system) {
            case Systems.KAGAMI, Systems.BASELINE, Systems.PREFIXED -> kagami(system, topic, run, lab);
            case Systems.MM2 -> mirrorMaker(topic, lab);
            case Systems.WRITE ->
                PlainWrite.measure(
                        lab.dir("write"), Directories.logBytes(lab.source().dataOf(1), topic, partitions), 1);
            default -> warmFollower(topic, lab);
        };
    }

    private Map<String, Double> kagami(String system, String topic, int run, Lab lab) throws Exception {
        try (KagamiServer server =
                KagamiServer.start(system, lab.dir(system), lab.options(), name() + "-" + run, Map.of())) {
            long bytes = Directories.logBytes(lab.source().dataOf(1), topic, partitions);
            String prefix = system.equals(Systems.PREFIXED) ? "eu." : "";
            Map<String, String> config = new HashMap<>(lab.sourceClient(variant == Variant.SASL_SSL));
            if (variant == Variant.SASL_SSL) {
                config.put("acls.exclude", "*");
            }
            if (!prefix.isEmpty()) {
                config.put("topics.prefix", prefix);
            }
            long asked = System.nanoTime();
            server.mirror(config, topic);
            return Copying.measure(
                    () -> Directories.logBytes(server.data(), prefix + topic, partitions),
                    whole(topic, bytes, lab),
                    asked,
                    List.of(server.pid()),
                    sourcePid(lab),
                    PATIENCE,
                    PATIENCE);
        }
    }

    private Map<String, Double> mirrorMaker(String topic, Lab lab) throws Exception {
        ForkedKafka destination = lab.keep(Systems.KAFKA, ForkedKafka.class, lab::destination);
        var route = new WarmMirrorMaker.Route(
                lab.sourceClient(variant == Variant.SASL_SSL), List.of(destination.port(1)), topic, partitions, codec);
        return WarmMirrorMaker.of(lab, route)
                .measure(
                        whole(topic, records(lab), lab),
                        List.of(destination.process(1).pid()));
    }

    private Map<String, Double> warmFollower(String topic, Lab lab) throws Exception {
        ForkedKafka source = lab.source();
        if (!source.running(FOLLOWER_NODE)) {
            lab.keep(Systems.FOLLOWER, AutoCloseable.class, () -> {
                source.resume(FOLLOWER_NODE);
                return () -> source.stop(FOLLOWER_NODE);
            });
            double seconds = 0;
            while (seconds < lab.options().warmUpSeconds()) {
                Map<String, Double> figures = follower(topic, lab);
                Progress.say("follower, warm-up: " + Report.brief(figures));
                seconds += Math.max(1, figures.get("measured s"));
            }
        }
        return follower(topic, lab);
    }

    private Map<String, Double> follower(String topic, Lab lab) throws Exception {
        ForkedKafka source = lab.source();
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", lab.sourceBootstrap()))) {
            long bytes = Directories.logBytes(source.dataOf(1), topic, partitions);
            Wait.until("the follower is in the cluster", SOON, LOOK, () -> nodes(admin) == FOLLOWER_NODE);
            // a run that was interrupted may have left a copy
            leave(admin, topic, source.dataOf(FOLLOWER_NODE));
            Machine.settle();
            long asked = System.nanoTime();
            assign(admin, topic, List.of(1, FOLLOWER_NODE));
            Map<String, Double> figures = Copying.measure(
                    () -> Directories.logBytes(source.dataOf(FOLLOWER_NODE), topic, partitions),
                    whole(topic, bytes, lab),
                    asked,
                    List.of(source.process(FOLLOWER_NODE).pid()),
                    sourcePid(lab),
                    PATIENCE,
                    PATIENCE);
            leave(admin, topic, source.dataOf(FOLLOWER_NODE));
            return figures;
        }
    }

    /** Takes the follower's copy away: not before it is whole, for the controller would finish the joining after the leaving. */
    private void leave(Admin admin, String topic, Path data) throws Exception {
        Wait.until("the follower has joined", PATIENCE, LOOK, () -> reassignments(admin) == 0);
        assign(admin, topic, List.of(1));
        Wait.until(
                "the follower has removed its copy",
                SOON,
                LOOK,
                () -> reassignments(admin) == 0 && Directories.beginning(data, topic + "-") == 0);
    }

    private Copying.Whole whole(String topic, long total, Lab lab) throws Exception {
        return new Copying.Whole(
                total,
                records(lab),
                variant == Variant.TINY_BATCHES
                        ? TinyBatches.RECORD_BYTES
                        : lab.options().recordBytes(),
                Directories.logBytes(lab.source().dataOf(1), topic, partitions));
    }

    private long records(Lab lab) {
        if (variant != Variant.TINY_BATCHES) {
            return lab.options().records();
        }
        long partitionBytes = ((long) lab.options().sizeMiB() << 20) / partitions;
        return (partitionBytes / TinyBatches.BATCH_BYTES + 1) * partitions;
    }

    private static long sourcePid(Lab lab) throws Exception {
        return lab.source().process(1).pid();
    }

    private void assign(Admin admin, String topic, List<Integer> replicas) throws Exception {
        Map<TopicPartition, Optional<NewPartitionReassignment>> wanted = new HashMap<>();
        for (int p = 0; p < partitions; p++) {
            wanted.put(new TopicPartition(topic, p), Optional.of(new NewPartitionReassignment(replicas)));
        }
        admin.alterPartitionReassignments(wanted).all().get();
    }

    private static int reassignments(Admin admin) {
        return await(admin.listPartitionReassignments().reassignments()).size();
    }

    private static int nodes(Admin admin) {
        return await(admin.describeCluster().nodes()).size();
    }

    private static <T> T await(org.apache.kafka.common.KafkaFuture<T> future) {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("the source does not answer", e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }
}
