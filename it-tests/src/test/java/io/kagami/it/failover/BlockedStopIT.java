package io.kagami.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.protocol.PrivateApi;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A stop that lacks the metadata quorum or in-sync replicas says which, and succeeds once the nodes are back. */
@ExtendWith(Sources.class)
@FullTier
class BlockedStopIT {
    private static final String NO_QUORUM = "The metadata quorum has no leader";
    private static final String MIN_ISR = "min.insync.replicas";
    private static final int SURVIVOR = 1;

    @Test
    void belowMinIsrTheStopNamesTheIsr(SourceKafka source) {
        String name = "below-min-isr";
        try (MirroringCluster cluster = new MirroringCluster(name, KagamiCluster.SHORT_SESSIONS)) {
            mirror(source, cluster, name, SURVIVOR);
            cluster.configure(name, MIN_ISR, "3");
            cluster.node(3).kill9();
            cluster.awaitFenced(SURVIVOR, 3);

            assertThat(failedStop(cluster, name)).contains(MIN_ISR + "=3").doesNotContain("quorum");

            cluster.heal();
            assertStops(cluster, name);
        }
    }

    @Test
    void withoutAQuorumTheStopNamesTheQuorum(SourceKafka source) {
        // Consecutive names have different coordinators.
        String local = "no-quorum-1";
        String remote = "no-quorum-2";
        String orphan = "no-quorum-3";
        List<String> names = List.of(local, remote, orphan);
        try (MirroringCluster cluster = new MirroringCluster("no-quorum", KagamiCluster.SHORT_SESSIONS)) {
            mirror(source, cluster, local, SURVIVOR);
            mirror(source, cluster, remote, 2);
            mirror(source, cluster, orphan, 2);
            cluster.makeCoordinator(local, SURVIVOR);
            cluster.makeCoordinator(remote, SURVIVOR);
            cluster.makeCoordinator(orphan, 3);
            names.forEach(name -> cluster.awaitState(SURVIVOR, name, name, "MIRRORING"));
            cluster.others(SURVIVOR).forEach(id -> cluster.node(id).kill9());

            for (String name : names) {
                assertThat(failedStop(cluster, name)).as(name).contains(NO_QUORUM);
            }

            cluster.heal();
            names.forEach(name -> assertStops(cluster, name));
        }
    }

    /** Mirrors a topic with one record, in a mirror of the same name. */
    private static void mirror(SourceKafka source, MirroringCluster cluster, String name, int leader) {
        Fill.create(source.bootstrap(), name, 1, Map.of());
        Fill.one(source.bootstrap(), name);
        cluster.mirror(name, source, List.of(name));
        cluster.makeLeader(new TopicPartition(name, 0), leader);
        cluster.assertIdenticalTo(source, List.of(name));
    }

    /** What the command printed. */
    private static String failedStop(MirroringCluster cluster, String name) {
        Cli.Result result = cluster.node(SURVIVOR).mirrors("--stop", "--mirror", name, "--topics", name);
        String output = result.out() + result.err();
        Announce.say(name + ": " + output);
        assertThat(result.exitCode()).as(output).isNotZero();
        return output;
    }

    private static void assertStops(MirroringCluster cluster, String name) {
        cluster.command(2, PrivateApi.STOP_MIRROR_TOPICS, name, name);
        Fill.one(cluster.bootstrap(), name);
        List<Map<String, Object>> receipts = cluster.ask(3, operator -> operator.receipts(name));
        assertThat(receipts).hasSize(1);
    }
}
