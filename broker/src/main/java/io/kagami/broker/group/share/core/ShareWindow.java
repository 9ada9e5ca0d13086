package io.kagami.broker.group.share.core;

import io.kagami.mirror.core.offsets.ShareState;
import io.kagami.mirror.core.offsets.ShareState.Delivery;
import io.kagami.mirror.core.offsets.ShareState.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.apache.kafka.common.protocol.Errors;

/** The offsets of one partition that a share group has in flight: each is available, locked by a member, or done. Not thread-safe. */
public final class ShareWindow {
    /** The heap of one range. */
    public static final int RANGE_BYTES = 128;

    /** The result of {@link #nextOffset} while the window is full. */
    public static final long FULL = -1;

    record Lock(String memberId, long deadlineMs) {}

    /** @param lock null unless a member holds it; its state is then AVAILABLE, and its count includes this delivery */
    private record Span(long first, long last, Delivery state, int count, Lock lock) {
        boolean isFree() {
            return state == Delivery.AVAILABLE && lock == null;
        }

        boolean isHeldBy(String memberId) {
            return lock != null && lock.memberId().equals(memberId);
        }

        Span within(long from, long to) {
            return new Span(from, to, state, count, lock);
        }

        Span unlocked(Delivery next) {
            return new Span(first, last, next, count, null);
        }

        Span released(ShareRules rules) {
            return unlocked(count >= rules.deliveryLimit() ? Delivery.ARCHIVED : Delivery.AVAILABLE);
        }

        Span locked(int deliveries, Lock by) {
            return new Span(first, last, state, deliveries, by);
        }
    }

    /** Consecutive from {@code start} to {@code end}, by first offset. The first is not done. */
    private final NavigableMap<Long, Span> spans = new TreeMap<>();

    private long start;
    private long end;

    public ShareWindow(ShareState state) {
        start = state.startOffset();
        end = state.endOffset();
        state.ranges()
                .forEach(range -> spans.put(
                        range.first(), new Span(range.first(), range.last(), range.state(), range.count(), null)));
    }

    /** Locks are not stored, and a delivery counts once it has ended. */
    public ShareState state(int lastEpoch) {
        List<Range> ranges = new ArrayList<>(spans.size());
        for (Span span : spans.values()) {
            ranges.add(new Range(
                    span.first(), span.last(), span.state(), span.lock() == null ? span.count() : span.count() - 1));
        }
        return ShareState.of(start, ranges, lastEpoch);
    }

    public long startOffset() {
        return start;
    }

    public long endOffset() {
        return end;
    }

    public long bytes() {
        return (long) spans.size() * RANGE_BYTES;
    }

    public boolean hasLocks() {
        return spans.values().stream().anyMatch(span -> span.lock() != null);
    }

    /** Where the next fetch reads, or {@link #FULL}. */
    public long nextOffset(ShareRules rules) {
        for (Span span : spans.values()) {
            if (span.isFree()) {
                return admits(span.first(), rules) ? span.first() : FULL;
            }
        }
        return admits(end, rules) ? end : FULL;
    }

    /** Whether the offset is in the part of the window that can be stored, or is the next one and has room. */
    public boolean admits(long offset, ShareRules rules) {
        return offset <= end && offset - start < (offset < end ? ShareState.SPAN_MAX : rules.locksMax());
    }

    /** Archives offsets that have no record for the group, unless they are locked. The window must admit the first. */
    public void skip(long first, long last) {
        extend(last);
        change(first, last, span -> span.isFree() ? span.unlocked(Delivery.ARCHIVED) : span);
    }

    /** Locks the available offsets of one batch. The window must admit the first. */
    public void acquire(long first, long batchLast, Acquisition into, ShareRules rules) {
        long last = Math.min(batchLast, start + ShareState.SPAN_MAX - 1);
        if (admits(end, rules)) {
            extend(into.strict ? Math.min(last, start + rules.locksMax() - 1) : last);
        }
        for (Span span : overlapping(first, last)) {
            if (!span.isFree()) {
                continue;
            }
            long from = Math.max(first, span.first());
            long size = Math.min(last, span.last()) - from + 1;
            long throttled = rules.throttled(span.last() - from + 1, span.count());
            if ((throttled > 0 && into.count() > 0) || (into.strict && into.left() == 0)) {
                into.end();
                return;
            }
            size = Math.min(throttled > 0 ? Math.min(size, throttled) : size, into.strict ? into.left() : size);
            change(from, from + size - 1, free -> free.locked(span.count() + 1, into.lock));
            into.add(from, from + size - 1, span.count() + 1);
            if (throttled > 0) {
                into.end();
                return;
            }
        }
    }

    /** Applies all of them, or none after an error. Offsets below the start are done already, and are ignored. */
    public Errors acknowledge(String memberId, List<Acknowledgement> runs, ShareRules rules, long nowMs) {
        for (Acknowledgement run : runs) {
            if (run.last() >= end) {
                return spans.isEmpty() ? Errors.INVALID_RECORD_STATE : Errors.INVALID_REQUEST;
            }
            if ((run.type() == Acknowledgement.Type.RENEW && !rules.renewable())
                    || !overlapping(run.first(), run.last()).stream().allMatch(span -> span.isHeldBy(memberId))) {
                return Errors.INVALID_RECORD_STATE;
            }
        }
        Lock renewed = new Lock(memberId, nowMs + rules.lockMs());
        for (Acknowledgement run : runs) {
            change(
                    run.first(),
                    run.last(),
                    span -> span.lock() == null
                            ? span
                            : switch (run.type()) {
                                case ACCEPT -> span.unlocked(Delivery.ACKNOWLEDGED);
                                case GAP, REJECT -> span.unlocked(Delivery.ARCHIVED);
                                case RELEASE -> span.released(rules);
                                case RENEW -> span.locked(span.count(), renewed);
                            });
        }
        return Errors.NONE;
    }

    /** Returns whether the member held any lock. */
    public boolean release(String memberId, ShareRules rules) {
        return release(lock -> lock.memberId().equals(memberId), rules);
    }

    /** Returns whether any lock has expired. */
    public boolean expire(long nowMs, ShareRules rules) {
        return release(lock -> lock.deadlineMs() <= nowMs, rules);
    }

    private boolean release(Predicate<Lock> ended, ShareRules rules) {
        Predicate<Span> due = span -> span.lock() != null && ended.test(span.lock());
        boolean any = spans.values().stream().anyMatch(due);
        if (any) {
            change(start, end - 1, span -> due.test(span) ? span.released(rules) : span);
        }
        return any;
    }

    /** Forgets the offsets from this one on, because the log no longer has their records. */
    public void truncateTo(long offset) {
        split(offset);
        spans.tailMap(offset, true).clear();
        start = Math.min(start, offset);
        end = Math.min(end, offset);
    }

    private void extend(long last) {
        if (last >= end) {
            spans.put(end, new Span(end, last, Delivery.AVAILABLE, 0, null));
            end = last + 1;
        }
    }

    private List<Span> overlapping(long first, long last) {
        return spans.isEmpty() || last < Math.max(first, start) || first >= end
                ? List.of()
                : List.copyOf(spans.subMap(spans.floorKey(Math.max(first, start)), true, last, true)
                        .values());
    }

    private void split(long offset) {
        Map.Entry<Long, Span> around = spans.lowerEntry(offset);
        if (around != null && around.getValue().last() >= offset) {
            Span span = around.getValue();
            spans.put(span.first(), span.within(span.first(), offset - 1));
            spans.put(offset, span.within(offset, span.last()));
        }
    }

    private void change(long first, long last, UnaryOperator<Span> edit) {
        split(first);
        split(last + 1);
        spans.subMap(first, true, last, true).replaceAll((offset, span) -> edit.apply(span));
        Span joined = null;
        for (Span span : overlapping(first - 1, last + 1)) {
            if (joined != null
                    && joined.state() == span.state()
                    && joined.count() == span.count()
                    && Objects.equals(joined.lock(), span.lock())) {
                joined = joined.within(joined.first(), span.last());
                spans.remove(span.first());
                spans.put(joined.first(), joined);
            } else {
                joined = span;
            }
        }
        while (!spans.isEmpty() && spans.firstEntry().getValue().state() != Delivery.AVAILABLE) {
            start = spans.pollFirstEntry().getValue().last() + 1;
        }
    }
}
