package io.kagami.cli.salvage;

import io.kagami.protocol.MirrorMessages.JournalPiece;
import io.kagami.protocol.MirrorMessages.MirrorResponse;
import io.kagami.protocol.MirrorMessages.ReadKeptRangeRequest;
import io.kagami.protocol.MirrorMessages.ReadProduceJournalsResponse;
import io.kagami.protocol.MirrorMessages.WriteProduceJournalRequest;
import io.kagami.protocol.PrivateApi;
import io.kagami.protocol.client.blocking.Refused;
import io.kagami.protocol.client.blocking.Wire;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * The log in which a cluster has the journals of one partition's kept ranges. Only an index is in memory. An append fails if another command has
 * appended since the log was read, so that both cannot act on the same state. Not thread-safe.
 */
final class JournalLog {
    /** A command sends a write for this long after it has begun its entry. */
    static final Duration SEND_TIME = Duration.ofSeconds(60);

    /** After that, its last request can still be on its way. */
    static final Duration WRITE_TIME = SEND_TIME.plusSeconds(60);

    /** @param writtenAtNanos on the clock of {@link System#nanoTime} */
    private record Place(long offset, int bytes, long writtenAtNanos) {}

    private final Wire wire;
    private final String range;

    /** By journal and position. */
    private final Map<String, NavigableMap<Long, Place>> places = new TreeMap<>();

    /** The pieces of the last response, by offset. */
    private final Map<Long, ByteBuffer> fetched = new HashMap<>();

    private long endOffset;

    /** @param range any of the partition's */
    JournalLog(Wire wire, String range) {
        this.wire = wire;
        this.range = range;
        for (long end = 1; endOffset < end; ) {
            ReadProduceJournalsResponse page = fetch(endOffset);
            end = page.endOffset();
            if (endOffset < end && page.pieces().isEmpty()) {
                throw lost(endOffset);
            }
            page.pieces().forEach(this::add);
        }
    }

    private ReadProduceJournalsResponse fetch(long offset) {
        ReadProduceJournalsResponse page = wire.mirrors(
                PrivateApi.READ_PRODUCE_JOURNALS,
                new ReadKeptRangeRequest(range, offset),
                ReadProduceJournalsResponse.class);
        wire.check(page.errorCode(), page.errorMessage(), "Cannot read which records have been produced");
        fetched.clear();
        page.pieces().forEach(piece -> fetched.put(piece.offset(), piece.bytes()));
        return page;
    }

    private void add(JournalPiece piece) {
        if (piece.offset() != endOffset) {
            throw lost(endOffset);
        }
        long writtenAtNanos =
                System.nanoTime() - Duration.ofMillis(piece.ageMs()).toNanos();
        NavigableMap<Long, Place> journal = places.computeIfAbsent(piece.journal(), name -> new TreeMap<>());
        journal.tailMap(piece.position(), true).clear();
        journal.put(piece.position(), new Place(endOffset++, piece.bytes().remaining(), writtenAtNanos));
    }

    private Refused lost(long offset) {
        return new Refused("The cluster at " + wire.address() + " has lost entry " + offset
                + " of its journal of produced records. " + Journal.REMEDY);
    }

    Set<String> names() {
        return places.keySet();
    }

    /** It need not exist yet. */
    JournalBytes open(String name) {
        return new Journal(name, places.computeIfAbsent(name, any -> new TreeMap<>()));
    }

    private final class Journal implements JournalBytes {
        static final String REMEDY =
                "Check which records the topic has, and take the others from 'kagami salvage read'.";

        private final String name;
        private final NavigableMap<Long, Place> pieces;
        private final ByteArrayOutputStream unsent = new ByteArrayOutputStream();
        private long unsentPosition;

        Journal(String name, NavigableMap<Long, Place> pieces) {
            this.name = name;
            this.pieces = pieces;
        }

        @Override
        public long size() {
            return pieces.isEmpty()
                    ? 0
                    : pieces.lastKey() + pieces.lastEntry().getValue().bytes();
        }

        @Override
        public ByteBuffer read(long position, int bytes) {
            ByteBuffer out = ByteBuffer.allocate(bytes);
            while (out.hasRemaining()) {
                long at = position + out.position();
                Map.Entry<Long, Place> piece = pieces.floorEntry(at);
                if (piece == null || at >= piece.getKey() + piece.getValue().bytes()) {
                    throw new Refused("The journal " + this + " lacks byte " + at + ". " + REMEDY);
                }
                int skipped = (int) (at - piece.getKey());
                out.put(bytesAt(piece.getValue().offset())
                        .slice(
                                skipped,
                                Math.min(out.remaining(), piece.getValue().bytes() - skipped)));
            }
            return out.flip();
        }

        private ByteBuffer bytesAt(long offset) {
            if (!fetched.containsKey(offset)) {
                fetch(offset);
            }
            if (!fetched.containsKey(offset)) {
                throw lost(offset);
            }
            return fetched.get(offset).slice();
        }

        @Override
        public void write(long position, ByteBuffer bytes, boolean flush) {
            unsentPosition = unsent.size() == 0 ? position : unsentPosition;
            unsent.write(bytes.array(), bytes.arrayOffset() + bytes.position(), bytes.remaining());
            if (flush) {
                send();
            }
        }

        private void send() {
            ByteBuffer bytes = ByteBuffer.wrap(unsent.toByteArray());
            unsent.reset();
            MirrorResponse response = wire.mirrors(
                    PrivateApi.WRITE_PRODUCE_JOURNAL,
                    new WriteProduceJournalRequest(range, endOffset, name, unsentPosition, bytes),
                    MirrorResponse.class);
            wire.check(response.errorCode(), response.errorMessage(), "Cannot store which records are produced");
            add(new JournalPiece(endOffset, 0, name, unsentPosition, bytes));
        }

        @Override
        public Duration writeTimeLeft() {
            return WRITE_TIME.minusNanos(
                    System.nanoTime() - pieces.lastEntry().getValue().writtenAtNanos());
        }

        @Override
        public String remedy() {
            return REMEDY;
        }

        @Override
        public void close() {
            if (unsent.size() > 0) {
                send();
            }
        }

        @Override
        public String toString() {
            return name + " at " + wire.address();
        }
    }
}
