package io.kagami.it.push;

import static io.kagami.it.push.SalesChain.SALES;
import static io.kagami.it.push.SalesChain.STREAMS_GROUP;
import static io.kagami.it.push.SalesChain.TOTALS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.it.push.SalesChain.Cluster;
import io.kagami.it.support.Announce;
import io.kagami.it.support.Eventually;
import io.kagami.it.support.Fill;
import io.kagami.it.support.FullTier;
import io.kagami.it.support.Sources;
import io.kagami.it.support.security.SecuredKafka;
import io.kagami.it.support.security.TestAcls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A chain of applications moves in waves between two secured clusters of three brokers, and a part of it returns, while processes are killed. */
@FullTier
class SecuredWavesIT {
    private static final String LISTENER = "SECURE";
    private static final String EARLY = "dashboard";
    private static final String STAYING = "auditors";
    private static final String OF_STREAMS = "totals.*";
    private static final String CHANGELOG = "totals-total-changelog";
    private static final String REPARTITION = "totals-by-shop-repartition";
    private static final List<String> GRANTED = List.of(SALES, "totals*");

    private final MoveRun move = MoveRun.fresh("secured-waves");
    private final Follower follower = new Follower(move);
    private final SalesChain chain = new SalesChain();
    private SecuredKafka source;
    private SecuredKafka target;
    private Cluster old;
    private Cluster next;

    @BeforeEach
    void startKafkas() throws Exception {
        source = new SecuredKafka("waves-from", "3.9.1");
        target = new SecuredKafka("waves-to", Sources.NEWEST);
        old = start(source, "Source");
        next = start(target, "Target");
    }

    @AfterEach
    void stop() {
        Assertions.assertAll(Stream.of(chain, follower, source, target)
                .filter(Objects::nonNull)
                .map(part -> part::close));
    }

    @Test
    @Timeout(value = 25, unit = TimeUnit.MINUTES)
    void eachApplicationMovesByItselfAndStreamsReturnsWithExactResults() throws Exception {
        Fill.create(
                old.plaintext(),
                Stream.of(SALES, TOTALS)
                        .map(topic -> new NewTopic(topic, 2, (short) 3).configs(Map.of("retention.ms", "864000000")))
                        .toList());
        chain.startProducer(old);
        chain.startStreams(old);
        chain.startGroup(EARLY, old);
        chain.startGroup(STAYING, old);
        chain.awaitProgress();
        Map<String, Map<String, String>> configs = oldConfigsOfStreams();
        follower.start("--from-config", login(source), "--to-config", login(target), "--topics", "all", "--yes");

        moveTheFirstGroup();
        moveStreams();
        moveTheProducer();
        rollStreamsBack();

        chain.finishAndAssertExact(List.of(old, next));
        follower.await(() -> Eventually.mirrored(
                Pushes.PATIENCE, old.plaintext(), next.plaintext(), MovingApplications.STREAMS_TOPICS));
        MoveRun.assertMoved(old.plaintext(), next.plaintext(), SALES, TOTALS, CHANGELOG);
        assertThat(MoveRun.committed(next.plaintext(), STAYING)).isEmpty();
        assertThat(oldConfigsOfStreams()).isEqualTo(configs);
        follower.status();
    }

    private void moveTheFirstGroup() {
        chain.stopGroup(EARLY);
        int killed = source.killLeader(SALES);
        assertThat(move.run("--finish", "--groups", EARLY).finished().json().get("movedGroups"))
                .isEqualTo(List.of(EARLY));
        chain.startGroup(EARLY, next);
        chain.awaitProgress();
        source.process().resume(killed);
        chain.awaitProgress();
        assertStreamsIsOn("SOURCE");
    }

    /** Until now, the source's authorizer has refused every write of the move. */
    private void moveStreams() {
        String[] step = {"--finish", "--groups", STREAMS_GROUP, "--topics", OF_STREAMS, "--two-way"};
        assertThat(move.run(step).refused()).containsExactly("TARGET_DENIES");
        GuideRights.grant(source, GuideRights.WAY_BACK, "Source", GRANTED);
        GuideRights.grant(target, GuideRights.WAY_BACK, "Target", GRANTED);
        chain.stopStreams(old);
        assertThat(move.run("--finish", "--groups", STREAMS_GROUP).failed()).containsExactly("APPLICATION_SPLIT");
        assertThat(move.run(step).finished().json().get("stayingGroups")).isEqualTo(List.of(STAYING));
        chain.startStreams(next);
        chain.awaitProgress();
        assertStreamsIsOn("TARGET");
    }

    private void moveTheProducer() {
        chain.stopProducer();
        assertThat(move.run("--finish", "--topics", SALES, "--two-way")
                        .finished()
                        .json()
                        .get("stayingGroups"))
                .isEqualTo(List.of(STAYING));
        chain.startProducer(next);
        chain.awaitProgress();
    }

    /** The process dies while it copies back and a rollback waits in it. The rollback is repeated while the target lacks a broker. */
    private void rollStreamsBack() throws IOException {
        String[] step = {"--roll-back", "--groups", STREAMS_GROUP, "--topics", OF_STREAMS, "--two-way"};
        int killed;
        try (RunningMove waiting = follower.spawn(step)) {
            killed = target.killLeader(TOTALS);
            chain.awaitProgress();
            assertThat(waiting.isAlive())
                    .as("the rollback waits for the application")
                    .isTrue();
            Announce.say("Killing the move");
            follower.kill9();
        }
        follower.start();
        chain.awaitProgress();

        chain.stopStreams(next);
        assertThat(move.run("--roll-back", "--groups", STREAMS_GROUP).failed()).containsExactly("APPLICATION_SPLIT");
        Map<?, ?> receipt = move.run(step).finished().json();
        assertThat(receipt.get("movedGroups")).isEqualTo(List.of(STREAMS_GROUP));
        assertThat(receipt.get("stayingGroups")).isEqualTo(List.of(EARLY));
        chain.startStreams(old);
        target.process().resume(killed);
        chain.awaitProgress();
        assertStreamsIsOn("SOURCE");
    }

    private void assertStreamsIsOn(String cluster) {
        assertThat(follower.groups("cluster"))
                .isEqualTo(Map.of(EARLY, "TARGET", STAYING, "SOURCE", STREAMS_GROUP, cluster));
        Announce.say("The chain works with Streams on the " + cluster);
    }

    /** The values in effect. A rollback brings the overrides with which the target has got them. */
    private Map<String, Map<String, String>> oldConfigsOfStreams() {
        List<ConfigResource> topics = Stream.of(TOTALS, CHANGELOG, REPARTITION)
                .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic))
                .toList();
        Map<String, Map<String, String>> values = new TreeMap<>();
        Fill.get(source.admin().describeConfigs(topics).all())
                .forEach((topic, config) -> values.put(
                        topic.name(),
                        config.entries().stream()
                                .collect(Collectors.toMap(ConfigEntry::name, entry -> String.valueOf(entry.value())))));
        return values;
    }

    private static Cluster start(SecuredKafka kafka, String side) throws Exception {
        kafka.scramListener(LISTENER);
        kafka.configure(Map.of(
                "default.replication.factor", "3",
                "min.insync.replicas", "2",
                // A busy machine must not look like a failure.
                "controller.quorum.fetch.timeout.ms", "8000"));
        kafka.startCluster(3);
        TestAcls.create(
                kafka.admin(),
                "ALLOW shop ALL TOPIC sales",
                "ALLOW shop ALL TOPIC totals*",
                "ALLOW shop READ GROUP *",
                "ALLOW shop WRITE TRANSACTIONAL_ID totals*");
        GuideRights.grant(kafka, GuideRights.MOVE, side, GRANTED);
        return new Cluster(kafka.scramClient(LISTENER, "shop"), kafka.plaintext());
    }

    private static String login(SecuredKafka kafka) throws Exception {
        return kafka.scramClient(LISTENER, GuideRights.USER).write(kafka.dir()).toString();
    }
}
