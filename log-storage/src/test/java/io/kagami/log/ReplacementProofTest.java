package io.kagami.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.clean.BatchRewriter;
import io.kagami.log.clean.Keyed;
import io.kagami.log.clean.PlainRewriter;
import io.kagami.log.core.ControlRecord;
import io.kagami.log.repair.Donor;
import io.kagami.log.repair.Survey;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplacementProofTest {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private long startOffset;
    private long lastStableOffset = 100;
    private long replacedTo;
    private List<AbortedTxn> aborted = List.of();
    private boolean oldEnough = true;

    private final LogView view = (LogView) Proxy.newProxyInstance(
            LogView.class.getClassLoader(),
            new Class<?>[] {LogView.class},
            (self, method, arguments) -> switch (method.getName()) {
                case "startOffset" -> startOffset;
                case "lastStableOffset" -> lastStableOffset;
                case "replacedTo" -> replacedTo;
                case "abortedIn" ->
                    aborted.stream()
                            .filter(txn ->
                                    txn.lastOffset() >= (long) arguments[0] && txn.firstOffset() < (long) arguments[1])
                            .toList();
                default -> throw new UnsupportedOperationException(method.getName());
            });

    private final ReplacementProof proof = new ReplacementProof(new Audit(), () -> view);

    private final class Audit implements Donor.Audit {
        @Override
        public boolean contradicts(ByteBuffer intact, ByteBuffer other) {
            return false;
        }

        @Override
        public boolean mayReplace(ByteBuffer intact, ByteBuffer other) {
            return oldEnough;
        }

        @Override
        public void readKeys(ByteBuffer batch, BatchRewriter.Sink sink) throws BatchRewriter.Unreadable {
            new PlainRewriter().read(batch, sink);
        }
    }

    private static ByteBuffer value(long offset, String key) {
        return Keyed.batch().offset(offset).put(key, "v").build();
    }

    private void keep(ByteBuffer batch) throws IOException {
        proof.onIntact(batch, batch);
    }

    private void damage(long from, long to, boolean copied) {
        proof.onSegment(List.of(new Survey.Part(Survey.Kind.DAMAGED, 0, 0, from, to)), copied);
    }

    private void assertProven(boolean proven) {
        assertThat(proof.objection().isEmpty()).isEqualTo(proven);
        assertThat(proof.needsMore()).isEqualTo(!proven);
        assertThat(proof.hasFailed()).isFalse();
    }

    @Test
    void eachDroppedValueNeedsANewerRecordOfItsKey() throws IOException {
        proof.onIntact(Keyed.batch().put("kept", "v").put("a", "v").build(), value(0, "kept"));
        keep(value(2, "a"));
        assertProven(true);
        proof.onIntact(value(3, "b"), NOTHING);
        keep(value(4, "a"));
        assertProven(false);
        proof.onIntact(value(5, "a"), NOTHING);
        proof.onIntact(Keyed.batch().offset(6).remove("b").build(), NOTHING);
        assertProven(false);
        damage(7, 8, true);
        proof.onCopied(value(7, "a"));
        assertProven(true);
    }

    @ParameterizedTest
    @CsvSource({"2, 8, true", "2, 7, false", "1, 8, false"})
    void theNewerRecordMustBeCommitted(long stableOffset, long abortedProducer, boolean proven) throws IOException {
        lastStableOffset = stableOffset;
        aborted = List.of(new AbortedTxn(abortedProducer, 1, 2));
        proof.onIntact(value(0, "a"), NOTHING);
        keep(Keyed.batch()
                .offset(1)
                .producer(7, 0, 0)
                .transactional()
                .put("a", "v")
                .build());
        assertProven(proven);
    }

    @Test
    void deletedRecordsAndMarkersNeedNoReplacement() throws IOException {
        startOffset = 2;
        proof.onIntact(value(0, "a"), NOTHING);
        damage(1, 2, true);
        proof.onIntact(Keyed.marker(2, 0, 1, 7, 0, ControlRecord.COMMIT), NOTHING);
        assertProven(true);
    }

    @Test
    void aCopyThatLacksRecentRecordsIsRefusedAtOnce() throws IOException {
        oldEnough = false;
        proof.onIntact(value(0, "a"), NOTHING);
        assertThat(proof.hasFailed()).isTrue();
        assertThat(proof.objection()).isPresent();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            # copied records of 2 | next intact batch, with one record: offset | last delta | own compaction | later damage | refused
            1 | 4 | 0 | 0 | false | false
            0 | 4 | 0 | 0 | false | true
            1 | 5 | 0 | 0 | false | true
            1 | 5 | 0 | 5 | false | true
            1 | 4 | 1 | 4 | false | true
            1 | 4 | 1 | 6 | false | true
            2 | 5 | 1 | 0 | true  | false
            1 | 9 | 0 | 0 | true  | true
            """)
    void aCopyMayLackADamagedRecordOnlyIfEveryLaterOffsetHasARecord(
            int copied, long next, int lastDelta, long compactedTo, boolean laterDamage, boolean refused)
            throws IOException {
        replacedTo = compactedTo;
        damage(2, 4, true);
        if (laterDamage) {
            damage(8, 9, false);
        }
        for (int i = 0; i < copied; i++) {
            proof.onCopied(value(2L + i, "a"));
        }
        assertThat(proof.needsMore()).isEqualTo(copied < 2);
        keep(TestBatches.batch().offset(next).lastOffsetDelta(lastDelta).build());
        assertThat(proof.objection().isPresent()).isEqualTo(refused);
    }

    @Test
    void aRecordWithoutAKeyNeedsNoReplacement() throws IOException {
        proof.onIntact(value(0, null), NOTHING);
        assertProven(true);
    }

    @Test
    void oneCommittedRecordReplacesAllDroppedValuesOfItsKeyBelowIt() throws IOException {
        lastStableOffset = 0;
        proof.onIntact(value(0, "a"), NOTHING);
        proof.onIntact(value(2, "a"), NOTHING);
        lastStableOffset = 100;
        keep(value(2, "a"));
        assertProven(false);
        keep(value(3, "a"));
        assertProven(true);
    }
}
