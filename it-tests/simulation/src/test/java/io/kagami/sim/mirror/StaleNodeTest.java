package io.kagami.sim.mirror;

import static io.kagami.sim.mirror.Operator.ok;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.OwnTopics;
import io.kagami.protocol.MirrorMessages.MirrorPartitionDescription;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerRequest;
import io.kagami.protocol.MirrorMessages.ReadMirrorLedgerResponse;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.status.StatusCode;
import io.kagami.sim.world.Node;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node that missed a failover must not pass off its own state as current. */
class StaleNodeTest {
    private static void afterAMissedFailover(String ledTopic, BiConsumer<MirrorWorld, Node> scenario) {
        MirrorWorld.simulate(2, 3, Map.of("mirror.state.topic.num.partitions", "1"), world -> {
            world.source.create("t0", 3).partitions.forEach(world.source::produce);
            world.startMirror();
            world.awaitEqual();
            Node former = world.leader(ledTopic, 0);
            coordinateOn(world, former);
            former.process().pause();
            world.run(20_000);
            world.operator.via(world.leader(ledTopic, 0), () -> ok(world.operator.stop("t0")));
            world.operator.via(former, () -> scenario.accept(world, former));
        });
    }

    private static void coordinateOn(MirrorWorld world, Node node) {
        TopicPartition state = new TopicPartition(OwnTopics.MIRROR_STATE, 0);
        if (!world.leader(state.topic(), 0).equals(node)) {
            int id = node.id();
            world.applications.admin.reassign(state, List.of(id, id % 3 + 1, (id + 1) % 3 + 1));
            world.applications.admin.elect(ElectionType.PREFERRED, state);
            world.run(3_000);
            assertThat(world.leader(state.topic(), 0)).isEqualTo(node);
        }
    }

    private static ReadMirrorLedgerResponse receipts(MirrorWorld world) {
        return world.operator.send(
                PrivateApi.READ_MIRROR_LEDGER,
                new ReadMirrorLedgerRequest(true, "m", List.of(), 0),
                ReadMirrorLedgerResponse.class);
    }

    private static <T> T sendAndResume(MirrorWorld world, Node paused, Callable<T> request) {
        var response = world.operator.async(request);
        world.run(500);
        paused.process().resume();
        world.await("the response", 30_000, response::isDone);
        return response.join();
    }

    @Test
    void aResumedCoordinatorDescribesTheFailover() {
        afterAMissedFailover(OwnTopics.MIRROR_STATE, (world, former) -> assertThat(
                        sendAndResume(world, former, world.operator::describe)
                                .topics()
                                .get(0)
                                .partitions())
                .extracting(MirrorPartitionDescription::state)
                .containsOnly("STOPPED"));
    }

    @Test
    @Tag("full")
    void aResumedCoordinatorChecksNoStoppedTopic() {
        afterAMissedFailover(OwnTopics.MIRROR_STATE, (world, former) -> {
            var response = sendAndResume(world, former, () -> world.operator.check("t0"));
            assertThat(response.errorCode()).isZero();
            assertThat(response.partitions()).isZero();
            assertThat(response.findings()).anyMatch(finding -> finding.notice().is(StatusCode.NO_ACTIVE_TOPIC));
        });
    }

    @Test
    @Tag("full")
    void aResumedLedgerLeaderHasTheReceipt() {
        afterAMissedFailover(OwnTopics.MIRROR_LEDGER, (world, former) -> {
            var response = sendAndResume(world, former, () -> receipts(world));
            assertThat(response.texts()).hasSize(1);
            assertThat(response.mayBeStale()).isFalse();
        });
    }

    @Test
    @Tag("full")
    void aNodeWithoutAQuorumRespondsAndSaysSo() {
        afterAMissedFailover(OwnTopics.MIRROR_LEDGER, (world, former) -> {
            world.world.nodes().stream()
                    .filter(node -> node.id() != former.id())
                    .forEach(node -> world.kill(node, false));
            former.process().resume();
            assertThat(receipts(world).mayBeStale()).isTrue();
            var result = world.operator.cli("mirrors", "receipt", "m", "--json");
            assertThat(result.exitCode()).isZero();
            assertThat(result.err()).isNotEmpty();
            assertThat(world.operator.cli("mirrors", "receipt", "unknown").err())
                    .containsOnlyOnce(result.err());
            assertThat(world.operator
                            .cli("mirrors", "verify", "m", "--topics", "t0")
                            .err())
                    .containsOnlyOnce(result.err());
        });
    }
}
