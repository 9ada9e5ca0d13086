package io.kagami.it.cluster;

import static io.kagami.it.support.KagamiCluster.SOON;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Announce;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.MirroringCluster;
import io.kagami.it.support.Reading;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.SteadyLoad;
import io.kagami.it.support.security.ClientProperties;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/**
 * Three nodes of an earlier release have a topic in each lasting role, and are upgraded one at a time under load. Like {@link RollingUpgrade}, it
 * belongs to no tier: run it with {@code it-tests/upgrade}.
 */
class UpgradeOfRoles {
    private static final int PARTITIONS = 3;
    private static final int SEND_INTERVAL_MS = Integer.getInteger("upgrade.interval.ms", 100);
    private static final long CLI_TIMEOUT_SECONDS = 300;
    private static final String MIRROR = "dr";

    private static final String MIRRORED = "mirrored";
    private static final String PAUSED = "paused";
    private static final String FORWARDED = "forwarded";
    private static final String STOPPED = "stopped";
    private static final String PUSHED = "pushed";
    private static final String PUSH_PAUSED = "push-paused";
    private static final String HANDED_OVER = "handed-over";
    private static final String STOPPED_LATE = "stopped-late";
    private static final List<String> TOPICS =
            List.of(MIRRORED, PAUSED, FORWARDED, STOPPED, PUSHED, PUSH_PAUSED, HANDED_OVER, STOPPED_LATE);

    private final Path previous = Path.of(System.getProperty("kagami.previous", ""));
    private final Path current = Checkout.distribution();

    /** Where the copy of each paused topic must stay. */
    private Map<String, Long> pausedEnds;

    private Map<String, Long> pushPausedEnds;

    @AutoClose
    private SourceKafka kafka;

    @AutoClose
    private MirroringCluster cluster;

    @Test
    void eachTopicKeepsItsRoleAndCanLeaveItAfterwards() {
        assertThat(previous.resolve("bin/kagami"))
                .as("the earlier release; run it-tests/upgrade DISTRIBUTION")
                .isExecutable();
        assignRoles();

        ClientProperties kafkaClient = ClientProperties.of("bootstrap.servers", kafka.bootstrap());
        try (SteadyLoad mirrored = new SteadyLoad(kafkaClient, MIRRORED, PARTITIONS, SEND_INTERVAL_MS);
                SteadyLoad forwarded = load(FORWARDED);
                SteadyLoad pushed = load(PUSHED)) {
            List<SteadyLoad> loads = List.of(mirrored, forwarded, pushed);
            upgrade(1, loads);
            // The coordinator is first the only new node and then the only old one, so that each release calls the
            // other.
            assertRolesHold(1, loads);
            upgrade(2, loads);
            assertRolesHold(3, loads);
            run(previous, 1, "failover", STOPPED_LATE).ok();
            assertWritable(STOPPED_LATE);
            upgrade(3, loads);
            assertRolesHold(2, loads);

            run(previous, 1, "drain", FORWARDED, "--timeout", "2m").ok();
            forwarded.awaitProgress();
            loads.forEach(SteadyLoad::stopAndVerify);
        }

        run(previous, 2, "resume", PAUSED + "," + PUSH_PAUSED).ok();
        run(current, 3, "handover", PUSHED + "," + PUSH_PAUSED).ok();
        for (String topic : List.of(MIRRORED, PAUSED, PUSHED, PUSH_PAUSED, HANDED_OVER)) {
            Fill.batches(kafka.bootstrap(), topic, PARTITIONS, 1);
        }
        cluster.assertIdenticalTo(kafka, List.of(MIRRORED, PAUSED, PUSHED, PUSH_PAUSED, HANDED_OVER));
    }

    private void assignRoles() {
        kafka = SourceKafka.start("upgrade-roles", SourceKafka.Spec.of(Sources.NEWEST));
        for (String topic : TOPICS) {
            Fill.create(kafka.bootstrap(), topic, PARTITIONS, Map.of());
            Fill.batches(kafka.bootstrap(), topic, PARTITIONS, 3);
        }
        cluster = new MirroringCluster("upgrade-roles", Map.of(), previous);
        cluster.mirror(MIRROR, kafka, TOPICS);

        String returning = String.join(",", PUSHED, PUSH_PAUSED, HANDED_OVER);
        run(previous, 1, "drain", STOPPED + "," + returning).ok();
        Fill.batches(cluster.bootstrap(), HANDED_OVER, PARTITIONS, 1);
        run(previous, 2, "push", returning).ok();
        run(previous, 3, "handover", HANDED_OVER).ok();
        run(previous, 1, "forward", FORWARDED).ok();
        awaitCopy(kafka.bootstrap(), cluster.bootstrap(), PAUSED);
        awaitCopy(cluster.bootstrap(), kafka.bootstrap(), PUSH_PAUSED);
        run(previous, 2, "pause", PAUSED + "," + PUSH_PAUSED).ok();
        cluster.awaitState(1, MIRROR, PAUSED, "PAUSED");
        pausedEnds = Eventually.ends(cluster.bootstrap(), List.of(PAUSED));
        pushPausedEnds = Eventually.ends(kafka.bootstrap(), List.of(PUSH_PAUSED));
    }

    private SteadyLoad load(String topic) {
        return new SteadyLoad(cluster.nodes().client(), topic, PARTITIONS, SEND_INTERVAL_MS);
    }

    private void upgrade(int id, List<SteadyLoad> loads) {
        Announce.say("upgrading node " + id);
        cluster.node(id).sigterm();
        loads.forEach(SteadyLoad::awaitProgress);
        cluster.node(id).distribution(current);
        cluster.heal();
    }

    private void assertRolesHold(int coordinator, List<SteadyLoad> loads) {
        for (String topic : TOPICS) {
            cluster.nodes().ids().forEach(id -> cluster.makeLeader(new TopicPartition(topic, id - 1), id));
        }
        cluster.makeCoordinator(MIRROR, coordinator);
        for (String topic : List.of(PAUSED, HANDED_OVER)) {
            Fill.batches(kafka.bootstrap(), topic, PARTITIONS, 1);
        }
        assertWritable(STOPPED);
        assertWritable(PUSH_PAUSED);
        loads.forEach(SteadyLoad::awaitProgress);

        awaitCopy(kafka.bootstrap(), cluster.bootstrap(), MIRRORED);
        awaitCopy(kafka.bootstrap(), cluster.bootstrap(), HANDED_OVER);
        awaitCopy(cluster.bootstrap(), kafka.bootstrap(), FORWARDED);
        awaitCopy(cluster.bootstrap(), kafka.bootstrap(), PUSHED);
        assertThat(Eventually.ends(cluster.bootstrap(), List.of(PAUSED))).isEqualTo(pausedEnds);
        assertThat(Eventually.ends(kafka.bootstrap(), List.of(PUSH_PAUSED))).isEqualTo(pushPausedEnds);

        for (Path cli : List.of(previous, current)) {
            Eventually.succeeds(
                    SOON,
                    () -> assertThat(run(cli, coordinator % 3 + 1, "describe", ".*")
                                    .ok()
                                    .out())
                            .contains(TOPICS));
        }
        assertThat(run(previous, coordinator, "pause", FORWARDED).exitCode()).isEqualTo(1);
        assertThat(run(previous, coordinator, "start", PUSHED).exitCode()).isEqualTo(1);
    }

    /** Waits until the copy has all that the original has now. */
    private static void awaitCopy(String original, String copy, String topic) {
        Map<String, Long> ends = Eventually.ends(original, List.of(topic));
        Eventually.succeeds(
                SOON,
                () -> assertThat(Eventually.ends(copy, List.of(topic)))
                        .allSatisfy((partition, end) ->
                                assertThat(end).as(partition).isGreaterThanOrEqualTo(ends.get(partition))));
    }

    private void assertWritable(String topic) {
        int before = Reading.all(cluster.bootstrap(), topic, "read_committed").size();
        Fill.batches(cluster.bootstrap(), topic, PARTITIONS, 1);
        assertThat(Reading.all(cluster.bootstrap(), topic, "read_committed")).hasSizeGreaterThan(before);
    }

    private Cli.Result run(Path cli, int via, String command, String topics, String... options) {
        List<String> all = new ArrayList<>(List.of("mirrors", command, MIRROR, "--topics", topics));
        all.addAll(List.of("--bootstrap-server", cluster.node(via).bootstrap()));
        all.addAll(List.of(options));
        return Cli.run(launcher(cli), all, Map.of(), CLI_TIMEOUT_SECONDS);
    }

    private static String launcher(Path distribution) {
        return distribution.resolve("bin/kagami").toString();
    }
}
