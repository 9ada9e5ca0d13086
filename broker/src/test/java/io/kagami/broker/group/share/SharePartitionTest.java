package io.kagami.broker.group.share;

import static io.kagami.broker.Fakes.fake;
import static io.kagami.broker.metadata.core.TestCluster.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.group.core.share.ShareOffsets.Held;
import io.kagami.broker.group.share.core.Acknowledgement;
import io.kagami.broker.group.share.core.Acquisition;
import io.kagami.broker.group.share.core.ShareRules;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.broker.partition.Partition;
import io.kagami.broker.partition.shard.CoordinatorMemory;
import io.kagami.log.LogView;
import io.kagami.mirror.core.offsets.GroupPosition;
import io.kagami.mirror.core.offsets.ShareState;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The test plays the group's coordinator. The log has the offsets 0 to 5, of leader epoch 0. */
class SharePartitionTest {
    private static final ShareRules RULES = new ShareRules(30_000, 5, 100, true, false, "earliest");

    @AutoClose
    private static HostedReplica replica;

    private final Map<String, Object> log = new HashMap<>(Map.of(
            "topic",
            "t",
            "topicId",
            PARTITION.topicId(),
            "partition",
            0,
            "tenure",
            0,
            "readable",
            true,
            "comesAgain",
            false,
            "view",
            view()));
    private final Partition partition = fake(Partition.class, log);
    private final SharePartition shared =
            new SharePartition("g", partition, new CoordinatorMemory(1 << 20, () -> 0).newShare(), Runnable::run);

    @BeforeAll
    static void fill(@TempDir Path directory) {
        replica = new HostedReplica(directory, HostedReplica.PLAIN, null, 1);
    }

    private static LogView view() {
        return replica.replica().view();
    }

    private void reply(ShareState state, boolean withheld) {
        shared.endExchange(new Held(state == null ? null : state.toOffset(), withheld), RULES, 0);
    }

    private void read(ShareState state, boolean withheld) {
        shared.beginExchange();
        reply(state, withheld);
    }

    /** Returns the stored start offset. */
    private long store() {
        GroupPosition next = shared.beginExchange().exchange().next();
        shared.endExchange(new Held(next, false), RULES, 0);
        return next.offset();
    }

    /** Returns the number of records that it has locked. */
    private int deliver(long first, long last, boolean deliverable) {
        Acquisition locks = new Acquisition("a", 30_000, 10, false, 0);
        shared.acquire(first, List.of(new SliceBatches.Batch(first, last, 0, 1, deliverable)), view(), locks, RULES);
        return locks.count();
    }

    private CompletableFuture<Errors> accept(long offset) {
        return shared.acknowledge(
                "a", List.of(new Acknowledgement(offset, offset, Acknowledgement.Type.ACCEPT)), RULES, 0);
    }

    @Test
    void nothingIsDeliveredBeforeTheStartOffsetIsStored() {
        shared.startAt(4, view());
        read(null, true);
        assertThat(shared.needsStart()).isFalse();
        read(null, false);
        shared.startAt(2, view());
        shared.startAt(4, view());
        assertThat(deliver(2, 3, true)).isZero();

        assertThat(store()).isEqualTo(2);
        assertThat(deliver(2, 3, true)).isEqualTo(2);
    }

    @Test
    void noStartIsChosenBeforeTheStoredStateIsKnown() {
        assertThat(shared.needsStart()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, 2",
        "old member, 2",
        "new member, 0",
        "new member during a read, 0",
        "new member before a read, 2",
        "failure, 0",
        "withheld, 0",
        "closed, 0"
    })
    void aDeliveryNeedsAStateThatTheCoordinatorHasConfirmed(String event, int delivered) {
        ShareState state = ShareState.at(0);
        read(state, event.equals("withheld"));
        if (event.equals("new member during a read")) {
            shared.beginExchange();
        }
        shared.onFetch(event.startsWith("new member"), 0);
        if (event.endsWith("a read")) {
            read(state, false);
        } else if (event.equals("failure")) {
            shared.beginExchange();
            shared.endExchange(null, RULES, 0);
        } else if (event.equals("closed")) {
            shared.close();
        }

        assertThat(deliver(0, 1, true)).isEqualTo(delivered);
    }

    @Test
    void anAcknowledgementIsConfirmedByTheWriteThatHasIt() {
        read(ShareState.at(0), false);
        deliver(0, 1, true);
        CompletableFuture<Errors> first = accept(0);
        ShareStore.Write write = shared.beginExchange();
        CompletableFuture<Errors> second = accept(1);
        shared.endExchange(null, RULES, 0);
        assertThat(first).isNotDone();
        assertThat(shared.beginExchange()).as("it may have been applied").isEqualTo(write);

        assertThat(store()).isEqualTo(1);
        assertThat(first).isCompletedWithValue(Errors.NONE);
        assertThat(second).isNotDone();
        assertThat(store()).isEqualTo(2);
        assertThat(second).isCompletedWithValue(Errors.NONE);
    }

    @ParameterizedTest
    @CsvSource({"false, INVALID_RECORD_STATE, 4", "true, NOT_LEADER_OR_FOLLOWER, -1"})
    void anotherWriterOrTheEndOfTheTenureVoidsTheAcknowledgements(boolean closed, Errors error, long nextOffset) {
        read(ShareState.at(0), false);
        deliver(0, 1, true);
        CompletableFuture<Errors> sent = accept(0);
        shared.beginExchange();
        CompletableFuture<Errors> unsent = accept(1);

        if (closed) {
            shared.close();
        }
        reply(ShareState.at(4), false);

        assertThat(sent).isCompletedWithValue(error);
        assertThat(unsent).isCompletedWithValue(error);
        assertThat(shared.nextOffset(RULES)).isEqualTo(nextOffset);
        assertThat(shared.needsExchange()).isFalse();
    }

    @Test
    void aBatchWithoutRecordsForTheGroupIsPassedForGood() {
        read(ShareState.at(0), false);

        assertThat(deliver(0, 1, false)).isZero();
        assertThat(store()).isEqualTo(2);
    }

    @ParameterizedTest
    @CsvSource({"6, 0, false, 6", "7, 0, false, 6", "7, 0, true, 7", "7, -1, false, 7"})
    void offsetsThatATruncationHasRemovedAreDeliveredAgain(
            long doneOffset, int lastEpoch, boolean comesAgain, long nextOffset) {
        log.put("comesAgain", comesAgain);
        read(new ShareState(doneOffset, List.of(), lastEpoch), false);

        shared.followLog();

        assertThat(shared.nextOffset(RULES)).isEqualTo(nextOffset);
    }

    @ParameterizedTest
    @CsvSource({"false, 4999, false", "false, 5000, true", "true, 249, false", "true, 250, true"})
    void aFetchHasTheStoredStateReadAgain(boolean withheld, long afterMs, boolean due) {
        read(ShareState.at(0), withheld);

        shared.onFetch(false, afterMs);

        assertThat(shared.needsExchange()).isEqualTo(due);
    }

    @Test
    void itIsNotForgottenWithLocksOrUnstoredAcknowledgements() {
        read(ShareState.at(0), false);
        deliver(0, 0, true);
        assertThat(shared.isIdle(60_001)).isFalse();
        CompletableFuture<Errors> acknowledged = accept(0);
        assertThat(shared.isIdle(60_001)).isFalse();
        store();

        assertThat(acknowledged).isCompletedWithValue(Errors.NONE);
        assertThat(shared.isIdle(60_000)).isFalse();
        assertThat(shared.isIdle(60_001)).isTrue();
    }

    @Test
    void itServesOneTenureOfOneReplica() {
        assertThat(shared.serves(partition)).isTrue();
        assertThat(shared.serves(fake(Partition.class, log))).isFalse();
        log.put("tenure", 1);
        assertThat(shared.serves(partition)).isFalse();
    }
}
