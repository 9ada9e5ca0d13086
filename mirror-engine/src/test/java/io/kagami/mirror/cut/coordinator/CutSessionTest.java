package io.kagami.mirror.cut.coordinator;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.ports.InternalRecords.OFFSETS_TOPIC;
import static io.kagami.mirror.ports.InternalRecords.TRANSACTIONS_TOPIC;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.cut.GroupOffsets;
import io.kagami.mirror.core.offsets.SyncedOffset;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.ports.InternalRecords.Step;
import io.kagami.mirror.ports.SyncedOffsets;
import io.kagami.protocol.status.StatusCode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What ends a session, and what only holds its cut back. */
class CutSessionTest {
    private final KeeperFixture node = new KeeperFixture();
    private final MirrorFixture fixture = node.fixture;
    private CutSession session;

    private StatusCode start() {
        session = node.newSession();
        return fixture.halt(session.start(null));
    }

    private void startAndProve() {
        assertThat(start()).isNull();
        assertThat(cutOffset()).contains(5L);
    }

    private CompletableFuture<Optional<Throwable>> round() {
        return session.round(true, (id, truncations) -> {});
    }

    private Optional<Long> cutOffset() {
        return node.prove(session).map(cut -> cut.topics().get("t").getFirst().endOffset());
    }

    private List<String> groups() {
        return node.prove(session).orElseThrow().offsets().stream()
                .filter(group -> !group.offsets().isEmpty())
                .map(GroupOffsets::group)
                .toList();
    }

    private void sync(String group) {
        fixture.result(node.syncs.storeOffsets(
                Map.of(new SyncedOffsets.Key(group, TOPIC_ID, 0), new SyncedOffset(3, SyncedOffset.State.SYNCED))));
    }

    @Test
    void itBeginsBelowAnOpenTransactionAndWaitsForItsEnd() {
        node.beginTransaction();
        assertThat(start()).isNull();
        assertThat(session.startOffset(KeeperFixture.LOG)).isEqualTo(5);
        assertThat(cutOffset()).isEmpty();
        node.appendMarker();
        node.logCommit(2, KeeperFixture.LOG);
        assertThat(cutOffset()).contains(7L);
    }

    @ParameterizedTest
    @CsvSource({
        OFFSETS_TOPIC + ", TOPIC_AUTHORIZATION_FAILED, CUT_DENIED",
        TRANSACTIONS_TOPIC + ", TOPIC_AUTHORIZATION_FAILED, CUT_DENIED",
        OFFSETS_TOPIC + ", OFFSET_OUT_OF_RANGE, CUT_RECORDS_MISSED",
        TRANSACTIONS_TOPIC + ", OFFSET_OUT_OF_RANGE, CUT_RECORDS_MISSED"
    })
    void anErrorThatNoRetryRemovesEndsARoundAndAStart(String topic, Errors error, StatusCode expected) {
        startAndProve();
        node.commitOffset("g", 3);
        node.fetchErrors.put(topic, error);
        assertThat(fixture.halt(round())).isEqualTo(expected);
        assertThat(start()).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void noCutPassesACommitThatTheTransactionLogHasNotServed(boolean outdatedHighWatermark) {
        startAndProve();
        node.beginTransaction();
        node.appendMarker();
        if (outdatedHighWatermark) {
            node.unserved.put(TRANSACTIONS_TOPIC, 2L);
        } else {
            node.logCommit(2, KeeperFixture.LOG);
            node.fetchErrors.put(TRANSACTIONS_TOPIC, Errors.NOT_LEADER_OR_FOLLOWER);
        }
        assertThat(fixture.result(round())).isPresent();
        assertThat(cutOffset().orElseThrow()).isLessThan(7);
        node.unserved.clear();
        node.fetchErrors.clear();
        if (outdatedHighWatermark) {
            node.logCommit(2, KeeperFixture.LOG);
        }
        assertThat(fixture.result(round())).isEmpty();
        assertThat(cutOffset()).contains(7L);
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, false"})
    void aBarrierMayLackOnlyALogThatTheCutDoesNotWaitFor(boolean paused, boolean unread) {
        node.mirror("u");
        fixture.setRole(new TopicRole.Mirrored("m", paused, Refill.NONE, Trigger.NONE, Set.of()));
        startAndProve();
        fixture.loop.run(10_000);
        node.listErrors.put("t", Errors.NOT_LEADER_OR_FOLLOWER);
        assertThat(fixture.result(round()).isPresent()).isEqualTo(unread);
    }

    @ParameterizedTest
    @CsvSource({"5, false, ", "4, false, CUT_LOG_TRUNCATED", "4, true, "})
    void aShorterLogEndsItUnlessItsTopicWasRecreated(long endOffset, boolean recreated, StatusCode expected) {
        startAndProve();
        node.endOffset = endOffset;
        fixture.client.putTopic("t", recreated ? new Uuid(7, 7) : TOPIC_ID, 1, Errors.NONE);
        assertThat(fixture.halt(round())).isEqualTo(expected);
        assertThat(session.members().isGone("t")).isEqualTo(recreated);
    }

    @ParameterizedTest
    @CsvSource({
        OFFSETS_TOPIC + ", synced group, true",
        OFFSETS_TOPIC + ", commit of offsets, true",
        OFFSETS_TOPIC + ", transactional record, false",
        TRANSACTIONS_TOPIC + ", commit of offsets, true",
        TRANSACTIONS_TOPIC + ", transactional record, true",
        TRANSACTIONS_TOPIC + ", plain offset, false"
    })
    void aMissingInternalTopicCountsAsEmptyUntilSomethingHasUsedIt(String missing, String use, boolean hidden) {
        fixture.client.topics.remove(missing);
        startAndProve();
        switch (use) {
            case "synced group" -> sync("g");
            case "commit of offsets" -> node.commitOffset("g", 3);
            case "plain offset" -> node.commitPlainOffset("g", 3);
            default -> node.beginTransaction();
        }
        assertThat(fixture.halt(round())).isEqualTo(hidden ? StatusCode.CUT_TOPIC_HIDDEN : null);
        assertThat(session.hiddenTopic()).isEqualTo(Optional.of(missing).filter(any -> hidden));
    }

    @Test
    void itDoesNotStartWithoutTheOffsetsOfASyncedGroup() {
        fixture.client.deniedGroups.add("g");
        assertThat(start()).isNull();
        sync("g");
        assertThat(start()).isEqualTo(StatusCode.CUT_GROUPS_DENIED);
    }

    @Test
    void aDeniedGroupEndsItByCommittingInATransaction() {
        startAndProve();
        fixture.client.deniedGroups.add("g");
        node.commitOffset("g", 3);
        assertThat(fixture.halt(round())).isEqualTo(StatusCode.CUT_GROUPS_DENIED);
    }

    @Test
    void thePlainCommitsOfADeniedGroupAreLeftOutForAMinute() {
        startAndProve();
        fixture.client.deniedGroups.add("secret");
        node.commitPlainOffset("secret", 3);
        node.commitPlainOffset("g", 3);
        assertThat(groups()).containsExactly("g");
        fixture.client.deniedGroups.clear();
        node.commitPlainOffset("secret", 4);
        assertThat(groups()).containsExactly("g");
        fixture.loop.run(60_000);
        fixture.result(round());
        node.commitPlainOffset("secret", 5);
        assertThat(groups()).containsExactlyInAnyOrder("g", "secret");
    }

    @ParameterizedTest
    @CsvSource({"0, ", "1, CUT_TOO_LARGE"})
    void itsWaitingCommitsMustFitIntoTheLimit(long excess, StatusCode expected) {
        startAndProve();
        node.copyLimit = 5;
        node.beginTransaction();
        node.appendMarker();
        node.logCommit(2, KeeperFixture.LOG);
        fixture.result(round());
        fixture.setSizes(0, 330 * (session.tracker().size() - excess));
        assertThat(fixture.halt(round())).isEqualTo(expected);
    }

    @Test
    void aCommitThatIsNotKeptWithinTwoMinutesEndsIt() {
        startAndProve();
        node.log(Step.PREPARE_COMMIT, 2, KeeperFixture.LOG);
        fixture.result(round());
        fixture.loop.run(119_999);
        assertThat(fixture.halt(round())).isNull();
        fixture.loop.run(1);
        assertThat(fixture.halt(round())).isEqualTo(StatusCode.CUT_RESTARTED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"holds", "offsets of its log"})
    void anOlderTopicEntersOnlyOnceNothingIsMissing(String missing) {
        startAndProve();
        if (missing.equals("holds")) {
            node.holdResponse = failedFuture(new IOException("disconnected"));
        } else {
            node.listErrors.put("late", Errors.NOT_LEADER_OR_FOLLOWER);
        }
        node.mirror("late");
        session.members().suspect();
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(node.prove(session).orElseThrow().topics()).containsOnlyKeys("t");
            fixture.loop.run(2_000);
        }
        node.holdResponse = completedFuture(null);
        node.listErrors.clear();
        assertThat(node.prove(session).orElseThrow().topics()).containsOnlyKeys("t", "late");
    }

    @ParameterizedTest
    @CsvSource({"7, false", "6, true"})
    void aScanThatPassesAPaddingHasAGap(long paddingOffset, boolean gap) {
        startAndProve();
        assertThat(session.beforePadding(PARTITION, paddingOffset)).isTrue();
        assertThat(session.beforePadding(PARTITION, 9)).isTrue();
        node.endOffset = 7;
        fixture.result(round());
        assertThat(session.tracker().awaitsAssumption()).isEqualTo(gap);
        assertThat(cutOffset()).contains(7L);
    }
}
