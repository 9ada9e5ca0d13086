package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Seed;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.PrivateApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;

/**
 * One of three nodes at a time returns with an empty or an older directory, under a mirror and a producer, and no operator helps it.
 * Rounds: {@code -Ddamage.rounds=} (6).
 */
@FullTier
class ClusterDamageIT {
    private static final int PARTITIONS = 3;
    /** About as many lines as a start logs. */
    private static final int START_LINES = 15;

    private static final String MIRROR = "dr";
    private static final String MIRRORED = "events";
    private static final String LOCAL = "orders";
    private static final String METADATA = "cluster_metadata";

    private enum Part {
        DATA,
        METADATA,
        BOTH
    }

    private record Damage(Part part, boolean older) {}

    private final Random random = Seed.random("cluster damage");
    private final Map<Integer, Path> backups = new HashMap<>();

    @Test
    @SuppressWarnings("try") // The load on the source only has to run.
    void noAcknowledgedRecordIsLostAndTheQuorumRepairsItself() throws Exception {
        SourceKafka.Spec spec = new SourceKafka.Spec(Sources.NEWEST, 1, Map.of(), "256m");
        try (SourceKafka source = SourceKafka.start("damage", spec);
                MirroringCluster cluster = new MirroringCluster("damage", KagamiCluster.SHORT_SESSIONS)) {
            Fill.create(source.bootstrap(), List.of(new NewTopic(MIRRORED, PARTITIONS, (short) 1)));
            cluster.mirror(MIRROR, source, List.of(MIRRORED));
            cluster.nodes().createTopic(LOCAL, PARTITIONS, 3);
            ClientProperties toSource = ClientProperties.of("bootstrap.servers", source.bootstrap());
            // The producer forgets its metadata while all nodes are down.
            ClientProperties patient = cluster.nodes().client().with("max.block.ms", "120000");
            try (SteadyLoad events = new SteadyLoad(toSource, MIRRORED, PARTITIONS);
                    SteadyLoad orders = new SteadyLoad(patient, LOCAL, PARTITIONS)) {
                orders.awaitProgress();
                for (int id : cluster.nodes().ids()) {
                    backUpWhileRunning(cluster, id);
                }
                runRounds(cluster, orders);
                orders.stopAndVerify();
            }
            cluster.assertIdenticalTo(source, List.of(MIRRORED));
            for (String topic : List.of(MIRRORED, LOCAL)) {
                List<Map<String, Object>> entries = cluster.ask(1, operator -> operator.ledger(topic));
                assertThat(entries).as("ledger entries of %s", topic).isEmpty();
            }

            cluster.node(1).kill9();
            cluster.awaitFenced(2, 1);
            cluster.awaitState(2, MIRROR, MIRRORED, "MIRRORING");
            cluster.command(2, PrivateApi.STOP_MIRROR_TOPICS, MIRROR, MIRRORED);
            cluster.awaitState(2, MIRROR, MIRRORED, "STOPPED");
        }
    }

    /** Every six rounds have each kind of damage once. */
    private void runRounds(MirroringCluster cluster, SteadyLoad orders) throws Exception {
        List<Damage> kinds = new ArrayList<>();
        for (Part part : Part.values()) {
            kinds.addAll(List.of(new Damage(part, false), new Damage(part, true)));
        }
        for (int round = 0; round < Integer.getInteger("damage.rounds", kinds.size()); round++) {
            if (round % kinds.size() == 0) {
                Collections.shuffle(kinds, random);
            }
            damage(cluster, round + 1, kinds.get(round % kinds.size()));
            cluster.heal();
            Eventually.succeeds(SOON, () -> assertThat(cluster.nodes().voters())
                    .isEqualTo(cluster.nodes().ids().stream()
                            .collect(Collectors.toMap(id -> id, cluster.nodes()::directoryId))));
            orders.awaitProgress();
            if (random.nextInt(3) == 0) {
                backUpWhileRunning(cluster, 1 + random.nextInt(3));
            }
        }
    }

    private void damage(MirroringCluster cluster, int round, Damage damage) throws Exception {
        int victim = 1 + random.nextInt(3);
        boolean kill = random.nextBoolean();
        boolean wholeSite = random.nextInt(4) == 0;
        boolean interrupt = random.nextInt(3) == 0;
        Announce.say("round " + round + ": node " + victim + ", " + damage + (kill ? ", killed" : ", stopped")
                + (wholeSite ? " after the others" : "") + (interrupt ? ", killed during its start" : ""));
        List<Integer> ended = new ArrayList<>(wholeSite ? cluster.others(victim) : List.of());
        ended.add(victim);
        for (int id : ended) {
            if (kill) {
                cluster.node(id).kill9();
            } else {
                cluster.node(id).sigterm();
            }
        }
        KagamiProcess node = cluster.node(victim);
        Path latest = TestDirs.fresh("damage-backup-" + round);
        copy(node.data(), latest, Part.BOTH);
        remove(node.data(), damage.part());
        if (damage.older()) {
            copy(backups.get(victim), node.data(), damage.part());
        }
        if (random.nextBoolean()) {
            backups.put(victim, latest);
        }
        ended.forEach(id -> cluster.node(id).spawn());
        if (interrupt) {
            killDuringStart(node);
            node.spawn();
        }
        ended.forEach(id -> cluster.node(id).awaitReady());
    }

    /** Kills the node when it has created one of its missing files, or else at a random line of its log. */
    private void killDuringStart(KagamiProcess node) {
        List<String> steps = List.of(METADATA + "/meta.properties", ".lock", "kagami.stamp", LOCAL + "-0");
        Path file = node.data().resolve(steps.get(random.nextInt(steps.size())));
        if (Files.exists(file)) {
            long lines = node.logText().lines().count() + 1 + random.nextInt(START_LINES);
            Eventually.within(SOON)
                    .until(() -> node.logText().lines().count() >= lines || node.httpStatus("/health/ready") == 200);
        } else {
            Eventually.within(SOON).until(() -> Files.exists(file));
        }
        node.kill9();
    }

    /** As a snapshot of the volume. */
    private void backUpWhileRunning(MirroringCluster cluster, int id) throws IOException {
        Path backup = TestDirs.fresh("damage-snapshot-" + id);
        cluster.node(id).pause();
        try {
            copy(cluster.node(id).data(), backup, Part.BOTH);
        } finally {
            cluster.node(id).resume();
        }
        backups.put(id, backup);
    }

    private static List<Path> entries(Path directory, Part part) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.filter(entry -> part == Part.BOTH || entry.endsWith(METADATA) == (part == Part.METADATA))
                    .toList();
        }
    }

    private static void remove(Path directory, Part part) throws IOException {
        for (Path entry : entries(directory, part)) {
            TestDirs.remove(entry);
        }
    }

    private static void copy(Path from, Path to, Part part) throws IOException {
        for (Path entry : entries(from, part)) {
            try (Stream<Path> files = Files.walk(entry)) {
                for (Path file : files.toList()) {
                    Files.copy(file, to.resolve(from.relativize(file)));
                }
            }
        }
    }
}
