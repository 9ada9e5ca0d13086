package io.kagami.broker.metadata.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.TopicRequest;
import io.kagami.protocol.MirrorError;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.TopicResult;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.MirrorOperation.Kind;
import io.kagami.protocol.status.MirrorOperation.State;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OperationTableTest {
    private ClusterState state = ClusterState.EMPTY;

    @BeforeEach
    void createMirror() {
        Registration node = new Registration(1, Uuid.ONE_UUID, true, Map.of(), null, 1, false, Registration.VERSION);
        state = ClusterState.of(
                1,
                "c",
                List.of(),
                List.of(new MirrorSpec("m", null, Map.of())),
                Map.of(),
                Map.of(),
                Map.of(),
                SecurityState.EMPTY,
                Brokers.NONE.register(node, 1),
                0,
                0,
                Map.of(),
                Incidents.NONE,
                OperationTable.EMPTY);
    }

    private short apply(ClusterRecord record) {
        ClusterState.Applied applied = state.apply(
                state.index() + 1, ClusterRecordCodec.decode(ByteBuffer.wrap(ClusterRecordCodec.encode(record))));
        state = applied.state();
        return applied.refusal().map(Refusal::errorCode).orElse((short) 0);
    }

    private short store(StoredOperation operation) {
        return apply(new MirrorRecord.OperationStored("m", state.coordinatorTerm("m"), operation));
    }

    @Test
    void aFailoverKeepsItsOffsetGap() {
        TopicRequest selection = new TopicRequest(List.of("t"), List.of(), Set.of(Permit.OFFSET_GAP));
        ClusterRecord record = new MirrorRecord.OperationStored(
                "m",
                3,
                new StoredOperation(
                        new MirrorOperation("a", Kind.STOP, 7, State.CHECKING, 0, 0, 0, null, null),
                        OperationRequest.stop("a", selection, 0).withOffsetGap(1L << 33),
                        0));
        assertThat(ClusterRecordCodec.decode(ByteBuffer.wrap(ClusterRecordCodec.encode(record))))
                .isEqualTo(record);
    }

    static StoredOperation running(String id, String topic) {
        TopicRequest selection = new TopicRequest(List.of(topic), List.of("x"), Set.of(Permit.DRAIN));
        return new StoredOperation(
                new MirrorOperation(id, Kind.DRAIN, 7, State.CHECKING, 0, 0, 0, null, null),
                OperationRequest.stop(id, selection, 9),
                0);
    }

    private static StoredOperation ended(String id, List<TopicResult> topics) {
        return StoredOperation.ended(
                new MirrorOperation(
                        id,
                        Kind.DRAIN,
                        7,
                        State.FAILED,
                        1,
                        2,
                        0,
                        new MirrorResponse((short) 0, null, topics, List.of("w"), id),
                        null),
                topic -> true);
    }

    @Test
    void theFirstRequestAndResultAreFinalAndSurviveASnapshot() {
        StoredOperation request = running("a", "t");
        StoredOperation result = ended(
                "b",
                List.of(TopicResult.of(
                        "t", Errors.REQUEST_TIMED_OUT, StatusCode.NOT_DRAINED.of("seconds", 30, "reason", "lag"))));
        List.of(request, running("a", "u"), result, running("b", "t"), ended("b", List.of()))
                .forEach(this::store);
        assertThat(ClusterSnapshot.decode(ClusterSnapshot.encode(state))
                        .operations()
                        .of("m"))
                .containsExactly(
                        new StoredOperation(request.status(), request.request(), 2),
                        new StoredOperation(result.status(), null, 4));
    }

    @Test
    void anotherTermIsFenced() {
        assertThat(apply(new MirrorRecord.OperationStored("m", state.coordinatorTerm("m") - 1, running("a", "t"))))
                .isEqualTo(Errors.NOT_COORDINATOR.code());
    }

    @Test
    void operationsAreDeletedWithTheirMirror() {
        store(running("a", "t"));
        assertThat(apply(new MirrorRecord.MirrorDeleted("m"))).isEqualTo(MirrorError.CLUSTER_MIRROR_NOT_EMPTY.code());
        store(ended("a", List.of()));
        apply(new MirrorRecord.MirrorDeleted("m"));
        assertThat(store(ended("a", List.of()))).isEqualTo(MirrorError.UNKNOWN_CLUSTER_MIRROR.code());
        assertThat(state.operations()).isEqualTo(OperationTable.EMPTY);
    }

    @Test
    void theTableIsBoundedButNeverDropsARunningOperation() {
        store(running("large", "t".repeat(OperationTable.RUNNING_BYTES_MAX)));
        assertThat(store(running("a", "t"))).isEqualTo(Errors.THROTTLING_QUOTA_EXCEEDED.code());
        IntStream.rangeClosed(0, OperationTable.ENDED_MAX).forEach(i -> store(ended("e" + i, List.of())));
        assertThat(state.operations().of("m"))
                .extracting(each -> each.status().id())
                .hasSize(OperationTable.ENDED_MAX + 1)
                .startsWith("large", "e1");
    }

    @Test
    void aLargeResultKeepsAllTopicsAndAHugeOneItsFailure() {
        List<TopicResult> topics = IntStream.range(0, 100_000)
                .mapToObj(i -> new TopicResult("t" + i, (short) (i / 99_999), "its lag was 0"))
                .toList();
        MirrorResponse large = ended("a", topics.subList(0, 10_000)).status().result();
        assertThat(large.topics()).hasSize(10_000).endsWith(new TopicResult("t9999", (short) 0, null));
        assertThat(large.warnings()).hasSize(2);
        assertThat(ended("a", topics).status().result().topics())
                .hasSizeLessThan(50_000)
                .startsWith(topics.get(99_999));
    }
}
