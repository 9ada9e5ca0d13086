package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.clean.Keyed;
import io.kagami.log.core.BatchHeader;
import io.kagami.log.core.BatchWalker;
import io.kagami.log.core.ControlRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Any file of a segment is damaged, in a log with transactions, leader changes and gaps that is open, closed or crashed. */
@Tag("sampled")
class RandomDamageTest {
    private static final LogOptions OPTIONS = new LogOptions(1_200, Long.MAX_VALUE, 150, 1 << 12);

    @TempDir
    Path temp;

    static IntStream seeds() {
        return IntStream.range(0, Integer.getInteger("seeds", Boolean.getBoolean("test.full") ? 150 : 30));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void anIntactCopyRestoresEverything(int seed) throws Exception {
        Random random = new Random(seed * 7919L);
        try (RepairedLog damaged = new RepairedLog(temp.resolve("a"), OPTIONS);
                RepairedLog intact = new RepairedLog(temp.resolve("b"), OPTIONS)) {
            write(random, damaged, intact);
            String what = damage(random, damaged, 1 + random.nextInt(3));
            damaged.scrub();
            if (random.nextBoolean()) {
                damaged.repair(RepairedLog.DOWN);
                assertThat(damaged.view().damage()).as(what).allMatch(DamagedRange::isPending);
                if (random.nextBoolean()) {
                    damaged.crashAndStart();
                    damaged.scrub();
                }
            }
            assertThat(damaged.repair(intact).obstacle()).as(what).isEmpty();

            for (int start = 0; start < 2; start++) {
                assertThat(damaged.scrub()).as(what).isFalse();
                assertThat(damaged.view().damage()).as(what).isEmpty();
                assertThat(state(damaged)).as(what).isEqualTo(state(intact));
                damaged.crashAndStart();
            }
        }
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void aSoleCopyLosesOnlyWhatItReports(int seed) throws Exception {
        Random random = new Random(~seed * 7919L);
        try (RepairedLog damaged = new RepairedLog(temp.resolve("a"), OPTIONS);
                RepairedLog intact = new RepairedLog(temp.resolve("b"), OPTIONS)) {
            write(random, damaged, intact);
            String what = damage(random, damaged, 1);
            damaged.scrub();
            damaged.repair();

            for (int start = 0; start < 2; start++) {
                assertThat(damaged.scrub()).as(what).isFalse();
                List<DamagedRange> lost = damaged.view().damage();
                assertThat(lost)
                        .as(what)
                        .allMatch(range -> range.affectedOffset() == range.startOffset() || what.startsWith("crashed"));
                assertThat(damaged.view().endOffset())
                        .as(what)
                        .isEqualTo(intact.view().endOffset());
                assertThat(CompactedView.committed(damaged.view()))
                        .as("%s lost %s", what, lost)
                        .allMatch(CompactedView.committed(intact.view())::contains)
                        .containsAll(CompactedView.committed(intact.view()).stream()
                                .filter(row -> lost.stream()
                                        .noneMatch(range -> range.affectedOffset() <= row.offset()
                                                && row.offset() < range.endOffset()))
                                .toList());
                damaged.crashAndStart();
            }
        }
    }

    private static void write(Random random, RepairedLog... replicas) {
        boolean gaps = random.nextBoolean();
        boolean[] open = new boolean[3];
        int[] sequences = new int[3];
        int epoch = 0;
        long offset = 0;
        for (int left = 5 + random.nextInt(60); left > -open.length; left--) {
            int producer = left > 0 ? random.nextInt(open.length) : -left;
            epoch += random.nextInt(10) == 0 ? 2 : 0;
            offset += gaps && random.nextBoolean() ? random.nextInt(9) : 0;
            ByteBuffer batch;
            if (left <= 0 || (open[producer] && random.nextInt(3) == 0)) {
                int type = random.nextBoolean() ? ControlRecord.ABORT : ControlRecord.COMMIT;
                batch = Keyed.marker(offset, epoch, 1_000 + offset, producer, 0, type);
            } else {
                batch = Keyed.batch()
                        .offset(offset)
                        .epoch(epoch)
                        .at(1_000 + offset)
                        .producer(producer, 0, 2 * sequences[producer]++)
                        .transactional()
                        .put("a", "v" + offset)
                        .put("b", "w" + offset)
                        .build();
            }
            open[producer] = !BatchHeader.control(batch, 0);
            offset = BatchHeader.lastOffset(batch, 0) + 1;
            for (RepairedLog replica : replicas) {
                replica.log().appendMirrored(batch.duplicate());
                if (offset % 17 == 0) {
                    replica.log().storeResumePoint().toCompletableFuture().join();
                }
            }
        }
    }

    /** Returns a description. */
    private static String damage(Random random, RepairedLog replica, int times) throws Exception {
        assertThat(replica.scrub()).isFalse();
        replica.directory().checkpoint();
        String state = List.of("open", "evicted", "closed", "crashed").get(random.nextInt(4));
        if (state.equals("evicted")) {
            replica.directory().checkpoint();
        } else if (state.equals("closed")) {
            replica.directory().close();
        } else if (state.equals("crashed")) {
            replica.close();
        }
        List<String> done = new ArrayList<>();
        boolean stopped = state.equals("closed") || state.equals("crashed");
        Set<Path> hit = new HashSet<>();
        for (int i = 0; i < times; i++) {
            // Nothing reveals an offset that moves within a gap while its checksum is damaged too.
            String derived = times == 1 ? "[0-9]+[.].*" : "[0-9]+[.](.*index|snapshot)";
            List<Path> files = replica.files(random.nextInt(3) > 0 ? ".*[.]log" : derived);
            if (!files.isEmpty()) {
                Path file = files.get(random.nextInt(files.size()));
                // At a start, the epoch history comes from the batches, and a checksum corrects only one header.
                if (hit.add(file) || !stopped) {
                    done.add(file.getFileName() + " " + damage(random, file));
                }
            }
        }
        if (stopped) {
            replica.start();
        }
        return state + " " + done;
    }

    private static String damage(Random random, Path file) throws IOException {
        int size = (int) Files.size(file);
        int kind = size == 0 ? 0 : random.nextInt(6);
        if (kind == 0) {
            Files.delete(file);
            return "removed";
        }
        int position = random.nextInt(size);
        if (kind == 1) {
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.truncate(position);
            }
            return "shortened to " + position;
        }
        if (kind > 3 && file.toString().endsWith(".log")) {
            ByteBuffer before = ByteBuffer.wrap(Files.readAllBytes(file)).limit(position);
            int batch = BatchWalker.walk(before, false).validBytes();
            position = Math.min(size - 1, batch + (kind == 4 ? 7 : random.nextInt(BatchHeader.MAGIC_END)));
        }
        int bit = random.nextInt(8);
        RepairedLog.flip(file, position, bit);
        return "flipped at " + position + ":" + bit;
    }

    /** What clients can observe. */
    private static List<Object> state(RepairedLog replica) throws IOException {
        LogView view = replica.view();
        List<Object> state = new ArrayList<>(List.of(
                view.startOffset(),
                view.endOffset(),
                view.lastStableOffset(),
                view.maxTimestamp(),
                view.abortedIn(0, view.endOffset()),
                CompactedView.uncommitted(view)));
        for (int producer = 0; producer < 3; producer++) {
            state.add(replica.log().producers().entry(producer).lastSequence());
        }
        for (long offset = 0; offset < view.endOffset(); ) {
            try (LogSlice slice = view.read(offset, Long.MAX_VALUE, 1, true).orElseThrow()) {
                ByteBuffer batch = slice.read();
                offset = BatchHeader.lastOffset(batch, 0) + 1;
                state.add(List.of(offset, BatchHeader.leaderEpoch(batch, 0), view.epochAt(offset - 1)));
            }
        }
        return state;
    }
}
