package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.mirror.core.Permit;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.client.RequestFailed;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** One of three nodes has heap for only some of the source's topics. */
class FullHeapTest {
    private static final long SMALL_BYTES = 1_250_000;
    private static final long LARGE_BYTES = 1 << 30;
    private static final List<String> TOPICS =
            IntStream.range(0, 14).mapToObj(number -> "t" + number).toList();

    private MirrorWorld world;
    private Node small;

    private void simulate(long heapBytes, Consumer<MirrorWorld> scenario) {
        MirrorWorld.simulate(1, 3, Map.of(), started -> {
            world = started;
            small = world.world.node(3);
            world.restartWithHeap(small, heapBytes);
            TOPICS.forEach(topic -> world.source.produce(
                    world.source.create(topic, 1).partitions.getFirst(), 2));
            scenario.accept(world);
        });
    }

    /** Returns the topics that have found no room, once the others are copied. */
    private List<String> fill() {
        world.startMirror();
        world.run(5_000);
        world.awaitEqual(waiting().toArray(String[]::new));
        assertThat(waiting()).isNotEmpty().hasSizeLessThan(TOPICS.size() / 2);
        return waiting();
    }

    private List<String> waiting() {
        return TOPICS.stream().filter(topic -> world.topic(topic) == null).toList();
    }

    private String mirrored() {
        return TOPICS.stream()
                .filter(topic -> world.topic(topic) != null)
                .findFirst()
                .orElseThrow();
    }

    private static void assertRefused(ThrowingCallable request) {
        assertThatThrownBy(request)
                .isInstanceOfSatisfying(
                        RequestFailed.class, e -> assertThat(e.error()).isEqualTo(Errors.POLICY_VIOLATION));
    }

    @Test
    void topicsWithoutRoomSayWhyAndStartWhenTheHeapIsRaised() {
        simulate(SMALL_BYTES, started -> {
            List<String> waiting = fill();

            assertThat(world.operator.check("all").findings().stream()
                            .filter(finding -> finding.notice().is(StatusCode.NO_HEAP_FOR_PARTITIONS)))
                    .allMatch(finding -> finding.notice().values().get("broker").equals("3"))
                    .extracting(MirrorFinding::topic)
                    .containsExactlyInAnyOrderElementsOf(waiting);
            assertRefused(() -> world.applications.admin.createTopic("local", 3, 3, Map.of()));
            String grown = mirrored();
            world.source.addPartition(grown, world.source.topics.get(grown));
            world.source.produce(world.source.log(grown, 1), 2);
            world.awaitEqual(waiting.toArray(String[]::new));

            world.restartWithHeap(small, SMALL_BYTES);
            world.run(5_000);
            assertThat(waiting()).isEqualTo(waiting);

            world.restartWithHeap(small, LARGE_BYTES);
            world.awaitEqual();
            assertThat(world.operator.check("all").findings())
                    .noneMatch(finding -> finding.notice().is(StatusCode.NO_HEAP_FOR_PARTITIONS));
        });
    }

    @Test
    void aDryRunNamesTheTopicsThatTheStartRefuses() {
        simulate(SMALL_BYTES, started -> {
            world.configs.remove("topics.include");
            world.startMirror();
            world.run(3_000);

            List<String> foreseen = refused(world.operator.start("all", Permit.DRY_RUN));

            assertThat(refused(world.operator.start("all")))
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(foreseen)
                    .containsExactlyInAnyOrderElementsOf(waiting());
        });
    }

    private static List<String> refused(MirrorResponse response) {
        return response.topics().stream()
                .filter(result ->
                        result.causes().stream().anyMatch(cause -> cause.is(StatusCode.NO_HEAP_FOR_PARTITIONS)))
                .map(TopicResult::topic)
                .toList();
    }

    @Test
    void aFullClusterKeepsAPurgeAndFailsOver() {
        simulate(SMALL_BYTES, started -> {
            List<String> waiting = fill();
            String topic = mirrored();
            long end = world.source.log(topic, 0).end;
            world.source.log(topic, 0).trim(end);
            world.await("the purge", () -> world.log(topic, 0).start() == end);
            assertThat(world.world.kept().ranges()).hasSize(1);
            world.source.stopAll();

            ok(world.operator.stop("all"));

            assertThat(TOPICS).allMatch(each -> waiting.contains(each) || world.writable(each, 0));
        });
    }

    @Test
    void segmentsGetOnlyWhatThePartitionsLeave() {
        simulate(SMALL_BYTES, started -> {
            world.applications.admin.createTopic("local", 1, 3, Map.of(OwnTopics.INTERNAL_SEGMENT_BYTES, "100"));
            fill();

            IntStream.range(0, 50).forEach(record -> world.applications.produce("local", 0));

            assertThat(segmentsOfLocal(world.world.node(1))).isEqualTo(50);
            assertThat(segmentsOfLocal(small)).isLessThan(30);
        });
    }

    private static int segmentsOfLocal(Node node) {
        return node.partitions().replicas().stream()
                .filter(replica -> replica.topic().equals("local"))
                .mapToInt(replica -> replica.view().facts().size())
                .sum();
    }

    @Test
    void aNodeFarAboveItsLimitStartsServesAndFailsOver() {
        simulate(LARGE_BYTES, started -> {
            world.startMirror();
            world.awaitEqual();
            world.applications.admin.createTopic("local", 1, 1, Map.of());
            TopicPartition local = new TopicPartition("local", 0);
            world.await("the topic", () -> world.topic("local") != null);
            world.applications.admin.reassign(local, List.of(1));
            world.await(
                    "the move",
                    () -> world.topic("local").partition(0).replicas().equals(List.of(1)));

            world.restartWithHeap(small, SMALL_BYTES / 2);

            world.source.log("t1", 0).trim(world.source.log("t1", 0).end);
            world.run(10_000);
            TOPICS.forEach(topic -> world.source.produce(world.source.log(topic, 0), 2));
            world.awaitEqual("t1");
            world.await("the records after the purge", () -> world.log("t1", 0).end() == world.source.log("t1", 0).end);
            assertThat(world.log("t1", 0).start()).isZero();
            assertRefused(() -> world.applications.admin.reassign(local, List.of(small.id())));
            assertRefused(() -> world.applications.admin.createPartitions("local", 2));
            world.kill(world.world.node(1), false);
            world.source.stopAll();
            world.run(20_000);
            ok(world.operator.stop("all"));
            world.applications.commit("group", "t0", 0, 1);
            TOPICS.forEach(topic -> world.applications.produce(topic, 0));
        });
    }
}
