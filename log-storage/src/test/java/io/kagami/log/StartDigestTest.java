package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.Pace;
import io.kagami.log.segment.FileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StartDigestTest {
    private static final LogName NAME = new LogName("orders", 0);
    private static final InstantSource CLOCK = InstantSource.fixed(Instant.ofEpochMilli(1_000_000));
    private static final LogOptions OPTIONS = new LogOptions(400, Long.MAX_VALUE, 100, 1 << 12);
    private static final StartDigest DIGEST = new StartDigest(3, Integer.MAX_VALUE);

    @TempDir
    Path temp;

    private static PartitionLog threeRecords(LogDirectory directory) {
        PartitionLog log = directory.create(NAME, new UUID(1, 2), OPTIONS);
        fill(log);
        return log;
    }

    private static void fill(PartitionLog log) {
        for (int i = 0; i < 3; i++) {
            log.append(Keyed.batch().at(1).put("key", "value").build(), 0);
        }
    }

    private static PartitionLog empty(PartitionLog log) {
        log.keepDigest(DIGEST);
        log.deleteBelow(DIGEST.startOffset());
        return log;
    }

    private static LogDirectory open(Path root) throws IOException {
        return FileLogDirectory.open(root, name -> OPTIONS, CLOCK);
    }

    private static LogView view(LogDirectory directory) {
        return directory.get(NAME).orElseThrow().view();
    }

    @Test
    void aPowerLossNeverSeparatesTheDigestFromTheLogStart() throws IOException {
        int moved = 0;
        boolean cut = true;
        for (int changes = 0; cut; changes++) {
            Path root = Files.createDirectory(temp.resolve("before" + changes));
            SimDisk disk = new SimDisk(root, new Random(changes));
            PartitionLog log = threeRecords(FileLogDirectory.open(disk, root, name -> OPTIONS, CLOCK));
            disk.cutAfter(changes);
            try {
                empty(log);
                cut = false;
            } catch (SimDisk.PowerCut expected) {
                cut = true;
            }
            Path after = Files.createDirectory(temp.resolve("after" + changes));
            disk.crash(after);

            try (LogDirectory recovered = open(after)) {
                if (view(recovered).startOffset() == 0) {
                    assertThat(view(recovered).startDigest()).isEmpty();
                } else {
                    assertThat(view(recovered).startDigest()).contains(DIGEST);
                    moved++;
                }
            }
        }
        assertThat(moved).isGreaterThan(1);
    }

    @Test
    void itHoldsOnlyWhileTheLogStartStays() throws IOException {
        try (LogDirectory directory = open(temp)) {
            PartitionLog log = empty(threeRecords(directory));
            fill(log);
            log.restartAt(3);
            assertThat(log.view().startDigest()).contains(DIGEST);
            fill(log);
            log.advanceStart(4);
            assertThat(log.view().startDigest()).isEmpty();
            assertThatThrownBy(() -> log.keepDigest(DIGEST)).isInstanceOf(IllegalArgumentException.class);
            log.truncateTo(0);
            fill(log);
        }
        try (LogDirectory directory = open(temp)) {
            assertThat(view(directory).startOffset()).isZero();
            directory.get(NAME).orElseThrow().advanceStart(3);
            assertThat(view(directory).startDigest()).isEmpty();
        }
    }

    @Test
    void itMovesToAnotherDirectory() throws Pace.Stopped {
        List<Path> roots = List.of(temp.resolve("a"), temp.resolve("b"));
        try (LogDirectories logs = LogDirectories.open(new FaultyDisk(), roots, name -> OPTIONS, CLOCK, 1)) {
            empty(threeRecords(logs));
            logs.moves().begin(NAME, roots.get(1));
            boolean moved = false;
            while (!moved) {
                moved = logs.moves().advance(NAME, Pace.UNLIMITED, Runnable::run, log -> {});
            }
            assertThat(view(logs).startDigest()).contains(DIGEST);
        }
        try (LogDirectories logs = LogDirectories.open(new FaultyDisk(), roots, name -> OPTIONS, CLOCK, 1)) {
            assertThat(logs.rootOf(NAME)).contains(roots.get(1));
            assertThat(view(logs).startDigest()).contains(DIGEST);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0\n0\n", "0\n1\n3\n", "0\n1\n3 ffffffff\n", "0\n2\n3 1\n3 1\n"})
    void aCorruptFileCountsAsMissing(String text) throws IOException {
        try (LogDirectory directory = open(temp)) {
            empty(threeRecords(directory));
        }
        Files.writeString(temp.resolve("orders-0").resolve(FileNames.START_DIGEST), text);
        try (LogDirectory directory = open(temp)) {
            assertThat(view(directory).startOffset()).isEqualTo(3);
            assertThat(view(directory).startDigest()).isEmpty();
        }
    }
}
