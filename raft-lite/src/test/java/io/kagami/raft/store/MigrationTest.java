package io.kagami.raft.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.raft.CrashDisk;
import io.kagami.raft.Node;
import io.kagami.raft.Numbers;
import io.kagami.raft.RaftConfig;
import io.kagami.raft.Transport;
import io.kagami.raft.core.Encoder;
import io.kagami.raft.core.Entry;
import io.kagami.raft.disk.Disk;
import io.kagami.raft.disk.FileDisk;
import io.kagami.raft.runtime.Replica;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Opens stores of version 1, whose entry at each index holds that index as its number. */
class MigrationTest {
    private static final Node SELF = new Node(1, new UUID(1, 1), "");
    private static final RaftConfig CONFIG =
            RaftConfig.single(SELF).withLimits(new RaftConfig.Limits(1000, 8, 2000, 16, 100_000, 64));
    private static final long TERM = 7;

    private static void writeVersion1(Disk disk, long snapshotIndex, long lastIndex) throws IOException {
        write(
                disk,
                "state.raft",
                new Encoder().int32(0x4B525354).int16(1).int16(0).int64(TERM).int32(SELF.id()));
        if (snapshotIndex > 0) {
            Numbers machine = new Numbers();
            LongStream.rangeClosed(1, snapshotIndex).forEach(index -> machine.apply(index, Numbers.entry(index, 0)));
            Encoder header = new Encoder()
                    .int32(0x4B52534E)
                    .int16(1)
                    .int16(0)
                    .int64(snapshotIndex)
                    .int64(TERM);
            write(disk, String.format("snapshot-%020d.raft", snapshotIndex), header.bytes(machine.snapshot()));
        }
        try (Disk.OutFile out = disk.create(String.format("log-%020d.raft", 1))) {
            out.write(Frames.fileHeader(1));
            out.write(Frames.frame(LongStream.rangeClosed(1, lastIndex)
                    .mapToObj(index -> new Entry(index, TERM, Entry.Kind.COMMAND, Numbers.entry(index, 3)))
                    .toList()));
            out.force();
        }
        disk.forceDirectory();
    }

    private static void write(Disk disk, String name, Encoder content) throws IOException {
        try (Disk.OutFile out = disk.create(name)) {
            out.write(ByteBuffer.wrap(content.toArrayWithChecksum()));
            out.force();
        }
    }

    private static Replica start(RaftStore store, Numbers machine) {
        Replica replica = new Replica(CONFIG, store, Transport.none(), machine, () -> 0, new Random(1));
        replica.start();
        return replica;
    }

    private static List<Long> upTo(long last) {
        return LongStream.rangeClosed(1, last).boxed().toList();
    }

    @Test
    void indexesAndTermsContinueWhereverThePowerGoes() throws IOException {
        for (long snapshotIndex : List.of(0L, 15L, 20L)) {
            boolean lost = true;
            for (int operation = 1; lost; operation++) {
                CrashDisk disk = new CrashDisk(new Random(104_729L * operation), false);
                writeVersion1(disk, snapshotIndex, 20);
                disk.losePowerAt(operation);
                try {
                    start(new FileRaftStore(disk), new Numbers());
                    lost = false;
                } catch (CrashDisk.PowerLoss e) {
                    lost = true;
                }
                disk.restart();
                Numbers machine = new Numbers();
                Replica replica = start(new FileRaftStore(disk), machine);
                assertThat(machine.seen).isEqualTo(upTo(20));
                assertThat(replica.term()).isBetween(TERM + 1, TERM + 2);
                assertThat(replica.appliedIndex()).isBetween(21L, 22L);
            }
        }
    }

    @Test
    void aLogThatIsLongerThanTheConfiguredLimitsOpens() throws IOException {
        CrashDisk disk = new CrashDisk(new Random(1), false);
        writeVersion1(disk, 0, 1500);
        Numbers machine = new Numbers();
        assertThat(start(new FileRaftStore(disk), machine).appliedIndex()).isEqualTo(1501);
        assertThat(machine.seen).isEqualTo(upTo(1500));
    }

    @Test
    void anOlderReleaseFindsAnIntactStateFileOfALaterVersion() throws IOException {
        CrashDisk disk = new CrashDisk(new Random(1), false);
        writeVersion1(disk, 0, 3);
        start(new FileRaftStore(disk), new Numbers());
        byte[] file = disk.read("state.raft");
        assertThat(file).hasSize(24);
        assertThat(ByteBuffer.wrap(file).getInt(20)).isEqualTo(Frames.crc(file, 0, 20));
        assertThat(ByteBuffer.wrap(file).getShort(4)).isEqualTo((short) 2);
    }

    @Test
    void aSoleVotersStoreIsReplayedOfflineBeforeAndAfterItsMigration(@TempDir Path directory) throws IOException {
        assertThat(FileRaftStore.belongsToGroup(directory)).isFalse();
        assertThat(FileRaftStore.replayOffline(directory, new Numbers())).isFalse();
        try (FileDisk disk = FileDisk.open(directory)) {
            writeVersion1(disk, 5, 10);
        }
        byte[] state = Files.readAllBytes(directory.resolve("state.raft"));
        Numbers before = new Numbers();
        assertThat(FileRaftStore.belongsToGroup(directory)).isTrue();
        assertThat(FileRaftStore.replayOffline(directory, before)).isTrue();
        assertThat(FileRaftStore.owner(directory)).isEmpty();
        assertThat(before.seen).isEqualTo(upTo(10));
        assertThat(directory.resolve("state.raft")).hasBinaryContent(state);

        try (FileRaftStore store = FileRaftStore.open(directory)) {
            Replica replica = start(store, new Numbers());
            replica.propose(Numbers.entry(11, 0));
            replica.work();
        }
        Numbers after = new Numbers();
        assertThat(FileRaftStore.replayOffline(directory, after)).isTrue();
        assertThat(FileRaftStore.owner(directory)).contains(SELF);
        assertThat(after.seen).isEqualTo(upTo(11));
    }
}
