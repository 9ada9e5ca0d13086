package io.kagami.mirror.core.packed;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Gives a small number to each name for as long as it is used. A name may be null. Not thread-safe. */
final class Numbering<T> {
    /** An entry, a node and two slots. */
    private static final long BYTES_PER_NAME = 68;

    private static final class Entry<T> {
        final T name;
        final int number;
        private int uses;

        Entry(T name, int number) {
            this.name = name;
            this.number = number;
        }
    }

    private final Map<T, Entry<T>> byName = new HashMap<>();
    private final List<Entry<T>> byNumber = new ArrayList<>();
    private final BitSet taken = new BitSet();
    private long bytes;

    /** -1 unless the name is in use. */
    int number(T name) {
        Entry<T> entry = byName.get(name);
        return entry == null ? -1 : entry.number;
    }

    T name(int number) {
        return byNumber.get(number).name;
    }

    /** Returns the name's number. A new name must then get its first {@link #use}. */
    int admit(T name) {
        Entry<T> entry = byName.get(name);
        if (entry == null) {
            entry = new Entry<>(shared(name), taken.nextClearBit(0));
            taken.set(entry.number);
            if (entry.number == byNumber.size()) {
                byNumber.add(null);
            }
            byNumber.set(entry.number, entry);
            byName.put(entry.name, entry);
            bytes += bytesOf(name);
        }
        return entry.number;
    }

    void use(int number) {
        byNumber.get(number).uses++;
    }

    /** All tables have one copy of a text. */
    @SuppressWarnings("unchecked")
    private static <T> T shared(T name) {
        return name instanceof String text ? (T) text.intern() : name;
    }

    void release(T name) {
        Entry<T> entry = byName.get(name);
        if (--entry.uses == 0) {
            byName.remove(name);
            byNumber.set(entry.number, null);
            taken.clear(entry.number);
            bytes -= bytesOf(name);
        }
    }

    private static long bytesOf(Object name) {
        return BYTES_PER_NAME + (name instanceof String text ? text.length() : 0);
    }

    /** A copy, in the order of the numbers. */
    List<T> names() {
        return byNumber.stream()
                .filter(Objects::nonNull)
                .map(entry -> entry.name)
                .toList();
    }

    int size() {
        return byName.size();
    }

    long bytes() {
        return bytes;
    }

    void clear() {
        byName.clear();
        byNumber.clear();
        taken.clear();
        bytes = 0;
    }
}
