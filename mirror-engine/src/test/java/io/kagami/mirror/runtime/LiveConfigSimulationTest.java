package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.EngineOptions;
import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.RetryPolicy;
import io.kagami.protocol.MirrorMessages.TopicResult;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** A mirror whose configuration changes while it runs. */
class LiveConfigSimulationTest {
    private final SimWorld world = new SimWorld(4711);

    private void begin(int batches, String... topics) {
        for (String topic : topics) {
            world.source.create(topic, 2);
            for (int i = 0; i < batches; i++) {
                world.source.topics.get(topic).partitions.forEach(world.source::produce);
            }
        }
        world.startMirror();
    }

    private void configure(String key, String value) {
        if (value == null) {
            world.configs.remove(key);
        } else {
            world.configs.put(key, value);
        }
        MirrorConfig now = MirrorConfig.parse(world.configs);
        Mirror mirror = world.mirror;
        world.executor.post(() -> mirror.configure(now, () -> world.client = new SimClient(world.sim, world.source)));
    }

    @Test
    void anotherRateIsFeltAtOnceWithoutANewConnection() {
        begin(1, "t0");
        world.run(5000);
        configure("throttle.rate", "1");
        world.run(1000);
        for (int i = 0; i < 30; i++) {
            world.source.topics.get("t0").partitions.forEach(world.source::produce);
        }
        world.run(60_000);
        assertThat(world.copied()).isZero();
        int connections = world.client.fetching.size();
        configure("throttle.rate", null);
        world.run(3000);
        world.assertEqual();
        assertThat(world.client.fetching).hasSize(connections);
    }

    @Test
    void whatIsExcludedNowIsPausedAlsoWithTheSourceAwayAndIsNeverWritable() {
        begin(3, "t0", "t1");
        world.run(8000);
        int connections = world.client.fetching.size();
        world.source.down.addAll(world.source.nodes.keySet());
        configure("topics.exclude", "t1");
        world.run(5000);
        world.broker.states.forEach((id, state) -> assertThat(state.phase())
                .as("%s", id)
                .isEqualTo(id.topic().equals("t1") ? Phase.PAUSED : Phase.MIRRORING));
        world.broker.logs.values().forEach(log -> assertThat(log.writable).isFalse());
        assertThat(world.client.fetching).as("filters cause no new connection").hasSize(connections);
        assertThat(world.mirror.coordinator().notes()).anyMatch(note -> note.contains("t1 (t1)"));

        CompletableFuture<List<TopicResult>> resumed = world.command(Desired.MIRRORING, "t1");
        world.run(1000);
        assertThat(resumed.join()).allMatch(result -> result.errorMessage().contains("topics.exclude"));

        world.source.down.clear();
        configure("topics.exclude", null);
        world.command(Desired.MIRRORING, "t1");
        world.run(10_000);
        world.assertEqual();
        assertThat(world.mirror.coordinator().notes()).isEmpty();

        CompletableFuture<List<TopicResult>> again = world.command(Desired.MIRRORING, "t1");
        world.run(1000);
        assertThat(again.join()).extracting(TopicResult::errorMessage).containsExactly("the topic was not paused");
    }

    @Test
    void aTopicThatIsIncludedNowStartsWithoutWaitingForARefresh() {
        world.configs.put("topics.include", "t0");
        begin(3, "t0", "t1");
        world.run(5000);
        assertThat(world.broker.topics).containsOnlyKeys("t0");
        world.executor.post(() -> world.mirror.configure(options(10_000_000, 1)));
        world.run(5000);
        configure("topics.include", "t.*");
        world.run(5000);
        world.assertEqual();
    }

    @Test
    void anotherWayToTheSourceIsTakenWhileTheOldOneIsDead() {
        begin(3, "t0");
        world.run(5000);
        SimClient old = world.client;
        world.source.down.addAll(world.source.nodes.keySet());
        world.source.nodes.keySet().forEach(old::disconnect);
        world.run(20_000);
        configure("bootstrap.servers", "elsewhere:1");
        world.run(5000);
        assertThat(world.client).isNotSameAs(old);
        world.source.down.clear();
        world.source.topics.get("t0").partitions.forEach(world.source::produce);
        world.run(20_000);
        world.assertEqual();
    }

    @Test
    void moreConnectionsAreMadeAndGivenUpWhenTheBrokerSaysSo() {
        begin(3, "t0", "t1");
        world.run(5000);
        for (int connections : new int[] {6, 1, 3}) {
            world.executor.post(() -> world.mirror.configure(options(2000, connections)));
            for (int i = 0; i < 5; i++) {
                world.source.produce(world.source.randomLog());
                world.run(500);
            }
            world.run(5000);
            world.assertEqual();
        }
    }

    private static EngineOptions options(long refreshMs, int connections) {
        return new EngineOptions(refreshMs, connections, RetryPolicy.DEFAULT, 4 * 1024 * 1024, 128 * 1024 * 1024);
    }
}
