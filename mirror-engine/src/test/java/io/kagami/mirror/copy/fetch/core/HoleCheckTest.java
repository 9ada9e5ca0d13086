package io.kagami.mirror.copy.fetch.core;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.mirror.copy.fetch.core.HoleCheck.Verdict;
import java.nio.ByteBuffer;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class HoleCheckTest {
    private final HoleCheck check = new HoleCheck();
    private final int one = batches(0).remaining();

    /** One batch of one record at each offset. */
    private static ByteBuffer batches(long... offsets) {
        ByteBuffer all = ByteBuffer.allocate(offsets.length * 100);
        for (long offset : offsets) {
            all.put(MemoryRecords.withRecords(offset, Compression.NONE, 0, new SimpleRecord(new byte[1]))
                    .buffer());
        }
        return all.flip();
    }

    private int taken(long asked, long... offsets) {
        ByteBuffer all = batches(offsets);
        return ((Verdict.Take) check.judge(all, all.remaining(), asked, 1000, false)).bytes() / one;
    }

    @Test
    void withoutHolesEverythingIsTaken() {
        assertThat(taken(5, 5, 6, 7)).isEqualTo(3);
    }

    @Test
    void aBatchThatBeginsBeforeTheOffsetAskedForIsNoHole() {
        assertThat(taken(5, 4, 5)).isEqualTo(2);
    }

    @Test
    void aHoleIsTakenWhenItIsSeenTwiceAndWhatIsBeforeItAtOnce() {
        assertThat(taken(5, 5, 9, 10)).isEqualTo(1);
        assertThat(taken(6, 9, 10, 11)).isEqualTo(3);
    }

    @Test
    void aHoleThatIsNotThereTheSecondTimeIsNotTaken() {
        assertThat(taken(5, 9)).isZero();
        assertThat(taken(5, 5, 6)).isEqualTo(2);
        assertThat(taken(7, 900)).isZero();
        assertThat(taken(7, 901)).isZero();
        assertThat(taken(7, 7)).isEqualTo(1);
    }

    @Test
    void aPartitionThatHasShownManyIsBelieved() {
        for (int i = 0; i < HoleCheck.BELIEVED_AFTER; i++) {
            assertThat(taken(i * 10L, i * 10 + 5)).isZero();
            assertThat(taken(i * 10L, i * 10 + 5)).isEqualTo(1);
        }
        assertThat(taken(100, 105, 110, 111)).isEqualTo(3);
        // nothing in the answer would contradict a damaged offset of the last batch
        assertThat(taken(112, 115, 120)).isEqualTo(1);
        assertThat(taken(116, 120)).isEqualTo(1);
    }

    @Test
    void holesOfACompactedTopicAreUsual() {
        ByteBuffer all = batches(7, 9, 10);
        assertThat(check.judge(all, all.remaining(), 5, 1000, true)).isEqualTo(new Verdict.Take(all.remaining()));
    }

    @Test
    void noHoleReachesToTheHighWatermark() {
        ByteBuffer all = batches(5, 900);
        assertThat(check.judge(all, all.remaining(), 5, 900, true)).isInstanceOf(Verdict.Refuse.class);
        assertThat(check.judge(all, all.remaining(), 5, 901, true)).isEqualTo(new Verdict.Take(one));
        assertThat(check.judge(all, all.remaining(), 5, 901, true)).isEqualTo(new Verdict.Take(all.remaining()));
    }
}
