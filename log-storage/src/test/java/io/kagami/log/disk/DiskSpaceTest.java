package io.kagami.log.disk;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.disk.DiskSpace.Level;
import io.kagami.log.disk.DiskSpace.Measurement;
import io.kagami.log.disk.SpaceFloor.Writer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class DiskSpaceTest {
    private static final long MIB = 1 << 20;
    private static final long FLOOR = 80 * MIB;

    private long free = 10_000 * MIB;
    private long capacity = free;
    private long floor = FLOOR;
    private int measurements;
    private int changes;
    private final DiskSpace space = directory();

    private DiskSpace directory() {
        return new DiskSpace(
                Path.of("data"),
                () -> {
                    measurements++;
                    return new Measurement(free, capacity);
                },
                () -> floor,
                () -> changes++);
    }

    private boolean write(DiskSpace to, Writer writer, long bytes) {
        boolean admitted = to.claim(writer, bytes);
        if (admitted) {
            free -= bytes;
            to.release(bytes);
        }
        return admitted;
    }

    private int fill(Writer writer, long stepBytes) {
        int writes = 0;
        while (write(space, writer, stepBytes)) {
            writes++;
        }
        return writes;
    }

    @ParameterizedTest
    @CsvSource({"40, 10", "1024, 256", "10240, 256", "102400, 2048", "10485760, 4096"})
    void theDefaultFloorScalesWithTheDisk(long capacityMib, long floorMib) {
        assertThat(SpaceFloor.bytes(SpaceFloor.AUTOMATIC, capacityMib * MIB)).isEqualTo(floorMib * MIB);
    }

    @ParameterizedTest
    @EnumSource(Writer.class)
    void aWriterStopsAtItsLimitWithFewMeasurements(Writer writer) {
        int writes = fill(writer, 16_000);
        assertThat(free).isBetween(writer.limitBytes(FLOOR), writer.limitBytes(FLOOR) + 16_000);
        assertThat(measurements).isLessThan(writes / 100);
    }

    @Test
    void writesThatHaveNotReachedTheDiskCountToo() {
        free = FLOOR + 30 * MIB;
        assertThat(space.claim(Writer.LEADER, 20 * MIB)).isTrue();
        space.refresh();
        assertThat(space.claim(Writer.LEADER, 20 * MIB)).isFalse();
    }

    @Test
    void directoriesOnOneFileSystemShareItsRoom() {
        List<DiskSpace> writing = new ArrayList<>(List.of(space, directory(), directory(), directory()));
        Random random = new Random(1);
        while (!writing.isEmpty()) {
            writing.removeIf(each -> !write(each, Writer.LEADER, 1 + random.nextInt(1 << 20)));
        }
        assertThat(free).isBetween(FLOOR, FLOOR + MIB);
    }

    @Test
    void leadersStayStoppedUntilThereIsRealRoom() {
        fill(Writer.LEADER, MIB);
        free += 2 * MIB;
        space.refresh();
        assertThat(write(space, Writer.LEADER, 1)).isFalse();
        assertThat(write(space, Writer.FOLLOWER, MIB)).isTrue();
        DiskSpace restarted = directory();
        restarted.refresh();
        assertThat(List.of(space.level(), restarted.level())).containsOnly(Level.FULL);

        free += 20 * MIB;
        space.refresh();
        assertThat(write(space, Writer.LEADER, MIB)).isTrue();
        assertThat(changes).isEqualTo(3);
    }

    @Test
    void anotherProgramCanFillTheDisk() {
        assertThat(write(space, Writer.LEADER, 1)).isTrue();
        free = 0;
        space.refresh();
        assertThat(space.level()).isEqualTo(Level.EXHAUSTED);
        assertThat(Writer.values()).noneMatch(writer -> space.admits(writer, 1));
    }

    @Test
    void aLowerFloorAppliesAtOnce() {
        fill(Writer.LEADER, MIB);
        floor = FLOOR / 2;
        space.refresh();
        assertThat(space.room()).isEqualTo(FLOOR / 2);
        floor = 0;
        free = 0;
        space.refresh();
        assertThat(space.admits(Writer.LEADER, MIB)).isTrue();
    }

    @Test
    void aFileSystemThatCannotBeMeasuredIsNotFull() {
        free = 0;
        capacity = 0;
        assertThat(space.admits(Writer.LEADER, MIB)).isTrue();
    }

    @Test
    void aMeasurementHoldsNoLockAndDoesNotForgetTheWritesThatItOverlaps() {
        DiskSpace[] self = new DiskSpace[1];
        self[0] = new DiskSpace(
                Path.of("data"),
                () -> {
                    assertThat(Thread.holdsLock(self[0])).isFalse();
                    Measurement stale = new Measurement(free, capacity);
                    if (++measurements == 2) {
                        write(self[0], Writer.LEADER, MIB);
                    }
                    return stale;
                },
                () -> floor,
                () -> {});
        assertThat(write(self[0], Writer.LEADER, MIB)).isTrue();

        self[0].refresh();

        assertThat(self[0].usage().freeBytes()).isEqualTo(capacity - 2 * MIB);
    }
}
