package io.kagami.sim.disk;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.LogDirectories;
import io.kagami.log.LogName;
import io.kagami.log.LogOptions;
import io.kagami.log.LogSlice;
import io.kagami.log.LogView;
import io.kagami.log.PartitionLog;
import io.kagami.log.disk.Disk;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.FileDisk;
import io.kagami.log.disk.Mapping;
import io.kagami.raft.Node;
import io.kagami.raft.core.Entry;
import io.kagami.raft.core.HardState;
import io.kagami.raft.core.Membership;
import io.kagami.raft.store.FileRaftStore;
import io.kagami.raft.store.RaftStore;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.ClosedFileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.UUID;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SimFileSystemTest {
    private static final int SEEDS = 100;
    private static final int PAGE = Pages.PAGE_BYTES;
    private static final DiskDevice HEALTHY = device((call, path) -> {});

    private final Volume volume = new Volume(64 << 20);
    private final Path data = mount(volume, HEALTHY);

    private interface Hook {
        void run(DiskCall call, Path path) throws IOException;
    }

    private interface Step<T> {
        T run(Path directory) throws IOException;
    }

    private static DiskDevice device(Hook hook) {
        return new DiskDevice() {
            @Override
            public long nowMs() {
                return 1000;
            }

            @Override
            public void call(Volume volume, DiskCall call, Path path) throws IOException {
                hook.run(call, path);
            }
        };
    }

    private static Path mount(Volume volume, DiskDevice device) {
        return new SimFileSystem(Map.of("/data", volume), device).getPath("/data");
    }

    private static void force(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path)) {
            channel.force(true);
        }
    }

    private static void writeDurably(Path file, String text) throws IOException {
        force(Files.writeString(file, text));
        force(file.getParent());
    }

    /** Every path below a directory, with the text of each file. */
    private static String describe(Path directory) throws IOException {
        List<String> found = new ArrayList<>();
        try (Stream<Path> paths = Files.walk(directory)) {
            for (Path path : paths.skip(1).sorted().toList()) {
                found.add(directory.relativize(path) + (Files.isDirectory(path) ? "/" : "=" + Files.readString(path)));
            }
        }
        return String.join(" ", found);
    }

    /** The different states that a power loss leaves after a scenario. */
    private static Set<String> outcomes(Step<?> scenario) throws IOException {
        Set<String> found = new TreeSet<>();
        for (int seed = 0; seed < 4 * SEEDS; seed++) {
            Volume disk = new Volume(1 << 20);
            scenario.run(mount(disk, HEALTHY));
            disk.losePower(new SplittableRandom(seed));
            found.add(describe(mount(disk, HEALTHY)));
        }
        return found;
    }

    @Test
    void nameAndContentEachNeedTheirOwnForce() throws IOException {
        assertThat(outcomes(root -> {
                    force(Files.writeString(root.resolve("a"), "x"));
                    return null;
                }))
                .containsExactly("", "a=x");
        assertThat(outcomes(root -> {
                    force(Files.writeString(root.resolve("a"), "x").getParent());
                    return null;
                }))
                .containsExactly("a=", "a=\0", "a=x");
    }

    @Test
    void unforcedDirectoryChangesAreAtomicAndInOrder() throws IOException {
        assertThat(outcomes(root -> {
                    writeDurably(root.resolve("a"), "old");
                    force(Files.writeString(root.resolve("b"), "new"));
                    Files.move(root.resolve("b"), root.resolve("a"), StandardCopyOption.ATOMIC_MOVE);
                    return Files.deleteIfExists(root.resolve("a"));
                }))
                .containsExactly("", "a=new", "a=old", "a=old b=new");
    }

    @Test
    void directoryForceCoversItsCreationButNotItsSiblings() throws IOException {
        assertThat(outcomes(root -> {
                    Files.createDirectory(root.resolve("other"));
                    writeDurably(Files.createDirectories(root.resolve("d/e")).resolve("a"), "x");
                    return null;
                }))
                .containsExactly("d/ d/e/ d/e/a=x", "d/ d/e/ d/e/a=x other/");
    }

    @Test
    void renameBetweenDirectoriesLeavesOneName() throws IOException {
        assertThat(outcomes(root -> {
                    Path directory = Files.createDirectory(root.resolve("d"));
                    force(Files.writeString(root.resolve("a"), "x"));
                    Files.move(root.resolve("a"), directory.resolve("a"));
                    force(directory);
                    return null;
                }))
                .containsExactly("d/ d/a=x");
    }

    @Test
    void writesTearAtSectors() throws IOException {
        String first = "a=old" + "n".repeat(509);
        assertThat(outcomes(root -> {
                    writeDurably(root.resolve("a"), "old");
                    return Files.writeString(root.resolve("a"), "n".repeat(600), StandardOpenOption.APPEND);
                }))
                .containsExactlyInAnyOrder(
                        "a=old", "a=old" + "\0".repeat(600), first, first + "\0".repeat(91), first + "n".repeat(91));
    }

    @Test
    void forceOmitsWhatWasWrittenWhileItWasSuspended() throws IOException {
        Set<String> found = new TreeSet<>();
        for (int seed = 0; seed < SEEDS; seed++) {
            Volume disk = new Volume(1 << 20);
            Path other = mount(disk, HEALTHY);
            Path slow = mount(disk, device((call, path) -> {
                if (call == DiskCall.FORCE) {
                    Files.writeString(
                            other.resolve(path.endsWith("a") ? "a" : "b"), "2", CREATE, StandardOpenOption.APPEND);
                }
            }));
            writeDurably(slow.resolve("a"), "1");
            disk.losePower(new SplittableRandom(seed));
            found.add(describe(other));
        }
        assertThat(found).contains("a=1", "a=12 b=2").allMatch(state -> state.startsWith("a=1"));
    }

    @Test
    void failedCallHasNoEffect() throws IOException {
        Files.writeString(data.resolve("a"), "x");
        Path broken = mount(volume, device((call, path) -> {
            if (call.changes()) {
                throw new IOException("Input/output error");
            }
        }));
        assertThatIOException().isThrownBy(() -> Files.writeString(broken.resolve("a"), "y"));
        assertThatIOException().isThrownBy(() -> Files.writeString(broken.resolve("b"), "y"));
        assertThatIOException().isThrownBy(() -> Files.delete(broken.resolve("a")));
        assertThat(describe(broken)).isEqualTo("a=x");
    }

    @Test
    void fullDiskTakesWhatFitsAndAnOpenFileKeepsItsSpace() throws IOException {
        volume.capacity(2 * PAGE);
        try (FileChannel channel = FileChannel.open(data.resolve("a"), CREATE, WRITE)) {
            ByteBuffer bytes = ByteBuffer.allocate(3 * PAGE);
            assertThatIOException().isThrownBy(() -> channel.write(bytes)).withMessage("No space left on device");
            assertThat(bytes.remaining()).isEqualTo(PAGE);
            assertThat(data.resolve("a").toFile().length()).isEqualTo(2 * PAGE);
            assertThat(data.toFile().getUsableSpace()).isZero();
            volume.capacity(4 * PAGE);
            channel.write(bytes);
            Files.delete(data.resolve("a"));
            assertThat(channel.size()).isEqualTo(3 * PAGE);
            assertThat(DiskSpace.Measurement.of(data)).isEqualTo(new DiskSpace.Measurement(PAGE, 4 * PAGE));
        }
        assertThat(volume.usedBytes()).isZero();
    }

    @Test
    void lockEndsWithItsProcessAndTheCacheSurvives() throws IOException {
        FileChannel first = FileChannel.open(data.resolve("lock"), CREATE, WRITE);
        first.write(ByteBuffer.wrap(new byte[] {'x'}));
        assertThat(first.tryLock()).isNotNull();
        assertThatThrownBy(first::tryLock).isInstanceOf(OverlappingFileLockException.class);
        Path next = mount(volume, HEALTHY);
        try (FileChannel second = FileChannel.open(next.resolve("lock"), WRITE)) {
            assertThat(second.tryLock()).isNull();
            data.getFileSystem().close();
            assertThat(second.tryLock()).isNotNull();
        }
        assertThatThrownBy(() -> first.write(ByteBuffer.allocate(1))).isInstanceOf(ClosedFileSystemException.class);
        assertThat(describe(next)).isEqualTo("lock=x");
    }

    @Test
    void copyIsDurableAndIndependent() throws IOException {
        Files.writeString(data.resolve("a"), "x");
        Volume copy = volume.copy();
        copy.losePower(new SplittableRandom(1));
        assertThat(copy.digest()).isEqualTo(volume.digest());
        Files.writeString(data.resolve("a"), "y", WRITE);
        assertThat(copy.digest()).isNotEqualTo(volume.digest());
        assertThat(describe(mount(copy, HEALTHY))).isEqualTo("a=x");
    }

    @Test
    void syncMakesEverythingDurable() throws IOException {
        for (int seed = 0; seed < SEEDS; seed++) {
            Files.writeString(data.resolve("a" + seed), "x");
            long digest = volume.digest();
            volume.sync();
            volume.losePower(new SplittableRandom(seed));
            assertThat(volume.digest()).isEqualTo(digest);
        }
    }

    @Test
    void volumesAreSeparate() throws IOException {
        Path root = new SimFileSystem(Map.of("/a", volume, "/b", new Volume(0)), HEALTHY).getPath("/");
        Path file =
                Files.createTempFile(root.resolve("a"), "key", ".tmp", PosixFilePermissions.asFileAttribute(Set.of()));
        assertThatThrownBy(() -> Files.move(file, root.resolve("b/key")))
                .isInstanceOf(AtomicMoveNotSupportedException.class);
        Files.createLink(root.resolve("a/key"), file);
        Files.delete(file);
        assertThat(describe(root)).isEqualTo("a/ a/key= b/");
    }

    @Test
    void mappingIsSparseAndSharesTheCachedPages() throws IOException {
        Path file = Files.write(data.resolve("index"), new byte[16]);
        try (Mapping mapping = mapped(data).map(file, 10 << 20, true)) {
            mapping.writeLong(8, 0x0102030405060708L);
            assertThat(mapping.readInt(12)).isEqualTo(0x05060708);
            assertThat(Files.size(file)).isEqualTo(10 << 20);
            assertThat(Files.readAllBytes(file)[8]).isEqualTo((byte) 1);
            assertThat(volume.usedBytes()).isEqualTo(PAGE);
        }
    }

    private static Disk mapped(Path directory) {
        return ((SimFileSystem) directory.getFileSystem()).mapped(new FileDisk());
    }

    @Test
    @Tag("full")
    void randomCallsMatchARealDirectory(@TempDir Path temporary) throws IOException {
        for (int seed = 0; seed < 10; seed++) {
            Path real = Files.createDirectory(temporary.resolve("seed" + seed));
            Volume disk = new Volume(1 << 30);
            Path simulated = mount(disk, HEALTHY);
            List<FileChannel> realOpen = new ArrayList<>();
            List<FileChannel> simulatedOpen = new ArrayList<>();
            for (int step = 0; step < 1000; step++) {
                long callSeed = seed * 1000L + step;
                assertThat(attempt(simulated, simulatedOpen, callSeed))
                        .as("call %d", callSeed)
                        .isEqualTo(attempt(real, realOpen, callSeed));
            }
            for (FileChannel channel : realOpen) {
                channel.close();
            }
            simulated.getFileSystem().close();
            assertThat(disk.usedBytes()).isEqualTo(disk.copy().usedBytes());
            disk.sync();
            disk.losePower(new SplittableRandom(seed));
            assertThat(describe(mount(disk, HEALTHY))).isEqualTo(describe(real));
        }
    }

    /** The result of a random call, or the class of its error. */
    private static Object attempt(Path root, List<FileChannel> open, long seed) {
        RandomGenerator random = new SplittableRandom(seed);
        try {
            return open.isEmpty() || random.nextBoolean()
                    ? pathCall(root, open, random)
                    : channelCall(open, random.nextInt(open.size()), random);
        } catch (IOException e) {
            return e.getClass();
        }
    }

    private static Path anyPath(Path root, RandomGenerator random) {
        Path path = root.resolve("n" + random.nextInt(4));
        return random.nextBoolean() ? path : path.resolve("n" + random.nextInt(2));
    }

    private static String anyText(RandomGenerator random) {
        return List.of("\0", "ab", "cde").get(random.nextInt(3)).repeat(random.nextInt(PAGE));
    }

    private static Object pathCall(Path root, List<FileChannel> open, RandomGenerator random) throws IOException {
        Path path = anyPath(root, random);
        return switch (random.nextInt(10)) {
            case 0 -> Files.exists(Files.createDirectory(path));
            case 1 -> Files.deleteIfExists(path);
            case 2 -> Files.size(Files.writeString(path, anyText(random)));
            case 3 -> Files.size(Files.writeString(path, anyText(random), StandardOpenOption.APPEND));
            case 4 -> Files.readString(path);
            case 5 ->
                Files.exists(path)
                        && Files.exists(Files.move(path, anyPath(root, random), StandardCopyOption.ATOMIC_MOVE));
            case 6 -> Files.isRegularFile(path) && Files.exists(Files.createLink(anyPath(root, random), path));
            case 7 -> describe(root);
            default -> open.add(FileChannel.open(path, CREATE, WRITE, StandardOpenOption.READ));
        };
    }

    private static Object channelCall(List<FileChannel> open, int which, RandomGenerator random) throws IOException {
        FileChannel channel = open.get(which);
        ByteBuffer bytes = ByteBuffer.wrap(anyText(random).getBytes(StandardCharsets.UTF_8));
        int position = random.nextInt(4 * PAGE);
        ByteArrayOutputStream sink = new ByteArrayOutputStream();
        long result =
                switch (random.nextInt(8)) {
                    case 0 -> channel.write(bytes);
                    case 1 -> channel.write(bytes, position);
                    case 2 -> channel.read(bytes);
                    case 3 -> channel.read(bytes, position);
                    case 4 -> channel.truncate(position).size();
                    case 5 -> channel.position(position).size();
                    case 6 -> channel.transferTo(position, bytes.remaining(), Channels.newChannel(sink));
                    default -> {
                        open.remove(which).close();
                        yield 0;
                    }
                };
        long cursor = channel.isOpen() ? channel.position() : -1;
        return List.of(result, cursor, bytes.position(), bytes.clear(), ByteBuffer.wrap(sink.toByteArray()));
    }

    @Test
    void realLogRecoversItsForcedRecords() throws IOException {
        LogName name = new LogName("topic", 0);
        // A single segment keeps the background threads of the log away from the disk.
        LogOptions options = new LogOptions(1 << 20, Long.MAX_VALUE, 512, 10 << 20);
        InstantSource clock = InstantSource.fixed(Instant.EPOCH);
        Set<Long> ends = new TreeSet<>();
        for (int seed = 0; seed < 20; seed++) {
            Volume disk = new Volume(64 << 20);
            Path before = mount(disk, HEALTHY);
            Path after;
            try (LogDirectories logs = LogDirectories.open(mapped(before), List.of(before), any -> options, clock, 1)) {
                PartitionLog log = logs.create(name, new UUID(1, 1), options);
                for (int i = 0; i < 60; i++) {
                    log.append(
                            MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(i, new byte[200]))
                                    .buffer(),
                            0);
                    if (i == 49) {
                        log.force();
                    }
                }
                disk.losePower(new SplittableRandom(seed));
                after = mount(disk.copy(), HEALTHY);
            }
            try (LogDirectories logs = LogDirectories.open(mapped(after), List.of(after), any -> options, clock, 1)) {
                LogView view = logs.get(name).orElseThrow().view();
                ends.add(view.endOffset());
                try (LogSlice slice = view.read(49, 50, 1 << 20, true).orElseThrow()) {
                    ByteBuffer baseOffset = ByteBuffer.allocate(Long.BYTES);
                    slice.channel().read(baseOffset, slice.position());
                    assertThat(baseOffset.getLong(0)).isEqualTo(49);
                }
            }
        }
        assertThat(ends).contains(50L, 60L).allMatch(end -> end >= 50 && end <= 60);
    }

    @Test
    void realRaftStoreKeepsWhatItAcknowledged() throws IOException {
        Node self = new Node(1, new UUID(1, 1), "");
        HardState state = new HardState(1, null, new HardState.Seat(self, Membership.founders(List.of(self)), 0, true));
        for (int seed = 0; seed < SEEDS; seed++) {
            Volume disk = new Volume(64 << 20);
            int[] callsLeft = {Integer.MAX_VALUE};
            Path before = mount(disk, device((call, path) -> {
                if (callsLeft[0]-- <= 0) {
                    throw new Killed();
                }
            }));
            FileRaftStore store = FileRaftStore.open(before.resolve("meta"));
            store.load();
            store.saveHardState(state);
            callsLeft[0] = seed / 4;
            List<Entry> acknowledged = new ArrayList<>();
            assertThatThrownBy(() -> {
                        for (int index = 1; index <= SEEDS; index++) {
                            Entry entry = new Entry(index, 1, Entry.Kind.COMMAND, new byte[700]);
                            store.append(List.of(entry));
                            acknowledged.add(entry);
                        }
                    })
                    .isInstanceOf(Killed.class);
            before.getFileSystem().close();
            disk.losePower(new SplittableRandom(seed));
            try (FileRaftStore next = FileRaftStore.open(mount(disk, HEALTHY).resolve("meta"))) {
                RaftStore.Stored stored = next.load();
                assertThat(stored.hardState()).isEqualTo(state);
                assertThat(stored.entries()).hasSizeBetween(acknowledged.size(), acknowledged.size() + 1);
            }
        }
    }

    private static final class Killed extends Error {
        private static final long serialVersionUID = 1L;
    }
}
