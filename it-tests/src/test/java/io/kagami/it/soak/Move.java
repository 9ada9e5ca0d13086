package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.RunningMove;
import io.kagami.it.soak.Checker.Seen;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** One move of a new topic and its running applications to the second Kafka, as in {@code docs/mirror/move.md}. */
final class Move {
    private static final int CAUGHT_UP = 3;
    private static final Role GROUP = Role.DEPOT;

    private final Sites sites;
    private final Findings findings;
    private final Checker checker;
    private final List<TopicPartition> partitions;
    private final Path dir = TestDirs.fresh("move-" + Records.nextNumber());

    Move(Sites sites, Findings findings) {
        this.sites = sites;
        this.findings = findings;
        checker = new Checker(findings, System::currentTimeMillis);
        partitions = Topics.create(sites.kafka.admin(), GROUP.topic, GROUP.partitions);
    }

    void run(Random random) throws Exception {
        Records.write(sites.onKafka, checker, partitions, 500, Records.LARGE);
        try (Applications applications = new Applications(checker, findings)) {
            applications.start(Role.MOVING, sites.onKafka);
            applications.awaitProgress();
            String from = sites.onKafka.address();
            String fromConfig = sites.asKagami.write(sites.kafka.dir()).toString();
            String to = sites.onSecond.address();
            try (RunningMove copy = start(
                    "--from",
                    from,
                    "--from-config",
                    fromConfig,
                    "--to",
                    to,
                    "--topics",
                    GROUP.topic,
                    "--no-acls",
                    "--yes")) {
                copy.awaitExit(CAUGHT_UP, "CAUGHT_UP");
            }
            try (RunningMove killed = finishing()) {
                Faults.pass(random.nextInt(3_000));
                Report.say("Killing the move");
                killed.kill9();
                findings.count("faults.moveKills", 1);
            }
            try (RunningMove last = finishing()) {
                applications.stop(Role.MOVING);
                last.awaitExit(0, "FINISHED");
            }
            compareClusters();

            // The checker reports it if the group now repeats or skips a record.
            applications.start(Role.MOVING, sites.onSecond);
            applications.awaitProgress();
            applications.stop(Role.MOVING);
        }
        checker.audit(Records.read(sites.onSecond, ends(sites.onSecond)), Long.MAX_VALUE);
        Topics.delete(sites.kafka.admin(), GROUP.topic);
        Topics.delete(sites.secondAdmin, GROUP.topic);
    }

    /** Returns when the command copies new records. It cannot finish while the applications run. */
    private RunningMove finishing() throws IOException {
        Map<TopicPartition, Long> written = ends(sites.onKafka);
        RunningMove move = start("--finish", "--timeout", "5m");
        move.await(() -> assertThat(ends(sites.onSecond))
                .allSatisfy((partition, end) -> assertThat(end).isGreaterThan(written.get(partition))));
        return move;
    }

    private RunningMove start(String... options) throws IOException {
        List<String> arguments = new ArrayList<>(List.of("--dir", dir.toString()));
        arguments.addAll(List.of(options));
        Report.say("Starting kagami move " + String.join(" ", arguments));
        return new RunningMove(Checkout.scratch(), List.of(), arguments);
    }

    private void compareClusters() {
        Map<TopicPartition, Long> ends = ends(sites.onKafka);
        assertThat(ends(sites.onSecond)).as("the target's end offsets").isEqualTo(ends);
        List<Seen> moved = Records.read(sites.onSecond, ends);
        Records.compare("a reader on the target", moved, Records.read(sites.onKafka, ends), findings);
        findings.count("movedRecords", moved.size());
        assertThat(Sites.committed(sites.secondAdmin, GROUP.id()))
                .as("the group's offsets on the target")
                .containsOnlyKeys(partitions)
                .isEqualTo(Sites.committed(sites.kafka.admin(), GROUP.id()));
    }

    private Map<TopicPartition, Long> ends(ClientProperties cluster) {
        return Records.offsets(cluster, partitions, OffsetSpec.latest());
    }
}
