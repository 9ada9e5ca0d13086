package io.kagami.broker.partition.shard;

import static io.kagami.broker.partition.HostedReplica.PLAIN;
import static io.kagami.broker.partition.HostedReplica.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.metadata.core.ReplicationChange;
import io.kagami.broker.network.api.ShardUnavailable;
import io.kagami.broker.node.ShardSize;
import io.kagami.broker.partition.HostedReplica;
import io.kagami.broker.partition.TestNodes;
import io.kagami.broker.partition.shard.core.Allowance;
import io.kagami.broker.partition.shard.core.Shard;
import io.kagami.broker.partition.shard.core.ShardOutcome;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.records.RecordView;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a shard whose state is the list of its records' offsets. Its log begins with the offsets 0 to 5. */
class ShardRuntimeTest {
    @AutoClose
    private final CoordinatorTimerLoop timers = new CoordinatorTimerLoop();

    private final Semaphore loads = new Semaphore(0);

    @TempDir
    Path directory;

    @AutoClose
    private HostedReplica replica;

    private record Written(long token, Object body, List<ByteBuffer> batches)
            implements ShardOutcome, ShardOutcome.Reply {
        @Override
        public boolean writes() {
            return !batches.isEmpty();
        }

        @Override
        public List<Written> replies() {
            return List.of(this);
        }
    }

    private static final class Offsets implements Shard<Written>, ShardLoad.Reader {
        final List<String> seen = new ArrayList<>();

        @Override
        public boolean replay(RecordView at, BatchView batch) {
            return seen.add(Long.toString(at.offset()));
        }

        @Override
        public void end(long producerId, boolean commit) {
            seen.add((commit ? "commit " : "abort ") + producerId);
        }

        @Override
        public void onWritten(Written outcome, long baseOffset) {
            IntStream.range(0, outcome.batches().size()).forEach(i -> seen.add(Long.toString(baseOffset + i)));
        }

        @Override
        public Written onRefused(Written failed, Errors why, long nowMs) {
            return new Written(failed.token(), why, List.of());
        }

        @Override
        public long bytes() {
            return 0;
        }

        @Override
        public ShardSize footprint() {
            return ShardSize.UNKNOWN;
        }

        @Override
        public void onLoaded(long nowMs) {}

        @Override
        public void onClockSet(long byMs) {}

        @Override
        public OptionalLong nextTimerMs() {
            return OptionalLong.empty();
        }

        @Override
        public Written onTimer(long nowMs) {
            throw new AssertionError("no timer is set");
        }
    }

    private final class Running extends ShardRuntime<Offsets, Written> {
        Running() {
            super(
                    replica.replica(),
                    replica.replica().tenure(),
                    new CoordinatorMemory(1 << 20, () -> 0),
                    TestNodes.clocks(InstantSource.system()),
                    timers);
        }

        @Override
        protected Offsets fresh(Allowance allowance) {
            return new Offsets();
        }

        @Override
        protected ShardLoad load(Offsets into) {
            return new ShardLoad(partition()::view, into);
        }

        @Override
        protected List<Supplier<ByteBuffer>> batches(Written outcome, long nowMs) {
            return outcome.batches().stream()
                    .<Supplier<ByteBuffer>>map(batch -> () -> batch)
                    .toList();
        }

        @Override
        protected void loaded(ShardLoad from) {
            loads.release();
        }

        @Override
        protected void done(Written outcome) {}

        @Override
        protected void notWritten(Written outcome, Throwable why) {}

        CompletableFuture<Errors> write(ByteBuffer... batches) {
            return change(Errors.class, (shard, token, nowMs) -> new Written(token, Errors.NONE, List.of(batches)))
                    .exceptionally(ShardUnavailable::errorOf)
                    .toCompletableFuture();
        }

        /** What follows the first six records. */
        CompletableFuture<String> added() {
            return read(String.class, shard -> String.join(", ", shard.seen.subList(6, shard.seen.size())))
                    .toCompletableFuture();
        }
    }

    private static ByteBuffer record(int sequence) {
        return new BatchBuilder(Codec.NONE)
                .producer(1, (short) 0, sequence)
                .append(1, new byte[1], new byte[1])
                .build();
    }

    private void awaitLoad() throws InterruptedException {
        assertThat(loads.tryAcquire(30, TimeUnit.SECONDS)).isTrue();
    }

    private void awaitQueuedTasks() {
        errorOf(replica.replica().producers());
    }

    private Running start() throws InterruptedException {
        replica.fetch(0, replica.replica().view().endOffset());
        Running shard = new Running();
        shard.start();
        awaitLoad();
        return shard;
    }

    @BeforeEach
    void lead() {
        replica = new HostedReplica(directory, PLAIN, null, 1, 2);
    }

    @Test
    void aLoadEndsEachTransactionAsItsMarkerSays() throws InterruptedException {
        errorOf(replica.replica().append(BatchBuilder.endTxnMarker(0, 1, 0, 7, (short) 0, true, 0)));
        errorOf(replica.replica().append(BatchBuilder.endTxnMarker(0, 1, 0, 8, (short) 0, false, 0)));

        assertThat(start().added().join()).isEqualTo("commit 7, abort 8");
    }

    @Test
    void noReplyShowsARecordBeforeItIsCommitted() throws InterruptedException {
        Running shard = new Running();
        replica.fetch(0, 5);
        shard.start();
        assertThat(shard.write(record(0)).join()).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        replica.fetch(0, 6);
        awaitLoad();

        CompletableFuture<Errors> first = shard.write(record(0));
        CompletableFuture<Errors> second = shard.write(record(1));
        CompletableFuture<String> read = shard.added();
        CompletableFuture<Errors> unwritten = shard.write();
        awaitQueuedTasks();
        assertThat(first).isNotDone();
        replica.fetch(0, 7);

        assertThat(first.join()).isEqualTo(Errors.NONE);
        awaitQueuedTasks();
        assertThat(List.of(second, read, unwritten)).noneMatch(CompletableFuture::isDone);
        replica.fetch(0, 8);
        assertThat(read.join()).isEqualTo("6, 7");
    }

    @Test
    void aShardIsLoadedAgainIfTheLogHasOnlyAPartOfAnOutcome() throws InterruptedException {
        replica.fence(2);
        Running shard = start();

        assertThat(shard.write(record(0), record(5)).join()).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
        awaitLoad();
        assertThat(shard.write(record(5), record(6)).join()).isEqualTo(Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
        assertThat(shard.write(record(1), record(2)).join()).isEqualTo(Errors.NONE);
        assertThat(shard.added().join()).isEqualTo("6, 7, 8");
    }

    @Test
    void aShardThatThrowsIsLoadedAgain() throws InterruptedException {
        Running shard = start();

        CompletionStage<Errors> failed = shard.change(Errors.class, (state, token, nowMs) -> {
            state.seen.add("half of a change");
            throw new IllegalStateException("a bug");
        });

        assertThat(failed.exceptionally(ShardUnavailable::errorOf)
                        .toCompletableFuture()
                        .join())
                .isEqualTo(Errors.UNKNOWN_SERVER_ERROR);
        awaitLoad();
        assertThat(shard.added().join()).isEmpty();
    }

    @Test
    void aShardEndsWithItsTenureEvenIfTheNodeLeadsAgain() throws InterruptedException {
        replica.fence(2);
        Running shard = start();
        replica.fence(1);
        replica.apply(new ReplicationChange.BrokerUnfenced(1, replica.cluster.epoch(1)));

        assertThat(shard.write(record(0)).join()).isEqualTo(Errors.NOT_COORDINATOR);
        replica.assertLog(0, 6);
    }
}
