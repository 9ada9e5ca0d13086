package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.ports.InternalRecords.OFFSETS_TOPIC;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Desired;
import io.kagami.mirror.core.Permit;
import io.kagami.mirror.core.cut.PartitionCut;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.cut.coordinator.core.ProvenCut;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.protocol.status.StatusCode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A cut at offset 5 is stored. The source hides its internal topics, so no session can start. */
class CutKeeperTest {
    private static final TopicRole STOPPED =
            new TopicRole.Writable(new TopicRole.Stop("m", false, false, false, Set.of(Permit.CONSISTENT)), null);

    private final KeeperFixture node = new KeeperFixture();
    private final MirrorFixture fixture = node.fixture;
    private final StoredCut stored = node.stored;
    private final CutKeeper keeper = node.keeper;

    @BeforeEach
    void start() {
        fixture.client.putTopic(OFFSETS_TOPIC, Uuid.ZERO_UUID, 0, Errors.TOPIC_AUTHORIZATION_FAILED);
        storeCut(5);
    }

    private void storeCut(long endOffset) {
        List<PartitionCut> partitions = List.of(new PartitionCut(0, endOffset, endOffset, List.of(), List.of(), null));
        Map<String, List<PartitionCut>> topics =
                fixture.topics.keySet().stream().collect(Collectors.toMap(name -> name, name -> partitions));
        CutScope scope = new CutScope(
                fixture.topics.values().stream().map(CutScope.Topic::of).toList(),
                NewTopics.NONE,
                List.of(),
                List.of());
        assertThat(fixture.result(stored.replace(
                        new ProvenCut(0, 0, false, topics, List.of(), Map.of(), Set.of(), null),
                        scope,
                        "",
                        true,
                        () -> true)))
                .isTrue();
    }

    @ParameterizedTest
    @CsvSource({"0, false", "1, true"})
    void aRepairDeletesTheCutOnlyIfThatIncludesRecordsOfTheLog(long endOffset, boolean deleted) {
        storeCut(endOffset);
        assertThat(fixture.error(keeper.beforeRepair(PARTITION))).isEqualTo(Errors.NONE);
        assertThat(stored.isEmpty()).isEqualTo(deleted);
    }

    @ParameterizedTest
    @CsvSource({"5, false", "4, true"})
    void paddingDeletesTheCutOnlyIfThatIncludesItsOffset(long offset, boolean deleted) {
        assertThat(fixture.error(keeper.beforePadding(PARTITION, offset))).isEqualTo(Errors.NONE);
        assertThat(stored.isEmpty()).isEqualTo(deleted);
    }

    @Test
    void nothingChangesTheCutWhileAFailoverUsesIt() {
        node.inUse = () -> true;
        assertThat(fixture.error(keeper.beforeRepair(PARTITION))).isEqualTo(Errors.OPERATION_NOT_ATTEMPTED);
        assertThat(fixture.error(keeper.forget(fixture.topics.get("t")))).isEqualTo(Errors.OPERATION_NOT_ATTEMPTED);
        assertThat(stored.topics()).containsOnlyKeys("t");
        node.inUse = () -> false;
        assertThat(fixture.error(keeper.forget(fixture.topics.get("t")))).isEqualTo(Errors.NONE);
        assertThat(stored.isEmpty()).isTrue();
    }

    @Test
    void aTopicOutsideTheCutCanBeMirroredAgainDuringAFailover() {
        node.inUse = () -> true;
        assertThat(fixture.error(keeper.forget(new LocalTopic("other", TOPIC_ID, 1, STOPPED, TOPIC_ID, 1, -1, 0))))
                .isEqualTo(Errors.NONE);
        assertThat(stored.topics()).containsOnlyKeys("t");
    }

    @Test
    void aDisabledCutIsDeletedOnlyOnceNoFailoverUsesIt() {
        fixture.configure("failover.consistent", "false");
        // The failover begins between the round's check and the deletion.
        AtomicInteger checks = new AtomicInteger();
        node.inUse = () -> checks.incrementAndGet() > 1;
        node.run(2_000);
        assertThat(stored.topics()).containsOnlyKeys("t");
        node.inUse = () -> false;
        fixture.loop.run(2_000);
        assertThat(stored.isEmpty()).isTrue();
        assertThat(fixture.loop.isIdle()).isTrue();
    }

    @Test
    void noSessionOutlastsAFailoverOfSomeTopics() {
        KeeperFixture running = new KeeperFixture();
        running.settle();
        assertThat(running.sessions).hasSize(1);
        running.keeper.freeze();
        running.settle();
        assertThat(running.sessions).hasSize(2);
        assertThat(running.hasDeletedCut()).isFalse();
    }

    @Test
    void aForwardedTopicEndsTheCut() {
        node.run(1_000);
        assertThat(stored.isEmpty()).isFalse();
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        node.run(10_000);
        assertThat(stored.isEmpty()).isTrue();
        node.assertObstacle(StatusCode.CUT_FORWARDED);
    }

    @Test
    void theObstacleIsTheLatestCauseAndTheStoredCutOutlastsIt() {
        node.run(1_000);
        node.assertObstacle(StatusCode.CUT_DENIED);
        assertThat(keeper.isGone("t")).isFalse();
        assertThat(stored.topics()).containsOnlyKeys("t");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aUsedCutStaysOnlyForTheTopicsThatTheFailoverHasLeft(boolean divided) {
        if (divided) {
            fixture.addTopic("u", 1);
            storeCut(5);
        }
        fixture.setRole(STOPPED);
        assertThat(fixture.run(stored.update(header -> header.applied("")))).isCompleted();
        node.run(0);
        assertThat(stored.header().map(CutRows.Header::isUsed))
                .isEqualTo(divided ? Optional.of(false) : Optional.empty());
    }

    @Test
    void aCutThatHasNotAdvancedForTheStallTimeIsDeleted() {
        fixture.configure("failover.consistent.stall.ms", "60000");
        node.run(59_000);
        assertThat(stored.isEmpty()).isFalse();
        node.run(20_000);
        assertThat(stored.isEmpty()).isTrue();
    }

    @Test
    void aSourceThatMirrorsTheTopicItselfEndsTheCut() {
        fixture.client.mirrorFrom("origin", Desired.STOPPED);
        node.run(20_000);
        assertThat(stored.isEmpty()).isFalse();
        fixture.client.mirrorFrom("origin", Desired.MIRRORING);
        node.run(20_000);
        assertThat(stored.isEmpty()).isTrue();
        node.assertObstacle(StatusCode.CUT_SOURCE_IS_MIRROR);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTopicThatWasCreatedAfterTheCutLeavesItOnlyAfterAStop(boolean stopped) {
        CutScope scope = new CutScope(
                List.of(CutScope.Topic.of(fixture.topics.get("t"))),
                new NewTopics(List.of(".*"), List.of(), List.of()),
                List.of(),
                List.of());
        ProvenCut cut = new ProvenCut(
                0, 0, false, Map.of("t", List.of(PartitionCut.EMPTY)), List.of(), Map.of(), Set.of(), null);
        assertThat(fixture.result(stored.replace(cut, scope, "", true, () -> true)))
                .isTrue();
        LocalTopic topic = new LocalTopic("new", TOPIC_ID, 1, stopped ? STOPPED : MIRRORED, TOPIC_ID, 1, -1, 0);
        assertThat(fixture.error(keeper.forget(topic))).isEqualTo(Errors.NONE);
        assertThat(stored.isNew(topic)).isEqualTo(!stopped);
    }
}
