package io.kagami.sim.move;

import static io.kagami.protocol.move.MoveRequest.Option.ABANDON;
import static io.kagami.protocol.move.MoveRequest.Option.ACCEPT_MARKERS;
import static io.kagami.protocol.move.MoveRequest.Option.FINISH;
import static io.kagami.protocol.move.MoveRequest.Option.FORCE;
import static io.kagami.protocol.move.MoveRequest.Option.START_OVER;
import static io.kagami.protocol.move.MoveRequest.Option.STATUS;
import static io.kagami.protocol.move.MoveRequest.Option.YES;
import static io.kagami.sim.move.MoveWorld.errors;
import static io.kagami.sim.move.MoveWorld.finished;
import static io.kagami.sim.move.MoveWorld.offset;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.protocol.move.Finding;
import io.kagami.protocol.move.Outcome;
import io.kagami.protocol.move.Outcome.State;
import io.kagami.protocol.move.Selection;
import io.kagami.protocol.status.CommandContext;
import io.kagami.protocol.status.MarkerNeed;
import io.kagami.protocol.status.Notice;
import io.kagami.sim.source.Cleaner;
import io.kagami.sim.source.SourceLog;
import io.kagami.sim.source.TransactionalId;
import io.kagami.sim.source.Transactions;
import io.kagami.sim.source.WriteFault;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Moves to a target that forbids transaction markers, and gives no right on its cluster. {@link MoveAudit} compares the records of each finish. */
class NoMarkersTest {
    private static final String PLAIN = "orders";
    private static final String OTHER = "customers";
    private static final String GROUP = "billing";
    private static final List<String> ALL = List.of("all");
    private static final String NEEDS_MARKERS = "PUSH_NEEDS_MARKERS";

    private static void simulate(Consumer<MoveWorld> scenario) {
        MoveWorld.simulate(world -> {
            world.nextApis.denyCluster();
            world.next.acls.setErrorCode(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
            world.create(PLAIN, 2);
            scenario.accept(world);
        });
    }

    private static void hideApi(MoveWorld world, boolean hidden) {
        if (hidden) {
            world.next.versionsMax.put(ApiKeys.WRITE_TXN_MARKERS, -1);
        }
    }

    private static SourceLog other(MoveWorld world, String policy) {
        world.create(OTHER, 1);
        world.old.configs.get(OTHER).put("cleanup.policy", policy);
        return world.old.log(OTHER, 0);
    }

    private static void addGap(MoveWorld world, SourceLog log) {
        log.appendCompacted(40, 0, 0);
        world.old.produce(log);
    }

    private static void addLargeRecords(SourceLog log, int bytes) {
        IntStream.range(0, bytes / 50_000).forEach(each -> log.appendLarge(50_000));
    }

    private static SimpleRecord record(long timestamp, String key) {
        return new SimpleRecord(timestamp, Utils.utf8(key), new byte[1]);
    }

    private static void assertRefused(MoveWorld world, Outcome outcome, Notice cause) {
        assertThat(outcome.state()).isEqualTo(State.REFUSED);
        assertThat(outcome.errors()).containsExactly(finding(OTHER, cause));
        assertThat(world.next.topics).containsOnlyKeys(Transactions.OFFSETS, Transactions.STATES);
    }

    private static void assertStopped(MoveWorld world, Outcome outcome, String topic, MarkerNeed need, long offset) {
        assertThat(outcome.errors())
                .containsExactly(finding(topic, need.at(offset).with(Notice.SUBJECTS, "partition 0")));
        assertThat(world.next.log(topic, 0).end).isEqualTo(offset);
    }

    private static Finding finding(String topic, Notice cause) {
        return new Finding(cause.code(), topic, cause.text(CommandContext.MOVE), Finding.Fix.NONE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void plainAndCompactedTopicsMove(boolean hidden) {
        simulate(world -> {
            hideApi(world, hidden);
            world.old.log(PLAIN, 0).trim(1);
            addGap(world, other(world, "compact"));
            world.copyAll();
            addGap(world, world.old.log(OTHER, 0));

            assertThat(finished(world.run(FINISH)).topics()).containsExactly(OTHER, PLAIN);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTransactionalTopicIsRefusedInThePlan(boolean hidden) {
        simulate(world -> {
            hideApi(world, hidden);
            SourceLog log = other(world, "delete");
            log.appendTransactional(900);
            log.endTransaction(900, true);

            assertRefused(world, world.run(ALL, YES, ACCEPT_MARKERS), MarkerNeed.TRANSACTION.notice());
        });
    }

    @Test
    void aGapInATopicThatIsNoLongerCompactedIsRefusedInThePlan() {
        simulate(world -> {
            addGap(world, other(world, "delete"));

            assertRefused(world, world.run(ALL, YES), MarkerNeed.GAP.notice());
        });
    }

    @Test
    void theSamplesShowAGapThatTheBufferDoesNotReach() {
        simulate(world -> {
            SourceLog log = other(world, "delete");
            addLargeRecords(log, 5 * MoveWorld.BUFFER_BYTES);
            addGap(world, log);

            assertRefused(world, world.run(ALL, YES), MarkerNeed.GAP.notice());
        });
    }

    @Test
    void aTransactionalProducerCountsAlthoughNoRecordShowsIt() {
        simulate(world -> {
            SourceLog log = other(world, "delete");
            TransactionalId producer = world.transactions.register("checkout", 900, 0, 1);
            producer.begin();
            producer.send(new TopicPartition(OTHER, 0), log, record(world.old.env.wallMs(), "a"));
            producer.end(true);
            producer.awaitCompletion();
            world.old.produce(log);
            log.trim(log.history.lastKey());

            assertRefused(world, world.run(ALL, YES), MarkerNeed.TRANSACTION.notice());
        });
    }

    @Test
    void aStartPositionBehindTheLastHoleNeedsNoMarker() {
        simulate(world -> {
            SourceLog log = other(world, "delete");
            world.old.groups.committed.remove(OTHER);
            addGap(world, log);
            world.startPosition = "latest";

            finished(world.run(ALL, YES, FINISH));

            assertThat(world.next.log(OTHER, 0).start).isEqualTo(log.end);
        });
    }

    @Test
    void aTargetWithoutTopicIdsIsRefusedBeforeItGetsATopic() {
        simulate(world -> {
            hideApi(world, true);
            world.next.versionsMax.put(ApiKeys.METADATA, 9);

            assertThat(errors(world.run(ALL, YES))).containsExactly("PUSH_UNSUPPORTED");
            assertThat(world.next.topics).containsOnlyKeys(Transactions.OFFSETS, Transactions.STATES);
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLaterTransactionStopsOnlyItsTopic(boolean hidden) {
        simulate(world -> {
            hideApi(world, hidden);
            SourceLog log = other(world, "delete");
            world.copyAll();
            log.appendTransactional(900);
            long marker = log.end;
            log.endTransaction(900, true);
            world.old.produce(log);
            world.old.produce(world.old.log(PLAIN, 0));

            assertStopped(world, world.run(FINISH, FORCE), OTHER, MarkerNeed.TRANSACTION, marker);
            finished(world.run(List.of(PLAIN), FINISH));

            if (hidden) {
                assertThat(world.run(ABANDON, YES).topics()).containsExactly(OTHER);
            } else {
                world.nextApis.allowAll();
                finished(world.run(FINISH));
            }
        });
    }

    @Test
    void aLaterGapInAPlainTopicStopsIt() {
        simulate(world -> {
            world.copyAll();
            SourceLog log = world.old.log(PLAIN, 0);
            long gap = log.end;
            addGap(world, log);

            assertStopped(world, world.run(), PLAIN, MarkerNeed.GAP, gap);
        });
    }

    @Test
    void aGapAtTheEndOfAFetchGetsAFiller() {
        simulate(world -> {
            SourceLog log = other(world, "compact");
            world.copyAll();
            long nowMs = world.old.env.wallMs();
            log.put(record(nowMs - 60_000, "a"), record(nowMs - 60_000, "b"));
            log.put(record(nowMs, "b"));
            log.put(record(nowMs, "c"));
            Cleaner.compact(log, 1);
            log.delayMs = 30_000;

            finished(world.run(FINISH));
        });
    }

    @Test
    void aHiddenCleanerThatIsOffLetsNoFillerReachAnApplication() {
        simulate(world -> {
            world.nextApis.cleaners.enable(false);
            addGap(world, other(world, "compact"));
            world.start(new Selection(ALL, List.of()), 20_000, YES, FINISH);
            world.simulated.sleep(100_000);
            assertThat(world.receiptTopics()).doesNotContain(OTHER);

            world.nextApis.cleaners.enable(true);
            world.command.await();

            finished(world.run(FINISH));
        });
    }

    private static long loseRecords(MoveWorld world) {
        SourceLog log = world.old.log(PLAIN, 0);
        long end = log.end;
        world.old.produce(log, 2);
        log.trim(log.end);
        world.old.produce(log);
        return end;
    }

    @Test
    void recordsThatTheSourceHasDeletedNeedOnlyDelete() {
        simulate(world -> {
            world.nextApis.deny(ResourceType.TOPIC, AclOperation.DELETE);
            world.copyAll();
            long end = loseRecords(world);
            assertStopped(world, world.run(), PLAIN, MarkerNeed.DELETED, end);

            world.nextApis.allowAll();
            world.nextApis.denyCluster();

            finished(world.run(FINISH, FORCE));
        });
    }

    @Test
    void theCopyStopsRatherThanShowAMovedGroupAnEmptyRecord() {
        simulate(world -> {
            Reader reader = new Reader(world, GROUP, PLAIN);
            world.copyAll();
            finished(world.moveGroup(GROUP, List.of()));
            reader.start(world.next);
            long end = loseRecords(world);

            assertStopped(world, world.run(), PLAIN, MarkerNeed.READERS, end);

            reader.stop();
            world.next.groups.committed.remove(GROUP);
            world.next.delete(PLAIN);
            assertThat(world.run(List.of(PLAIN), START_OVER, YES).state()).isEqualTo(State.CAUGHT_UP);
        });
    }

    @Test
    void theCopyStopsRatherThanShowAMovedGroupAFiller() {
        simulate(world -> {
            SourceLog log = other(world, "compact");
            Reader reader = new Reader(world, GROUP, OTHER);
            world.nextApis.allowAll();
            world.copyAll();
            finished(world.moveGroup(GROUP, List.of()));
            reader.start(world.next);
            world.nextApis.denyCluster();
            long gap = log.end;
            addGap(world, log);

            assertStopped(world, world.run(), OTHER, MarkerNeed.READERS, gap);
        });
    }

    @Test
    void aCommandThatFollowsDoesNotKeepAskingForMarkers() {
        simulate(world -> {
            world.follow();
            world.simulated.sleep(10_000);
            List<ApiMessage> requests = new ArrayList<>();
            world.faults = request -> {
                requests.add(request);
                return WriteFault.NONE;
            };

            world.simulated.sleep(10_000);

            assertThat(requests).isNotEmpty().noneMatch(WriteTxnMarkersRequestData.class::isInstance);
        });
    }

    @Test
    void aGroupOfACompactedTopicMovesOnlyWithIt() {
        simulate(world -> {
            SourceLog log = other(world, "compact");
            world.old.groups.commit(OTHER, PLAIN, 0, 1, -1);
            world.follow();
            finished(world.moveGroup(PLAIN, List.of()));

            assertThat(errors(world.moveGroup(OTHER, List.of(), FORCE))).containsExactly(NEEDS_MARKERS);
            assertThat(offset(world.next, OTHER, OTHER, 0)).isEqualTo(-1);
            assertThat(world.run(STATUS).status().next())
                    .containsSubsequence("--topics", OTHER + "," + PLAIN, "--groups", OTHER);

            addGap(world, log);
            finished(world.moveGroup(OTHER, List.of(OTHER)));
            assertThat(offset(world.next, OTHER, OTHER, 0)).isEqualTo(1);
        });
    }
}
