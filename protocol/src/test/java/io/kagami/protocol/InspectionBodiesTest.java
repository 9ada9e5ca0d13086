package io.kagami.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import io.kagami.protocol.MirrorMessages.VerifyRange;
import io.kagami.protocol.MirrorMessages.VerifyMirrorTopicsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsResponse;
import io.kagami.protocol.MirrorMessages.VerifyMirrorRecordsRequest;
import org.junit.jupiter.api.Test;
import java.util.stream.Stream;
import io.kagami.protocol.MirrorMessages.ReplicaFinding;
import io.kagami.protocol.MirrorMessages.PlannedTopic;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorResponse;
import io.kagami.protocol.MirrorMessages.PlanClusterMirrorRequest;
import org.junit.jupiter.params.ParameterizedTest;
import io.kagami.protocol.MirrorMessages.MirrorTopicsRequest;
import io.kagami.protocol.MirrorMessages.MirrorFinding;
import org.junit.jupiter.params.provider.MethodSource;
import java.util.Map;
import java.util.List;
import io.kagami.protocol.MirrorMessages.CheckClusterMirrorResponse;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import java.nio.ByteBuffer;
import org.junit.jupiter.params.provider.Arguments;
import io.kagami.protocol.MirrorMessages.Severity;
import io.kagami.protocol.MirrorMessages.Body;

class InspectionBodiesTest {
    private static final List<MirrorFinding> FINDINGS = List.of(new MirrorFinding(Severity.ERROR, "LAG", null, "late"), new MirrorFinding(Severity.WARNING, "CONFIG", "t", "differs"));
    private static final PlanClusterMirrorRequest PLAN = new PlanClusterMirrorRequest(
            new MirrorTopicsRequest("m", List.of("a"), List.of("b"), List.of("recopy")), Map.of("ssl.key.password", "hunter2"));

    static Stream<Arguments> bodies() {
        return Stream.of(
                Arguments.of(PrivateApi.PLAN_CLUSTER_MIRROR, true, PLAN),
                Arguments.of(PrivateApi.PLAN_CLUSTER_MIRROR, false, new PlanClusterMirrorResponse((short) 1, "e", "id", 2, 3, "latest", List.of(new PlannedTopic("t", "CREATE", 4, 5, "rule")), FINDINGS)),
                Arguments.of(PrivateApi.CHECK_CLUSTER_MIRROR, false, new CheckClusterMirrorResponse((short) 1, null, 2, 3, 4, FINDINGS)),
                Arguments.of(PrivateApi.VERIFY_MIRROR_TOPICS, false, new VerifyMirrorTopicsResponse((short) 0, null, List.of(new VerifyRange("t", 1, 2, 3, 4, 5, 6)), FINDINGS)),
                Arguments.of(PrivateApi.VERIFY_MIRROR_RECORDS, true, new VerifyMirrorRecordsRequest("m", "t", 1, 2, 3, 4, List.of(5))),
                Arguments.of(PrivateApi.VERIFY_MIRROR_RECORDS, false, new VerifyMirrorRecordsResponse((short) 0, null, 1, 2, 3, 4, 5, 6, List.of(new ReplicaFinding(7, true, 8, "corrupt")))));
    }

    @ParameterizedTest
    @MethodSource("bodies")
    void aBodyIsReadAsItWasWritten(PrivateApi api, boolean request, Body body) {
        ByteBufferAccessor bytes = new ByteBufferAccessor(ByteBuffer.wrap(PrivateBodies.encode(body)));

        assertThat(PrivateBodies.decode(api, request, bytes)).isEqualTo(body);
        assertThat(bytes.remaining()).isZero();
    }

    @Test
    void aPrintedPlanHasNoConfigValues() {
        assertThat(PLAN.toString()).contains("ssl.key.password").doesNotContain("hunter2");
    }
}
