package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.MirrorWorld.simulate;
import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.junit.jupiter.api.Test;

/** How often a mirror asks its source, in simulated time. */
class SyncPaceTest {
    private static final String INTERVAL = "mirror.metadata.refresh.interval.ms";
    private static final Map<String, String> DEFAULTS = Map.of(INTERVAL, "", "mirror.state.topic.num.partitions", "1");

    private record Rounds(int listings, int groups, int acls) {}

    private static void mirror(MirrorWorld world) {
        world.source.produce(world.source.create("t0", 1).partitions.get(0), 3);
        world.startMirror();
        world.awaitEqual("other");
        world.run(12_000);
    }

    private static Rounds inAMinute(MirrorWorld world) {
        AtomicInteger listings = new AtomicInteger();
        AtomicInteger groups = new AtomicInteger();
        AtomicInteger acls = new AtomicInteger();
        world.source.onRequest = (client, request) -> {
            if (request instanceof MetadataRequestData metadata && metadata.topics() == null) {
                listings.incrementAndGet();
            } else if (request instanceof ListGroupsRequestData) {
                groups.incrementAndGet();
            } else if (request instanceof DescribeAclsRequestData) {
                acls.incrementAndGet();
            }
        };
        world.run(60_000);
        return new Rounds(listings.get(), groups.get() / world.source.nodes.size(), acls.get());
    }

    @Test
    void topicsPartitionsAndOffsetsArriveWithinSeconds() {
        simulate(1, 1, DEFAULTS, world -> {
            mirror(world);
            world.source.create("t1", 1);
            world.source.addPartition("t0", world.source.topics.get("t0"));
            world.run(6_000);
            assertThat(world.topic("t1")).isNotNull();
            assertThat(world.topic("t0").partitions()).isEqualTo(2);

            world.run(12_000);
            world.source.groups.commit("g", "t0", 0, 2, -1);
            world.run(6_000);
            assertThat(world.committed("g", "t0", 0)).isEqualTo(2);
            assertThat(inAMinute(world).acls()).isLessThanOrEqualTo(1);
        });
    }

    @Test
    void anIntervalThatIsSetAppliesToAllSyncs() {
        simulate(1, 1, Map.of(INTERVAL, "60000"), world -> {
            mirror(world);
            Rounds rounds = inAMinute(world);

            assertThat(rounds.listings()).isEqualTo(1);
            assertThat(rounds.groups()).isEqualTo(1);
        });
    }

    @Test
    void aLargeSourceIsListedLessOften() {
        simulate(1, 1, DEFAULTS, world -> {
            world.source.create("other", 7_000);
            mirror(world);
            assertThat(inAMinute(world).listings()).isBetween(2, 3);

            ok(world.operator.alter("topics.include", "t0"));
            world.run(1_000);
            assertThat(inAMinute(world).listings()).isBetween(2, 3);
            world.source.addPartition("t0", world.source.topics.get("t0"));
            world.run(6_000);
            assertThat(world.topic("t0").partitions()).isEqualTo(2);
        });
    }

    @Test
    void manyGroupsAreSyncedLessOften() {
        simulate(1, 1, DEFAULTS, world -> {
            world.source.create("other", 1);
            IntStream.range(0, 4_000).forEach(i -> world.source.groups.commit("g" + i, "other", 0, 0, -1));
            mirror(world);

            assertThat(inAMinute(world).groups()).isBetween(2, 3);
        });
    }
}
