package io.kagami.broker.network.check;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.kagami.broker.network.check.NodeCheck.Response;
import io.kagami.broker.network.check.NodeReports.Report;
import io.kagami.broker.node.HeapPlan;
import io.kagami.broker.node.PartitionHeap;
import io.kagami.broker.node.ShardSize;
import io.kagami.mirror.ports.LocalCluster.Refused;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.security.cert.CertificateExpiredException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class NodeCheckTest {
    private static Response load(int node, long used, long needed, long limit, Map<Integer, Long> takeover) {
        return new Response(node, new Report(List.of(), new CoordinatorLoad(used, needed, limit, takeover)));
    }

    private static List<MirrorFinding> merge(Response... responses) {
        return NodeCheck.merge(List.of(responses), "selected"::equals);
    }

    @Test
    void coordinatorStateWarnsWithItsMembersAndFailsNearTheLimit() {
        assertThat(merge(load(1, 200, 700, 1_000, Map.of()))).isEmpty();
        assertThat(merge(load(1, 200, 701, 1_000, Map.of()), load(2, 900, 900, 1_000, Map.of())))
                .extracting(MirrorFinding::severity, found -> found.notice().code())
                .containsExactly(
                        tuple(Severity.WARNING, "COORDINATOR_NEAR_LIMIT"), tuple(Severity.ERROR, "COORDINATOR_FULL"));
    }

    @Test
    void aBrokerNeedsRoomForTheLargestTakeoverButNotForTwo() {
        assertThat(merge(
                        load(1, 400, 400, 1_000, Map.of(2, 300L, 3, 100L)),
                        load(2, 400, 400, 1_000, Map.of(1, 200L, 3, 200L)),
                        load(3, 200, 200, 500, Map.of(2, 200L))))
                .extracting(found -> found.notice().values())
                .containsExactly(Map.of("node", "3", "lostNode", "2", "needed", "400", "limit", "500"));
    }

    @Test
    void aNodeOfAnEarlierReleaseIsAWarningAndHidesNoOtherFinding() {
        Report refused = NodeCheck.unchecked(new Refused(Errors.UNSUPPORTED_VERSION.code(), "different releases"));

        assertThat(merge(new Response(1, refused), load(2, 9, 9, 10, Map.of(1, 9L))))
                .extracting(MirrorFinding::severity, MirrorFinding::kind)
                .containsExactly(tuple(Severity.WARNING, "NODE"), tuple(Severity.ERROR, "CAPACITY"));
    }

    @Test
    void aRejectedCertificateIsAnErrorAndThoseOfOtherMirrorsAreLeftOut() {
        NodeFinding rejected = NodeCheck.unchecked(new IOException(new CertificateExpiredException()))
                .findings()
                .get(0);
        Report report = new Report(
                List.of(rejected, rejected.with(NodeFinding.MIRROR, "m"), rejected.with(NodeFinding.MIRROR, "other")),
                null);

        assertThat(NodeCheck.findings(List.of(new Response(1, report)), null, "m", topic -> true))
                .extracting(
                        MirrorFinding::severity,
                        found -> found.notice().values().get(NodeFinding.MIRROR))
                .containsExactly(tuple(Severity.ERROR, null), tuple(Severity.ERROR, "m"));
    }

    @Test
    void otherTopicsAreLeftOutAndManyWarningsHideNoError() {
        Notice notice = StatusCode.UNDER_REPLICATED.of();
        List<NodeFinding> found = new ArrayList<>();
        for (int partition = 0; partition < NodeCheck.LISTED_MAX + 5; partition++) {
            found.add(new NodeFinding(Severity.ERROR, "KIND", "other", partition, notice));
            found.add(new NodeFinding(Severity.WARNING, "KIND", "selected", partition, notice));
        }
        found.add(new NodeFinding(Severity.ERROR, "KIND", "selected", 99, notice));

        assertThat(merge(new Response(2, new Report(found, null))))
                .hasSize(NodeCheck.LISTED_MAX + 2)
                .extracting(MirrorFinding::notice)
                .endsWith(
                        notice.with(Notice.NODE, 2).with(Notice.SUBJECTS, "selected-99"),
                        StatusCode.FINDINGS_OMITTED.of("count", 5));
    }

    @Test
    void aShardThatIsNotLoadedDoesNotCountAsEmpty() {
        Map<TopicPartition, ShardSize> shards = Map.of(
                new TopicPartition("offsets", 0),
                new ShardSize(0, 0, 0, 100),
                new TopicPartition("offsets", 1),
                ShardSize.UNKNOWN);

        assertThat(NodeCapacity.notLoaded(shards).map(NodeFinding::notice))
                .contains(StatusCode.SHARDS_NOT_LOADED.of().with(Notice.SUBJECTS, "offsets-1"));
    }

    @ParameterizedTest
    @EnumSource
    void everyResourceWarnsBeforeItsLimit(Usage.Resource resource) {
        assertThat(new Usage(resource, 79, 100).finding()).isEmpty();
        assertThat(new Usage(resource, 80, 100).finding().orElseThrow().notice().values())
                .isEqualTo(Map.of("used", "80", "limit", "100"));
    }

    @ParameterizedTest
    @CsvSource({
        "0, 23000, 23000, 0, ''",
        "0, 24000, 24000, 0, LOG_HEAP_NEAR_LIMIT",
        "0, 8500, 8500, 8500, ''",
        "0, 9000, 9000, 9000, LOG_HEAP_NEAR_LIMIT",
        "0, 100, 84000, 0, ''",
        "0, 100, 90000, 0, SEGMENTS_NEAR_LIMIT",
        "0, 8500, 40000, 8500, SEGMENTS_NEAR_LIMIT",
        "700, 1, 1, 0, HEAP_OVERCOMMITTED"
    })
    void logsAreMeasuredAgainstTheHeapPlan(
            long coordinatorMib, long replicas, long segments, long mirrored, String codes) {
        HeapPlan plan = HeapPlan.of(1 << 30, coordinatorMib << 20, HeapPlan.AUTOMATIC);
        PartitionHeap partitions =
                PartitionHeap.of(replicas, replicas).plus(PartitionHeap.mirroringBytes(mirrored, mirrored));

        assertThat(NodeCapacity.ofLogs(plan, partitions, segments).stream()
                        .flatMap(usage -> usage.finding().stream())
                        .map(found -> found.notice().code())
                        .collect(Collectors.joining(" ")))
                .isEqualTo(codes);
    }
}
