package io.kagami.mirror.core.packed;

import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * A sorted map of byte strings, in arrays of some hundred bytes. An entry has three lengths, the bytes of its key that differ from the previous key in
 * its block, and its value. Not thread-safe, not even for reads.
 */
final class Blocks {
    private static final int BLOCK_BYTES_MAX = 1024;
    /** A block, its tree node, and the headers and the padding of two arrays. */
    private static final int BYTES_PER_BLOCK = 104;

    private static final byte[] NONE = {};

    private static final class Block {
        /** Not above this block's first key, and above the previous block's last. */
        final byte[] separator;
        /** Only the first block may have none. */
        private byte[] entries = NONE;

        private Block next;

        Block(byte[] separator) {
            this.separator = separator;
        }

        boolean covers(byte[] key) {
            return compare(separator, key) <= 0 && (next == null || compare(key, next.separator) < 0);
        }
    }

    private final Block first = new Block(NONE);
    /** By separator, all blocks but the first; null until there are any. */
    private NavigableMap<byte[], Block> index;
    /** Most keys follow the previous one closely. */
    private Block recent = first;

    private int size;
    private long bytes;
    private long valueBytes;

    /** Keys are short, so this is faster than the JDK's methods. Returns the first position in the key that differs. */
    private static int mismatch(byte[] key, int from, byte[] other, int otherFrom, int otherTo) {
        int at = from;
        for (int i = otherFrom; i < otherTo && at < key.length && other[i] == key[at]; i++) {
            at++;
        }
        return at;
    }

    private static int mismatch(byte[] key, byte[] other) {
        return mismatch(key, 0, other, 0, other.length);
    }

    private static int compare(byte[] key, byte[] other) {
        int at = mismatch(key, other);
        return at == key.length || at == other.length
                ? key.length - other.length
                : Byte.compareUnsigned(key[at], other[at]);
    }

    private static boolean startsWith(byte[] key, byte[] prefix) {
        return mismatch(key, prefix) == prefix.length;
    }

    /** A position in a block. */
    private static final class Cursor {
        final Block block;
        final byte[] entries;
        /** Where the entry begins, or the length of the entries. The next four describe that entry. */
        private int start;

        private int shared;
        private int suffix;
        private int value;
        private int end;
        /** After {@link #seek}, how many bytes the previous key and the sought one have in common. */
        private int matched;

        Cursor(Block block) {
            this.block = block;
            this.entries = block.entries;
            advance();
        }

        boolean isAtEnd() {
            return start == entries.length;
        }

        void advance() {
            start = end;
            if (isAtEnd()) {
                return;
            }
            if ((entries[start] | entries[start + 1] | entries[start + 2]) >= 0) {
                shared = entries[start];
                suffix = start + 3;
                value = suffix + entries[start + 1];
                end = value + entries[start + 2];
            } else {
                readLongLengths();
            }
        }

        private void readLongLengths() {
            Fields in = new Fields(entries, start, entries.length);
            shared = in.unsigned();
            int suffixBytes = in.unsigned();
            int valueBytes = in.unsigned();
            suffix = in.position();
            value = suffix + suffixBytes;
            end = value + valueBytes;
        }

        /** Moves to the first entry that is not below the key, and returns whether that has the key. */
        boolean seek(byte[] key) {
            for (; !isAtEnd(); advance()) {
                // Otherwise the entry has the byte by which the previous key was too low.
                if (shared <= matched) {
                    int same = mismatch(key, shared, entries, suffix, value);
                    int own = suffix + same - shared;
                    if (same == key.length || (own < value && Byte.compareUnsigned(entries[own], key[same]) > 0)) {
                        return same == key.length && own == value;
                    }
                    matched = same;
                }
            }
            return false;
        }

        /** @param previous the previous key, or one between that and this entry's */
        byte[] key(byte[] previous) {
            byte[] key = Arrays.copyOf(previous, shared + value - suffix);
            System.arraycopy(entries, suffix, key, shared, value - suffix);
            return key;
        }

        Fields value() {
            return new Fields(entries, value, end);
        }

        /** Writes this entry without the first bytes of its key. */
        Fields copy(Fields out, byte[] key, int omitted) {
            return entry(out, key, omitted, entries, value, end);
        }
    }

    private static Fields entry(Fields out, byte[] key, int shared, byte[] value, int from, int to) {
        return out.unsigned(shared)
                .unsigned(key.length - shared)
                .unsigned(to - from)
                .raw(key, shared, key.length)
                .raw(value, from, to);
    }

    private static byte[] splice(byte[] entries, int from, int to, byte[] middle) {
        byte[] all = Arrays.copyOf(entries, entries.length - (to - from) + middle.length);
        System.arraycopy(middle, 0, all, from, middle.length);
        System.arraycopy(entries, to, all, from + middle.length, entries.length - to);
        return all;
    }

    private Cursor cursor(byte[] key) {
        if (!recent.covers(key)) {
            recent = orFirst(index.floorEntry(key));
        }
        return new Cursor(recent);
    }

    private Block orFirst(Map.Entry<byte[], Block> found) {
        return found == null ? first : found.getValue();
    }

    /** Null if there is no such key. The fields are valid until the next change. */
    Fields get(byte[] key) {
        Cursor at = cursor(key);
        return at.seek(key) ? at.value() : null;
    }

    /**
     * Returns the earlier value, or null.
     *
     * @param onNewPrefix runs if no key has had these first bytes of the key
     */
    Fields put(byte[] key, byte[] value, int prefixBytes, Runnable onNewPrefix) {
        Cursor at = cursor(key);
        boolean found = at.seek(key);
        if (found && value.length == at.end - at.value) {
            byte[] earlier = Arrays.copyOfRange(at.entries, at.value, at.end);
            System.arraycopy(value, 0, at.entries, at.value, value.length);
            return new Fields(earlier, 0, earlier.length);
        }
        valueBytes += value.length - (found ? at.end - at.value : 0);
        Fields middle = entry(new Fields(64), key, at.matched, value, 0, value.length);
        if (!found) {
            size++;
            int common = at.matched;
            if (!at.isAtEnd()) {
                byte[] next = at.key(key);
                at.copy(middle, next, mismatch(key, next));
                common = Math.max(common, mismatch(key, next));
            }
            boolean amid = at.start > 0 && !at.isAtEnd();
            if (common < prefixBytes && (amid || !hasPrefix(Arrays.copyOf(key, prefixBytes)))) {
                onNewPrefix.run();
            }
        }
        store(at.block, splice(at.entries, at.start, at.end, middle.toBytes()));
        divide(at.block);
        return found ? at.value() : null;
    }

    private void divide(Block block) {
        byte[] entries = block.entries;
        Cursor at = entries.length > BLOCK_BYTES_MAX ? new Cursor(block) : null;
        if (at == null || at.end == entries.length) {
            return;
        }
        // Keys that arrive in order leave the lower blocks as they are now, so those stay nearly full.
        int lowerBytes = block.next == null ? entries.length * 7 / 8 : entries.length / 2;
        byte[] last = NONE;
        do {
            last = at.key(last);
            at.advance();
        } while (at.start < lowerBytes && at.end < entries.length);
        byte[] key = at.key(last);
        Block upper = new Block(Arrays.copyOf(key, mismatch(last, key) + 1));
        store(upper, splice(entries, 0, at.end, at.copy(new Fields(64), key, 0).toBytes()));
        store(block, Arrays.copyOf(entries, at.start));
        upper.next = block.next;
        block.next = upper;
        index = index == null ? new TreeMap<>(Blocks::compare) : index;
        index.put(upper.separator, upper);
    }

    /** Returns the earlier value, or null. */
    Fields remove(byte[] key) {
        Cursor at = cursor(key);
        if (!at.seek(key)) {
            return null;
        }
        size--;
        valueBytes -= at.end - at.value;
        Fields earlier = at.value();
        int from = at.start;
        Fields middle = new Fields(64);
        at.advance();
        if (!at.isAtEnd()) {
            at.copy(middle, at.key(key), Math.min(at.matched, at.shared));
        }
        store(at.block, splice(at.entries, from, at.end, middle.toBytes()));
        if (at.block.entries.length <= BLOCK_BYTES_MAX / 4 && at.block != first) {
            join(orFirst(index.lowerEntry(at.block.separator)));
        }
        return earlier;
    }

    /** Appends the next block, whose first key is whole. */
    private void join(Block block) {
        Block next = block.next;
        store(block, splice(block.entries, block.entries.length, block.entries.length, next.entries));
        store(next, NONE);
        block.next = next.next;
        index.remove(next.separator);
        recent = block;
        divide(block);
    }

    private void store(Block block, byte[] entries) {
        bytes -= heap(block);
        block.entries = entries;
        bytes += heap(block);
    }

    private static long heap(Block block) {
        return block.entries.length == 0 ? 0 : BYTES_PER_BLOCK + block.separator.length + block.entries.length;
    }

    /**
     * Visits the entries of one block that have the prefix and are not below a key. Returns the key with which to continue, or null after the last.
     *
     * @param from has the prefix
     */
    byte[] visit(byte[] from, byte[] prefix, BiConsumer<byte[], Fields> visitor) {
        Cursor at = cursor(from);
        at.seek(from);
        for (byte[] key = from; !at.isAtEnd(); at.advance()) {
            key = at.key(key);
            if (!startsWith(key, prefix)) {
                return null;
            }
            visitor.accept(key, at.value());
        }
        Block next = at.block.next;
        return next != null && startsWith(next.separator, prefix) ? next.separator : null;
    }

    boolean hasPrefix(byte[] prefix) {
        Cursor at = cursor(prefix);
        at.seek(prefix);
        if (at.isAtEnd()) {
            return at.block.next != null && startsWith(new Cursor(at.block.next).key(NONE), prefix);
        }
        return startsWith(at.key(prefix), prefix);
    }

    void clear() {
        first.entries = NONE;
        first.next = null;
        index = null;
        recent = first;
        size = 0;
        bytes = 0;
        valueBytes = 0;
    }

    int size() {
        return size;
    }

    long valueBytes() {
        return valueBytes;
    }

    /** The heap that the entries take. */
    long bytes() {
        return bytes;
    }
}
