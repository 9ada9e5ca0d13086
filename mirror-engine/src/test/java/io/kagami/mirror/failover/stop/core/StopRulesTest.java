package io.kagami.mirror.failover.stop.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.Origin;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalPartitions.Position;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class StopRulesTest {
    private static final Position EMPTY = new Position(0, 0, 0, 0, 0, 0);
    private static final Position FILLED = new Position(0, 10, 10, 0, 0, 0);
    private static final PartitionState STARTING = state(Phase.LOG_ALIGNMENT, Origin.START, null);
    private static final PartitionState REALIGNING = state(Phase.LOG_ALIGNMENT, null, null);
    private static final PartitionState MIRRORING = state(Phase.MIRRORING, null, null);
    private static final PartitionStatus UNKNOWN = PartitionStatus.unknown(Statuses.id("t"), "no leader");

    private static PartitionState state(Phase phase, Origin origin, Notice error) {
        return new PartitionState(phase, 1, origin, 0, error);
    }

    private static PartitionStatus part(PartitionState state, Position log) {
        return Statuses.of("t", state, log, -1, -1, null);
    }

    private static LocalTopic topic(Refill refill, Trigger trigger) {
        return new LocalTopic(
                "t",
                Uuid.ONE_UUID,
                1,
                new TopicRole.Mirrored("m", false, refill, trigger, Set.of()),
                Uuid.ONE_UUID,
                7,
                0,
                0);
    }

    private static Optional<Notice> reason(Refill refill, PartitionStatus part, long handedOver) {
        return StopRules.forceReason(topic(refill, Trigger.NONE), List.of(part), id -> handedOver);
    }

    private static Optional<Notice> reason(PartitionState state, Position log) {
        return reason(Refill.NONE, part(state, log), -1);
    }

    @Test
    void aNewLogNeedsForceUnlessItIsKnownToBeEmpty() {
        assertThat(reason(null, EMPTY)).isEmpty();
        assertThat(reason(STARTING, EMPTY)).isEmpty();
        assertThat(reason(null, FILLED)).contains(StatusCode.STOP_OF_UNALIGNED.of("partitions", "0 (NONE)"));
        assertThat(reason(STARTING, FILLED)).isPresent();
        assertThat(reason(STARTING, null)).isPresent();
        assertThat(reason(REALIGNING, EMPTY)).isPresent();
        assertThat(reason(MIRRORING, FILLED)).isEmpty();
        assertThat(reason(Refill.NONE, UNKNOWN, -1))
                .contains(StatusCode.STOP_OF_UNKNOWN.of("partitions", "0 (no leader)"));
    }

    @Test
    void aDeletedTopicHasNothingToAlignWith() {
        assertThat(reason(state(Phase.FAILED, Origin.ALIGNMENT, StatusCode.TOPIC_DELETED.of()), FILLED))
                .isEmpty();
        assertThat(reason(state(Phase.FAILED, Origin.ALIGNMENT, StatusCode.LOG_OFFLINE.of()), FILLED))
                .isPresent();
    }

    @Test
    void aRefillNeedsForceUntilItHasCaughtUp() {
        PartitionStatus caughtUp = Statuses.mirroring("t", 10, 0, -1);
        assertThat(reason(Refill.RECOPY, part(MIRRORING, FILLED), -1))
                .contains(StatusCode.STOP_OF_RECOPY.of("mirror", "m"));
        assertThat(reason(Refill.RECOPY, caughtUp, -1)).isEmpty();
        assertThat(reason(
                        Refill.RECOPY,
                        part(new PartitionState(Phase.MIRRORING, 1, null, true, false, 0, null, 0), FILLED),
                        -1))
                .isEmpty();
        assertThat(StopRules.forceReason(topic(Refill.RECOPY, Trigger.RECOVER), List.of(caughtUp), id -> -1))
                .isPresent();
        assertThat(reason(Refill.COPY_BACK, caughtUp, 10)).isEmpty();
        assertThat(reason(Refill.COPY_BACK, caughtUp, 11)).contains(StatusCode.STOP_OF_COPY_BACK.of());
        assertThat(reason(Refill.RESTORE, caughtUp, -1)).contains(StatusCode.RESTORE_PENDING.of());
    }

    @ParameterizedTest
    @EnumSource(names = {"FAILED", "LOG_ALIGNMENT"})
    void aRecopyThatHasYetToEmptyItsLogNeedsForce(Phase phase) {
        PartitionState state = state(phase, Origin.FAILURE, StatusCode.RECOPYING.of());

        assertThat(reason(Refill.RECOPY, Statuses.of("t", state, FILLED, 0, -1, null), -1))
                .contains(StatusCode.STOP_OF_RECOPY.of("mirror", "m"));
    }

    @Test
    void aLogThatWasNeverAlignedMayHaveLocalRecords() {
        assertThat(StopRules.hasOnlyMirroredRecords(List.of(part(REALIGNING, FILLED), part(null, EMPTY))))
                .isTrue();
        assertThat(StopRules.hasOnlyMirroredRecords(List.of(part(STARTING, FILLED))))
                .isFalse();
        assertThat(StopRules.hasOnlyMirroredRecords(List.of(part(null, FILLED))))
                .isFalse();
    }

    @Test
    void aFailoverWaitsForNewPartitionsAndLeadersButNotForAFailedDisk() {
        LocalTopic topic = topic(Refill.NONE, Trigger.NONE);
        assertThat(StopRules.isUndecided(topic, List.of())).isTrue();
        assertThat(List.of(UNKNOWN, part(STARTING, null)))
                .allMatch(part -> StopRules.isUndecided(topic, List.of(part)));
        assertThat(List.of(part(null, EMPTY), part(MIRRORING, null)))
                .noneMatch(part -> StopRules.isUndecided(topic, List.of(part)));
        assertThat(StopRules.obstacle(List.of(part(MIRRORING, null)))).isPresent();
        assertThat(StopRules.obstacle(List.of(UNKNOWN)).orElseThrow()).contains(UNKNOWN.note());
        assertThat(StopRules.obstacle(List.of(part(MIRRORING, FILLED)))).isEmpty();
    }

    @Test
    void thePartitionsThatHoldUpTheOthersAreNamedFirst() {
        PartitionState stopping = state(Phase.STOPPING, null, null);
        List<PartitionStatus> parts = List.of(
                part(state(Phase.STOPPED, null, null), FILLED),
                Statuses.of("a", stopping, FILLED, -1, -1, "others"),
                Statuses.of("b", stopping, new Position(0, 11, 10, 0, 0, 0), -1, -1, "disk"),
                Statuses.of("c", stopping, new Position(0, 10, 10, 1, 2, 3), -1, -1, "disk"),
                UNKNOWN);
        assertThat(parts).extracting(StopRules::stepsDone).containsExactly(4, 3, 2, 1, 0);
        assertThat(StopRules.waitingFor(parts.stream()))
                .contains(
                        StatusCode.STOP_PENDING.of().with("partitions", "t-0: no leader, c-0, b-0: disk, a-0: others"));
        assertThat(StopRules.waitingFor(parts.stream().limit(1))).isEmpty();
    }
}
