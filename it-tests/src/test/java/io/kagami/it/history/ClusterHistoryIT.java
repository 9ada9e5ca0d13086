package io.kagami.it.history;

import io.kagami.it.support.ClusterLinks;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.Seed;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/**
 * The clients of {@link HistoryIT} on three nodes with default timeouts, while nodes are killed, paused and cut off. Each run has one fault, and
 * the runs go through the kinds in turn. Runs: {@code -Dhistory.runs=} (one of each kind).
 */
@FullTier
class ClusterHistoryIT {
    /** Longer than a broker session and an election of the controller. */
    private static final Duration FENCED = Duration.ofSeconds(11);

    private enum Fault {
        KILL_LEADER,
        PAUSE_LEADER,
        ISOLATE_LEADER,
        KILL_CONTROLLER_AND_RESTART_AT_ONCE,
        CUT_ONE_LINK,
        PAUSE_CONTROLLER,
        KILL_ALL
    }

    @Test
    void whatClientsSawOfAFailingClusterHasNoAnomaly() throws IOException {
        Random random = Seed.random("cluster history");
        int runs = Integer.getInteger("history.runs", Fault.values().length);
        KagamiCluster cluster =
                KagamiCluster.stopped("cluster-history", 3, Map.of("group.min.session.timeout.ms", "1000"));
        try (ClusterLinks links = new ClusterLinks(cluster);
                cluster) {
            cluster.start();
            for (int run = 0; run < runs; run++) {
                Fault fault = Fault.values()[run % Fault.values().length];
                String topic = "history-" + run;
                int partitions = 1 + random.nextInt(3);
                cluster.createTopic(topic, partitions, 3);
                HistoryClients clients = new HistoryClients(cluster.bootstrap(), topic, partitions);
                clients.start(new Random(random.nextLong()));
                awaitProgress(clients);
                inject(fault, cluster, links, cluster.leader(topic, random.nextInt(partitions)), random);
                awaitProgress(clients);
                cluster.awaitBrokers();
                cluster.awaitInSync();
                HistoryIT.judge(
                        clients.finish(),
                        topic + " (" + fault + ")",
                        cluster.node(1).dir().resolve(topic + ".txt"));
                cluster.assertReplicasIdentical();
            }
        }
    }

    private static void awaitProgress(HistoryClients clients) {
        int before = clients.acknowledged();
        Eventually.within(KagamiCluster.SOON).until(() -> clients.acknowledged() > before + 300);
    }

    private static void inject(Fault fault, KagamiCluster cluster, ClusterLinks links, int leader, Random random) {
        List<Integer> others = new ArrayList<>(cluster.ids());
        others.remove(Integer.valueOf(leader));
        Collections.shuffle(others, random);
        switch (fault) {
            case KILL_LEADER -> {
                cluster.node(leader).kill9();
                LockSupport.parkNanos(FENCED.toNanos());
            }
            case PAUSE_LEADER -> cluster.node(leader).standStill(FENCED);
            case PAUSE_CONTROLLER -> cluster.node(cluster.quorum().leaderId()).standStill(FENCED);
            case KILL_CONTROLLER_AND_RESTART_AT_ONCE ->
                cluster.node(cluster.quorum().leaderId()).kill9();
            case KILL_ALL -> cluster.ids().forEach(id -> cluster.node(id).kill9());
            case ISOLATE_LEADER, CUT_ONE_LINK -> {
                for (int other : fault == Fault.CUT_ONE_LINK ? others.subList(0, 1) : others) {
                    links.cut(leader, other);
                    links.cut(other, leader);
                }
                LockSupport.parkNanos(FENCED.toNanos());
                links.heal();
            }
        }
        cluster.start();
    }
}
