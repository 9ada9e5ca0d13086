package io.kagami.mirror.kept;

import static io.kagami.mirror.MirrorFixture.MIRRORED;
import static io.kagami.mirror.MirrorFixture.PARTITION;
import static io.kagami.mirror.Ports.port;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.MirrorFixture;
import io.kagami.mirror.core.Flag;
import io.kagami.mirror.core.Mark;
import io.kagami.mirror.core.OperationRequest;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.configs.RetentionRules;
import io.kagami.mirror.core.role.TopicRole;
import io.kagami.mirror.core.role.TopicRole.Refill;
import io.kagami.mirror.core.role.TopicRole.Trigger;
import io.kagami.mirror.kept.core.Inventory;
import io.kagami.mirror.kept.core.Item;
import io.kagami.mirror.loop.Flow;
import io.kagami.mirror.operation.Operation;
import io.kagami.mirror.operation.TestOperations;
import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.KeptRange.Purpose;
import io.kagami.mirror.ports.LocalOperations;
import io.kagami.mirror.ports.SavedRanges;
import io.kagami.mirror.status.PartitionStatus;
import io.kagami.mirror.status.RemovalCount;
import io.kagami.mirror.status.Statuses;
import io.kagami.mirror.sync.configs.ConfigSync;
import io.kagami.mirror.undo.coordinator.Predecessors;
import io.kagami.mirror.undo.coordinator.TopicReplacements;
import io.kagami.protocol.status.KeptId;
import io.kagami.protocol.status.KeptItem;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The log of t-0 has the offsets 0 to 9. Each change to the cluster is noted in {@link #calls}. */
class AcceptCommandTest {
    private final MirrorFixture fixture = new MirrorFixture();
    private final List<String> calls = new ArrayList<>();
    private final List<KeptRange> ranges = new ArrayList<>();
    private final LogItems logs =
            new LogItems(fixture.mirror, new ConfigSync(fixture.mirror, fixture.source, fixture.leaders));
    private final Predecessors predecessors = new Predecessors(fixture.mirror);
    private boolean inUndo;
    private final Survey survey = new Survey(
            fixture.mirror,
            fixture.source,
            fixture.leaders,
            logs,
            new SavedItems(fixture.mirror.cluster(), fixture.mirror.saved(), fixture.mirror.ledger()),
            predecessors,
            new TopicReplacements(fixture.mirror, 1, fixture.source, fixture.leaders, predecessors, null),
            topic -> inUndo);
    private final Removals removals = new Removals(
            fixture.mirror,
            1,
            survey,
            port(
                    KeptRecords.Commands.class,
                    Map.of(
                            "forget",
                            any -> called("forget", null),
                            "startAnew",
                            any -> called("start", List.of()),
                            "recover",
                            arguments -> called("recover " + arguments[1], List.of()))));
    private final ExpiryTimer expiry = new ExpiryTimer(fixture.mirror);
    private Runnable afterLedger = () -> {};

    @BeforeEach
    void addPorts() {
        fixture.cluster.put("mirrorNames", any -> Set.of("m"));
        fixture.cluster.put("operations", any -> port(LocalOperations.class, "of", name -> List.of()));
        fixture.cluster.put("deleteMirrorTopic", any -> called("delete", null));
        fixture.saved.put("list", any -> completedFuture(new SavedRanges.Inventory(List.of(), List.of())));
        fixture.saved.put("kept", any -> ranges);
        fixture.saved.put("end", arguments -> called("end " + ((KeptId) arguments[0]).toOffset(), null));
        fixture.ledger.put("entriesWithFiles", any -> completedFuture(List.of()));
        fixture.ledger.put("acknowledge", any -> called("acknowledge", null));
        fixture.ledger.put("add", any -> called("ledger", null).thenRun(afterLedger));
        fixture.leader.put("countRemovals", any -> completedFuture(RemovalCount.NONE));
        fail(null);
    }

    private <T> CompletableFuture<T> called(String call, T result) {
        calls.add(call);
        return completedFuture(result);
    }

    private void fail(StatusCode error) {
        fixture.report(status(0, error));
    }

    private static PartitionStatus status(int partition, StatusCode error) {
        return Statuses.at(
                partition,
                Statuses.state(error == null ? Phase.MIRRORING : Phase.FAILED, null, error),
                Statuses.log(0, 10),
                0);
    }

    private void deleteOnSource() {
        fixture.client.topics.clear();
        fail(StatusCode.TOPIC_DELETED);
    }

    private void keep(String name, long from, long to, Purpose purpose) {
        ranges.add(new KeptRange(
                name.repeat(12),
                PARTITION,
                purpose,
                0,
                from,
                to,
                false,
                Optional.empty(),
                new KeptRange.Tally(to, to - from, 100)));
    }

    private List<Item> items() {
        return fixture.result(survey.run(), 20_000).inventory().items();
    }

    private Operation request(Flag... permits) {
        return TestOperations.begin(
                fixture.loop,
                OperationRequest.accept(
                        "id", List.of("t"), items().stream().map(Item::id).toList(), Set.of(permits)));
    }

    /** The calls, and the code of a refusal. */
    private String run(Operation operation) {
        fixture.result(
                new AcceptCommand(
                                fixture.mirror,
                                removals,
                                new RecordCounts(
                                        fixture.mirror,
                                        fixture.leaders,
                                        new HeldCleaning(fixture.mirror, fixture.source, fixture.leaders, logs)),
                                expiry,
                                operation)
                        .run(),
                40_000);
        return Stream.concat(
                        calls.stream(),
                        TestOperations.results(operation).stream()
                                .filter(result -> result.errorCode() != 0)
                                .map(result -> result.causes().getFirst().code()))
                .collect(joining(" "));
    }

    @ParameterizedTest
    @CsvSource({
        "TOPIC_DELETED, 0, ledger forget delete, true",
        "TOPIC_DELETED, 1, ACCEPT_BLOCKED, true",
        "TOPIC_DELETED, 2, ledger forget delete start, true",
        "TOPIC_RECREATED, 0, ledger forget delete, true",
        "SOURCE_OFFSET_DECREASED, 1, ledger forget delete start, false",
        "RETENTION_GAP_KEPT, 1, ledger recover [] acknowledge, false",
        "RETENTION_GAP_KEPT, 2, ACCEPT_BLOCKED, false"
    })
    void theSourceMustConfirmWhatThePartitionHasReported(
            StatusCode error, long idOnSource, String expected, boolean mayExpire) {
        fail(error);
        fixture.client.putTopic(
                "t", new Uuid(0, idOnSource), 1, idOnSource == 0 ? Errors.UNKNOWN_TOPIC_OR_PARTITION : Errors.NONE);
        assertThat(items()).map(Item::mayExpire).containsExactly(mayExpire);
        assertThat(run(request())).isEqualTo(expected);
    }

    static Stream<Arguments> changes() {
        return Stream.of(
                change("an undo begins", test -> test.inUndo = true, "ACCEPT_BLOCKED"),
                change("the source is silent", test -> test.fixture.source.trusted("other"), "ACCEPT_BLOCKED"),
                change("the leader is silent", test -> test.fixture.report(), "KEPT_INCOMPLETE"),
                change(
                        "the topic is created again",
                        test -> test.fixture.client.putTopic("t", new Uuid(7, 7), 1, Errors.NONE),
                        "KEPT_CHANGED"),
                change("a command changes the topic", test -> test.fixture.setRole(MIRRORED), "KEPT_CHANGED"),
                change(
                        "an undo begins at the last moment",
                        test -> test.afterLedger = () -> test.inUndo = true,
                        "ledger ACCEPT_BLOCKED"),
                change(
                        "a failover begins at the last moment",
                        test -> test.afterLedger = () -> test.fixture.setRole(MirrorFixture.stopped()),
                        "ledger KEPT_CHANGED"));
    }

    private static Arguments change(String name, Consumer<AcceptCommandTest> change, String expected) {
        return Arguments.of(Named.of(name, change), expected);
    }

    @ParameterizedTest
    @MethodSource("changes")
    void aLastCopyStaysIfAnythingHasChangedSinceItWasListed(Consumer<AcceptCommandTest> change, String expected) {
        deleteOnSource();
        Operation operation = request();
        change.accept(this);
        assertThat(run(operation)).isEqualTo(expected);
    }

    @Test
    void anOperationThatHasEndedRemovesNothing() {
        deleteOnSource();
        Operation operation = request();
        afterLedger = operation::finish;
        assertThat(run(operation)).isEqualTo("ledger");
    }

    @Test
    void anExpiryThatIsNoLongerDueRemovesNothing() {
        deleteOnSource();
        assertThat(run(request(Mark.EXPIRED))).isEqualTo("ACCEPT_BLOCKED");
    }

    @Test
    void aForwardedTopicIsNotDeleted() {
        deleteOnSource();
        fixture.setRole(new TopicRole.Forwarded(MIRRORED, false));
        assertThat(run(request())).isEqualTo("ACCEPT_BLOCKED");
    }

    @ParameterizedTest
    @CsvSource({"FORCE, ledger end 25", "EXPIRED, ''"})
    void ofARangeThatHasGrownOnlyAnOperatorRemovesTheListedPart(String flag, String expected) {
        keep("a", 20, 25, Purpose.of(KeptItem.Cause.UNREAD_DELETED));
        Operation operation = request(Flag.named(flag));
        ranges.clear();
        keep("a", 20, 30, Purpose.of(KeptItem.Cause.UNREAD_DELETED));
        assertThat(run(operation)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "false, NONE, , ledger recover [] acknowledge",
        "false, RESTORE, , ledger recover [TRUNCATE_LOCAL] acknowledge",
        "false, NONE, LOGS_DIVERGE, ledger recover [] acknowledge",
        "false, RESTORE, LOGS_DIVERGE, ACCEPT_BLOCKED",
        "true, NONE, , ACCEPT_BLOCKED"
    })
    void passingAGapTruncatesNoOtherPartition(boolean paused, Refill refill, StatusCode otherError, String expected) {
        fixture.addTopic("t", 2);
        fixture.setRole(new TopicRole.Mirrored("m", paused, refill, Trigger.NONE, Set.of()));
        fixture.report(status(0, StatusCode.RETENTION_GAP_KEPT), status(1, otherError));
        assertThat(run(request())).isEqualTo(expected);
    }

    @Test
    void passingAGapRemovesOnlyTheNewRangesWithinTheHaltedLog() {
        fail(StatusCode.RETENTION_GAP_KEPT);
        Operation operation = request();
        Purpose purpose = Purpose.of(KeptItem.Cause.BEFORE_GAP);
        keep("a", 0, 3, purpose);
        afterLedger = () -> {
            keep("b", 0, 10, purpose);
            keep("c", 0, 11, purpose);
            keep("d", 0, 9, Purpose.ownedBy(KeptItem.Cause.HANDOVER, 1));
        };
        assertThat(run(operation)).isEqualTo("ledger recover [] acknowledge end 10");
    }

    @Test
    void heldRecordsAreDeletedOnlyBelowTheListedStartOfTheSource() {
        fixture.overrides.put(RetentionRules.START_HELD, "true");
        fixture.report(Statuses.at(0, Statuses.state(Phase.MIRRORING, null, null), Statuses.log(0, 10), 4));
        fixture.leader.put(
                "deleteAccepted",
                arguments -> called("delete below " + ((Map<?, ?>) arguments[0]).get(PARTITION), null)
                        .thenCompose(sent -> new CompletableFuture<>()));
        Survey.Result found = fixture.result(survey.run(), 20_000);
        Item hold = found.inventory().items().getFirst();
        fixture.run(removals.remove(hold, fixture.topics.get("t"), found));
        assertThat(calls).containsExactly("delete below 4");
        fixture.client.configs.put("retention.ms", "1");
        fixture.result(logs.configs().sourceConfigs().read(List.of("t")));
        assertThat(fixture.halt(Flow.attempt(() -> removals.remove(hold, fixture.topics.get("t"), found))))
                .isEqualTo(StatusCode.KEPT_CHANGED);
        assertThat(calls).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"false, NONE, true", "true, NONE, false", "false, RECOPY, false"})
    void aRangeExpiresOnlyWhileItsTopicIsPlainlyMirrored(boolean paused, Refill refill, boolean expected) {
        keep("a", 20, 25, Purpose.of(KeptItem.Cause.UNREAD_DELETED));
        fixture.setRole(new TopicRole.Mirrored("m", paused, refill, Trigger.NONE, Set.of()));
        assertThat(items()).map(Item::mayExpire).containsExactly(expected);
    }

    @Test
    void aPauseOfTheProcessCountsAsOneSurveyAndTheNextCoordinatorContinues() {
        fixture.configure("kept.retention.ms", "20000");
        keep("a", 20, 25, Purpose.of(KeptItem.Cause.DISCARDED));
        Inventory inventory = fixture.result(survey.run(), 20_000).inventory();
        for (int surveys : List.of(10, 11, 3)) {
            ExpiryTimer timer = new ExpiryTimer(fixture.mirror);
            fixture.result(timer.load());
            for (int i = 0; i < surveys; i++) {
                assertThat(timer.due(inventory).test(inventory.items().getFirst()))
                        .isFalse();
                fixture.result(timer.advance(inventory), 3_600_000);
            }
            assertThat(timer.due(inventory).test(inventory.items().getFirst())).isEqualTo(surveys == 3);
        }
    }
}
