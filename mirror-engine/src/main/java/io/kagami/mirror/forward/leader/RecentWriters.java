package io.kagami.mirror.forward.leader;

import io.kagami.log.core.BatchHeader;
import io.kagami.mirror.status.ForwardStatus.Writers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/** Tells forwarded from direct writes in the mirrored batches of one partition. */
final class RecentWriters {
    private static final long PERIOD_MS = Writers.QUIET_MS;

    private static final class Period {
        private final Set<Long> direct = new TreeSet<>();
        private final Set<Long> transactional = new TreeSet<>();
        private long forwardedRecords;
        private long directRecords;

        Writers writers(long agoMs) {
            return new Writers(forwardedRecords, directRecords, List.copyOf(direct), List.copyOf(transactional), agoMs);
        }
    }

    private final LongPredicate isForwarded;
    private final long inheritedUntilMs;
    private Period previous = new Period();
    private Period current = new Period();
    private long period;
    private Long directAtMs;
    private long endOffset;

    /** Records without a producer id that were sent and not seen yet. Their offsets cannot identify them, because a fetch may overtake the response. */
    private long anonymous;

    /** @param inheritedUntilMs until then, records without a producer id may be the previous leader's */
    RecentWriters(LongPredicate isForwarded, long inheritedUntilMs) {
        this.isForwarded = isForwarded;
        this.inheritedUntilMs = inheritedUntilMs;
    }

    /** @param records negative for a batch that the source has rejected */
    void expectAnonymous(int records) {
        anonymous = Math.max(0, anonymous + records);
    }

    /** No forwarded record can arrive any more. */
    void expectNothing() {
        anonymous = 0;
    }

    /** Returns the number of direct records. Batches that are fetched again count once. */
    long onBatches(ByteBuffer batches, long nowMs) {
        roll(nowMs);
        long before = current.directRecords;
        for (int at = batches.position(); at < batches.limit(); at += BatchHeader.sizeInBytes(batches, at)) {
            if (BatchHeader.lastOffset(batches, at) >= endOffset && !BatchHeader.control(batches, at)) {
                count(
                        BatchHeader.producerId(batches, at),
                        BatchHeader.recordCount(batches, at),
                        BatchHeader.transactional(batches, at),
                        nowMs);
                endOffset = BatchHeader.lastOffset(batches, at) + 1;
            }
        }
        return current.directRecords - before;
    }

    private void count(long producerId, int records, boolean transactional, long nowMs) {
        long forwarded = producerId < 0 ? Math.min(anonymous, records) : isForwarded.test(producerId) ? records : 0;
        anonymous -= producerId < 0 ? forwarded : 0;
        current.forwardedRecords += forwarded;
        if (forwarded < records && (producerId >= 0 || nowMs >= inheritedUntilMs)) {
            current.directRecords += records - forwarded;
            directAtMs = nowMs;
            Set<Long> ids = transactional ? current.transactional : current.direct;
            if (ids.size() < Writers.IDS_MAX) {
                ids.add(Math.max(-1, producerId));
            }
        }
    }

    private void roll(long nowMs) {
        long now = Math.floorDiv(nowMs, PERIOD_MS);
        if (now != period) {
            previous = now == period + 1 ? current : new Period();
            current = new Period();
            period = now;
        }
    }

    Writers at(long nowMs) {
        roll(nowMs);
        long agoMs = directAtMs == null ? Long.MAX_VALUE : nowMs - directAtMs;
        Writers both = current.writers(agoMs).plus(previous.writers(agoMs));
        // A drain waits for this, so it must not depend on where the periods begin.
        return agoMs < PERIOD_MS ? both : new Writers(both.forwardedRecords(), 0, List.of(), List.of(), agoMs);
    }
}
