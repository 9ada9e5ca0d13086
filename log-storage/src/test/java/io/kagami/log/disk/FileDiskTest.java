package io.kagami.log.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileDiskTest {
    @TempDir
    Path root;

    @Test
    void reservesDescriptorsForClosedSegmentsWithinItsBudget() throws IOException {
        FileDisk disk = new FileDisk(16);
        disk.cache(root).countSegments(3);
        DiskFile file = disk.open(root.resolve("1"));
        assertThat(disk.reservedFiles()).isEqualTo(2);
        file.close();
        file.close();
        assertThat(disk.reservedFiles()).isEqualTo(3);
        disk.cache(root).countSegments(100);
        assertThat(disk.reservedFiles()).isEqualTo(10);
    }

    @Test
    void takesItsLimitsFromTheSystem() {
        FileDisk disk = new FileDisk();
        disk.cache(root).countSegments(20);
        assertThat(disk.crowding()).isBetween(Double.MIN_VALUE, 0.1);
        assertThat(disk.reservedFiles()).isEqualTo(20);
    }
}
