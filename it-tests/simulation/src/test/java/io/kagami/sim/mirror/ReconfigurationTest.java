package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Notices.notice;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Phase;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

/** A mirror whose configuration changes while it runs. */
class ReconfigurationTest extends PartitionScenarios {
    private void begin(String... topics) {
        List.of(topics).forEach(topic -> world.source.create(topic, 2));
        produceEverywhere(3);
        world.startMirror();
    }

    private void produceEverywhere(int batches) {
        world.source
                .topics
                .values()
                .forEach(topic -> topic.partitions.forEach(log -> world.source.produce(log, batches)));
    }

    private void configure(String key, String value) {
        ok(world.operator.alter(key, value));
    }

    private boolean isBehind(int partition) {
        return world.log("t0", partition).end() < world.source.log("t0", partition).end;
    }

    @Test
    void aNewRateAppliesAtOnceWithoutANewConnection() {
        simulate(() -> {
            begin("t0");
            world.awaitEqual();
            configure("throttle.rate", "1");
            world.run(1000);
            produceEverywhere(30);
            world.run(20_000);
            assertThat(List.of(0, 1)).allMatch(this::isBehind);
            int connections = world.source.fetchConnections;
            configure("throttle.rate", null);
            world.run(3000);
            world.assertEqual();
            assertThat(world.source.fetchConnections).isEqualTo(connections);
        });
    }

    @Test
    void aNewlyExcludedTopicIsPausedAlsoWithoutTheSourceAndStaysReadOnly() {
        simulate(() -> {
            begin("t0", "t1");
            world.awaitEqual();
            world.run(2000);
            int connections = world.source.fetchConnections;
            configure("topics.exclude", "other");
            world.run(3000);
            assertThat(world.source.fetchConnections)
                    .as("filters cause no new connection")
                    .isEqualTo(connections);

            world.source.stopAll();
            configure("topics.exclude", "t1");
            world.awaitPhase("t1", Phase.PAUSED);
            assertThat(world.states("t0")).allMatch(state -> state.phase() == Phase.MIRRORING);
            assertThat(List.of(0, 1))
                    .noneMatch(partition -> world.writable("t0", partition) || world.writable("t1", partition));
            assertThat(health().notes()).anyMatch(notice(StatusCode.MIRROR_NOTE, "reason", "t1 (t1)"));
            assertThat(message(world.operator.resume("t1"))).contains("topics.exclude");

            world.source.startAll();
            configure("topics.exclude", null);
            ok(world.operator.resume("t1"));
            world.awaitEqual();
            assertThat(health().text()).doesNotContain("t1");
            assertThat(message(world.operator.resume("t1"))).isEqualTo("the topic was not paused");

            configure("topics.exclude", "t0");
            world.awaitPhase("t0", Phase.PAUSED);
        });
    }

    @Test
    void aNewlyIncludedTopicStartsWithoutWaitingForARefresh() {
        settings.put("mirror.metadata.refresh.interval.ms", "10000000");
        simulate(() -> {
            world.configs.put("topics.include", "t0");
            begin("t0", "t1");
            world.run(5000);
            world.assertEqual("t1");
            assertThat(world.topic("t1")).isNull();
            configure("topics.include", "t.*");
            world.run(5000);
            world.assertEqual();
        });
    }

    @Test
    void newBootstrapServersAreUsedWhileTheOldOnesAreDown() {
        simulate(() -> {
            String[] addresses = world.source.bootstrapServers().split(",", -1);
            begin("t0");
            world.awaitEqual();
            world.source.stopAll();
            world.run(10_000);
            configure("bootstrap.servers", addresses[0]);
            world.source.nodes.get(2).start();
            world.source.logs("t0").forEach(log -> log.lead(2, 1));
            produceEverywhere(1);
            world.run(10_000);
            assertThat(List.of(0, 1)).as("only the stopped broker 1 is known").allMatch(this::isBehind);
            configure("bootstrap.servers", addresses[1]);
            world.awaitEqual();
        });
    }

    @Test
    void mirroringContinuesWhenTheNumberOfFetchersChanges() {
        simulate(() -> {
            begin("t0", "t1");
            world.awaitEqual();
            for (String fetchers : List.of("6", "1", "3")) {
                world.applications.alterConfig(ConfigResource.Type.BROKER, "", "mirror.num.replica.fetchers", fetchers);
                for (int i = 0; i < 5; i++) {
                    world.source.produce(world.source.randomLog());
                    world.run(500);
                }
                world.awaitEqual();
            }
        });
    }
}
