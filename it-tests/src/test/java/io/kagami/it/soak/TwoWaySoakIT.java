package io.kagami.it.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.Follower;
import io.kagami.it.push.MoveRun;
import io.kagami.it.soak.Sampler.Measure;
import io.kagami.it.soak.Sampler.Sample;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.SourceKafka;
import io.kagami.it.support.Sources;
import io.kagami.it.support.TestDirs;
import io.kagami.it.support.security.ClientProperties;
import io.kagami.protocol.JsonText;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** One process of {@code kagami move --follow} copies in both directions for {@code soak.minutes}, and must not grow. */
@FullTier
class TwoWaySoakIT {
    private static final Duration LENGTH = Duration.ofMinutes(Long.getLong("soak.minutes", 2));
    private static final int PERIODS = 16;

    /** The first periods are no baseline. */
    private static final int WARM_UP = 3;

    /** The logs of one direction keep up to 128 MiB in equal shares. With so many quiet partitions, a busy one must be dropped within minutes. */
    private static final int QUIET_PARTITIONS = 128;

    private static final double BUFFERED_LOG_MIB_MAX = 1.5;
    private static final String QUIET_FORWARD = "quiet-forward";
    private static final String QUIET_BACK = "quiet-back";
    private static final String MOMENT = "period";
    private static final Map<String, String> SHORT_RETENTION = Map.of(
            "log.retention.ms", "45000",
            "log.roll.ms", "10000",
            "log.retention.check.interval.ms", "2000",
            "log.segment.delete.delay.ms", "1000");

    /** The producers of the topics that are copied forward, and the groups of those that are copied back. */
    private static final List<Role> STAYING = List.of(Role.SHOP, Role.TILL, Role.AUDITOR, Role.DEPOT);

    private static final List<Role> MOVING = List.of(Role.BILLING, Role.BANK, Role.COURIER, Role.TRACKER);

    private final Findings findings = new Findings(Report::say);
    private final Checker checker = new Checker(findings, System::currentTimeMillis);
    private final List<Sample> samples = Collections.synchronizedList(new ArrayList<>());
    private final MoveRun move = MoveRun.fresh("two-way-soak");
    private final Follower follower = new Follower(move);
    private final Applications applications = new Applications(checker, findings);

    @Test
    void theProcessStaysSteadyAndTheReadersGetExactRecords() throws IOException {
        Report.writeTo(TestDirs.fresh("two-way-soak"));
        SourceKafka.Spec spec = new SourceKafka.Spec(Sources.NEWEST, 1, SHORT_RETENTION, "384m");
        try (SourceKafka source = SourceKafka.start("two-way-source", spec);
                SourceKafka target = SourceKafka.start("two-way-target", spec);
                follower;
                applications) {
            ClientProperties old = ClientProperties.of("bootstrap.servers", source.bootstrap());
            ClientProperties next = ClientProperties.of("bootstrap.servers", target.bootstrap());
            List<TopicPartition> partitions = createTopics(old);
            split(old, next);
            Map<TopicPartition, Long> early = soak(old, partitions);

            for (ClientProperties cluster : List.of(old, next)) {
                follower.await(() -> assertThat(Records.offsets(cluster, partitions, OffsetSpec.earliest()))
                        .as("the log start offsets of %s", cluster)
                        .allSatisfy(
                                (partition, start) -> assertThat(start).isGreaterThanOrEqualTo(early.get(partition))));
            }
            finish(old, next, partitions);
        } finally {
            Report.append("plots.svg", Report.plots(List.copyOf(samples)));
        }

        Map<String, Double> growth = Growth.judge(List.copyOf(samples), findings);
        Report.append(
                "summary.json", JsonText.write(Map.of("growthPercent", growth, "result", findings.json())) + "\n");
        assertThat(growth)
                .containsKeys(Stream.of(
                                Measure.LIVE_HEAP_MIB,
                                Measure.RSS_MIB,
                                Measure.OPEN_FILES,
                                Measure.THREADS,
                                Measure.OTHER_FILES_MIB)
                        .map(measure -> Growth.name(Faults.SURVIVOR, measure))
                        .toArray(String[]::new));
        assertThat(samples)
                .filteredOn(sample -> sample.measure() == Measure.LARGEST_BUFFERED_LOG_MIB)
                .isNotEmpty()
                .allSatisfy(sample -> assertThat(sample.value()).isBetween(0.0, BUFFERED_LOG_MIB_MAX));
        assertThat(findings.kinds()).as("%s", findings.json()).isEmpty();
    }

    /** Returns the partitions that get records. */
    private static List<TopicPartition> createTopics(ClientProperties cluster) {
        Stream.of(QUIET_FORWARD, QUIET_BACK)
                .forEach(topic -> Fill.create(cluster.address(), topic, QUIET_PARTITIONS, Map.of()));
        List<Role> owners = List.of(Role.SHOP, Role.TILL, Role.AUDITOR, Role.DEPOT, Role.TRACKER);
        owners.forEach(role -> Fill.create(cluster.address(), role.topic, role.partitions, Map.of()));
        return owners.stream()
                .flatMap(role ->
                        IntStream.range(0, role.partitions).mapToObj(number -> new TopicPartition(role.topic, number)))
                .toList();
    }

    /** Afterwards, each group reads what is written on the other cluster. A payment goes forward, and its statement comes back. */
    private void split(ClientProperties old, ClientProperties next) throws IOException {
        applications.start(STAYING, old);
        applications.start(MOVING, old);
        follower.start("--from", old.address(), "--to", next.address(), "--topics", "all", "--yes");
        applications.awaitProgress();
        applications.stop(MOVING);
        move.run(
                        "--finish",
                        "--two-way",
                        "--groups",
                        Role.BILLING.id() + "," + Role.BANK.id(),
                        "--topics",
                        String.join(",", Role.AUDITOR.topic, Role.COURIER.topic, Role.TRACKER.topic, QUIET_BACK))
                .finished();
        applications.start(MOVING, next);
        applications.awaitProgress();
    }

    /** Returns the end offsets at the middle of the run, which retention must pass on both clusters. */
    private Map<TopicPartition, Long> soak(ClientProperties old, List<TopicPartition> partitions) {
        Map<TopicPartition, Long> middle = new HashMap<>();
        try (Sampler sampler = new Sampler(
                Map.of(Faults.SURVIVOR, new Sampler.Node(follower::pid, follower::metrics)), samples, findings)) {
            for (int period = 1; period <= PERIODS; period++) {
                applications.awaitProgress();
                follower.status();
                Faults.pass(Math.max(0, LENGTH.toMillis() * period / PERIODS - 1_000 * sampler.seconds()));
                if (period > WARM_UP) {
                    sampler.sampleAfter(MOMENT);
                    sampler.sampleDisk(Faults.SURVIVOR, MOMENT, move.dir(), partitions);
                }
                if (period == PERIODS / 2) {
                    middle.putAll(Records.offsets(old, partitions, OffsetSpec.latest()));
                }
            }
        }
        return middle;
    }

    /** The groups must get the last record, and what is left of each log must be what was written. */
    private void finish(ClientProperties old, ClientProperties next, List<TopicPartition> partitions) {
        applications.stop(List.of(Role.SHOP, Role.TILL, Role.COURIER, Role.TRACKER));
        applications.awaitRest();
        applications.stop(List.of(Role.BILLING, Role.BANK, Role.AUDITOR, Role.DEPOT));
        follower.await(() -> assertThat(Records.offsets(next, partitions, OffsetSpec.latest()))
                .isEqualTo(Records.offsets(old, partitions, OffsetSpec.latest())));
        for (ClientProperties cluster : List.of(old, next)) {
            checker.audit(Records.read(cluster, Records.offsets(cluster, partitions, OffsetSpec.latest())), 0);
        }
        follower.status();
    }
}
