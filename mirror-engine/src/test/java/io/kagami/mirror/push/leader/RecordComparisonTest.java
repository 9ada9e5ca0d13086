package io.kagami.mirror.push.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.push.core.Divergence;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.BatchView;
import io.kagami.protocol.records.Codec;
import io.kagami.protocol.status.StatusCode;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * A log is a string with one character per offset: a letter is a record with that key, {@code -} an abort marker and {@code .} a gap. A capital is another producer's.
 * {@code !} is a tombstone of the key a. {@code *} is a record without a key, and {@code #} such a record of another producer.
 */
class RecordComparisonTest {
    private static final long PUSH = 7;

    private static Batches log(String offsets, long from) {
        ByteBuffer bytes = ByteBuffer.allocate(4096);
        for (int offset = (int) from; offset < offsets.length(); offset++) {
            char c = offsets.charAt(offset);
            if (c == '-') {
                bytes.put(BatchBuilder.endTxnMarker(offset, 0, 0, PUSH, (short) 0, false, 0));
            } else if (c == '*' || c == '#' || c == '!') {
                bytes.put(new BatchBuilder(Codec.NONE)
                        .baseOffset(offset)
                        .producer(c == '#' ? 1 : PUSH, (short) 0, 0)
                        .append(5, c == '!' ? new byte[] {'a'} : null, c == '!' ? null : new byte[1])
                        .build());
            } else if (c != '.') {
                bytes.put(new BatchBuilder(Codec.NONE)
                        .baseOffset(offset)
                        .producer(Character.isUpperCase(c) ? 1 : PUSH, (short) 0, 0)
                        .append(5, new byte[] {(byte) Character.toLowerCase(c)}, new byte[1])
                        .build());
            }
        }
        return Batches.of(bytes.flip(), next -> List.of(), offsets.length());
    }

    @ParameterizedTest
    @CsvSource({
        // this cluster, the target, shared and confirmed offset, another replica's compacted offset, fill offset,
        // result
        "ab-c, ab-c, 0, 0, 0, equal",
        "a..c, a--c, 0, 0, 0, equal",
        "a..c, abbc, 3, 0, 0, equal",
        "a..c, aa,   0, 0, 0, PUSH_DIFFERS 1",
        "a.c,  ac,   2, 0, 0, PUSH_DIFFERS 1",
        "abc,  ABc,  2, 0, 0, equal",
        "abc,  ABc,  1, 0, 0, PUSH_FOREIGN_WRITE 1",
        "a.c,  aBc,  0, 0, 0, PUSH_FOREIGN_WRITE 1",
        "abc,  acb,  0, 0, 0, PUSH_DIFFERS 1",
        "abc,  a-c,  0, 0, 0, PUSH_DIFFERS 1",
        "abc,  a.c,  3, 0, 0, PUSH_DIFFERS 1",
        "a-c,  ABC,  3, 0, 0, PUSH_DIFFERS 1",
        "ab,   abc,  0, 0, 0, PUSH_DIFFERS 2",
        "abab, --ab, 0, 4, 0, equal",
        "abab, --ab, 0, 3, 0, PUSH_DIFFERS 1",
        "abac, --ac, 0, 4, 0, PUSH_DIFFERS 1",
        "aab,  --b,  0, 3, 0, PUSH_DIFFERS 1",
        "abc,  xxc,  0, 0, 2, equal",
    })
    void onlyCompactionExplainsADifference(
            String own, String target, long shared, long compacted, long fill, String expected) {
        PushProgress known = new PushProgress(
                new PushProgress.Origin(0, shared, fill),
                new PushProgress.Compaction(0, compacted, compacted),
                0,
                shared,
                0,
                0,
                null);
        RecordComparison comparison = new RecordComparison(
                new RecordComparison.Rules(PUSH, shared, true, 0, known, target.length()),
                new RecordComparison.Local(0, own.length(), -1, 0, offset -> 0, from -> log(own, from)));

        Divergence difference =
                comparison.run(log(target, 0), 0, target.length()).difference();

        assertThat(
                        difference == null
                                ? "equal"
                                : difference.notice().code() + " "
                                        + difference.notice().values().get("offset"))
                .isEqualTo(expected);
    }

    /** Equal payloads are not compared record by record. */
    @ParameterizedTest
    @CsvSource({"0, 10, 10", "3, 7, 4", "9, 20, 1"})
    void onlyTheRecordsOfAnEqualBatchThatAreInTheRangeCount(long from, long to, long expected) {
        BatchBuilder builder = new BatchBuilder(Codec.ZSTD).producer(PUSH, (short) 0, 0);
        IntStream.range(0, 10).forEach(record -> builder.append(5, null, new byte[] {(byte) record}));
        Batches batches = Batches.of(builder.build(), next -> List.of(), 10);
        PushProgress known = new PushProgress(
                new PushProgress.Origin(0, 0, 0), new PushProgress.Compaction(0, 0, 0), 0, 10, 0, 0, null);

        RecordComparison.Result result = new RecordComparison(
                        new RecordComparison.Rules(PUSH, 0, true, 0, known, Long.MAX_VALUE),
                        new RecordComparison.Local(0, 10, -1, 0, offset -> 0, offset -> batches))
                .run(batches, from, to);

        assertThat(result.difference()).isNull();
        assertThat(List.of(result.equal(), result.targetRecords())).containsOnly(expected);
        assertThat(result.equalEnd()).isEqualTo(from + expected);
    }

    /** A late copy of the first record looks like a record that only this replica has compacted. */
    @ParameterizedTest
    @CsvSource({"a..c, aa, 1, PUSH_UNVERIFIABLE", "a..c, ab-c, 1, PUSH_UNVERIFIABLE", "a..c, ab-c, 2,", "a..c, a--c, 0,"
    })
    void aLeaderThatWasCompactedFurtherAcceptsOnlyConfirmedRecordsInItsGaps(
            String own, String target, long confirmed, StatusCode expected) {
        PushProgress known = new PushProgress(
                new PushProgress.Origin(0, 0, 0), new PushProgress.Compaction(0, 0, 0), 0, confirmed, 0, 0, null);
        Divergence difference = new RecordComparison(
                        new RecordComparison.Rules(PUSH, 0, true, 0, known, target.length()),
                        new RecordComparison.Local(
                                0, own.length(), own.length(), 0, offset -> 0, from -> log(own, from)))
                .run(log(target, 0), 0, target.length())
                .difference();
        assertThat(difference == null ? null : difference.notice())
                .isEqualTo(expected == null ? null : expected.of("offset", 1));
    }

    @ParameterizedTest
    @CsvSource({"true, PUSH_UNVERIFIABLE", "false, PUSH_DIFFERS"})
    void aGapInALogThatWasFetchedAgainIsNoDifferenceIfItsSourceCompacts(
            boolean compactedUpstream, StatusCode expected) {
        PushProgress known = new PushProgress(
                new PushProgress.Origin(0, 0, 0), new PushProgress.Compaction(0, 0, 0), 0, 0, 0, 0, null);
        Divergence difference = new RecordComparison(
                        new RecordComparison.Rules(PUSH, 0, true, 0, known, 3, compactedUpstream),
                        new RecordComparison.Local(0, 4, -1, 0, offset -> 0, from -> log("a.cd", from)))
                .run(log("abc", 0), 0, 3)
                .difference();
        assertThat(difference.notice().code()).isEqualTo(expected.name());
    }

    @ParameterizedTest
    @CsvSource({
        // this cluster, the target, the offset below which tombstones are removed, whether the epochs agree, result
        "a.b, AB, 0, true,",
        "a.b, AB, 3, false,",
        "a.b, AA, 3, true,",
        "a.b, AA, 0, true, PUSH_DIFFERS",
        "a.b, AA, 3, false, PUSH_DIFFERS"
    })
    void aRecordInAGapOfTheMirroredRangeNeedsASuccessor(
            String own, String target, long removed, boolean sameEpoch, StatusCode expected) {
        PushProgress known = new PushProgress(
                new PushProgress.Origin(2, 2, 0), new PushProgress.Compaction(0, 0, 0), 2, 2, 0, 0, null);
        Batches batches = log(target, 0);
        int epoch = BatchHeader.leaderEpoch(batches.all().get(0).view().bytes(), 0) + (sameEpoch ? 0 : 1);
        RecordComparison comparison = new RecordComparison(
                new RecordComparison.Rules(PUSH, 2, false, 2, known, 2),
                new RecordComparison.Local(
                        0, own.length(), own.length(), removed, offset -> epoch, from -> log(own, from)));
        Divergence difference = comparison.run(batches, 0, 2).difference();
        assertThat(
                        difference == null
                                ? null
                                : StatusCode.valueOf(difference.notice().code()))
                .isEqualTo(expected);
        assertThat(comparison.onlyOnTarget()).hasSize(expected == null ? 0 : 1);
    }

    @Test
    void everyStrayOfAKeyIsSalvaged() {
        PushProgress known = new PushProgress(
                new PushProgress.Origin(4, 4, 0), new PushProgress.Compaction(0, 0, 0), 4, 4, 0, 0, null);
        RecordComparison comparison = new RecordComparison(
                new RecordComparison.Rules(PUSH, 4, false, 4, known, 4),
                new RecordComparison.Local(0, 4, 4, 0, offset -> 0, from -> log("a..b", from)));

        Divergence difference = comparison.run(log("AXXC", 0), 0, 4).difference();

        assertThat(difference.offset()).isEqualTo(1);
        assertThat(comparison.onlyOnTarget()).extracting(BatchView::baseOffset).containsExactly(1L, 2L, 3L);
    }

    private static String outcome(RecordComparison.Rules rules, String own, long removed, String target) {
        Divergence difference = new RecordComparison(
                        rules,
                        new RecordComparison.Local(0, own.length(), -1, removed, offset -> -1, from -> log(own, from)))
                .run(log(target, 0), 0, target.length())
                .difference();
        return difference == null ? "equal" : difference.notice().code() + " " + difference.offset();
    }

    private static PushProgress progress(long common, long leastCompacted, long mostCompacted) {
        return new PushProgress(
                new PushProgress.Origin(common, common, 0),
                new PushProgress.Compaction(leastCompacted, mostCompacted, mostCompacted),
                common,
                common,
                0,
                0,
                null);
    }

    @ParameterizedTest
    @CsvSource({
        // this cluster, the target, the end of the mirrored range, result
        "a.bc, AA, 2, PUSH_DIFFERS 1",
        "a.bc, AA, 4, equal",
        "a.bc, A#, 2, equal",
        "a.-a, AA, 2, equal",
        "a.-b, AA, 2, PUSH_DIFFERS 1"
    })
    void inTheSameEpochOnlyTheLastMirroredRecordsWithAKeyNeedASuccessor(
            String own, String target, long common, String expected) {
        assertThat(outcome(
                        new RecordComparison.Rules(PUSH, common, false, common, progress(common, 0, 0), 2),
                        own,
                        0,
                        target))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // this cluster, the target, the offset below which tombstones are removed, result
        "b..c, b!, 2, PUSH_UNVERIFIABLE 1",
        "b..c, b!, 1, PUSH_DIFFERS 1",
        "b..c, ba, 2, PUSH_DIFFERS 1",
        "b.-,  b!, 2, PUSH_UNVERIFIABLE 1",
        "b.-!, b!, 2, PUSH_DIFFERS 1"
    })
    void anUnconfirmedTombstoneInAGapMayHaveExpiredUnlessItIsTheNextRecord(
            String own, String target, long removed, String expected) {
        assertThat(outcome(new RecordComparison.Rules(PUSH, 0, true, 0, progress(0, 0, 0), 2), own, removed, target))
                .isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // the target, another replica's compacted offset, whether the push is writing, result
        ".b, 0, false, equal",
        "-b, 0, true,  PUSH_DIFFERS 0",
        "-b, 2, true,  equal",
        "-b, 2, false, PUSH_DIFFERS 0"
    })
    void theTargetsCompactionDoesNotExplainAMarkerInPlaceOfARecord(
            String target, long compacted, boolean writing, String expected) {
        RecordComparison.Rules rules =
                new RecordComparison.Rules(PUSH, 0, true, 2, progress(0, 0, compacted), writing ? Long.MAX_VALUE : 2);
        assertThat(outcome(rules, "ab", 0, target)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        // this cluster, the target, the end of the mirrored range, the lowest compacted offset of any leader, result
        "aa, -a, 0, 0, equal",
        "aa, -a, 1, 0, PUSH_DIFFERS 0",
        "aa, .a, 1, 0, equal",
        "*b, -b, 0, 0, equal",
        "!b, -b, 0, 1, equal",
        "!b, -b, 0, 0, PUSH_DIFFERS 0",
        "ab, -b, 0, 1, PUSH_DIFFERS 0"
    })
    void theTargetMayLackOnlyWhatAnotherReplicaCanHaveCompacted(
            String own, String target, long common, long leastCompacted, String expected) {
        assertThat(outcome(
                        new RecordComparison.Rules(PUSH, common, true, 0, progress(common, leastCompacted, 2), 2),
                        own,
                        0,
                        target))
                .isEqualTo(expected);
    }
}
