package io.kagami.sim.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.TopicImage;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.ledger.Receipt;
import io.kagami.sim.source.SourceLog;
import java.util.List;
import org.apache.kafka.common.protocol.Errors;

/** The setup and the checks that the scenarios of stops and crashes share. */
final class Stops {
    private Stops() {}

    /** Mirrors t0 with two partitions and t1 with one, and returns the source's log of t1. */
    static SourceLog mirrored(MirrorWorld world) {
        createTopics(world);
        world.startMirror();
        world.awaitEqual();
        return world.source.log("t1", 0);
    }

    static void createTopics(MirrorWorld world) {
        world.source.create("t0", 2);
        world.source.create("t1", 1);
        logs(world).forEach(log -> world.source.produce(log, 3));
    }

    static List<SourceLog> logs(MirrorWorld world) {
        return world.source.topics.values().stream()
                .flatMap(topic -> topic.partitions.stream())
                .toList();
    }

    /** Whether all partitions of all the source's topics are in that state. */
    static boolean all(MirrorWorld world, Phase phase) {
        return world.source.topics.keySet().stream()
                .allMatch(topic -> world.topic(topic) != null
                        && world.states(topic).stream().allMatch(state -> state != null && state.phase() == phase));
    }

    /** Fails every partition permanently, with a leader epoch that only a recover command accepts. */
    static void failAll(MirrorWorld world) {
        raiseEpochs(world, 1_000_000);
        world.await("the failures", () -> all(world, Phase.FAILED));
    }

    static void raiseEpochs(MirrorWorld world, int epochs) {
        for (SourceLog log : logs(world)) {
            log.lead(log.leader, epochs);
            world.source.produce(log);
        }
    }

    /** Makes each stored state last long enough to be seen. */
    static void slowDown(MirrorWorld world) {
        world.world.node(1).data().slow(100);
    }

    static TopicResult result(MirrorResponse response, String topic) {
        return response.topics().stream()
                .filter(each -> each.topic().equals(topic))
                .findAny()
                .orElseThrow();
    }

    /** Asserts that the topic's state has made the command fail, and returns the reason. */
    static String refusal(MirrorResponse response, String topic) {
        return failure(result(response, topic), MirrorError.INVALID_CLUSTER_MIRROR_STATE.code());
    }

    /** Asserts that a start of t0 was refused, and returns the reason. */
    static String startRefusal(MirrorResponse response) {
        return failure(result(response, "t0"), Errors.INVALID_REQUEST.code());
    }

    private static String failure(TopicResult result, short errorCode) {
        assertThat(result.errorCode()).as("%s", result).isEqualTo(errorCode);
        return result.errorMessage();
    }

    static List<Receipt> receipts(MirrorWorld world, String topic) {
        return world.operator.receipts().stream()
                .filter(each -> each.topic().equals(topic))
                .toList();
    }

    /** The topic's only receipt. */
    static Receipt receipt(MirrorWorld world, String topic) {
        List<Receipt> receipts = receipts(world, topic);
        assertThat(receipts).hasSize(1);
        return receipts.get(0);
    }

    static void assertStopped(MirrorWorld world, String... topics) {
        assertStopped(world, 1, topics);
    }

    /** The logs, the stored positions and the last receipt agree. The auditor has checked the markers at the release. */
    static void assertStopped(MirrorWorld world, int stops, String... topics) {
        for (String topic : topics) {
            List<Receipt> receipts = receipts(world, topic);
            assertThat(receipts)
                    .extracting(Receipt::stopId)
                    .hasSize(stops)
                    .doesNotHaveDuplicates()
                    .isSorted();
            assertThat(receipts.get(stops - 1).partitions())
                    .hasSize(world.topic(topic).partitions())
                    .allSatisfy(row -> assertPartition(world, world.topic(topic), row));
        }
    }

    private static void assertPartition(MirrorWorld world, TopicImage topic, Receipt.PartitionReceipt row) {
        ReplicaLog log = world.log(topic.name(), row.partition());
        LastPosition position = world.auditor.stores().position(topic.id(), row.partition());
        assertThat(world.state(topic.name(), row.partition()).phase()).isEqualTo(Phase.STOPPED);
        assertThat(world.writable(topic.name(), row.partition())).isTrue();
        assertThat(position.stopId()).isEqualTo(topic.desiredIndex());
        assertThat(log.batches().headMap(position.endOffset()).values())
                .allMatch(batch ->
                        batch.epoch() < topic.partition(row.partition()).leaderEpoch());
        assertThat(row.lastMirroredOffset()).isEqualTo(position.endOffset());
        assertThat(row.lastMirroredEpoch()).isEqualTo(position.epoch());
        long resetOffset = position.endOffset() + row.aborted().size();
        assertThat(row.endOffset())
                .isEqualTo(log.end())
                .isEqualTo(
                        row.offsetGap() == null
                                ? resetOffset + 1
                                : row.offsetGap().endOffset());
        assertThat(log.batches().subMap(position.endOffset(), resetOffset).values())
                .extracting(batch -> batch.header().producerId())
                .isEqualTo(row.aborted().stream()
                        .map(Receipt.AbortedTransaction::producerId)
                        .toList());
        if (row.sourceEndOffset() >= 0) {
            assertThat(row.recordsBehind()).isEqualTo(Math.max(0, row.sourceEndOffset() - position.endOffset()));
            assertThat(row.sourceEndAgeMs()).isNotNegative();
        } else {
            assertThat(row.recordsBehind()).isEqualTo(-1);
            assertThat(row.remark()).isNotNull();
        }
    }
}
