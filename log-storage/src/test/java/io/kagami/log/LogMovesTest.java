package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.kagami.log.FaultyDisk.Op;
import io.kagami.log.clean.Compactor;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.clean.PlainRewriter;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A log goes to another data directory while all goes on that happens to logs. */
class LogMovesTest {
    private static final UUID ID = new UUID(1, 2);
    private static final LogName NAME = new LogName("t", 0);
    private static final LogOptions OPTIONS = new LogOptions(400, Long.MAX_VALUE, 100, 1 << 12);

    @TempDir
    Path parent;

    private final FaultyDisk disk = new FaultyDisk();
    private final List<PartitionLog> told = new ArrayList<>();
    private Path a;
    private Path b;
    private LogDirectories logs;

    @BeforeEach
    void open() {
        a = parent.resolve("a");
        b = parent.resolve("b");
        start();
        logs.create(NAME, ID, OPTIONS);
        fill(20);
    }

    private void start() {
        logs = LogDirectories.open(disk, List.of(a, b), name -> OPTIONS, InstantSource.system(), 2);
    }

    @AfterEach
    void close() {
        disk.broken = (op, path) -> false;
        logs.close();
    }

    private PartitionLog log() {
        return logs.get(NAME).orElseThrow();
    }

    private void fill(int batches) {
        for (int i = 0; i < batches; i++) {
            append(log());
        }
    }

    private static void append(PartitionLog log) {
        log.appendMirrored(
                batch().offset(log.view().endOffset()).records(2).valueBytes(30).build());
    }

    private boolean advance(Executor writer) {
        try {
            return logs.moves().advance(NAME, Pace.UNLIMITED, writer, told::add);
        } catch (Pace.Stopped e) {
            throw new AssertionError(e);
        }
    }

    /** The writer has something else to do before each of the turns that the copying thread asks for. */
    private void moveWhile(Runnable... before) {
        Queue<Runnable> rest = new ArrayDeque<>(List.of(before));
        Executor writer = task -> {
            if (!rest.isEmpty()) {
                rest.remove().run();
            }
            task.run();
        };
        logs.moves().begin(NAME, b);
        int rounds = 0;
        while (!advance(writer)) {
            assertThat(rounds++).isLessThan(20);
        }
        assertThat(rest).isEmpty();
    }

    private Path home() {
        return logs.holding(log()).root();
    }

    /** The whole log; a read that finds nothing before its end is an error. */
    static byte[] bytes(LogView view) {
        List<ByteBuffer> parts = new ArrayList<>();
        long at = view.startOffset();
        while (at < view.endOffset()) {
            try (LogSlice slice = view.read(at, Long.MAX_VALUE, 1, true).orElseThrow()) {
                ByteBuffer part = ByteBuffer.allocate(slice.sizeInBytes());
                slice.channel().read(part, slice.position());
                parts.add(part.flip());
                at = io.kagami.log.core.BatchHeader.lastOffset(part, 0) + 1;
            } catch (IOException e) {
                throw new AssertionError(e);
            }
        }
        return TestBatches.join(parts.toArray(new ByteBuffer[0])).array();
    }

    private static List<String> directories(Path directory) throws IOException {
        try (Stream<Path> children = Files.list(directory)) {
            return children.filter(Files::isDirectory)
                    .map(child -> child.getFileName().toString())
                    .toList();
        }
    }

    private void nothingIsLeftBehind() {
        await().untilAsserted(() -> {
            logs.removeDeleted();
            assertThat(directories(a)).isEmpty();
            assertThat(directories(b)).containsExactly("t-0");
        });
    }

    @Test
    void theLogGoesOnInItsNewDirectoryAndIsFoundThereAgain() {
        LogView old = log().view();
        PartitionLog before = log();
        moveWhile(() -> append(before), () -> append(before));
        assertThat(home()).isEqualTo(b);
        assertThat(told).containsExactly(log());
        assertThat(bytes(log().view())).startsWith(bytes(old)); // the old view is still read
        assertThat(log().view().endOffset()).isEqualTo(44);
        before.force(); // what somebody waited for there is on disk here
        assertThatThrownBy(() -> append(before)).isInstanceOf(StorageFault.class);
        fill(10);
        log().truncateTo(50);
        log().advanceStart(11);
        byte[] all = bytes(log().view());
        nothingIsLeftBehind();
        logs.close();
        start();
        assertThat(home()).isEqualTo(b);
        assertThat(bytes(log().view())).isEqualTo(all);
        assertThat(log().view().startOffset()).isEqualTo(11);
    }

    @Test
    void segmentsThatAreDeletedOrCutMeanwhileAreNotInTheCopy() {
        moveWhile(
                () -> log().advanceStart(15),
                () -> {
                    log().truncateTo(21);
                    fill(9);
                },
                () -> log().truncateTo(30),
                () -> log().restartAt(500),
                () -> fill(7));
        assertThat(home()).isEqualTo(b);
        assertThat(log().view().startOffset()).isEqualTo(500);
        assertThat(log().view().endOffset()).isEqualTo(514);
        byte[] all = bytes(log().view());
        logs.close();
        start();
        assertThat(bytes(log().view())).isEqualTo(all);
        nothingIsLeftBehind();
    }

    @Test
    void segmentsThatAreCompactedMeanwhileAreCopiedAnew() {
        LogName name = new LogName("compacted", 0);
        LogOptions compacted = OPTIONS.with(new LogOptions.Compaction(true, 0, 0, Long.MAX_VALUE, 0.01));
        PartitionLog log = logs.create(name, ID, compacted);
        Path to = logs.holding(log).root().equals(a) ? b : a;
        for (int i = 0; i < 30; i++) {
            log.appendMirrored(
                    Keyed.batch().offset(i).at(1_000).put("k" + i % 3, "v" + i).build());
        }
        long before = log.view().sizeInBytes();
        boolean[] done = {false};
        Executor writer = task -> {
            if (!done[0]) {
                done[0] = true;
                compact(log);
            }
            task.run();
        };
        logs.moves().begin(name, to);
        try {
            while (!logs.moves().advance(name, Pace.UNLIMITED, writer, told::add)) {}
        } catch (Pace.Stopped e) {
            throw new AssertionError(e);
        }
        PartitionLog moved = logs.get(name).orElseThrow();
        assertThat(logs.holding(moved).root()).isEqualTo(to);
        assertThat(moved.view().sizeInBytes()).isLessThan(before);
        assertThat(bytes(moved.view())).isEqualTo(bytes(log.view()));
    }

    private static void compact(PartitionLog log) {
        Compactor compactor =
                new Compactor(new PlainRewriter(), Pace.UNLIMITED, new Compactor.Limits(1 << 12, 0.9, 512, 1 << 20));
        try {
            log.compact(compactor, 1_000_000, () -> Long.MAX_VALUE, Runnable::run);
        } catch (io.kagami.log.clean.CleaningFailed | Pace.Stopped e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void whoAsksForWhereItIsCallsTheMoveOff() throws IOException {
        logs.moves().begin(NAME, b);
        assertThat(logs.moves().growing()).hasSize(1).allSatisfy(each -> {
            assertThat(each.directory()).isEqualTo(b);
            assertThat(each.endOffset()).isZero();
        });
        assertThat(directories(b)).singleElement().asString().matches("t-0\\.[0-9a-f]{32}-future");
        logs.moves().begin(NAME, a);
        assertThat(logs.moves().growing()).isEmpty();
        assertThat(advance(Runnable::run)).isTrue();
        assertThat(home()).isEqualTo(a);
        await().untilAsserted(() -> {
            logs.removeDeleted();
            assertThat(directories(b)).isEmpty();
        });
    }

    @Test
    void aDeletedLogTakesItsCopyWithIt() {
        logs.moves().begin(NAME, b);
        Executor writer = task -> {
            logs.delete(NAME);
            task.run();
        };
        while (!advance(writer)) {}
        assertThat(logs.get(NAME)).isEmpty();
        await().untilAsserted(() -> {
            logs.removeDeleted();
            assertThat(directories(a)).isEmpty();
            assertThat(directories(b)).isEmpty();
        });
    }

    @Test
    void aMoveGoesOnAfterAStop() {
        logs.moves().begin(NAME, b);
        logs.close();
        start();
        assertThat(home()).isEqualTo(a);
        assertThat(logs.moves().growing()).hasSize(1);
        while (!advance(Runnable::run)) {}
        assertThat(home()).isEqualTo(b);
        nothingIsLeftBehind();
    }

    @Test
    void aNameThatCannotBeChangedLeavesTheLogWhereItIs() {
        byte[] all = bytes(log().view());
        logs.moves().begin(NAME, b);
        disk.broken = (op, path) -> op == Op.RENAME && path.toString().endsWith("-future");
        assertThatThrownBy(() -> advance(Runnable::run)).isInstanceOf(StorageFault.class);
        assertThat(home()).isEqualTo(a);
        assertThat(log().offline()).isFalse();
        fill(1);
        assertThat(bytes(log().view())).startsWith(all);
        disk.broken = (op, path) -> false;
        while (!advance(Runnable::run)) {}
        assertThat(home()).isEqualTo(b);
        assertThat(log().view().endOffset()).isEqualTo(42);
        nothingIsLeftBehind();
    }

    /** The worst that can be: the old directory has lost the name and takes it back no more. */
    @Test
    void betweenTwoDirectoriesTheLogIsOfflineAndTheNextStartFindsIt() {
        byte[] all = bytes(log().view());
        logs.moves().begin(NAME, b);
        disk.broken = (op, path) -> op == Op.RENAME && path.toString().matches(".*/t-0\\.[0-9a-f]+-(future|delete)");
        assertThatThrownBy(() -> advance(Runnable::run)).isInstanceOf(StorageFault.class);
        assertThat(log().offline()).isTrue();
        disk.broken = (op, path) -> false;
        logs.heal(InstantSource.system().millis() + 60_000);
        logs.close();
        start();
        assertThat(home()).isEqualTo(b);
        assertThat(bytes(log().view())).isEqualTo(all);
        nothingIsLeftBehind();
    }

    @Test
    void aFullDiskHoldsTheMoveUpAndNothingElse() {
        logs.moves().begin(NAME, b);
        disk.broken = (op, path) -> op == Op.WRITE && path.startsWith(b);
        assertThatThrownBy(() -> advance(Runnable::run))
                .isInstanceOf(StorageFault.class)
                .hasMessageContaining(b.toString());
        fill(1);
        disk.broken = (op, path) -> false;
        while (!advance(Runnable::run)) {}
        assertThat(log().view().endOffset()).isEqualTo(42);
    }

    @Test
    void damagedBatchesAreNotCarriedAway() throws IOException {
        Path segment = a.resolve("t-0/00000000000000000000.log");
        byte[] bytes = Files.readAllBytes(segment);
        bytes[100]++;
        Files.write(segment, bytes);
        logs.moves().begin(NAME, b);
        assertThatThrownBy(() -> advance(Runnable::run)).hasMessageContaining("checksum");
        assertThat(home()).isEqualTo(a);
        assertThat(log().offline()).isFalse();
    }

    @Test
    void aLogThatIsWishedSomewhereIsMadeThere() {
        for (int i = 1; i < 9; i++) {
            logs.moves().wish(new LogName("t", i), b);
        }
        logs.create(new LogName("t", 1), ID, OPTIONS);
        logs.createAll(Stream.of(2, 3, 4, 5, 6, 7, 8)
                .map(i -> new LogDirectory.NewLog(new LogName("t", i), ID, OPTIONS))
                .toList());
        assertThat(logs.byDirectory().get(b)).hasSize(8);
        logs.create(new LogName("t", 9), ID, OPTIONS);
        assertThat(logs.byDirectory().get(a)).hasSize(2);
    }

    /** The old directory is gone from the start after a cut between the two changes of names: nobody can say yet which copy counts. */
    @Test
    void aCompleteCopyWaitsUntilAllDirectoriesAreThere() throws IOException {
        byte[] all = bytes(log().view());
        logs.close();
        Files.move(a.resolve("t-0"), b.resolve("t-0.0123456789abcdef0123456789abcdef-future"));
        Path away = parent.resolve("away");
        Files.move(a, away);
        start();
        assertThat(logs.get(NAME)).isEmpty();
        assertThat(logs.incomplete()).isPresent();
        assertThat(directories(b)).hasSize(1);
        Files.move(away, a);
        await().untilAsserted(() -> {
            logs.heal(InstantSource.system().millis());
            assertThat(logs.incomplete()).isEmpty();
        });
        assertThat(home()).isEqualTo(b);
        assertThat(bytes(log().view())).isEqualTo(all);
        nothingIsLeftBehind();
    }

    /** Nobody has noticed yet that it was unmounted: what is left is a path on another disk. */
    @Test
    void nothingIsMadeInADirectoryThatIsGone() throws IOException {
        Path away = parent.resolve("away");
        Files.move(b, away);
        assertThatThrownBy(() -> logs.moves().begin(NAME, b)).isInstanceOf(StorageFault.class);
        for (int i = 1; i < 4; i++) {
            logs.create(new LogName("t", i), ID, OPTIONS);
        }
        assertThat(b).doesNotExist();
        assertThat(logs.byDirectory().get(a)).hasSize(4);
        Files.move(away, b);
    }

    @Test
    void nothingMovesWhileADirectoryIsOffline() throws IOException {
        logs.close();
        Files.move(b, parent.resolve("away"));
        start();
        assertThatThrownBy(() -> logs.moves().begin(NAME, b))
                .isInstanceOf(StorageFault.class)
                .hasMessageContaining("offline");
        assertThat(logs.moves().growing()).isEmpty();
    }

    @Test
    void aResumedMoveKeepsNoFileOfItsEarlierCopy() throws IOException {
        logs.moves().begin(NAME, b);
        byte[] all = bytes(log().view());
        logs.close();
        Path copy = b.resolve(directories(b).getFirst());
        Files.write(FileNames.of(copy, 0, FileNames.LOG), batch(0, 9, 1).array());
        Files.write(FileNames.of(copy, 900, FileNames.LOG), batch(900, 9, 1).array());

        start();
        moveWhile();
        logs.close();
        start();

        assertThat(home()).isEqualTo(b);
        assertThat(bytes(log().view())).isEqualTo(all);
    }
}
