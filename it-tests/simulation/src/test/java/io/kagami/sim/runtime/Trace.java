package io.kagami.sim.runtime;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A hash of everything that happened, and the last events in words. {@code -Devents} sets their number, and {@code -Dtrace} prints all events as they happen. */
public final class Trace {
    private static final int KEPT = Integer.getInteger("events", 200);
    private static final boolean PRINT = System.getProperty("trace") != null;

    private record Line(long atMs, Object who, Supplier<String> text) {
        @Override
        public String toString() {
            return "%4d.%03d %-10s %s".formatted(atMs / 1000, atMs % 1000, who, text.get());
        }
    }

    private final Deque<Line> lines = new ArrayDeque<>();
    private final LongSupplier nowMs;
    private long hash;

    Trace(LongSupplier nowMs) {
        this.nowMs = nowMs;
    }

    public void mix(long value) {
        hash = Long.rotateLeft(hash ^ value, 23) * 0x9E3779B97F4A7C15L;
    }

    public long hash() {
        return hash;
    }

    public void note(Object who, String text) {
        note(who, () -> text);
    }

    public void note(Object who, Supplier<String> text) {
        lines.add(new Line(nowMs.getAsLong(), who, text));
        if (PRINT) {
            System.out.println(lines.getLast());
        }
        if (lines.size() > KEPT) {
            lines.remove();
        }
    }

    public String lastEvents() {
        return lines.stream().map(Line::toString).collect(Collectors.joining("\n"));
    }
}
