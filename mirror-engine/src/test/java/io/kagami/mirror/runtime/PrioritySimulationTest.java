package io.kagami.mirror.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorConfig;
import io.kagami.mirror.ports.MirrorPartition;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Topics of {@code priority.topics} catch up first. */
class PrioritySimulationTest {
    private final SimWorld world = new SimWorld(31);

    private void begin() {
        world.configs.put("priority.topics", "t1");
        world.configs.put("throttle.rate", "5000");
        for (String topic : new String[] {"t0", "t1", "t2"}) {
            world.source.create(topic, 2);
        }
        write(60);
        world.startMirror();
    }

    private void write(int batches) {
        for (int i = 0; i < batches; i++) {
            world.source.topics.values().forEach(topic -> topic.partitions.forEach(world.source::produce));
        }
    }

    private boolean complete(String topic) {
        return world.broker.logs.entrySet().stream()
                .filter(e -> e.getKey().topic().equals(topic))
                .allMatch(e -> e.getValue().end
                        >= there(e.getKey()).history.lastEntry().getValue().next());
    }

    private SimSourceLog there(MirrorPartition id) {
        return world.source.topics.get(id.topic()).partitions.get(id.partition());
    }

    private long others() {
        return world.broker.logs.entrySet().stream()
                .filter(e -> !e.getKey().topic().equals("t1"))
                .mapToLong(e -> e.getValue().end)
                .sum();
    }

    private void assertOthersWait() {
        long before = others();
        int looks = 0;
        while (!complete("t1")) {
            world.run(100);
            looks++;
            if (!complete("t1")) {
                assertThat(others()).as("after %d looks", looks).isEqualTo(before);
            }
        }
        assertThat(looks).isBetween(10, 10_000);
        world.run(200_000);
        world.assertEqual();
    }

    @Test
    void nothingElseIsCopiedUntilTheyHaveCaughtUpAlsoAfterAnOutage() {
        begin();
        world.run(500);
        assertOthersWait();
        world.source.nodes.keySet().forEach(node -> {
            world.source.down.add(node);
            world.client.disconnect(node);
        });
        write(60);
        world.run(20_000);
        world.source.down.clear();
        world.run(8000);
        assertOthersWait();
    }

    @Test
    void oneThatCantBeFetchedHoldsNobodyBackForLong() {
        begin();
        world.source.topics.get("t1").partitions.forEach(log -> log.leader = 3);
        world.source.topics.forEach((name, topic) -> {
            if (!name.equals("t1")) {
                topic.partitions.forEach(log -> log.leader = 1);
            }
        });
        world.source.down.add(3);
        world.run(200_000);
        assertThat(complete("t0") && complete("t2")).isTrue();
        assertThat(complete("t1")).isFalse();
        world.source.down.clear();
        world.run(200_000);
        world.assertEqual();
    }

    @Test
    void theSelectionIsTakenBackLive() {
        begin();
        world.run(2000);
        assertThat(others()).isZero();
        world.configs.remove("priority.topics");
        world.configs.remove("throttle.rate");
        MirrorConfig now = MirrorConfig.parse(Map.copyOf(world.configs));
        world.executor.post(() -> world.mirror.configure(now, () -> world.client));
        world.run(10_000);
        world.assertEqual();
    }
}
