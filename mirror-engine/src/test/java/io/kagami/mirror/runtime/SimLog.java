package io.kagami.mirror.runtime;

import io.kagami.log.core.EpochHistory;
import io.kagami.mirror.runtime.SimSourceLog.Batch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/** A partition here: the log of its leader, and followers that lag, are away, fall out of sync and come back. */
final class SimLog {
    final TreeMap<Long, Batch> batches = new TreeMap<>();
    long start;
    long end;
    int leaderEpoch;
    boolean writable;
    /** The mirror appends no more; forgotten with the process. */
    boolean closed;

    long forcedEnd;
    long loopFreeAt;
    long hungSince;
    long hungUntil;
    /** Until then its disk does nothing. */
    long offlineUntil;
    /** How often it was cut. */
    int cuts;
    /** Life of the mirror whose append was the last. */
    int writer;

    /** Changes with each election on a cluster. Work that a leader has queued ends with its tenure. */
    int tenure;

    final List<Follower> followers = new ArrayList<>();
    private long highWatermark;

    /** Offset of an ABORT marker to the producer id. */
    final TreeMap<Long, Long> aborts = new TreeMap<>();

    /** Offsets of control batches that end all producer state. */
    final java.util.TreeSet<Long> resets = new java.util.TreeSet<>();

    /** A replica on another broker. */
    static final class Follower {
        final TreeMap<Long, Batch> batches = new TreeMap<>();
        int broker;
        long start;
        long end;
        boolean down;
        boolean inSync = true;
        /** A fetch of it is on its way. */
        boolean fetching;

        Follower(int broker) {
            this.broker = broker;
        }
    }

    /** A third of the mirrored batches opens a transaction that never ends; the producer has the id of its offset. */
    List<Long> open() {
        return openAt(Long.MAX_VALUE);
    }

    /** Those that were open when the log ended there. */
    List<Long> openAt(long offset) {
        Long reset = resets.lower(offset);
        return batches.subMap(reset == null ? -1 : reset, false, offset, false).values().stream()
                .filter(batch -> batch.bytes().length > 0 && batch.base() % 3 == 0)
                .map(Batch::base)
                .filter(id -> !aborts.containsValue(id))
                .toList();
    }

    /** Appends one control batch, or a batch of a client here. */
    void write(int epoch, int records) {
        batches.put(end, new Batch(end, end + records, epoch, new byte[0]));
        end += records;
    }

    EpochHistory epochs() {
        EpochHistory epochs = EpochHistory.EMPTY;
        for (Batch batch : batches.values()) {
            epochs = epochs.assign(batch.epoch(), batch.base());
        }
        return epochs.truncateFromStart(start);
    }

    /** Below it every in-sync replica has all. */
    long highWatermark() {
        if (followers.isEmpty()) {
            return end;
        }
        long common = end;
        for (Follower follower : followers) {
            common = follower.inSync ? Math.min(common, follower.end) : common;
        }
        highWatermark = Math.max(start, Math.max(Math.min(highWatermark, end), common));
        return highWatermark;
    }

    /** Up to where consumers have seen records. */
    long shown() {
        long until = highWatermark();
        Map.Entry<Long, Batch> last = batches.lowerEntry(until);
        while (last != null && last.getValue().next() > until) {
            last = batches.lowerEntry(last.getKey());
        }
        return last == null ? 0 : last.getValue().next();
    }

    /** As the real one: behind its last batch that is wholly below. */
    long endIfCut(long offset) {
        if (offset >= end || offset <= start) {
            return Math.min(offset, end);
        }
        return Math.max(
                start,
                batches.values().stream()
                        .mapToLong(Batch::next)
                        .filter(next -> next <= offset)
                        .max()
                        .orElse(start));
    }

    /** The last batch that lies wholly below; what was written here has other records than any source. */
    Optional<ByteBuffer> lastBatch(long below) {
        return batches.values().stream()
                .filter(batch -> batch.next() <= below && batch.next() > start)
                .reduce((first, second) -> second)
                .map(batch -> batch.bytes().length > 0 ? ByteBuffer.wrap(batch.bytes()) : own(batch));
    }

    private static ByteBuffer own(Batch batch) {
        SimpleRecord[] records = new SimpleRecord[(int) (batch.next() - batch.base())];
        Arrays.fill(records, new SimpleRecord(0, null, "here".getBytes(StandardCharsets.UTF_8)));
        return MemoryRecords.withRecords(batch.base(), Compression.NONE, batch.epoch(), records)
                .buffer();
    }

    /** As the real one: behind its last batch, which may be below the offset; below its start it begins there anew. */
    void cutTo(long offset) {
        if (offset < start) {
            restartAt(offset);
            return;
        }
        batches.tailMap(0L).values().removeIf(batch -> batch.next() > offset);
        end = Math.max(
                start,
                batches.isEmpty() ? start : batches.lastEntry().getValue().next());
        afterCut();
    }

    /** Empties the log; it goes on at the offset. */
    void restartAt(long offset) {
        batches.clear();
        start = offset;
        end = offset;
        highWatermark = Math.min(highWatermark, offset);
        afterCut();
    }

    private void afterCut() {
        forcedEnd = Math.min(forcedEnd, end);
        aborts.tailMap(end, true).clear();
        resets.tailSet(end, true).clear();
    }

    /** What a loss of power takes: up to so many of the newest batches that were not on disk. */
    boolean loseTail(int most) {
        boolean lost = false;
        for (int i = 0; i < most && !batches.isEmpty(); i++) {
            Batch last = batches.lastEntry().getValue();
            if (last.base() < start || last.base() < forcedEnd) {
                break;
            }
            batches.pollLastEntry();
            end = Math.max(
                    start,
                    batches.isEmpty() ? start : batches.lastEntry().getValue().next());
            lost = true;
        }
        afterCut();
        return lost;
    }

    /** A fetch of the follower: what the leader does not have is cut, what it has is copied, or some of it. */
    void follow(Follower follower, boolean all) {
        NavigableMap<Long, Batch> theirs = follower.batches;
        while (!theirs.isEmpty() && !theirs.lastEntry().getValue().same(batches.get(theirs.lastKey()))) {
            theirs.pollLastEntry();
        }
        long from = theirs.isEmpty() ? Long.MIN_VALUE : theirs.lastKey();
        for (Map.Entry<Long, Batch> entry : batches.tailMap(from, false).entrySet()) {
            theirs.put(entry.getKey(), entry.getValue());
            if (!all) {
                break;
            }
        }
        boolean whole = theirs.isEmpty() ? batches.isEmpty() : theirs.lastKey().equals(lastKey());
        follower.start = start;
        theirs.headMap(start).values().removeIf(batch -> batch.next() <= start);
        follower.end = whole ? end : theirs.lastEntry().getValue().next();
        follower.inSync |= whole;
    }

    private Long lastKey() {
        return batches.isEmpty() ? null : batches.lastKey();
    }

    /** Whether the follower holds something that the leader does not, but for what the source's cleaner removed before the leader copied. */
    boolean differs(Follower follower) {
        return follower.end > end
                || follower.batches.tailMap(start, true).values().stream()
                        .filter(batch -> !batch.removed() || batches.containsKey(batch.base()))
                        .anyMatch(batch -> !batch.same(batches.get(batch.base())));
    }

    /** The follower leads from now on; the leader that was is away, with all it has. */
    void failOver(Follower next, int from) {
        Follower left = new Follower(from);
        left.batches.putAll(batches);
        left.start = start;
        left.end = end;
        left.down = true;
        left.inSync = false;
        followers.remove(next);
        followers.add(left);
        batches.clear();
        batches.putAll(next.batches);
        start = next.start;
        end = next.end;
        forcedEnd = Math.min(forcedEnd, end);
        leaderEpoch++;
        closed = false;
        afterCut();
    }
}
