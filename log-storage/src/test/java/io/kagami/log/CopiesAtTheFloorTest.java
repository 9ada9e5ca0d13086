package io.kagami.log;

import static io.kagami.log.TestBatches.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kagami.log.clean.Pace;
import io.kagami.log.disk.DiskSpace;
import io.kagami.log.disk.DiskSpace.Measurement;
import io.kagami.log.disk.FileDisk;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Salvage and moves take no space below the floor, and work again when there is room. */
class CopiesAtTheFloorTest {
    private static final LogName NAME = new LogName("t", 0);
    private static final long FLOOR_BYTES = 1 << 20;

    @TempDir
    Path root;

    private volatile long freeBytes = FLOOR_BYTES / 2;
    private final DiskSpace space =
            new DiskSpace(Path.of("data"), () -> new Measurement(freeBytes, 1 << 30), () -> FLOOR_BYTES, () -> {});
    private LogDirectories logs;

    @BeforeEach
    void open() {
        logs = LogDirectories.open(
                new FileDisk(FileDisk.filesMax(), directory -> space),
                List.of(root.resolve("a"), root.resolve("b")),
                name -> LogOptions.DEFAULT,
                InstantSource.system(),
                1);
        logs.create(NAME, new UUID(1, 1), LogOptions.DEFAULT)
                .appendMirrored(batch().offset(0).records(2).build());
    }

    @AfterEach
    void close() {
        logs.close();
    }

    @Test
    void salvageWaitsForRoomAndLeavesTheLogOnline() {
        assertThatThrownBy(() -> logs.salvage(NAME, 0, 2)).isInstanceOf(StorageFault.class);
        assertThat(logs.get(NAME).orElseThrow().offline()).isFalse();

        freeBytes = 4 * FLOOR_BYTES;
        assertThat(logs.salvage(NAME, 0, 2).orElseThrow().path()).isNotEmptyFile();
    }

    @Test
    void aMoveWaitsForRoom() throws Pace.Stopped {
        Path target = root.resolve(logs.rootOf(NAME).orElseThrow().endsWith("a") ? "b" : "a");
        logs.moves().begin(NAME, target);
        assertThatThrownBy(this::advance).isInstanceOf(StorageFault.class);

        freeBytes = 4 * FLOOR_BYTES;
        assertThat(advance()).isTrue();
        assertThat(logs.rootOf(NAME)).contains(target);
    }

    private boolean advance() throws Pace.Stopped {
        return logs.moves().advance(NAME, Pace.UNLIMITED, Runnable::run, moved -> {});
    }
}
