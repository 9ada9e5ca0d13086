package io.kagami.broker.mirror.core;

import io.kagami.mirror.core.Completeness;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.copy.LagClock;
import io.kagami.mirror.core.copy.LagSample;
import io.kagami.mirror.core.packed.Codec;
import io.kagami.mirror.core.packed.PackedMap;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;

/** Partition states, last positions, cuts and offsets seen at sources, of one partition of {@code __mirror_state}: changed by replay alone. One writer. */
public final class StateTable {
    private static final Codec<StoreKey.OfFailover> FAILOVER_KEY = new Codec<>(
            (out, key) -> out.name(key.mirror()).number(key.table()).name(key.name()),
            in -> new StoreKey.OfFailover(in.name(), (int) in.number(), in.name()));

    private final Map<StoreKey.OfState, StoredState> states;
    private final Map<StoreKey.OfPosition, LastPosition> positions;
    private final PackedMap<StoreKey.OfSynced, Long> synced = StoreKey.OfSynced.newMap();
    private final Map<StoreKey.OfCuts, Cuts> cuts;
    private final Map<StoreKey.OfLag, LagSample> lags;
    private final Map<StoreKey.OfLagClock, LagClock> lagClocks;
    private final PackedMap<StoreKey.OfFailover, ByteBuffer> failoverRows = new PackedMap<>(FAILOVER_KEY, Codec.BUFFER);

    /** Empty maps; they may be such that other threads read. */
    public StateTable(
            Map<StoreKey.OfState, StoredState> states,
            Map<StoreKey.OfPosition, LastPosition> positions,
            Map<StoreKey.OfCuts, Cuts> cuts,
            Map<StoreKey.OfLag, LagSample> lags,
            Map<StoreKey.OfLagClock, LagClock> lagClocks) {
        this.states = states;
        this.positions = positions;

        this.cuts = cuts;
        this.lags = lags;
        this.lagClocks = lagClocks;
    }

    public Map<StoreKey.OfState, StoredState> states() {
        return states;
    }

    public Map<StoreKey.OfPosition, LastPosition> positions() {
        return positions;
    }

    public PackedMap<StoreKey.OfSynced, Long> synced() {
        return synced;
    }

    public Map<StoreKey.OfCuts, Cuts> cuts() {
        return cuts;
    }

    public Map<StoreKey.OfLag, LagSample> lags() {
        return lags;
    }

    public Map<StoreKey.OfLagClock, LagClock> lagClocks() {
        return lagClocks;
    }

    public PackedMap<StoreKey.OfFailover, ByteBuffer> failoverRows() {
        return failoverRows;
    }

    public Stream<Map.Entry<StoreKey.OfFailover, ByteBuffer>> failoverRows(String mirror, int table) {
        return failoverRows.startingWith(key -> key.name(mirror).number(table));
    }

    private Stream<Map<? extends StoreKey, ?>> tables() {
        return Stream.of(states, positions, synced, cuts, lags, lagClocks, failoverRows);
    }

    /** Concatenates the tables, because the iterator of a flat-mapped stream would unpack each as a whole. */
    public Iterator<StoreKey> keys() {
        return tables().map(table -> table.keySet().stream().map(StoreKey.class::cast))
                .reduce(Stream.empty(), Stream::concat)
                .iterator();
    }

    /** Null if there is none. */
    private Object get(StoreKey key) {
        return switch (key) {
            case StoreKey.OfState of -> states.get(of);
            case StoreKey.OfPosition of -> positions.get(of);
            case StoreKey.OfSynced of -> synced.get(of);
            case StoreKey.OfCuts of -> cuts.get(of);
            case StoreKey.OfLag of -> lags.get(of);
            case StoreKey.OfLagClock of -> lagClocks.get(of);
            case StoreKey.OfFailover of -> failoverRows.get(of);
        };
    }

    /** One record of the log; a null value forgets the key. */
    public void replay(byte[] keyBytes, byte[] value) {
        StoreKey key = StoreRecords.key(keyBytes);
        if (key instanceof StoreKey.OfState of) {
            set(states, of, value == null ? null : StoreRecords.state(value));
        } else if (key instanceof StoreKey.OfSynced of) {
            set(synced, of, value == null ? null : StoreRecords.synced(value));
        } else if (key instanceof StoreKey.OfLag of) {
            set(lags, of, value == null ? null : StoreRecords.lag(value));
        } else if (key instanceof StoreKey.OfLagClock of) {
            set(lagClocks, of, value == null ? null : StoreRecords.lagClock(value));
        } else if (key instanceof StoreKey.OfFailover of) {
            set(failoverRows, of, value == null ? null : StoreRecords.failoverRow(value));
        } else if (key instanceof StoreKey.OfCuts of) {
            set(cuts, of, value == null ? null : StoreRecords.cuts(value));
        } else {
            set(positions, (StoreKey.OfPosition) key, value == null ? null : StoreRecords.position(value));
        }
    }

    private static <K, V> void set(Map<K, V> map, K key, V value) {
        if (value == null) {
            map.remove(key);
        } else {
            map.put(key, value);
        }
    }

    /** Writes that become durable together; each sees those before it. */
    public Batch begin() {
        return new Batch();
    }

    /** Nothing of it counts before {@link #apply}. */
    public final class Batch {
        private final Map<StoreKey, Object> changed = new LinkedHashMap<>();

        private final Map<StoreKey, StoreRow> rows = new LinkedHashMap<>();
        private long bytes;

        private Batch() {}

        /** The size of all keys and values, including those that a later write has replaced. */
        public long bytes() {
            return bytes;
        }

        private void write(StoreKey key, Object value) {
            StoreRow row = new StoreRow(StoreRecords.key(key), encode(value));
            changed.put(key, value);
            rows.put(key, row);
            bytes += row.key().length + (value == null ? 0 : row.value().length);
        }

        /**
         * @param leaderEpoch local leader epoch of the writer
         * @param expectedStateEpoch of what is stored, 0 when that is nothing
         * @throws FencedWrite when another write came first or the writer leads no more
         */
        public PartitionState propose(
                StoreKey.OfState key, PartitionState next, int leaderEpoch, int expectedStateEpoch) {
            StoredState stored = stored(key);
            int storedEpoch = stored == null ? 0 : stored.state().stateEpoch();
            if (stored != null && leaderEpoch < stored.leaderEpoch()) {
                throw new FencedWrite(
                        Errors.FENCED_LEADER_EPOCH,
                        key + " was written with leader epoch " + stored.leaderEpoch() + ", not " + leaderEpoch);
            }
            if (storedEpoch != expectedStateEpoch) {
                throw new FencedWrite(
                        Errors.FENCED_STATE_EPOCH,
                        key + " has state epoch " + storedEpoch + ", not " + expectedStateEpoch
                                + ": it was updated concurrently");
            }
            // Losing the recovery index would repeat a recopy.
            long recoveryIndex = stored == null ? 0 : stored.state().recoveryIndex();
            PartitionState accepted = StoreRecords.fit(next.recovered(recoveryIndex), Math.addExact(storedEpoch, 1));
            write(key, new StoredState(accepted, leaderEpoch));
            return accepted;
        }

        private StoredState stored(StoreKey.OfState key) {
            return (StoredState) (changed.containsKey(key) ? changed.get(key) : states.get(key));
        }

        /** The first one of a stop counts; that of another stop takes its place. */
        public LastPosition put(StoreKey.OfPosition key, LastPosition position) {
            LastPosition stored = (LastPosition) (changed.containsKey(key) ? changed.get(key) : positions.get(key));
            if (stored != null && stored.stopId() == position.stopId()) {
                return stored;
            }
            write(key, position);
            return position;
        }

        /** What is above the offset goes, so the position cannot be above it. */
        public void lower(StoreKey.OfPosition key, long endOffset) {
            LastPosition stored = (LastPosition) (changed.containsKey(key) ? changed.get(key) : positions.get(key));
            if (stored != null && stored.endOffset() > endOffset) {
                write(key, stored.lowered(endOffset));
            }
        }

        /** For the clusters that have copied what goes. */
        public void cut(StoreKey.OfCuts key, long endOffset, long nowMs) {
            Cuts stored = (Cuts) (changed.containsKey(key) ? changed.get(key) : cuts.get(key));
            write(key, (stored == null ? Cuts.NONE : stored).with(endOffset, nowMs));
        }

        /** The last one counts. */
        public void put(StoreKey.OfSynced key, long offset) {
            write(key, offset);
        }

        /** A null value deletes the row. */
        public void put(StoreKey.OfFailover key, ByteBuffer value) {
            write(key, value);
        }

        public void putLag(StoreKey.OfLagClock key, LagClock clock, Map<StoreKey.OfLag, LagSample> samples) {
            samples.forEach(this::write);
            write(key, clock);
        }

        /** Appends the key's current value again. */
        public void rewrite(StoreKey key) {
            Object value = changed.containsKey(key) ? null : get(key);
            if (value != null) {
                write(key, value);
            }
        }

        /** Takes a writer's copy of a record that the log may have lost, unless the stored one is as new. */
        public void restore(StoreKey.OfState key, StoredState copy) {
            StoredState stored = stored(key);
            if (stored == null || stored.state().stateEpoch() < copy.state().stateEpoch()) {
                write(key, copy);
            }
        }

        public void restore(StoreKey.OfPosition key, LastPosition copy) {
            LastPosition stored = (LastPosition) changed.getOrDefault(key, positions.get(key));
            if (stored == null
                    || stored.stopId() < copy.stopId()
                    || (stored.stopId() == copy.stopId() && stored.endOffset() > copy.endOffset())) {
                write(key, copy);
            }
        }

        public void restore(StoreKey.OfCuts key, Cuts copy) {
            Cuts stored = (Cuts) changed.getOrDefault(key, cuts.get(key));
            if (!copy.all().isEmpty()) {
                write(key, stored == null ? copy : stored.merge(copy));
            }
        }

        public void restoreCompleteness(StoreKey.OfSynced key, long copy) {
            Long stored = (Long) changed.getOrDefault(key, synced.get(key));
            if (stored == null
                    || Completeness.of(stored).atMs() <= Completeness.of(copy).atMs()) {
                write(key, copy);
            }
        }

        /** Keeps a value that this batch has written. */
        public void forgetUnlessReplaced(StoreKey key) {
            if (!changed.containsKey(key)) {
                forget(key);
            }
        }

        public void forget(StoreKey key) {
            if (get(key) != null || changed.containsKey(key)) {
                write(key, null);
            }
        }

        /** To be written together. */
        public List<StoreRow> rows() {
            return List.copyOf(rows.values());
        }

        /** They are durable. */
        public void apply() {
            rows().forEach(row -> replay(row.key(), row.value()));
        }
    }

    private static byte[] encode(Object value) {
        if (value == null) {
            return null;
        }
        if (value instanceof Long offset) {
            return StoreRecords.value(offset);
        }
        if (value instanceof LagSample sample) {
            return StoreRecords.value(sample);
        }
        if (value instanceof LagClock clock) {
            return StoreRecords.value(clock);
        }
        if (value instanceof ByteBuffer row) {
            return StoreRecords.value(row);
        }
        if (value instanceof Cuts cuts) {
            return StoreRecords.value(cuts);
        }
        return value instanceof StoredState state
                ? StoreRecords.value(state)
                : StoreRecords.value((LastPosition) value);
    }
}
