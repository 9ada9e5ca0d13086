package io.kagami.protocol.codec;

import io.netty.buffer.ByteBuf;

/** A position in a frame that is being checked, and what reading it for real would allocate so far. */
final class ShapeCursor {
    private final ByteBuf buf;
    private final int start;
    private final int end;
    private final long budget;
    private int at;
    private long charged;
    private int entries;
    private int names;
    /** Null for a response. */
    private final RehashBudget rehashing;
    /** Null unless this walk collects the names. */
    private final NameCollisions collisions;

    ShapeCursor(ByteBuf buf, long budget) {
        this(buf, budget, null, null);
    }

    ShapeCursor(ByteBuf buf, long budget, RehashBudget rehashing, NameCollisions collisions) {
        this.rehashing = rehashing;
        this.collisions = collisions;
        this.buf = buf;
        this.start = buf.readerIndex();
        this.at = start;
        this.end = buf.writerIndex();
        this.budget = budget;
    }

    ByteBuf buf() {
        return buf;
    }

    /** Of the buffer, as {@link #position} is of the frame. */
    int index() {
        return at;
    }

    long charged() {
        return charged;
    }

    /** The number of array elements so far, other than single bytes. */
    int entries() {
        return entries;
    }

    void countEntries(int count) {
        entries += count;
    }

    /** The number of non-empty strings and UUIDs so far. */
    int names() {
        return names;
    }

    /** For the value that was just walked, which began at this index of the buffer. */
    void countName(Shape shape, int from) {
        names++;
        if (collisions != null) {
            collisions.add(shape.hash(this, from), buf, from, at);
        }
    }

    void chargeRehashing(int[] hashes) {
        if (rehashing != null) {
            rehashing.chargeRequest(hashes);
        }
    }

    int remaining() {
        return end - at;
    }

    int position() {
        return at - start;
    }

    void charge(long bytes) {
        charged += bytes;
        if (charged > budget) {
            throw new MalformedFrame("decoding it would take more than " + budget + " bytes of memory, " + (end - start)
                    + " were sent; send fewer entries at once, or raise the heap");
        }
    }

    void skip(int bytes, String name) {
        if (bytes < 0 || bytes > remaining()) {
            throw new MalformedFrame("field " + name + " at byte " + position() + " takes "
                    + Integer.toUnsignedString(bytes) + " bytes, " + remaining() + " remain");
        }
        at += bytes;
    }

    /** Skips, and tells whether all bytes were ASCII. */
    boolean skipAscii(int bytes, String name) {
        int from = at;
        skip(bytes, name);
        return buf.forEachByte(from, bytes, value -> value >= 0) < 0;
    }

    byte int8(String name) {
        int from = at;
        skip(Byte.BYTES, name);
        return buf.getByte(from);
    }

    short int16(String name) {
        int from = at;
        skip(Short.BYTES, name);
        return buf.getShort(from);
    }

    int int32(String name) {
        int from = at;
        skip(Integer.BYTES, name);
        return buf.getInt(from);
    }

    int varint(String name) {
        int value = 0;
        for (int shift = 0; shift < 35; shift += 7) {
            byte b = int8(name);
            value |= (b & 0x7f) << shift;
            if (b >= 0) {
                if (shift == 28 && b > 0x0f) {
                    break;
                }
                return value;
            }
        }
        throw new MalformedFrame("field " + name + " before byte " + position() + " is a number longer than 32 bits");
    }
}
