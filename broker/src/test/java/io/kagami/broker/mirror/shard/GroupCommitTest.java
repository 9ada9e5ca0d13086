package io.kagami.broker.mirror.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.broker.mirror.core.FencedWrite;
import io.kagami.broker.mirror.core.StateTable;
import io.kagami.broker.mirror.core.StoreKey;
import io.kagami.broker.mirror.core.StoreRow;
import io.kagami.broker.mirror.core.StoredState;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.protocol.status.StatusCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class GroupCommitTest {
    private static final StoreKey.OfState KEY = new StoreKey.OfState("m", new Uuid(1, 2), 5, 0);

    private static final class Store {
        StateTable shown = table();
        private StateTable reading;
        final GroupCommit<Writes> commits;

        Store(FakeLog log, ArrayDeque<Runnable> later) {
            commits = new GroupCommit<>(
                    log,
                    new GroupCommit.Contents<Writes>() {
                        @Override
                        public void clear() {
                            reading = table();
                        }

                        @Override
                        public void replay(long offset, byte[] key, byte[] value) {
                            reading.replay(key, value);
                        }

                        @Override
                        public void loaded() {
                            shown = reading;
                        }

                        @Override
                        public Writes begin() {
                            return new Writes(shown.begin());
                        }
                    },
                    later::add);
            commits.start();
        }

        CompletableFuture<PartitionState> propose(StoreKey.OfState key, Phase phase, int leaderEpoch, int expected) {
            return commits.submit(writes -> writes.batch()
                            .propose(key, new PartitionState(phase, 0, null, 0, null), leaderEpoch, expected))
                    .toCompletableFuture();
        }
    }

    private record Writes(StateTable.Batch batch) implements GroupCommit.Batch {
        @Override
        public List<StoreRow> rows() {
            return batch.rows();
        }

        @Override
        public long bytes() {
            return batch.bytes();
        }

        @Override
        public void apply(long baseOffset) {
            batch.apply();
        }
    }

    private static StateTable table() {
        return new StateTable(new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>());
    }

    private final FakeLog log = new FakeLog();
    private final ArrayDeque<Runnable> later = new ArrayDeque<>();
    private Store store = new Store(log, later);

    private static StoreKey.OfState key(int partition) {
        return new StoreKey.OfState("m", new Uuid(1, 2), 5, partition);
    }

    @Test
    void manyWritesAreOneBatchAndOneForceAndNoneCountsBefore() {
        log.runAll();
        log.forces = 0;
        List<CompletableFuture<PartitionState>> all = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            all.add(store.propose(key(i), Phase.MIRRORING, 1, 0));
        }
        // the first is on its way alone, the others gathered behind it
        while (log.forces < 2) {
            assertThat(store.shown.states().size()).isLessThanOrEqualTo(1);
            log.tasks.poll().run();
        }
        log.runAll();
        assertThat(all).allMatch(each -> each.join().stateEpoch() == 1);
        assertThat(store.shown.states()).hasSize(1000);
        assertThat(log.forces).isEqualTo(2);
    }

    @Test
    void statesWithLongErrorsAreCommittedInBatchesOfBoundedSize() {
        log.runAll();
        log.forces = 0;
        PartitionState failed =
                new PartitionState(Phase.FAILED, 0, null, -1, StatusCode.UNCLASSIFIED.of("text", "x".repeat(3000)));
        for (int i = 0; i < 1000; i++) {
            StoreKey.OfState key = key(i);
            store.commits.submit(writes -> writes.batch().propose(key, failed, 1, 0));
        }
        log.runAll();

        assertThat(store.shown.states()).hasSize(1000);
        assertThat(log.forces)
                .as("the first write, and 3 MB in batches of 1 MiB")
                .isEqualTo(4);
    }

    @Test
    void aWriteBehindOthersSeesThem() {
        CompletableFuture<PartitionState> first = store.propose(KEY, Phase.LOG_ALIGNMENT, 3, 0);
        CompletableFuture<PartitionState> stale = store.propose(KEY, Phase.FAILED, 3, 0);
        CompletableFuture<PartitionState> second = store.propose(KEY, Phase.MIRRORING, 3, 1);
        CompletableFuture<PartitionState> noLeader = store.propose(KEY, Phase.PAUSING, 2, 2);
        log.runAll();
        assertThat(first.join().stateEpoch()).isEqualTo(1);
        assertThat(second.join()).isEqualTo(new PartitionState(Phase.MIRRORING, 2, null, 0, null));
        assertThat(stale)
                .failsWithin(java.time.Duration.ZERO)
                .withThrowableThat()
                .withCauseInstanceOf(FencedWrite.class);
        assertThat(noLeader)
                .failsWithin(java.time.Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("FENCED_LEADER_EPOCH");
    }

    @Test
    void theFirstLastPositionOfAStopCountsAndAnotherStopReplacesIt() {
        StoreKey.OfPosition at = new StoreKey.OfPosition("c", new Uuid(1, 2), 0);
        LastPosition first = new LastPosition(7, "m", 3, 100, 1);
        CompletableFuture<LastPosition> one =
                store.commits.submit(w -> w.batch().put(at, first)).toCompletableFuture();
        CompletableFuture<LastPosition> again = store.commits
                .submit(w -> w.batch().put(at, new LastPosition(7, "m", 3, 120, 2)))
                .toCompletableFuture();
        log.runAll();
        assertThat(one.join()).isEqualTo(first);
        assertThat(again.join()).isEqualTo(first);
        LastPosition next = new LastPosition(9, "n", 4, 130, 3);
        store.commits.submit(w -> w.batch().put(at, next));
        log.runAll();
        assertThat(store.shown.positions()).containsExactly(Map.entry(at, next));
    }

    @Test
    void afterAFailedForceNothingIsWrittenUntilTheLogWasOpenedAnewAndRead() {
        store.propose(KEY, Phase.LOG_ALIGNMENT, 1, 0);
        log.runAll();
        log.forceFails = () -> true;
        CompletableFuture<PartitionState> lost = store.propose(KEY, Phase.MIRRORING, 1, 1);
        log.runAll();
        assertThat(lost)
                .failsWithin(java.time.Duration.ZERO)
                .withThrowableThat()
                .withMessageContaining("fake-0 could not be flushed to disk: the disk is gone");
        assertThat(store.shown.states().get(KEY).state().phase()).isEqualTo(Phase.LOG_ALIGNMENT);
        log.forceFails = () -> false;
        CompletableFuture<PartitionState> refused = store.propose(KEY, Phase.MIRRORING, 1, 1);
        log.runAll();
        assertThat(refused).isCompletedExceptionally();
        assertThat(log.rows).hasSize(2);
        log.renewals++; // and what had been appended was there
        CompletableFuture<PartitionState> fenced = store.propose(KEY, Phase.MIRRORING, 1, 1);
        CompletableFuture<PartitionState> next = store.propose(KEY, Phase.PAUSING, 1, 2);
        log.runAll();
        assertThat(fenced).isCompletedExceptionally();
        assertThat(next.join().stateEpoch()).isEqualTo(3);
    }

    @Test
    void aClosedStoreTakesNothingMore() {
        log.runAll();
        store.commits.close();
        CompletableFuture<PartitionState> late = store.propose(KEY, Phase.MIRRORING, 1, 0);
        log.runAll();
        assertThat(late).isCompletedExceptionally();
        assertThat(log.rows).isEmpty();
    }

    /** What is acknowledged is there after every crash; what failed is there or not, as the disk kept it; nothing else ever. */
    @Test
    void faultsAndCrashesAnywhereLoseNothingThatWasAcknowledged() {
        for (long seed = Long.getLong("seed", 1); seed <= Long.getLong("seed", 300); seed++) {
            new Faults(new Random(seed), seed).run();
        }
    }

    private static final class Faults {
        private final Random random;
        private final long seed;
        private final FakeLog disk = new FakeLog();
        private final ArrayDeque<Runnable> pauses = new ArrayDeque<>();
        private Store running;
        /** What was acknowledged last, and what may be there instead because nobody knows. */
        private final Map<StoreKey, PartitionState> acknowledged = new HashMap<>();

        private final Map<StoreKey, List<PartitionState>> possible = new HashMap<>();

        Faults(Random random, long seed) {
            this.random = random;
            this.seed = seed;
        }

        void run() {
            begin();
            for (int i = 0; i < 60; i++) {
                switch (random.nextInt(8)) {
                    case 0 -> disk.appendFails = () -> random.nextInt(4) == 0;
                    case 1 -> disk.forceFails = () -> random.nextInt(6) == 0;
                    case 2 -> {
                        if (random.nextInt(3) == 0) {
                            disk.crash(random.nextInt(disk.rows.size() + 1));
                            begin();
                            settle();
                        }
                    }
                    case 3 -> {
                        disk.renewals++;
                        while (!pauses.isEmpty()) {
                            pauses.poll().run();
                        }
                    }
                    default -> write();
                }
                for (int n = random.nextInt(6); n > 0 && !disk.tasks.isEmpty(); n--) {
                    disk.tasks.poll().run();
                }
            }
            disk.crash(random.nextInt(disk.rows.size() + 1));
            begin();
            settle();
        }

        private void begin() {
            pauses.clear();
            running = new Store(disk, pauses);
        }

        private void write() {
            StoreKey.OfState key = key(random.nextInt(4));
            StoredState stored = running.shown.states().get(key);
            int expected = stored == null ? 0 : stored.state().stateEpoch();
            Phase phase = Phase.of((byte) random.nextInt(9));
            possible.computeIfAbsent(key, k -> new ArrayList<>())
                    .add(new PartitionState(phase, expected + 1, null, 0, null));
            Store life = running;
            running.propose(key, phase, 1, expected).thenAccept(state -> {
                if (life == running) {
                    acknowledged.put(key, state);
                }
            });
        }

        /** After a restart: as acknowledged, or as one that was under way and not lost. */
        private void settle() {
            disk.runAll();
            for (int partition = 0; partition < 4; partition++) {
                StoreKey.OfState key = key(partition);
                StoredState stored = running.shown.states().get(key);
                PartitionState known = acknowledged.get(key);
                if (stored == null) {
                    assertThat(known).as("seed %d", seed).isNull();
                    continue;
                }
                assertThat(possible.get(key)).as("seed %d", seed).contains(stored.state());
                assertThat(stored.state().stateEpoch())
                        .as("seed %d", seed)
                        .isGreaterThanOrEqualTo(known == null ? 0 : known.stateEpoch());
                if (known != null && stored.state().stateEpoch() == known.stateEpoch()) {
                    assertThat(stored.state()).as("seed %d", seed).isEqualTo(known);
                }
                acknowledged.put(key, stored.state());
            }
        }
    }

    @Test
    void aFullQueueRefusesAWriteAndIsCommittedInBatchesOfBoundedLength() {
        List<CompletableFuture<Writes>> queued = Stream.generate(
                        () -> store.commits.submit(writes -> writes).toCompletableFuture())
                .limit(GroupCommit.WAITING_MAX)
                .toList();
        assertThat(store.propose(KEY, Phase.MIRRORING, 1, 0)).isCompletedExceptionally();
        log.runAll();
        assertThat(queued.stream().map(CompletableFuture::join).distinct()).hasSize(20);
        CompletableFuture<PartitionState> next = store.propose(KEY, Phase.MIRRORING, 1, 0);
        log.runAll();
        assertThat(next.join().stateEpoch()).isOne();
    }

    @Test
    void aStoreThatIsClosedDuringAFailingFlushStaysClosed() {
        log.runAll();
        log.forceFails = () -> true;
        CompletableFuture<PartitionState> lost = store.propose(KEY, Phase.MIRRORING, 1, 0);
        store.commits.close();
        log.runAll();
        log.forceFails = () -> false;
        log.renewals++;
        store.commits.start();
        CompletableFuture<PartitionState> late = store.propose(key(1), Phase.MIRRORING, 1, 0);
        log.runAll();
        assertThat(List.of(lost, late)).allMatch(CompletableFuture::isCompletedExceptionally);
        assertThat(log.rows).hasSize(1);
    }
}
