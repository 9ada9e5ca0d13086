package io.kagami.it.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.kagami.it.support.FullTier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The rows on generated logs work at a small size, and share those logs. No speed is asserted. */
@FullTier
class StoredRowsIT {
    private static final int STORED_MIB = 64;
    private static final double STORED_MB = 60;

    @TempDir
    static Path dir;

    @BeforeAll
    static void requireSlowDisk() throws IOException {
        try {
            SlowDisk.of(dir).close();
        } catch (SlowDisk.Unavailable e) {
            abort(e.getMessage());
        }
    }

    @Test
    void onlyColdReadsReachTheDiskAndTheCgroupIsRemoved() throws IOException {
        Path files = Files.createDirectories(dir.resolve("files"));
        Path file = Files.write(files.resolve("file"), new byte[4 << 20]);
        Path cgroup;
        try (SlowDisk disk = SlowDisk.of(dir)) {
            cgroup = Path.of(disk.wrapper().getLast()).getParent();
            assertThat(cgroup).isDirectory();
            assertThat(read(disk, file)).isLessThan(Files.size(file));
            PageCache.evict(files);
            assertThat(read(disk, file)).isGreaterThanOrEqualTo(Files.size(file));
        }
        assertThat(cgroup).doesNotExist();
    }

    private static long read(SlowDisk disk, Path file) throws IOException {
        SlowDisk.Reads before = disk.reads();
        List<String> command = Stream.concat(disk.wrapper().stream(), Stream.of("cksum", file.toString()))
                .toList();
        try (Child reader = Child.start("cksum", command, Map.of(), dir.resolve("cksum.log"))) {
            reader.awaitSuccess(Duration.ofMinutes(1));
        }
        return disk.reads().since(before).bytes();
    }

    /** The row itself fails if the failover misses its cut, or a consumer gets other records than the source had. */
    @Test
    void aFailoverFinishesAlthoughTheNodeIsKilled() throws Exception {
        Results results = measure("stored-16k-killed-1x");

        assertThat(List.of("killed after s", CrashRow.SERVING, FailoverRow.RESTORE))
                .allSatisfy(figure -> assertThat(median(results, "stored-16k-killed-1x", Systems.KAGAMI, figure))
                        .isPositive());
    }

    @Test
    void aCrashAndColdReadersAreMeasuredOnBothSystems() throws Exception {
        Results results = measure("stored-16k-crash-1x,stored-16k-readers");

        assertThat(median(results, "stored-16k-crash-1x", Systems.KAFKA, SlowDisk.READ))
                .isGreaterThan(STORED_MB);
        for (String system : List.of(Systems.KAGAMI, Systems.KAFKA)) {
            assertThat(median(results, "stored-16k-crash-1x", system, "written MB"))
                    .isPositive();
            assertThat(median(results, "stored-16k-crash-1x", system, SlowDisk.READS))
                    .isPositive();
            assertThat(median(results, "stored-16k-readers", system, "fetched MB"))
                    .isGreaterThan(STORED_MB);
            assertThat(median(results, "stored-16k-readers", system, SlowDisk.READ))
                    .isGreaterThan(STORED_MB);
        }
    }

    @Test
    void bothSystemsCompactTheUpdatesAway() throws Exception {
        String row = "compaction-updated-10x";
        Results results = measure(row);

        for (String system : List.of(Systems.KAGAMI, Systems.KAFKA)) {
            double stored = median(results, row, system, "stored MB");
            assertThat(median(results, row, system, CompactionRow.READ)).isGreaterThan(stored / 2);
            assertThat(median(results, row, system, "remaining MB")).isLessThan(stored / 2);
        }
    }

    private static Results measure(String rows) throws Exception {
        Options options = Options.parse(
                List.of(("--rows " + rows + " --stored " + STORED_MIB + " --runs 1 --turn 1 --warm-up 0").split(" ")),
                dir);
        assertThat(Bench.run(options, Catalogue.choose(options))).isEmpty();
        return Results.open(dir.resolve("results.jsonl"));
    }

    private static double median(Results results, String row, String system, String figure) {
        return results.spread(row, system, figure).orElseThrow().median();
    }
}
