package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.soak.Checker.Seen;
import io.kagami.it.support.Checkout;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.security.TestAcls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/** A mirror of the second Kafka, whose topic and group have the same names as production's. See {@code docs/mirror/prefixes.md}. */
final class PrefixedMirror implements AutoCloseable {
    private static final String NAME = "eu";
    private static final String PREFIX = "eu.";
    private static final Role GROUP = Role.BILLING;

    static final Map<String, String> SETTINGS =
            Map.of("topics.prefix", PREFIX, "topics.include", GROUP.topic, "failover.mode", "covered");

    private final Sites sites;
    private final Commands commands;
    private final Findings findings;
    private final Checker checker;
    private final Applications applications;
    private final List<TopicPartition> partitions;

    PrefixedMirror(Sites sites, Commands commands, Findings findings) {
        this.sites = sites;
        this.commands = commands;
        this.findings = findings;
        checker = new Checker(findings, System::currentTimeMillis);
        applications = new Applications(checker, findings);
        partitions = Topics.create(sites.secondAdmin, GROUP.topic, GROUP.partitions);
    }

    void start() throws IOException {
        applications.start(Role.REGIONAL, sites.onSecond);
        Path file = sites.onSecond.with(SETTINGS).write(Checkout.scratch());
        commands.run("mirrors plan", NAME, "--mirror-config", file);
        commands.run("mirrors create", NAME, "--mirror-config", file);
        // Production's wildcard opens no topic of another source.
        TestAcls.create(sites.nodes.admin(), "ALLOW app READ TOPIC " + PREFIX + GROUP.topic);
        applications.awaitProgress();
    }

    /** The copy must reach what the source has now, and the group's offsets must not pass the source's. */
    void check() {
        Map<TopicPartition, Long> committed = prefixed(committed());
        Commands.await(() -> commands.json("mirrors check", NAME));
        commands.json("mirrors verify", NAME);
        audit();
        Eventually.succeeds(Progress.STALL, () -> {
            Map<TopicPartition, Long> copied = Sites.committed(sites.nodes.admin(), GROUP.id());
            assertThat(prefixed(committed()))
                    .hasSameSizeAs(partitions)
                    .allSatisfy((partition, now) -> assertThat(copied.get(partition))
                            .as("the offset of %s in %s", GROUP, partition)
                            .isBetween(committed.get(partition), now));
        });
    }

    /** With the applications stopped, the check requires equal offsets. */
    void finish() {
        applications.awaitProgress();
        applications.stop(Role.REGIONAL);
        check();
    }

    private void audit() {
        long startMs = System.currentTimeMillis();
        Map<TopicPartition, Long> ends = Records.offsets(sites.onSecond, partitions, OffsetSpec.latest());
        List<Seen> content = Records.read(sites.onKagami, prefixed(ends)).stream()
                .map(copy -> new Seen(
                        partitions.get(copy.partition().partition()), copy.offset(), copy.number(), copy.checksum()))
                .toList();
        checker.audit(content, startMs);
        findings.count("auditsOfPrefixedCopy", 1);
        Report.say("Audited " + content.size() + " records of the mirror " + NAME);
    }

    private Map<TopicPartition, Long> committed() {
        return Sites.committed(sites.secondAdmin, GROUP.id());
    }

    private static Map<TopicPartition, Long> prefixed(Map<TopicPartition, Long> offsets) {
        return offsets.entrySet().stream()
                .collect(Collectors.toMap(
                        each -> new TopicPartition(
                                PREFIX + each.getKey().topic(), each.getKey().partition()),
                        Map.Entry::getValue));
    }

    @Override
    public void close() {
        applications.close();
    }
}
