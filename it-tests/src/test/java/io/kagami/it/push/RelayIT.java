package io.kagami.it.push;

import static io.kagami.it.push.MovingApplications.PLAIN;
import static io.kagami.it.push.MovingApplications.TRANSACTIONAL;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Eventually;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Guide;
import io.kagami.it.support.KagamiCluster;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The guide's commands relay running applications through three Kagami nodes with default timeouts, while a node and a target broker are killed. */
@FullTier
class RelayIT {
    private static final Guide GUIDE = new Guide("docs/mirror/failback.md");

    @Test
    @Timeout(value = 25, unit = TimeUnit.MINUTES)
    void applicationsRestartOnceWithExactResults() {
        Map<String, String> replicated = Map.of("default.replication.factor", "3", "min.insync.replicas", "2");
        try (SourceKafka source = SourceKafka.start(
                        "relay-from", new SourceKafka.Spec("3.9.1", 1, MovingApplications.SOURCE_CONFIG, "512m"));
                SourceKafka target =
                        SourceKafka.start("relay-to", new SourceKafka.Spec(Sources.NEWEST, 3, replicated, "512m"));
                KagamiCluster kagami = KagamiCluster.start("relay", 3, replicated);
                MovingApplications applications = new MovingApplications(TestDirs.fresh("relay-applications"))) {
            applications.start(source.bootstrap());
            kagami.awaitBrokers();
            applications.awaitProgress(source.bootstrap());
            List<String> topics = applications.topics();
            List<String> commands = GUIDE.code("Push to another cluster", "sh").stream()
                    .map(line -> line.replace("new-kafka:9092", target.bootstrap())
                            .replace("orders", String.join(",", topics)))
                    .toList();
            assertThat(commands).hasSize(4);
            Guide.run("kagami mirrors create prod --source " + source.bootstrap(), kagami.bootstrap());
            Guide.run("kagami mirrors start prod --topics all", kagami.bootstrap());
            commands.subList(0, 2).forEach(command -> Guide.run(command, kagami.bootstrap()));
            awaitCopy(applications, source, target);

            applications.grow(source.bootstrap(), PLAIN, 5);
            KagamiProcess leader = kagami.node(kagami.leader(TRANSACTIONAL, 0));
            leader.kill9();
            awaitCopy(applications, source, target);
            leader.start();

            applications.grow(source.bootstrap(), TRANSACTIONAL, 4);
            target.kill(1);
            awaitCopy(applications, source, target);
            target.resume(1);
            awaitCopy(applications, source, target);

            applications.stop();
            commands.subList(2, 4).forEach(command -> Guide.run(command, kagami.bootstrap()));
            VisibleRecord.assertSame(
                    VisibleRecord.read(target.bootstrap(), topics), VisibleRecord.read(source.bootstrap(), topics));

            applications.restart(target.bootstrap());
            applications.awaitProgress(target.bootstrap());
            applications.finishAndAssertExact(target.bootstrap());
            // The last nodes of a quorum would wait for a controlled shutdown.
            IntStream.rangeClosed(1, target.brokers()).forEach(target::kill);
        }
    }

    private static void awaitCopy(MovingApplications applications, SourceKafka source, SourceKafka target) {
        Eventually.within(RunningMove.PATIENCE)
                .pollInterval(Duration.ofMillis(500))
                .ignoreExceptions()
                .untilAsserted(applications.copyAdvances(source.bootstrap(), target.bootstrap()));
    }
}
