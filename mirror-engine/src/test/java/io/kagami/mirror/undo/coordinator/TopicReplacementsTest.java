package io.kagami.mirror.undo.coordinator;

import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.MirrorFixture.TOPIC_ID;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.Removal.Extent;
import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.StoredOperation;
import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.loop.Stages;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.peer.LeaderCalls;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.LocalCluster.LocalTopic;
import io.kagami.mirror.ports.LocalGroups;
import io.kagami.mirror.ports.LocalOperations;
import io.kagami.mirror.ports.RetainedRecords;
import io.kagami.mirror.status.Statuses;
import io.kagami.protocol.status.MirrorOperation;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The source has recreated the topic "t", whose only leader has stopped copying. */
class TopicReplacementsTest {
    private static final Uuid NEW_ID = new Uuid(0, 9);

    private final MirrorFixture fixture = new MirrorFixture();
    private final Predecessors rows = new Predecessors(fixture.mirror);
    private final List<String> calls = new ArrayList<>();
    private final List<StoredOperation> operations = new ArrayList<>();
    private CopyBack copyBack;
    private boolean inUndo;
    private long coveredOffset = 7;
    private CompletableFuture<Void> kept = completedFuture(null);
    private final TopicReplacements replacements = new TopicReplacements(
            fixture.mirror,
            1,
            fixture.source,
            fixture.leaders,
            rows,
            port(
                    TopicReplacements.Steps.class,
                    Map.of(
                            "isInUndo", any -> inUndo,
                            "coveredOffsets",
                                    any -> Map.of("g", Map.of(0, GroupPosition.consumer(coveredOffset, 0, ""))),
                            "forget", any -> completedFuture(null),
                            "discover", any -> calls.add("discover"),
                            "startAnew", any -> called("start").thenApply(done -> List.of()))));

    @BeforeEach
    void recreate() {
        fixture.client.putTopic("t", NEW_ID, 1, Errors.NONE);
        fixture.report(Statuses.failed("t", -1, new Notice("TOPIC_RECREATED", Map.of())));
        fixture.cluster.put("operations", any -> port(LocalOperations.class, "of", name -> operations));
        fixture.cluster.put(
                "topicWithId",
                arguments -> fixture.topics.values().stream()
                        .filter(topic -> topic.topicId().equals(arguments[0]))
                        .findAny());
        fixture.cluster.put("deleteMirrorTopic", any -> called("delete").thenRun(fixture.topics::clear));
        fixture.cluster.put("reinstateMirrorTopic", any -> called("reinstate"));
        fixture.saved.put("keptOf", any -> List.of());
        fixture.pushes.put(
                "retained", any -> port(RetainedRecords.class, "copyBack", id -> Optional.ofNullable(copyBack)));
        fixture.groups.put(
                "standings",
                any -> completedFuture(Map.of(
                        "g",
                        new LocalGroups.Standing(Set.of(), Map.of(PARTITION.at(), GroupPosition.consumer(7, 0, ""))))));
        fixture.leader.put("keepLogs", arguments -> {
            assertThat(List.<Object>copyOf(((Map<?, ?>) arguments[0]).values()))
                    .containsExactly(new Extent(0, Long.MAX_VALUE));
            return called("keep " + ((KeptRange.Purpose) arguments[1]).cause())
                    .thenCompose(begun -> kept)
                    .thenApply(done -> List.of(new LeaderCalls.KeptLog(0, 10, 0, null)));
        });
    }

    private CompletableFuture<Void> called(String call) {
        calls.add(call);
        return completedFuture(null);
    }

    private void replace() {
        replacements.onRecreated("t");
        fixture.loop.run(25_000);
    }

    @ParameterizedTest
    @CsvSource({"6, 6", "8, 7"})
    void theCopyIsKeptWithOffsetsThatSkipNoWorkAndThenDeleted(long covered, long storedOffset) {
        coveredOffset = covered;
        replace();

        assertThat(calls).containsExactly("keep RECREATED", "delete", "start");
        assertThat(rows.get(TOPIC_ID).orElseThrow().offsets().get("g").get(0).offset())
                .isEqualTo(storedOffset);
        assertThat(replacements.isOutdated(TOPIC_ID)).isTrue();
    }

    enum Obstacle {
        NO_SALVAGE,
        FROZEN,
        BUFFER,
        PAUSED,
        STOPPED,
        OTHER_MIRROR,
        RELAYED,
        RESTORING,
        COPYING_BACK,
        PUSH_STARTING,
        STILL_COPYING,
        SILENT_LEADER,
        SAME_TOPIC,
        UNREADABLE_TOPIC
    }

    private void raise(Obstacle obstacle) {
        switch (obstacle) {
            case NO_SALVAGE -> fixture.configure("salvage", "false");
            case FROZEN -> fixture.mirror.settings().setFrozenAt(Instant.EPOCH);
            case BUFFER -> fixture.makeBuffer();
            case PAUSED -> fixture.setRole(new TopicRole.Mirrored("m", true, Refill.NONE, Trigger.NONE, Set.of()));
            case STOPPED -> fixture.setRole(MirrorFixture.stopped());
            case OTHER_MIRROR ->
                fixture.setRole(new TopicRole.Mirrored("other", false, Refill.NONE, Trigger.NONE, Set.of()));
            case RELAYED ->
                fixture.setRole(new TopicRole.Relayed(
                        MirrorFixture.MIRRORED, new TopicRole.Pushed("other", false, false, TopicRole.Stop.NONE)));
            case RESTORING ->
                fixture.setRole(new TopicRole.Mirrored("m", false, Refill.RESTORE, Trigger.NONE, Set.of()));
            case COPYING_BACK ->
                copyBack = new CopyBack(1, new CopyBack.Original(0, 0, 10, false, 0), null, List.of(0), 0, -1);
            case PUSH_STARTING ->
                operations.add(TestOperations.stored(
                        OperationRequest.resolved(
                                "id", MirrorOperation.Kind.PUSH, List.of("t"), List.of(), Set.of(), 0),
                        0,
                        1));
            case STILL_COPYING -> fixture.report(Statuses.mirroring("t", 10, 0, -1));
            case SILENT_LEADER -> fixture.report();
            case SAME_TOPIC -> fixture.client.putTopic("t", TOPIC_ID, 1, Errors.NONE);
            case UNREADABLE_TOPIC -> fixture.client.putTopic("t", NEW_ID, 1, Errors.TOPIC_AUTHORIZATION_FAILED);
        }
    }

    @ParameterizedTest
    @EnumSource
    void anObstaclePreventsTheReplacement(Obstacle obstacle) {
        raise(obstacle);
        replace();

        assertThat(calls).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void anObstacleThatComesWhileTheLogsAreKeptPreventsTheDeletion(Obstacle obstacle) {
        kept = new CompletableFuture<>();
        replace();
        raise(obstacle);
        kept.complete(null);
        fixture.loop.run(25_000);

        assertThat(calls).containsExactly("keep RECREATED");
    }

    @Test
    void aCommandWhileTheRowIsStoredPreventsTheDeletion() {
        fixture.failovers.put("write", any -> Stages.after(() -> fixture.setRole(MirrorFixture.MIRRORED)));
        replace();

        assertThat(calls).containsExactly("keep RECREATED");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theCopyStaysUnlessItsRecordsAndItsRowAreStored(boolean logsAreKept) {
        kept = logsAreKept ? completedFuture(null) : failedFuture(new IllegalStateException("the disk is full"));
        fixture.storesRows = !logsAreKept;
        replace();

        assertThat(calls).containsOnly("keep RECREATED");
    }

    @ParameterizedTest
    @CsvSource({"4, 4, true", "5, 10, false", "5, 11, true"})
    void nothingIsReplacedWhileHalfOfManyTopicsAreLost(long lost, int topics, boolean replaces) {
        replacements.onRefreshed(lost, topics);
        replace();

        assertThat(calls.contains("delete")).isEqualTo(replaces);
    }

    @Test
    void anUndoOrItsPreviewDelaysTheReplacement() {
        inUndo = true;
        replace();
        inUndo = false;
        Runnable release = replacements.hold(List.of("t"));
        replace();
        release.run();

        assertThat(calls).containsExactly("discover");
    }

    @ParameterizedTest
    @CsvSource({"true, , keep UNDONE; delete; reinstate", "false, SUPERSEDED, ''"})
    void anUndoKeepsTheLaterTopicAndDisplacesNoWritableOne(boolean mirrored, StatusCode refusal, String expected) {
        replace();
        calls.clear();
        fixture.topics.put(
                "t",
                new LocalTopic(
                        "t", NEW_ID, 1, mirrored ? MirrorFixture.MIRRORED : MirrorFixture.stopped(), NEW_ID, 9, -1, 0));

        assertThat(fixture.halt(replacements.reinstate(rows.get(TOPIC_ID).orElseThrow())))
                .isEqualTo(refusal);
        assertThat(String.join("; ", calls)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"1, false, true", "9, false, false", "9, true, true"})
    void theRowOfAReinstatedTopicStaysUntilTheSourceHasItAgain(long sourceTopicId, boolean undoing, boolean stays) {
        replace();
        fixture.topics.put(
                "t", new LocalTopic("t", TOPIC_ID, 1, MirrorFixture.MIRRORED, new Uuid(0, sourceTopicId), 9, -1, 0));
        inUndo = undoing;
        replacements.onRefreshed(0, 1);
        fixture.loop.run(0);

        assertThat(rows.get(TOPIC_ID).isPresent()).isEqualTo(stays);
    }
}
