package io.kagami.raft.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.StoreFault;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import io.kagami.raft.core.Snapshot;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Loses power at every disk operation of the store calls that remove entries. The log holds the entries 1 to 12 of term 1 in three files. */
class StoreCrashTest {
    private static final Node SELF = new Node(1, new UUID(1, 1), "");
    private static final Membership FOUNDERS = Membership.founders(List.of(SELF));
    private static final HardState MEMBER = new HardState(2, null, new HardState.Seat(SELF, FOUNDERS, 0, true));
    private static final int LAST = 12;

    private static Entry entry(long index, long term) {
        return new Entry(index, term, Entry.Kind.COMMAND, Numbers.entry(index, 5));
    }

    private static FileRaftStore filled(CrashDisk disk) {
        FileRaftStore store = new FileRaftStore(disk, 150);
        store.load();
        store.saveHardState(MEMBER);
        for (long index = 1; index < LAST; index += 2) {
            store.append(List.of(entry(index, 1), entry(index + 1, 1)));
        }
        return store;
    }

    private static long lastIndex(RaftStore.Stored stored) {
        return stored.snapshot().map(Snapshot::index).orElse(0L)
                + stored.entries().size();
    }

    /** The check gets what is found after the restart, and whether the call had returned. The log must then accept a further entry. */
    private static void crashEverywhere(Consumer<FileRaftStore> call, BiConsumer<RaftStore.Stored, Boolean> check) {
        for (int seed = 0; seed < 12; seed++) {
            boolean returned = false;
            for (int operation = 1; !returned; operation++) {
                CrashDisk disk = new CrashDisk(new Random(7919L * seed + 104_729L * operation), false);
                FileRaftStore store = filled(disk);
                disk.losePowerAt(operation);
                try {
                    call.accept(store);
                    returned = true;
                } catch (CrashDisk.PowerLoss e) {
                    returned = false;
                }
                disk.restart();
                FileRaftStore restarted = new FileRaftStore(disk, 150);
                RaftStore.Stored stored = restarted.load();
                check.accept(stored, returned);
                restarted.saveHardState(MEMBER);
                restarted.append(List.of(entry(lastIndex(stored) + 1, 2)));
                disk.restart();
                assertThat(lastIndex(new FileRaftStore(disk, 150).load())).isEqualTo(lastIndex(stored) + 1);
            }
        }
    }

    @Test
    void aTruncationKeepsEveryEarlierEntryAndNeverMixesOldAndNewEntries() {
        LongStream.rangeClosed(1, LAST)
                .forEach(from -> crashEverywhere(
                        store -> {
                            store.truncateFrom(from);
                            store.append(List.of(entry(from, 2)));
                        },
                        (stored, returned) -> {
                            List<Long> terms =
                                    stored.entries().stream().map(Entry::term).toList();
                            assertThat(terms.subList(0, (int) from - 1)).allMatch(term -> term == 1);
                            if (returned || terms.contains(2L)) {
                                assertThat(terms).hasSize((int) from).endsWith(2L);
                            }
                        }));
    }

    @Test
    void aForeignSnapshotIsNeverFollowedByConflictingEntriesAndDropsNothingBeforeItIsDurable() {
        LongStream.of(1, 4, 5, 6, LAST, LAST + 1, 40)
                .forEach(index -> crashEverywhere(
                        store -> store.installSnapshot(new Snapshot(index, 2, FOUNDERS, new byte[] {7})),
                        (stored, returned) -> {
                            if (returned || stored.snapshot().isPresent()) {
                                assertThat(stored.snapshot().orElseThrow().membership())
                                        .isEqualTo(FOUNDERS);
                                assertThat(stored.entries()).isEmpty();
                            } else {
                                assertThat(lastIndex(stored)).isGreaterThanOrEqualTo(Math.min(index - 1, LAST));
                            }
                        }));
    }

    @Test
    void aMemberThatBecomesAnObserverHasItsWholeLogOrNone() {
        HardState observer = MEMBER.withSeat(new HardState.Seat(SELF, FOUNDERS, 0, false));
        crashEverywhere(store -> store.saveHardState(observer), (stored, returned) -> {
            assertThat(stored.hardState().observer() || !returned).isTrue();
            assertThat(stored.entries()).hasSize(stored.hardState().observer() ? 0 : LAST);
        });
    }

    @Test
    void aDamagedForeignSnapshotStopsTheStart() {
        CrashDisk disk = new CrashDisk(new Random(1), false);
        filled(disk).installSnapshot(new Snapshot(40, 2, FOUNDERS, new byte[] {7}));
        disk.flip("snapshot-00000000000000000040.raft", 30);
        assertThatThrownBy(() -> new FileRaftStore(disk).load())
                .isInstanceOf(StoreFault.class)
                .hasMessageContaining("missing");
    }
}
