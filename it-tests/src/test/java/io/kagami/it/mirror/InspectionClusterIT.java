package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.CertificateAuthority;
import io.kagami.it.support.security.SecuredCluster;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code kagami mirrors --plan}, {@code --verify} and {@code --check} on three secured nodes. */
@FullTier
@ExtendWith(Sources.class)
class InspectionClusterIT {
    private static final String TOPIC = "inspected";
    private static final int PARTITIONS = 3;

    private SecuredCluster cluster;

    private Cli.Result run(int via, String arguments) throws IOException {
        Path config =
                cluster.client("admin", via).write(cluster.nodes().node(via).dir());
        return Cli.kagami(("mirrors --mirror prod --command-config " + config + " " + arguments).split(" "));
    }

    private String fails(int via, String arguments) throws IOException {
        Cli.Result result = run(via, arguments);
        assertThat(result.exitCode()).as("%s", result).isEqualTo(1);
        return result.out();
    }

    @Test
    void everyReplicaIsComparedOrNamed(SourceKafka source) throws Exception {
        Fill.create(source.bootstrap(), TOPIC, PARTITIONS, Map.of());
        Fill.batches(source.bootstrap(), TOPIC, PARTITIONS, 40);
        cluster = SecuredCluster.stopped(
                "inspection-cluster",
                new CertificateAuthority(TestDirs.fresh("inspection-ca"), "ca"),
                Map.of(
                        "super.users",
                        "User:node;User:admin;User:ANONYMOUS",
                        "default.replication.factor",
                        "3",
                        "min.insync.replicas",
                        "2"));
        try (KagamiCluster nodes = cluster.nodes()) {
            nodes.start();
            nodes.awaitBrokers();
            assertThat(run(1, "--plan --source " + source.bootstrap() + " --topics " + TOPIC)
                            .ok()
                            .out())
                    .contains("with replication factor 3", "No problems found.");
            run(1, "--create --source " + source.bootstrap()).ok();
            run(2, "--plan --topics " + TOPIC).ok();
            run(2, "--start --topics " + TOPIC).ok();
            Eventually.mirrored(KagamiCluster.SOON, source.bootstrap(), nodes.bootstrap(), List.of(TOPIC));
            nodes.awaitInSync();
            assertThat(run(3, "--verify --rate 400K").ok().out())
                    .containsPattern(TOPIC + " +3 +600 ")
                    .contains("No differences.");
            Eventually.succeeds(KagamiCluster.SOON, () -> run(3, "--check").ok());

            TestAcls.create(nodes.admin(), "DENY app READ TOPIC " + TOPIC);
            Eventually.succeeds(
                    KagamiCluster.SOON,
                    () -> assertThat(fails(3, "--verify"))
                            .contains(
                                    "ACLS: "
                                            + StatusCode.EXTRA_DENIES
                                                    .of("acls", "")
                                                    .text(),
                                    "User:app"));
            TestAcls.delete(nodes.admin(), "DENY app READ TOPIC " + TOPIC);
            Eventually.succeeds(KagamiCluster.SOON, () -> run(3, "--verify").ok());

            int leader = nodes.leader(TOPIC, 0);
            int follower = leader % 3 + 1;
            long onFollower = SegmentDamage.flipByte(nodes.node(follower), TOPIC + "-0", 7);
            long onLeader = SegmentDamage.flipByte(nodes.node(leader), TOPIC + "-0", 30);
            assertThat(fails(leader, "--verify --rate 400K"))
                    .contains(
                            StatusCode.RECORDS_DIFFER
                                    .of("partition", 0, "offset", onFollower, "reason", "")
                                    .with("broker", follower)
                                    .text(),
                            StatusCode.RECORDS_DIFFER
                                    .of("partition", 0, "offset", onLeader, "reason", "")
                                    .with("broker", leader)
                                    .text(),
                            "2 differences found.");

            nodes.node(follower).sigterm();
            Eventually.succeeds(
                    KagamiCluster.SOON,
                    () -> assertThat(fails(leader, "--verify --partitions 1"))
                            .contains(
                                    StatusCode.RECORDS_NOT_COMPARED
                                            .of("partition", 1, "offset", 0, "reason", "the broker is not running")
                                            .with("broker", follower)
                                            .text(),
                                    "The verification is incomplete."));
            Eventually.succeeds(
                    KagamiCluster.SOON,
                    () -> assertThat(run(leader, "--check").ok().out())
                            .contains(StatusCode.UNDER_REPLICATED.of().text()));
        }
    }
}
