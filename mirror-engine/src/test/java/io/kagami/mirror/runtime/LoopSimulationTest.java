package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.MirrorContext;
import io.kagami.mirror.MirrorMeters;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.mirror.fetch.FlightBudget;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.mirror.source.SourceMirrors;
import io.kagami.protocol.MirrorMessages.DescribeClusterMirrorsResponse;
import io.kagami.protocol.MirrorMessages.MirrorTopicDescription;
import io.kagami.protocol.MirrorMessages.MirroredPosition;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Clusters that mirror from each other, and tell each other of it, in one thread and with a clock that jumps. What each serves to the
 * others is an empty topic of its own: what counts here is who knows whose mirrors. {@code -Dseed=N} replays one.
 */
class LoopSimulationTest {
    private static final EngineOptions OPTIONS =
            new EngineOptions(2000, 1, RetryPolicy.DEFAULT, 4 * 1024 * 1024, 128 * 1024 * 1024);

    /** Both what others mirror from and who mirrors. */
    private static final class Site {
        final SimSource served;
        Sim.SimExecutor executor;
        SimBroker broker;
        Mirror mirror;
        MirrorContext context;
        final List<MirroredPosition> positions = new ArrayList<>();
        String askedFor;

        Site(Sim sim, String id, Uuid topicId) {
            served = new SimSource(sim, 2);
            served.clusterId = id;
            served.create("t0", 1, topicId);
            served.mirrors = asked -> {
                askedFor = asked.sourceClusterId();
                return new DescribeClusterMirrorsResponse(
                        (short) 0,
                        null,
                        id,
                        mirror == null
                                ? List.of()
                                : List.of(SimWorld.describe(context, mirror, asked.withPartitions())),
                        List.copyOf(positions),
                        List.of());
            };
        }
    }

    private static final class World {
        final Sim sim;
        final Uuid topicId = new Uuid(1, 2);
        final Map<String, Site> sites = new LinkedHashMap<>();

        World() {
            this(Long.getLong("seed", 1));
        }

        World(long seed) {
            sim = new Sim(seed);
        }

        Site site(String id) {
            return sites.computeIfAbsent(id, name -> new Site(sim, name, topicId));
        }

        void mirror(String to, String from, String include) {
            Site site = site(to);
            SimSource source = site(from).served;
            site.broker = new SimBroker(sim, source);
            site.broker.clusterId = to;
            site.executor = sim.new SimExecutor();
            Map<String, String> config =
                    Map.of("bootstrap.servers", "host1:9092", "topics.include", include, "fetch.max.bytes", "1024");
            site.context = new MirrorContext(
                    "m",
                    MirrorConfig.parse(config),
                    OPTIONS,
                    site.executor,
                    site.broker,
                    site.broker,
                    site.broker,
                    new SimLedger(sim),
                    new SimGroups(sim),
                    new SimSynced(sim),
                    new MirrorMeters(new SimpleMeterRegistry(), "m", site.executor));
            Mirror made = new Mirror(
                    site.context,
                    new FlightBudget(OPTIONS.inFlightBytesMax()),
                    new SimClient(sim, source),
                    null,
                    SimWorld.NO_PEERS,
                    UnaryOperator.identity());
            site.mirror = made;
            site.broker.onChange = () -> site.executor.post(made::reconcile);
            site.executor.post(made::begin);
        }

        void run(long ms) {
            sim.run(ms, () -> {});
        }

        TopicResult start(String at) {
            CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
            Site site = site(at);
            site.executor.post(() -> site.mirror.commands().start(List.of("t0"), List.of(), Set.of(), answer));
            run(10_000);
            return answer.join().get(0);
        }

        void stop(String at) {
            Site site = site(at);
            CompletableFuture<List<TopicResult>> answer = new CompletableFuture<>();
            site.executor.post(() -> site.mirror.commands().stop(List.of("t0"), List.of(), Set.of(), answer));
            run(10_000);
            assertThat(answer).isCompleted();
        }

        Phase phase(String at) {
            return site(at).broker
                    .states
                    .get(new MirrorPartition("m", "t0", topicId, 0))
                    .phase();
        }

        void assertLoop(String at, String path) {
            Site site = site(at);
            var state = site.broker.states.get(new MirrorPartition("m", "t0", topicId, 0));
            assertThat(state.phase()).as(at).isEqualTo(Phase.FAILED);
            assertThat(state.retryAttempt()).as(at).isEqualTo(-1);
            assertThat(state.errorMessage()).as(at).contains(path).contains("nothing was truncated");
            assertThat(site.broker.restarts).as(at).isLessThanOrEqualTo(1);
        }

        List<String> path(String at) {
            Site site = site(at);
            MirrorTopicDescription topic =
                    SimWorld.describe(site.context, site.mirror, false).topics().get(0);
            assertThat(topic.partitions()).isEmpty();
            return topic.originPath();
        }
    }

    @Test
    void bothSidesStartedAtOnceFailOrOneIsRefused() {
        int bothFailed = 0;
        for (long seed = 1; seed <= 40; seed++) {
            World world = new World(Long.getLong("seed", seed));
            world.mirror("A", "B", "t.*");
            world.mirror("B", "A", "t.*");
            world.run(20_000);
            int topics = world.site("A").broker.topics.size()
                    + world.site("B").broker.topics.size();
            assertThat(topics).as("seed %d", seed).isPositive();
            if (topics == 2) {
                bothFailed++;
                world.assertLoop("A", "A -> B -> A");
                world.assertLoop("B", "B -> A -> B");
                assertThat(world.path("A")).containsExactly("B");
            } else {
                String first = world.site("A").broker.topics.isEmpty() ? "B" : "A";
                assertThat(world.phase(first)).as("seed %d", seed).isEqualTo(Phase.MIRRORING);
            }
        }
        assertThat(bothFailed).isPositive();
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4})
    void everyClusterOfALongerLoopFails(int size) {
        World world = new World();
        for (int i = 0; i < size; i++) {
            world.mirror("c" + i, "c" + (i + 1) % size, "t.*");
        }
        world.run(60_000);
        for (int i = 0; i < size; i++) {
            world.assertLoop("c" + i, "c" + (i + 1) % size + " -> c" + i);
            assertThat(world.path("c" + i)).hasSize(size - 1);
        }
    }

    @Test
    void aChainWorksAndItsEndCannotBeTheSourceOfItsBeginning() {
        World world = new World();
        world.site("A");
        world.mirror("B", "A", "t.*");
        world.run(5000);
        world.mirror("C", "B", "t.*");
        world.run(10_000);
        assertThat(world.phase("B")).isEqualTo(Phase.MIRRORING);
        assertThat(world.phase("C")).isEqualTo(Phase.MIRRORING);
        assertThat(world.path("B")).containsExactly("A");
        assertThat(world.path("C")).containsExactly("A", "B");

        world.mirror("A", "C", "none");
        world.run(5000);
        TopicResult refused = world.start("A");
        assertThat(refused.errorCode()).isNotZero();
        assertThat(refused.errorMessage()).contains("path A -> B -> C -> A");
        assertThat(world.site("A").broker.topics).isEmpty();

        // promoted, B is where the records of C come from
        world.stop("B");
        world.run(10_000);
        assertThat(world.path("B")).isEmpty();
        assertThat(world.path("C")).containsExactly("B");
        assertThat(world.phase("C")).isEqualTo(Phase.MIRRORING);
        assertThat(world.start("A").errorCode()).isZero();
        world.run(10_000);
        assertThat(world.phase("A")).isEqualTo(Phase.MIRRORING);
        assertThat(world.path("A")).containsExactly("B", "C");
    }

    @Test
    void theReverseMirrorStartsOnlyWhenTheOneThatWasIsStopped() {
        World world = new World();
        world.site("A");
        world.mirror("B", "A", "t.*");
        world.run(5000);
        world.mirror("A", "B", "none");
        world.run(5000);
        assertThat(world.start("A").errorMessage()).contains("the reverse mirror is not stopped", "A -> B -> A");
        world.stop("B");
        assertThat(world.start("A").errorCode()).isZero();
        world.run(10_000);
        assertThat(world.phase("A")).isEqualTo(Phase.MIRRORING);
    }

    @Test
    void aStartIsRefusedWhileTheSourceDoesNotSayWhatItMirrors() {
        World world = new World();
        world.mirror("A", "B", "none");
        world.run(5000);
        world.site("B").served.mirrors =
                asked -> new DescribeClusterMirrorsResponse((short) 29, "no right to see it", List.of());
        TopicResult refused = world.start("A");
        assertThat(refused.errorMessage())
                .contains("could not be completed", "TOPIC_AUTHORIZATION_FAILED", "no right to see it");
        assertThat(world.site("A").broker.topics).isEmpty();
    }

    @Test
    void positionsAreAskedForWithTheIdOfThisClusterAndASourceWithoutMirrorsHasNone() {
        World world = new World();
        world.mirror("A", "B", "none");
        world.run(5000);
        Site source = world.site("B");
        source.positions.add(new MirroredPosition(world.topicId, 0, "gone", 4, 17, 9, 1000));
        List<SourceMirrors.Response> answers = new ArrayList<>();
        Site here = world.site("A");
        Runnable ask = () -> here.executor.post(
                () -> here.mirror.source().mirrors().positions(List.of(world.topicId), answers::add));
        ask.run();
        world.run(1000);
        assertThat(source.askedFor).isEqualTo("A");
        assertThat(answers.get(0).memory(world.topicId, 0).stopped().orElseThrow())
                .satisfies(at -> assertThat(List.of(at.endOffset(), (long) at.epoch(), at.stopId()))
                        .containsExactly(17L, 4L, 9L));
        assertThat(answers.get(0).memory(world.topicId, 1).stopped()).isEmpty();

        source.served.mirrors = null;
        ask.run();
        world.run(1000);
        assertThat(answers.get(1).ok()).isTrue();
        assertThat(answers.get(1).hasMirrors()).isFalse();

        source.served.mirrors = asked -> {
            throw new AssertionError("nobody is up");
        };
        source.served.down.addAll(source.served.nodes.keySet());
        ask.run();
        world.run(5000);
        assertThat(answers.get(2).ok()).isFalse();
        assertThat(answers.get(2).failure()).contains("the request for the source's mirrors failed", "refused");
    }

    @Test
    void whatAnotherClusterAtTheSameAddressTellsIsNotBelieved() {
        World world = new World();
        world.mirror("A", "B", "none");
        world.run(5000);
        List<SourceMirrors.Response> answers = new ArrayList<>();
        Site here = world.site("A");
        world.site("B").served.mirrors = asked -> new DescribeClusterMirrorsResponse(
                (short) 0,
                null,
                "X",
                List.of(),
                List.of(new MirroredPosition(world.topicId, 0, "m", 0, 1, 1, 1)),
                List.of());
        here.executor.post(() -> here.mirror.source().mirrors().positions(List.of(world.topicId), answers::add));
        world.run(1000);
        assertThat(answers.get(0).ok()).isFalse();
        assertThat(answers.get(0).positions()).isEmpty();
    }
}
