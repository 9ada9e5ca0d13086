package io.kagami.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ClusterRecord;
import io.kagami.broker.metadata.core.KeptLogs;
import io.kagami.broker.metadata.core.MirrorRecord.MirrorCreated;
import io.kagami.broker.metadata.core.MirrorRecord.TopicAdopted;
import io.kagami.broker.metadata.core.PartitionId;
import io.kagami.broker.metadata.core.ReplicationChange.DirectoriesStamped;
import io.kagami.broker.metadata.core.ReplicationChange.PartitionsReassigned;
import io.kagami.broker.metadata.core.ReplicationChange.Reassignment;
import io.kagami.broker.metadata.core.TestCluster;
import io.kagami.broker.metadata.core.TopicRecord.TopicCreated;
import io.kagami.broker.metadata.core.TopicRecord.TopicDeleted;
import io.kagami.broker.metadata.core.TopicRecord.TopicGrown;
import io.kagami.broker.node.HeapPlan;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.Causes;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 proposes, and has a large heap. Broker 2 has heap for 40 partitions that are not mirrored, and for 45 with its extended limit. */
class PartitionRoomTest {
    private static final int SMALL_UNITS = 90;

    private final TestCluster nodes = TestCluster.of(2);
    private final PartitionRoom room = new PartitionRoom(nodes::state, 1, 65_536);

    @BeforeEach
    void report() {
        report(SMALL_UNITS);
        nodes.apply(new MirrorCreated("m", Map.of()));
    }

    private void report(int units) {
        nodes.apply(new DirectoriesStamped(2, nodes.epoch(2), Map.of(), units));
    }

    private static Uuid id(String name) {
        return new Uuid(7, name.hashCode());
    }

    private static TopicCreated topic(String name, int partitions, String mirror, int broker) {
        return new TopicCreated(
                name,
                id(name),
                Collections.nCopies(partitions, 0),
                Map.of(),
                mirror,
                Uuid.ZERO_UUID,
                Collections.nCopies(partitions, List.of(broker)));
    }

    private static TopicGrown growth(String name, int added, boolean byMirror) {
        return new TopicGrown(
                id(name), 1, Collections.nCopies(added, 0), byMirror, Collections.nCopies(added, List.of(2)));
    }

    private void store(ClusterRecord record) {
        assertThat(nodes.apply(record)).isEmpty();
    }

    private boolean admits(ClusterRecord record) {
        Throwable failure = room.admit(record, () -> CompletableFuture.completedFuture(null))
                .handle((done, thrown) -> thrown)
                .toCompletableFuture()
                .join();
        if (failure != null) {
            assertThat(Refused.codeOf(Causes.of(failure))).isEqualTo(Errors.POLICY_VIOLATION.code());
        }
        return failure == null;
    }

    @Test
    void aMirroredPartitionCountsMoreThanAnother() {
        assertThat(admits(topic("t", 40, null, 2))).isTrue();
        assertThat(admits(topic("t", 41, null, 2))).isFalse();
        assertThat(admits(topic("t", 15, "m", 2))).isTrue();
        assertThat(admits(topic("t", 16, "m", 2))).isFalse();

        store(topic("t", 15, "m", 2));

        assertThat(admits(topic("u", 1, null, 2))).isFalse();
    }

    @Test
    void aBrokerWithoutReplicasNeedsRoomToCoordinateTheMirror() {
        assertThat(admits(topic("t", 40, "m", 1))).isTrue();
        assertThat(admits(topic("t", 41, "m", 1))).isFalse();
    }

    @Test
    void partitionsWithoutAnAssignmentCountOnTheOnlyNode() {
        PartitionRoom alone = new PartitionRoom(TestCluster.of(0)::state, 1, SMALL_UNITS);

        assertThat(alone.forecast().fits(15, Placement.automatic(1), true)).isTrue();
        assertThat(alone.forecast().fits(16, Placement.automatic(1), true)).isFalse();
    }

    @Test
    void whatExistsMayGrowByAnEighth() {
        store(topic("mirrored", 1, "m", 2));
        store(topic("plain", 1, null, 2));
        store(topic("filler", 36, null, 2));
        String kept = KeptLogs.topicOf(KeptLogs.nameOf(id("range")));

        assertThat(admits(growth("plain", 1, false))).isFalse();
        assertThat(admits(growth("mirrored", 2, true))).isTrue();
        assertThat(admits(growth("mirrored", 3, true))).isFalse();
        assertThat(admits(topic(kept, 5, null, 2))).isTrue();
        assertThat(admits(topic(kept, 6, null, 2))).isFalse();
    }

    private static PartitionsReassigned move(String topic, int partitions, Integer... target) {
        return new PartitionsReassigned(IntStream.range(0, partitions)
                .mapToObj(number -> new Reassignment(new PartitionId(id(topic), number), List.of(target)))
                .toList());
    }

    @Test
    void aReassignmentNeedsRoomOnlyWhereItAddsReplicas() {
        store(topic("t", 60, null, 1));

        assertThat(admits(move("t", 42, 2))).isTrue();
        assertThat(admits(move("t", 43, 2))).isFalse();

        store(topic("u", 60, null, 2));

        assertThat(admits(move("u", 60, 1))).isTrue();
        assertThat(admits(move("u", 60, 2, 1))).isTrue();
    }

    @Test
    void aTopicThatJoinsAMirrorNeedsTheDifference() {
        store(topic("t", 15, null, 2));
        TopicAdopted adoption = new TopicAdopted(id("t"), "m", Uuid.ZERO_UUID, Set.of());
        assertThat(admits(adoption)).isTrue();

        store(topic("u", 1, null, 2));

        assertThat(admits(adoption)).isFalse();
    }

    @Test
    void aBrokerAboveEveryLimitGetsItsCoordinatorsRestoresAndUndos() {
        store(topic("deleted", 1, null, 2));
        store(new TopicDeleted(id("deleted")));
        store(topic("t", 100, "m", 2));
        store(topic("__transaction_state", 1, null, 1));

        assertThat(admits(topic("__consumer_offsets", 50, null, 2))).isTrue();
        assertThat(admits(move("__transaction_state", 1, 2))).isTrue();
        assertThat(admits(new TopicAdopted(id("t"), "m", Uuid.ZERO_UUID, Set.of())))
                .isTrue();
        assertThat(admits(topic("deleted", 1, "m", 2))).isTrue();
        assertThat(admits(topic("new", 1, "m", 2))).isFalse();
    }

    @Test
    void openProposalsCountUntilTheyEnd() {
        CompletableFuture<Void> outcome = new CompletableFuture<>();
        assertThat(room.admit(topic("t", 30, null, 2), () -> outcome)).isNotDone();
        assertThat(admits(topic("u", 11, null, 2))).isFalse();
        assertThat(admits(topic("u", 10, null, 2))).isTrue();

        outcome.completeExceptionally(new IllegalStateException());

        assertThat(admits(topic("u", 40, null, 2))).isTrue();
    }

    @Test
    void aBrokerKeepsItsLimitUntilItReportsAnother() {
        nodes.fence(2);
        nodes.restart(2, true);
        assertThat(admits(topic("t", 41, null, 2))).isFalse();

        report(2 * SMALL_UNITS);

        assertThat(admits(topic("t", 41, null, 2))).isTrue();
    }

    @Test
    void aForecastSkipsWhatIsTooLargeAndNamesAHeapForAll() {
        List<Integer> sizes = List.of(10, 1_000, 5, 1);
        PartitionRoom.Forecast forecast = room.forecast();

        assertThat(sizes.stream().map(size -> forecast.fits(size, Placement.automatic(2), true)))
                .containsExactly(true, false, true, false);

        Map<String, String> values = forecast.shortage().orElseThrow().values();
        assertThat(values).containsEntry("broker", "2").containsEntry("needed", "120");
        report((int) ((120L << 20) / HeapPlan.UNIT_BYTES));
        PartitionRoom.Forecast later = room.forecast();
        assertThat(sizes).allMatch(size -> later.fits(size, Placement.automatic(2), true));
        assertThat(later.shortage()).isEmpty();
    }
}
