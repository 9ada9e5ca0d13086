package io.kagami.mirror.ports;

import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.PackedMap;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * What a mirror's coordinator stores for a failover, as named rows that only it interprets. They are deleted with the mirror. A write requires format
 * version 8. Any thread; nothing blocks.
 */
public interface FailoverStore {
    /** The most that one write may have, in names and values. */
    int WRITE_BYTES_MAX = 8 << 20;

    /** The row of {@link Table#CUT} without which there is no cut. */
    String CUT_HEADER = "h";

    /** The codes are stored. */
    enum Table {
        CUT(0),
        COVERED(1),
        OFFSET_GAPS(2),
        TAILS(3),
        MISSING_TOPICS(4),
        UNDOS(5),
        APPENDS(6),
        KEPT(7),
        /** A write requires format version 11, as does one of the next two. */
        PLACEMENTS(16),
        UNDO_UNITS(17),
        PREDECESSORS(18);

        private final int code;

        Table(int code) {
            this.code = code;
        }

        public int code() {
            return code;
        }
    }

    /** A packed map for the rows of a table, in the order of their names. It takes null values. */
    static Map<String, ByteBuffer> newRows() {
        return new PackedMap<>(Codec.NAME, Codec.BUFFER);
    }

    /** No write of an earlier coordinator is accepted afterwards. */
    CompletionStage<Map<String, ByteBuffer>> load(String mirror, Table table);

    /** Commits all rows or none; a null value deletes its row. It fails unless this node is the coordinator. After a failure, only a load tells the outcome. */
    CompletionStage<Void> write(String mirror, Table table, Map<String, ByteBuffer> rows);
}
