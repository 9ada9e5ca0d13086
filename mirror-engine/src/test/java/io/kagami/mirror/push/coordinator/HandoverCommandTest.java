package io.kagami.mirror.push.coordinator;

import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.acls.AclTexts;
import io.kagami.mirror.core.push.Push.Stage;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.ports.LocalAcls;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What refuses a handover while the topic is still writable. */
class HandoverCommandTest {
    private final PushFixture fixture = new PushFixture();

    /** The stage to which the command has first taken the topic, or its refusal. */
    private String handOver(Operation operation) {
        fixture.node.pushes.put(
                "retained", any -> port(RetainedRecords.class, "retain", id -> completedFuture(List.of(0))));
        new HandoverCommand(fixture.peers, fixture.stages, operation).run();
        fixture.node.loop.run(1_000);
        return fixture.changes.isEmpty()
                ? TestOperations.results(operation)
                        .getFirst()
                        .causes()
                        .getFirst()
                        .code()
                : fixture.changes.getFirst().name();
    }

    private static OperationRequest request(Flag option) {
        return PushFixture.request(
                MirrorOperation.Kind.HANDOVER, Stream.ofNullable(option).toArray(Flag[]::new));
    }

    private String handOver(Flag option) {
        return handOver(TestOperations.begin(fixture.node.loop, request(option)));
    }

    /** This cluster has these ACLs, and the target has no authorizer. */
    private void authorize(String acls) {
        fixture.node.cluster.put(
                "acls",
                any -> port(
                        LocalAcls.class,
                        Map.of("hasAuthorizer", none -> true, "snapshot", none -> AclTexts.destination(acls, false))));
    }

    private void raise(String condition) {
        switch (condition) {
            case "failed" -> fixture.progress = fixture.progress.failed(StatusCode.PUSH_TARGET_REPLACED.of());
            case "excluded" -> fixture.node.configure("topics.exclude", "t");
            case "new partition" -> fixture.node.client.endOffsets.put(1, 0L);
            case "shorter retention" -> fixture.node.overrides.put("retention.ms", "1000");
            case "denied reader" -> authorize("-a:READ:t@manual");
            case "denied writer" -> authorize("-a:WRITE:t@manual");
            case "missed tombstones" -> {
                fixture.node.setRole(new TopicRole.Relayed(
                        new TopicRole.Mirrored("other", false, TopicRole.Refill.NONE, TopicRole.Trigger.NONE, Set.of()),
                        PushFixture.pushed()));
                fixture.node.makeBuffer();
                fixture.report(0, 120, 0, false, StatusCode.PUSH_COMPACTION_GAP.of());
            }
            default -> assertThat(condition).isEqualTo("none");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "none,              ,              CLOSED",
        "none,              DRY_RUN,       HANDOVER_LAG",
        "failed,            FORCE,         PUSH_TARGET_REPLACED",
        "excluded,          FORCE,         EXCLUDED_BY_RULE",
        "new partition,     FORCE,         PUSH_MORE_PARTITIONS",
        "shorter retention, FORCE,         HANDOVER_SHORTENS_RETENTION",
        "shorter retention, ACCEPT_CONFIG, CLOSED",
        "denied reader,     ,              PUSH_TARGET_OPEN",
        "denied reader,     FORCE,         CLOSED",
        "denied writer,     ,              CLOSED",
        "missed tombstones, ,              PUSH_COMPACTION_GAP",
        "missed tombstones, FORCE,         CLOSED"
    })
    void eachRefusalYieldsOnlyToItsOwnOption(String condition, Permit option, String expected) {
        raise(condition);

        assertThat(handOver(option)).isEqualTo(expected);
        assertThat(fixture.configs).isEqualTo(fixture.original);
    }

    @ParameterizedTest
    @CsvSource({
        "none,              180000, CLOSED",
        "none,              180001, OPERATION_EXPIRED",
        "denied reader,     0,      PUSH_TARGET_OPEN",
        "missed tombstones, 0,      PUSH_COMPACTION_GAP"
    })
    void aSuccessorChecksATopicThatIsNotClosedYet(String condition, long ageMs, String expected) {
        raise(condition);

        assertThat(handOver(TestOperations.resume(fixture.node.loop, request(null), ageMs, 7)))
                .isEqualTo(expected);
    }

    @Test
    void aSuccessorContinuesWithAClosedTopic() {
        raise("denied reader");
        fixture.stage = Stage.RESTORING;
        Operation operation = TestOperations.resume(fixture.node.loop, request(null), 0, 6);
        new HandoverCommand(fixture.peers, fixture.stages, operation).run();
        fixture.node.loop.run(3_000);

        assertThat(fixture.changes).containsExactly(Stage.HANDED_OVER);
    }

    @Test
    void oneRefusedTopicKeepsTheOthersHere() {
        fixture.node.pushes.put(
                "find", arguments -> Optional.of(fixture.topic()).filter(topic -> arguments[0].equals("t")));
        OperationRequest both = OperationRequest.resolved(
                "id", MirrorOperation.Kind.HANDOVER, List.of("t", "u"), List.of(), Set.of(), 60_000);

        assertThat(handOver(TestOperations.begin(fixture.node.loop, both))).isEqualTo("HANDOVER_CANCELLED");
    }

    @ParameterizedTest
    @CsvSource({"true, ", "false, PUSH_TARGET_OPEN"})
    void aPushCreatesNoTopicOnATargetWithoutAnAuthorizer(boolean exists, String refusal) {
        authorize("+a:READ:t@manual");
        if (!exists) {
            fixture.node.client.endOffsets.clear();
        }

        assertThat(fixture.failure(() -> new TargetAccess(fixture.peers, List.of("t")).requireProtection("t")))
                .isEqualTo(refusal);
    }
}
