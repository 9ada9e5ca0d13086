package io.kagami.it.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.support.Cli;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.KagamiProcess;
import io.kagami.it.support.Ports;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.Canary;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import io.kagami.protocol.status.StatusCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.acl.AclOperation;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** {@code kagami mirrors --plan} finds the faults that are planted in a real source. */
@FullTier
class PlanIT {
    private static final Duration SOON = Duration.ofMinutes(1);

    @AutoClose
    private final KagamiProcess kagami = KagamiProcess.start("plan");

    private String fails(String arguments) {
        Cli.Result result = kagami.mirrors(arguments.split(" "));
        assertThat(result.exitCode()).as("%s", result).isEqualTo(1);
        return result.out() + result.err();
    }

    @Test
    void itNamesMissingAclsClashesAndPatternsWithoutAMatch() throws Exception {
        try (SecuredKafka source = new SecuredKafka("plan", Sources.NEWEST)) {
            source.scramListener("SASL_SSL");
            source.start();
            Stream.of("healthy", "clash").forEach(topic -> source.topicFor("mirror", topic));
            Stream.of("unreadable", "hidden", "no-configs")
                    .forEach(topic -> Fill.create(source.plaintext(), topic, 1, Map.of()));
            source.grant("mirror", "unreadable", AclOperation.DESCRIBE_CONFIGS);
            source.grant("mirror", "unreadable", AclOperation.DESCRIBE);
            source.grant("mirror", "no-configs", AclOperation.READ);
            Fill.create(kagami.bootstrap(), "clash", 1, Map.of());
            Path config = source.scramClient("SASL_SSL", "mirror")
                    .with("groups.include", "")
                    .with("acls.exclude", "*")
                    .with("kept.retention.ms", "604800000")
                    .write(source.dir());
            String plan = "--plan --mirror prod --mirror-config " + config + " --topics ";

            assertThat(fails(plan + "all,hidden,nothing.*"))
                    .contains(
                            "MISSING_ACL: topic unreadable: "
                                    + StatusCode.TOPIC_DENIED
                                            .of("operations", "READ")
                                            .text(),
                            "MISSING_ACL: topic hidden: ",
                            "NAME_CLASH: topic clash: ",
                            "NO_MATCH: topic nothing.*: ",
                            "MISSING_ACL: topic no-configs: "
                                    + StatusCode.CONFIGS_WOULD_NOT_SYNC.of().text(),
                            StatusCode.SIZE_UNKNOWN.of("reason", "").text(),
                            "4 problems")
                    .containsPattern("healthy +CREATE");

            TestAcls.create(
                    source.admin(),
                    "ALLOW mirror DESCRIBE CLUSTER kafka-cluster",
                    "ALLOW mirror DESCRIBE_CONFIGS CLUSTER kafka-cluster");
            source.awaitMetadata();
            assertThat(kagami.mirrors((plan + "healthy").split(" ")).ok().out())
                    .contains("No problems found.")
                    .doesNotContain("Not checked");

            kagami.mirrors("--create", "--mirror", "prod", "--mirror-config", config.toString())
                    .ok();
            assertThat(fails("--plan --mirror prod --topics unreadable"))
                    .contains(StatusCode.TOPIC_DENIED.of("operations", "READ").text());
            kagami.startTopics("prod", "healthy");
            Eventually.mirrored(SOON, source.plaintext(), kagami.bootstrap(), List.of("healthy"));
            assertThat(kagami.mirrors("--verify", "--mirror", "prod").ok().out())
                    .containsPattern("healthy +1 +1 +\\d+ +yes");
            assertThat(Canary.findIn(kagami.log())).isEmpty();
            assertAdviceOnTheCut(source);
        }
    }

    private void assertAdviceOnTheCut(SecuredKafka source) throws Exception {
        source.topicFor("mirror", "paid");
        Path config = source.scramClient("SASL_SSL", "mirror")
                .with("failover.consistent", "true")
                .with("acls.exclude", "*")
                .write(source.dir());
        String[] plan = ("--plan --mirror cut --mirror-config " + config + " --topics paid").split(" ");
        String offsets = StatusCode.CUT_DENIED.of("name", "__consumer_offsets").cause();
        String states = StatusCode.CUT_DENIED.of("name", "__transaction_state").cause();
        source.grant("mirror", "__transaction_state", AclOperation.DESCRIBE);
        source.awaitMetadata();
        assertThat(kagami.mirrors(plan).ok().out()).contains(offsets, states);

        source.grant("mirror", "__transaction_state", AclOperation.READ);
        source.awaitMetadata();
        Cli.Result created = kagami.mirrors("--create", "--mirror", "cut", "--mirror-config", config.toString())
                .ok();
        assertThat(created.out() + created.err()).contains(offsets).doesNotContain(states);
    }

    @Test
    void itConnectsToEveryAdvertisedBroker() {
        String unreachable = "127.0.0.1:" + Ports.free();
        SourceKafka.Spec spec = new SourceKafka.Spec(
                Sources.NEWEST, 2, Map.of("node2:advertised.listeners", "PLAINTEXT://" + unreachable), "256m");
        try (SourceKafka source = SourceKafka.start("plan-advertised", spec)) {
            String first = source.bootstrap().split(",")[0];
            assertThat(fails("--plan --mirror prod --source " + first))
                    .contains("UNREACHABLE_BROKER: source broker 2 ", unreachable)
                    .doesNotContain("source broker 1 ");
        }
        assertThat(fails("--plan --mirror prod --source " + unreachable))
                .contains("SOURCE: "
                        + StatusCode.SOURCE_UNUSABLE
                                .of("source", unreachable, "reason", "")
                                .text());
    }
}
