package io.kagami.mirror.runtime;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * The log of one partition at the source. Each batch knows which one was before it where it was written, so that the batches of all
 * leaders form a tree, and whoever copies them must hold one path of it.
 */
final class SimSourceLog {
    private static final int CRC = 17;
    private static final int ATTRIBUTES = 21;

    /** What can be read. */
    final TreeMap<Long, Batch> history = new TreeMap<>();
    /** All that ever could, by base offset. */
    private final Map<Long, List<Batch>> written;

    /** The last that was written, also when the cleaner removed it. */
    private Batch newest;

    long start;
    long end;
    /** Newest records that a new leader has and does not show yet. */
    long hidden;

    private long said;
    /** High watermarks that were reported as if the newest batch had arrived during the request. */
    final Set<Long> understated = new HashSet<>();

    /** From then on no hole hides what was lost: only a cleaner makes them. */
    private boolean crashed;

    /** First offset of the oldest open transaction. */
    long firstUnstable = Long.MAX_VALUE;

    int leader;
    int epoch;
    /** Where each leader began, as Kafka's epoch cache has it. */
    final TreeMap<Integer, Long> epochStarts = new TreeMap<>();
    /** An old leader that was not told, and goes on answering; or null. */
    SimSourceLog zombie;
    /** A replica with another end, which may lead again; or null. */
    private SimSourceLog aside;

    private final Sim sim;
    private final String name;

    /** One batch as it is on disk and on the wire. */
    static final class Batch {
        private final long base;
        private final long next;
        private final int epoch;
        private final byte[] bytes;
        /** The one that was before it where it was written, or null. */
        private final Batch before;
        /** Itself, or what it was before the cleaner rewrote it. */
        private final Batch origin;
        /** The cleaner removed it: whoever lacks it misses nothing. */
        private boolean removed;

        Batch(long base, long next, int epoch, byte[] bytes) {
            this(base, next, epoch, bytes, null, null);
        }

        private Batch(long base, long next, int epoch, byte[] bytes, Batch before, Batch origin) {
            this.base = base;
            this.next = next;
            this.epoch = epoch;
            this.bytes = bytes;
            this.before = before;
            this.origin = origin == null ? this : origin;
        }

        long base() {
            return base;
        }

        long next() {
            return next;
        }

        int epoch() {
            return epoch;
        }

        byte[] bytes() {
            return bytes;
        }

        Batch before() {
            return before;
        }

        boolean removed() {
            return origin.removed;
        }

        /** Whether they are the same records, or what a cleaner left of them. */
        boolean same(Batch other) {
            return other != null && origin == other.origin;
        }

        @Override
        public String toString() {
            return "[" + base + ", " + next + ") of epoch " + epoch;
        }
    }

    SimSourceLog(Sim sim, String name, int leader, int epoch) {
        this(sim, name, new HashMap<>());
        this.leader = leader;
        this.epoch = epoch;
        epochStarts.put(epoch, 0L);
    }

    private SimSourceLog(Sim sim, String name, Map<Long, List<Batch>> written) {
        this.sim = sim;
        this.name = name;
        this.written = written;
    }

    SimSourceLog copy() {
        SimSourceLog copy = new SimSourceLog(sim, name, written);
        copy.become(this);
        return copy;
    }

    private void become(SimSourceLog other) {
        history.clear();
        history.putAll(other.history);
        epochStarts.clear();
        epochStarts.putAll(other.epochStarts);
        newest = other.newest;
        start = other.start;
        end = other.end;
        leader = other.leader;
        epoch = other.epoch;
    }

    /** Who answers at this broker: the leader, or one that believes to be it. */
    SimSourceLog at(int node) {
        return zombie != null && zombie.leader == node && leader != node ? zombie : this;
    }

    /** High watermark: what consumers may see. */
    long shown() {
        return Math.max(start, end - hidden);
    }

    /**
     * The high watermark in an answer.
     *
     * @param early a leader looks at it before it reads, and its newest batch came in between; so the answer may reach beyond it
     */
    long say(boolean early) {
        long before = early && newest != null ? Math.max(said, newest.base) : Long.MAX_VALUE;
        said = Math.min(before, shown());
        if (said < shown()) {
            understated.add(said);
        }
        return said;
    }

    /** The result of ListOffsets for a read_committed client. */
    long committedOffset(long timestamp) {
        long stable = Math.max(start, Math.min(shown(), firstUnstable));
        if (timestamp < 0) {
            return timestamp == ListOffsetsRequest.LATEST_TIMESTAMP ? stable : start;
        }
        for (Batch batch : history.values()) {
            for (Record record :
                    MemoryRecords.readableRecords(ByteBuffer.wrap(batch.bytes)).records()) {
                if (record.offset() >= start && record.timestamp() >= timestamp) {
                    return record.offset() < stable ? record.offset() : -1;
                }
            }
        }
        return -1;
    }

    /** Appends one batch with a record for each timestamp. */
    void appendAt(long... timestamps) {
        put(Arrays.stream(timestamps)
                .mapToObj(timestamp -> new SimpleRecord(timestamp, null, new byte[10]))
                .toArray(SimpleRecord[]::new));
    }

    void append(double holes) {
        if (!crashed && sim.chance(holes)) {
            end += 1 + sim.random.nextInt(5);
        }
        SimpleRecord[] records = new SimpleRecord[1 + sim.random.nextInt(4)];
        for (int i = 0; i < records.length; i++) {
            byte[] value = new byte[sim.random.nextInt(300)];
            sim.random.nextBytes(value);
            records[i] = new SimpleRecord(sim.nowMs(), null, value);
        }
        put(records);
    }

    /** One batch of one record of that many bytes. */
    void appendLarge(int bytesOfValue) {
        put(new SimpleRecord(sim.nowMs(), null, new byte[bytesOfValue]));
    }

    /** Appends one batch of equal records. */
    void appendBatch(int records, int bytesOfValue) {
        SimpleRecord[] batch = new SimpleRecord[records];
        Arrays.fill(batch, new SimpleRecord(sim.nowMs(), null, new byte[bytesOfValue]));
        put(batch);
    }

    /** Appends what the cleaner leaves of a batch with that many offsets: some of its records, or nothing. */
    void appendCompacted(int offsets, int records, int bytesOfValue) {
        long next = end + offsets;
        if (records > 0) {
            SimpleRecord[] kept = new SimpleRecord[records];
            Arrays.fill(kept, new SimpleRecord(sim.nowMs(), null, new byte[bytesOfValue]));
            newest = new Batch(end, next, epoch, spanning(end, next, epoch, kept), newest, null);
            put(newest);
        }
        end = next;
    }

    private void put(SimpleRecord... records) {
        byte[] bytes = bytes(MemoryRecords.withRecords(end, Compression.NONE, epoch, records));
        newest = new Batch(end, end + records.length, epoch, bytes, newest, null);
        put(newest);
        end += records.length;
    }

    private void put(Batch batch) {
        history.put(batch.base, batch);
        written.computeIfAbsent(batch.base, base -> new ArrayList<>()).add(batch);
    }

    private static byte[] bytes(MemoryRecords records) {
        ByteBuffer buffer = records.buffer();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    Batch find(long base, byte[] bytes) {
        for (Batch batch : written.getOrDefault(base, List.of())) {
            if (Arrays.equals(batch.bytes, bytes)) {
                return batch;
            }
        }
        return null;
    }

    void lead(int node, int epochs) {
        leader = node;
        epoch += epochs;
        epochStarts.values().removeIf(from -> from >= end); // they wrote nothing
        epochStarts.put(epoch, end);
        tell("is led by " + leader + " in epoch " + epoch + " from " + end);
    }

    private void tell(String what) {
        sim.tell(() -> "source's " + name + " " + what);
    }

    /** The leader crashes, loses what it had not on disk yet, and leads on in the same epoch. */
    void crash(int batches) {
        for (int i = 0; i < batches && !history.isEmpty() && history.lastKey() >= start; i++) {
            Batch lost = history.pollLastEntry().getValue();
            end = Math.max(start, lost.base);
            newest = lost.before;
        }
        hidden = 0;
        crashed = true;
        epochStarts.values().removeIf(from -> from >= end);
        epochStarts.putIfAbsent(epoch, end);
        tell("lost its newest in a crash, ends at " + end + " and goes on in epoch " + epoch);
    }

    /** A replica that has all does not know yet what is committed. */
    void hide(int records, long ms) {
        hidden = records;
        sim.after(ms, () -> hidden = 0);
    }

    /** What a replica that lags does not have; the one that has it may come back as leader. Returns the first offset that is gone. */
    long loseTail(int batches) {
        SimSourceLog now = copy();
        if (aside != null && sim.chance(0.3)) {
            become(aside);
            epoch = now.epoch;
            start = Math.max(start, now.start);
        } else {
            for (int i = 0; i < batches && !history.isEmpty() && history.lastKey() >= start; i++) {
                Batch lost = history.pollLastEntry().getValue();
                end = lost.base;
                newest = lost.before;
            }
        }
        end = Math.max(end, start);
        hidden = 0;
        aside = now;
        tell("ends at " + end + ", with "
                + (history.isEmpty() ? "nothing" : history.lastEntry().getValue()));
        return end;
    }

    /** The leader that there is does not learn that there will be another one. */
    void raiseZombie(long ms) {
        SimSourceLog left = copy();
        zombie = left;
        tell("goes on at " + leader + " in epoch " + epoch + " whoever leads");
        sim.after(ms, () -> {
            if (zombie == left) {
                zombie = null;
                tell("is led by one only");
            }
        });
    }

    /** Retention, or DeleteRecords: also to the middle of a batch. */
    void trim(long to) {
        start = Math.max(start, Math.min(to, shown()));
        tell("starts at " + start);
    }

    /** The cleaner removes batches and records, never the newest. */
    void clean() {
        List<Batch> all = new ArrayList<>(history.headMap(shown()).values());
        for (int i = 0; i < all.size() - 2; i++) {
            Batch batch = all.get(i);
            if (sim.chance(0.3)) {
                batch.origin.removed = true;
                history.remove(batch.base);
            } else if (batch.next - batch.base > 1 && sim.chance(0.3)) {
                put(thinned(batch));
            }
        }
    }

    /** The first record alone; offsets and epoch of the batch stay what they were. */
    private Batch thinned(Batch batch) {
        Record first = MemoryRecords.readableRecords(ByteBuffer.wrap(batch.bytes))
                .records()
                .iterator()
                .next();
        byte[] bytes = spanning(batch.base, batch.next, batch.epoch, new SimpleRecord(first));
        return new Batch(batch.base, batch.next, batch.epoch, bytes, batch.before, batch.origin);
    }

    /** Encodes a batch that has fewer records than offsets. */
    private static byte[] spanning(long base, long next, int epoch, SimpleRecord... kept) {
        byte[] bytes = bytes(MemoryRecords.withRecords(base, Compression.NONE, epoch, kept));
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        buffer.putInt(ATTRIBUTES + 2, (int) (next - 1 - base));
        CRC32C crc = new CRC32C();
        crc.update(bytes, ATTRIBUTES, bytes.length - ATTRIBUTES);
        ByteUtils.writeUnsignedInt(buffer, CRC, crc.getValue());
        return bytes;
    }

    /** Largest epoch not above the one asked, and its end; older than all: itself and the start of the oldest, as Kafka does. */
    long[] endOfEpoch(int asked) {
        if (asked == epoch) {
            return new long[] {epoch, end};
        }
        if (asked > epoch) {
            return new long[] {-1, -1};
        }
        Map.Entry<Integer, Long> floor = epochStarts.floorEntry(asked);
        return new long[] {
            floor == null ? asked : floor.getKey(),
            epochStarts.higherEntry(asked).getValue()
        };
    }
}
