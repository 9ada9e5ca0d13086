package io.kagami.mirror.cut.core;

import static io.kagami.mirror.cut.core.Header.Kind.ABORT;
import static io.kagami.mirror.cut.core.Header.Kind.COMMIT;
import static io.kagami.mirror.cut.core.Header.Kind.DATA;
import static io.kagami.mirror.cut.core.Header.Kind.PLAIN;
import static org.assertj.core.api.Assertions.assertThat;

import io.kagami.log.core.ControlRecord;
import io.kagami.mirror.core.cut.Piece;
import io.kagami.mirror.core.cut.PieceScan;
import io.kagami.protocol.records.BatchBuilder;
import io.kagami.protocol.records.Codec;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

class PieceScanTest {
    private static final short EPOCH = 4;

    private static PieceScan scan(long piecesFromOffset, Header... headers) {
        PieceScan scan = new PieceScan(0, piecesFromOffset, 100);
        List.of(headers).forEach(header -> header.sendTo(scan));
        return scan;
    }

    @Test
    void aPieceHasOneProducersBatchesUpToItsMarker() {
        PieceScan scan = scan(
                0,
                Header.of(0, 1, DATA),
                Header.of(1, 2, DATA),
                Header.of(2, -1, PLAIN),
                new Header(3, 3, 3, 1, EPOCH, DATA),
                Header.of(6, 1, COMMIT),
                Header.of(7, 1, COMMIT),
                Header.of(8, 2, ABORT),
                Header.of(9, 1, DATA));

        assertThat(scan.pieces())
                .containsExactly(
                        new Piece(1, EPOCH, 0, 6, 6, true),
                        Piece.ofMarker(1, EPOCH, 7, true),
                        new Piece(2, EPOCH, 1, 2, 8, false),
                        Piece.ofRecords(1, 9, 10));
        assertThat(scan.endOffset()).isEqualTo(10);
        assertThat(scan.isSparse()).isFalse();
    }

    @Test
    void missingRecordsAreNoticedAlsoBeforeTheFirstPiece() {
        PieceScan gap = scan(5, Header.of(0, 1, DATA), Header.of(2, 1, COMMIT));
        assertThat(gap.isSparse()).isTrue();
        assertThat(gap.pieces()).isEmpty();

        assertThat(scan(0, new Header(0, 3, 2, 1, EPOCH, DATA)).isSparse()).isTrue();
    }

    @Test
    void itStopsAtTheLimitOfPieces() {
        PieceScan scan = new PieceScan(0, 0, 2);
        assertThat(Header.of(0, 1, DATA).sendTo(scan)).isTrue();
        assertThat(Header.of(1, 1, COMMIT).sendTo(scan)).isTrue();
        assertThat(Header.of(2, 1, DATA).sendTo(scan)).isFalse();
        assertThat(scan.endOffset()).isEqualTo(3);
    }

    @Test
    void aLegacyMessageShowsNoGapBecauseItsHeaderHasOnlyItsLastOffset() {
        ByteBuffer batch = new BatchBuilder(Codec.NONE)
                .baseOffset(5)
                .append(1, new byte[0], new byte[0])
                .build();
        assertThat(PieceScan.lacksRecords(batch, 0, 0)).isTrue();
        assertThat(PieceScan.lacksRecords(batch.put(16, (byte) 1), 0, 0)).isFalse();
    }

    @Test
    void aControlBatchThatEndsNoTransactionIsNoPiece() {
        BatchBuilder batch = new BatchBuilder(Codec.NONE)
                .producer(1, EPOCH, 0)
                .transactional()
                .append(1, new byte[] {0, 0, 0, 9}, new byte[6]);
        assertThat(PieceScan.pieceOf(batch.build(), 0, ControlRecord.NONE)).contains(Piece.ofRecords(1, 0, 1));
        ByteBuffer control = batch.control().build();
        assertThat(PieceScan.pieceOf(control, 0, ControlRecord.of(control, 0))).isEmpty();
    }
}
