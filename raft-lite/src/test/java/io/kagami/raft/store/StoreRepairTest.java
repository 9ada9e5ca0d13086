package io.kagami.raft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Member;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Snapshot;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Damages each file of a store with two snapshots and several log files, and loses power at each step of the repair. */
class StoreRepairTest {
    private static final Node SELF = node(1);
    private static final UUID NEW_ID = new UUID(9, 9);
    private static final int LAST = 20;

    enum Damage {
        FLIP_FIRST,
        FLIP_MIDDLE,
        FLIP_LAST,
        SHORTEN,
        EMPTY,
        REMOVE;

        void apply(CrashDisk disk, String file) throws IOException {
            switch (this) {
                case FLIP_FIRST -> disk.flip(file, 0);
                case FLIP_MIDDLE -> disk.flip(file, disk.size(file) / 2);
                case FLIP_LAST -> disk.flip(file, disk.size(file) - 1);
                case SHORTEN -> disk.append(file, disk.size(file) - 1L).close();
                case EMPTY -> disk.append(file, 0).close();
                case REMOVE -> disk.delete(file);
            }
            if (this != REMOVE) {
                disk.append(file, disk.size(file)).force();
            }
            disk.forceDirectory();
        }
    }

    private final Random random = new Random(1);
    private CrashDisk disk;
    private Membership voters;
    private HardState state;

    private static Node node(long id) {
        return new Node((int) id, new UUID(id, id), "node" + id);
    }

    private static Entry entry(long index) {
        return new Entry(index, 2, Entry.Kind.COMMAND, Numbers.entry(index, 5));
    }

    private Snapshot snapshot(long index) {
        return new Snapshot(index, 2, voters, Numbers.entry(index, 5));
    }

    private FileRaftStore filled(int voterCount) {
        disk = new CrashDisk(random, false);
        voters = Membership.founders(LongStream.rangeClosed(1, voterCount)
                .mapToObj(StoreRepairTest::node)
                .toList());
        state = new HardState(2, new Member(SELF, 0), new HardState.Seat(SELF, voters, 0, true));
        FileRaftStore store = new FileRaftStore(disk, 150);
        store.load();
        store.saveHardState(state);
        for (long index = 1; index < LAST; index += 2) {
            store.append(List.of(entry(index), entry(index + 1)));
            if (index == 5 || index == 11) {
                store.saveSnapshot(snapshot(index));
            }
        }
        store.saveApplied(LAST, voters);
        store.savePeers(List.of(), false);
        store.savePeers(List.of(), true);
        return store;
    }

    private List<String> files(int voterCount) {
        filled(voterCount);
        return disk.list().stream().sorted().toList();
    }

    private RaftStore.Stored start() {
        try {
            return new FileRaftStore(disk).load();
        } catch (StoreDamaged e) {
            if (!new FileRaftStore(disk).repairForStart(NEW_ID)) {
                throw e;
            }
            return new FileRaftStore(disk).load();
        }
    }

    private void assertWhole(RaftStore.Stored stored, long last) {
        Snapshot snapshot = stored.snapshot().orElseThrow();
        assertThat(stored.hardState()).isEqualTo(state);
        assertThat(snapshot.state()).isEqualTo(snapshot(snapshot.index()).state());
        assertThat(snapshot.index() + stored.entries().size()).isEqualTo(last);
        assertThat(stored.entries())
                .allMatch(entry ->
                        Arrays.equals(entry.data(), entry(entry.index()).data()));
    }

    /** The last index that a load finds, or -1. */
    private long loadableIndex() {
        try {
            RaftStore.Stored stored = new FileRaftStore(disk.copy()).load();
            return stored.snapshot().orElseThrow().index() + stored.entries().size();
        } catch (StoreDamaged e) {
            return -1;
        }
    }

    private boolean finishes(int operations, Runnable work) {
        disk.losePowerAt(operations);
        try {
            work.run();
            return true;
        } catch (CrashDisk.PowerLoss e) {
            return false;
        } finally {
            disk.restart();
        }
    }

    @ParameterizedTest
    @EnumSource
    void aRunningStoreRepairsEachFileAndContinues(Damage damage) throws IOException {
        for (String file : files(1)) {
            FileRaftStore store = filled(1);
            assertThat(store.repair(file)).isEqualTo(StoredFile.Outcome.INTACT);
            damage.apply(disk, file);
            assertThat(store.repair(file)).as(file).isEqualTo(StoredFile.Outcome.REPAIRED);
            store.append(List.of(entry(LAST + 1)));
            assertThat(store.files()).allMatch(each -> each.isIntactOn(disk));
            disk.restart();
            assertWhole(new FileRaftStore(disk).load(), LAST + 1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aTruncationRepairsAllFilesAtOnce(Damage damage) throws IOException {
        FileRaftStore store = filled(3);
        for (String file : disk.list()) {
            damage.apply(disk, file);
        }
        store.truncateFrom(LAST);
        disk.restart();
        assertWhole(new FileRaftStore(disk).load(), LAST - 1);
    }

    @ParameterizedTest
    @EnumSource
    void anInterruptedRepairAddsNoDamage(Damage damage) throws IOException {
        for (String file : files(3)) {
            boolean finished = false;
            for (int operations = 1; !finished; operations++) {
                FileRaftStore store = filled(3);
                damage.apply(disk, file);
                long before = loadableIndex();
                finished = finishes(operations, () -> store.repair(file));
                assertThat(loadableIndex()).as(file).isIn((long) LAST, finished ? LAST : before);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void oneOfThreeVotersKeepsItsFilesAndNeverVotesWithThemAgain(Damage damage) throws IOException {
        int retired = 0;
        for (String file : files(3)) {
            boolean finished = false;
            for (int operations = 1; !finished; operations++) {
                filled(3);
                damage.apply(disk, file);
                if (loadableIndex() >= 0) {
                    break;
                }
                List<String> kept = disk.list().stream()
                        .filter(name -> LogFiles.owns(name) || SnapshotFiles.owns(name))
                        .map(name -> name + "." + NEW_ID + ".damaged")
                        .toList();
                finished = finishes(operations, this::start);
                assertThat(start().hardState().seat())
                        .isEqualTo(
                                new HardState.Seat(new Node(1, NEW_ID, "node1"), voters, HardState.Seat.NEVER, false));
                assertThat(disk.list()).containsAll(kept);
                retired++;
            }
        }
        assertThat(retired).isPositive();
    }

    @ParameterizedTest
    @EnumSource
    void aSoleVoterStartsWithEveryEntryOrLeavesItsLogUnchanged(Damage damage) throws IOException {
        for (String file : files(1)) {
            filled(1);
            damage.apply(disk, file);
            if (LogFiles.owns(file) && loadableIndex() < 0) {
                int bytes = disk.list().stream().mapToInt(disk::size).sum();
                assertThatThrownBy(this::start).isInstanceOf(StoreDamaged.class);
                assertThat(disk.list().stream().mapToInt(disk::size).sum()).isEqualTo(bytes);
            } else {
                assertWhole(start(), LAST);
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void aFinalSnapshotMakesEachFileOfASoleVoterRedundant(Damage damage) throws IOException {
        filled(1).saveSnapshot(snapshot(LAST));
        CrashDisk stopped = disk;
        for (String file : stopped.list()) {
            disk = stopped.copy();
            damage.apply(disk, file);
            assertWhole(start(), LAST);
        }
    }

    @Test
    void oneOfTwoVotersNeverGivesUpItsSeat() {
        filled(2);
        disk.delete(StateFile.GROUP);
        assertWhole(start(), LAST);
        disk.delete("log-00000000000000000013.raft");
        assertThatThrownBy(this::start).isInstanceOf(StoreDamaged.class);
    }

    @Test
    void aFounderWhoseLogHasLostTheOtherVotersDoesNotLeadAlone() {
        filled(1)
                .saveApplied(
                        LAST,
                        new Membership(
                                LAST,
                                Membership.founders(List.of(SELF, node(2), node(3)))
                                        .voters(),
                                List.of()));
        disk.delete(CommitFile.NAME);
        disk.delete("log-00000000000000000017.raft");
        assertThat(start().hardState().observer()).isTrue();
    }

    @Test
    void anObserverKeepsItsIdentity() {
        FileRaftStore store = filled(3);
        HardState observer =
                HardState.INITIAL.withSeat(new HardState.Seat(node(4), voters, HardState.Seat.NEVER, false));
        store.saveHardState(observer);
        store.saveApplied(LAST, voters);
        disk.flip(StateFile.GROUP, 9);
        assertThat(start().hardState()).isEqualTo(observer);
    }
}
