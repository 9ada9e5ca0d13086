package io.kagami.mirror.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.core.TailSearch.Step;
import io.kagami.mirror.core.TailSearch.Verdict;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class TailSearchTest {
    private record Found(long common, int looks) {}

    /** @param ends where batches end, with a hole before every third; the first {@code same} of them are in both logs */
    private static Found search(long start, List<Long> ends, int same, long end) {
        Step step = TailSearch.begin(start, end);
        int looks = 0;
        while (step instanceof Step.Compare asked) {
            looks++;
            int at = -1;
            for (int i = 0; i < ends.size() && ends.get(i) <= asked.below(); i++) {
                at = i;
            }
            if (at < 0) {
                step = TailSearch.none(asked);
            } else {
                long base = (at == 0 ? start : ends.get(at - 1)) + (at % 3 == 2 ? 1 : 0);
                step = TailSearch.next(asked, base, ends.get(at), at < same ? Verdict.SAME : Verdict.OTHER);
            }
        }
        return new Found(((Step.Common) step).offset(), looks);
    }

    @Property(seed = "1")
    void theCommonPartEndsWhereTheFirstOtherBatchBegins(
            @ForAll @Size(min = 1, max = 300) List<@IntRange(min = 2, max = 500) Integer> sizes,
            @ForAll @IntRange(max = 300) int same,
            @ForAll @IntRange(max = 1000) int start) {
        List<Long> ends = new ArrayList<>();
        long end = start;
        for (int size : sizes) {
            end += size;
            ends.add(end);
        }
        int common = Math.min(same, sizes.size());
        Found found = search(start, ends, common, end);
        assertThat(found.common()).isEqualTo(common == 0 ? start : ends.get(common - 1));
        assertThat(found.looks()).isLessThanOrEqualTo(common == sizes.size() ? 1 : 60);
    }

    @Test
    void anEmptyLogIsCommonAsItIs() {
        assertThat(TailSearch.begin(7, 7)).isEqualTo(new Step.Common(7));
        assertThat(search(7, List.of(), 0, 12).common()).isEqualTo(12);
    }

    @Test
    void aDivergenceNearTheEndOfALongLogTakesFewFetches() {
        List<Long> ends =
                LongStream.rangeClosed(1, 1000).map(batch -> 2 * batch).boxed().toList();
        Found found = search(0, ends, 999, 2000);

        assertThat(found.common()).isEqualTo(1998);
        assertThat(found.looks()).isLessThanOrEqualTo(6);
    }

    private static ByteBuffer batch(int epoch, String... values) {
        SimpleRecord[] records = new SimpleRecord[values.length];
        for (int i = 0; i < values.length; i++) {
            records[i] = new SimpleRecord(1000 + i, null, values[i].getBytes(StandardCharsets.UTF_8));
        }
        return MemoryRecords.withRecords(5, Compression.gzip().build(), epoch, records)
                .buffer();
    }

    @Test
    void recordsDecideNotTheBytesAroundThem() {
        assertThat(SameRecords.judge(batch(1, "a", "b"), batch(9, "a", "b"))).isEqualTo(Verdict.SAME);
        assertThat(SameRecords.judge(batch(1, "a", "b"), batch(1, "a", "c"))).isEqualTo(Verdict.OTHER);
        assertThat(SameRecords.judge(batch(1, "a", "b"), batch(1, "a")))
                .as("cleaned there")
                .isEqualTo(Verdict.SAME);
        assertThat(SameRecords.judge(batch(1, "a"), batch(1, "a", "b")))
                .as("cleaned here")
                .isEqualTo(Verdict.SAME);
        assertThat(SameRecords.judge(batch(1, "a"), ByteBuffer.allocate(0))).isEqualTo(Verdict.UNKNOWN);
    }
}
