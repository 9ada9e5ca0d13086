package io.kagami.broker.mirror.core;

import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.broker.network.rpc.EncodedState;
import io.kagami.mirror.core.Cuts;
import io.kagami.mirror.core.LastPosition;
import io.kagami.mirror.core.PartitionState;
import io.kagami.mirror.core.Phase;
import io.kagami.mirror.core.copy.LagClock;
import io.kagami.mirror.core.copy.LagSample;
import io.kagami.protocol.LongNames;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.StatusCode;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Bytes of the records in {@code __mirror_state}. A key is {@code int16 type | fields}, a value {@code int16 version | fields}. Types are
 * never re-used; an unknown type or version stops the reader.
 */
public final class StoreRecords {
    private static final short STATE = 1;
    private static final short POSITION = 2;
    private static final short SYNCED = 3;
    private static final short CUTS = 4;
    private static final short LAG = 5;
    private static final short LAG_CLOCK = 6;
    private static final short FAILOVER = 7;
    private static final short VERSION = 0;
    /** Appends the recovery index to a state. A state without one is written as version 0. */
    private static final short RECOVERED_STATE_VERSION = 1;

    /** Has the error's code in place of its text, and appends the recovery index and the error's values. */
    private static final short CODED_STATE_VERSION = 2;

    /** Appends the log start offset to a last position. */
    private static final short POSITION_START_VERSION = 1;

    /** Appends the peak rate to a lag sample. */
    private static final short LAG_RATE_VERSION = 1;

    /** How versions 0 and 1 mark the first step of a recopy. */
    private static final Set<String> RECOPY_MARKERS = Set.of(
            "the partition is being recopied at an operator's request", "it is copied anew, as an operator asked");

    private static final int ERROR_CHARS_MAX = 4000;

    private StoreRecords() {}

    public static byte[] key(StoreKey key) {
        ByteWriter out = new ByteWriter();
        if (key instanceof StoreKey.OfState of) {
            out.int16(STATE)
                    .string(of.mirror())
                    .uuid(of.topicId())
                    .int64(of.incarnation())
                    .int32(of.partition());
        } else if (key instanceof StoreKey.OfSynced of) {
            out.int16(SYNCED)
                    .string(of.mirror())
                    .string(of.group())
                    .uuid(of.topicId())
                    .int64(of.incarnation())
                    .int32(of.partition());
        } else if (key instanceof StoreKey.OfLag of) {
            out.int16(LAG)
                    .string(of.mirror())
                    .uuid(of.topicId())
                    .int64(of.incarnation())
                    .int32(of.partition());
        } else if (key instanceof StoreKey.OfLagClock of) {
            out.int16(LAG_CLOCK).string(of.mirror());
        } else if (key instanceof StoreKey.OfFailover of) {
            out.int16(FAILOVER).string(of.mirror()).int8(of.table()).string(of.name());
        } else if (key instanceof StoreKey.OfCuts of) {
            out.int16(CUTS).uuid(of.topicId()).int64(of.incarnation()).int32(of.partition());
        } else {
            StoreKey.OfPosition of = (StoreKey.OfPosition) key;
            out.int16(POSITION).string(of.sourceClusterId()).uuid(of.topicId()).int32(of.partition());
        }
        return out.toBytes();
    }

    public static byte[] value(StoredState stored) {
        PartitionState state = stored.state();
        Notice error = state.error();
        // The lowest version that preserves the state is used.
        boolean coded = error != null && !error.equals(uncoded(error.text()));
        boolean recovered = coded || state.recoveryIndex() != 0;
        ByteWriter out = new ByteWriter()
                .int16(coded ? CODED_STATE_VERSION : recovered ? RECOVERED_STATE_VERSION : VERSION)
                .int8(state.phase().value())
                .int32(stored.leaderEpoch())
                .int32(state.stateEpoch())
                .string(coded ? error.code() : state.errorMessage())
                .int16(state.retryAttempt())
                .int8(EncodedState.of(state).previousValue());
        if (recovered) {
            out.int64(state.recoveryIndex());
        }
        return (coded ? out.strings(error.values()) : out).toBytes();
    }

    /** The error of a state that has only text, as in versions 0 and 1 ; null for null. */
    public static Notice uncoded(String text) {
        if (text == null) {
            return null;
        }
        return RECOPY_MARKERS.contains(text) ? StatusCode.RECOPYING.of() : StatusCode.UNCLASSIFIED.of("text", text);
    }

    public static byte[] value(LastPosition position) {
        boolean hasStart = position.startOffset() != null;
        ByteWriter out = new ByteWriter()
                .int16(hasStart ? POSITION_START_VERSION : VERSION)
                .int64(position.stopId())
                .string(position.mirror())
                .int32(position.epoch())
                .int64(position.endOffset())
                .int64(position.stoppedAtMs());
        return (hasStart ? out.int64(position.startOffset()) : out).toBytes();
    }

    static byte[] value(LagSample sample) {
        return new ByteWriter()
                .int16(LAG_RATE_VERSION)
                .int64(sample.sourceEnd())
                .int64(sample.measuredAtMs())
                .int64(sample.completeEnd())
                .int64(sample.completeAtMs())
                .int64(sample.offsetsAtMs())
                .int64(Double.doubleToLongBits(sample.peakRate()))
                .toBytes();
    }

    static LagSample lag(byte[] bytes) {
        return read("lag", bytes, in -> {
            short version = readVersion(in, LAG_RATE_VERSION);
            LagSample sample = new LagSample(in.int64(), in.int64(), in.int64(), in.int64(), in.int64());
            return version < LAG_RATE_VERSION ? sample : sample.withPeakRate(Double.longBitsToDouble(in.int64()));
        });
    }

    static byte[] value(LagClock clock) {
        ByteWriter out = new ByteWriter().int16(VERSION).int64(clock.nowMs());
        out.list(
                new TreeMap<>(clock.wallMs()).entrySet(),
                node -> out.int32(node.getKey()).int64(node.getValue()));
        return out.int64(clock.idleAtMs()).int64(clock.offsetsAtMs()).toBytes();
    }

    static LagClock lagClock(byte[] bytes) {
        return read("lag clock", bytes, in -> {
            requireVersion(in);
            long nowMs = in.int64();
            Map<Integer, Long> wallMs = new TreeMap<>();
            in.list(() -> Map.entry(in.int32(), in.int64()))
                    .forEach(node -> wallMs.put(node.getKey(), node.getValue()));
            return new LagClock(nowMs, wallMs, in.int64(), in.int64());
        });
    }

    static byte[] value(ByteBuffer row) {
        return new ByteWriter().int16(VERSION).bytes(row).toBytes();
    }

    public static ByteBuffer failoverRow(byte[] bytes) {
        return read("failover row", bytes, in -> {
            requireVersion(in);
            return in.bytes();
        });
    }

    public static byte[] value(Cuts cuts) {
        ByteWriter out = new ByteWriter().int16(VERSION);
        return out.list(cuts.all(), cut -> out.int64(cut.offset()).int64(cut.atMs()))
                .toBytes();
    }

    /** @throws IllegalStateException as {@link #key(byte[])} */
    public static Cuts cuts(byte[] bytes) {
        return read("list of truncations", bytes, in -> {
            requireVersion(in);
            return new Cuts(in.list(() -> new Cuts.Cut(in.int64(), in.int64())));
        });
    }

    /** A committed offset. */
    public static byte[] value(long synced) {
        return new ByteWriter().int16(VERSION).int64(synced).toBytes();
    }

    /** @throws IllegalStateException as {@link #key(byte[])} */
    public static long synced(byte[] bytes) {
        return read("committed offset", bytes, in -> {
            requireVersion(in);
            return in.int64();
        });
    }

    /** @throws IllegalStateException when the bytes are no key that this program knows */
    public static StoreKey key(byte[] bytes) {
        return read("key", bytes, in -> {
            short type = in.int16();
            return switch (type) {
                case STATE -> new StoreKey.OfState(in.string(), in.uuid(), in.int64(), in.int32());
                case POSITION -> new StoreKey.OfPosition(in.string(), in.uuid(), in.int32());
                case SYNCED ->
                    new StoreKey.OfSynced(in.string(), LongNames.share(in.string()), in.uuid(), in.int64(), in.int32());
                case LAG -> new StoreKey.OfLag(in.string(), in.uuid(), in.int64(), in.int32());
                case LAG_CLOCK -> new StoreKey.OfLagClock(in.string());
                case FAILOVER -> new StoreKey.OfFailover(in.string(), in.int8(), in.string());
                case CUTS -> new StoreKey.OfCuts(in.uuid(), in.int64(), in.int32());
                default ->
                    throw new IllegalStateException("unknown type of mirror record: " + type
                            + ". It was written by another Kagami version; start that version.");
            };
        });
    }

    /** @throws IllegalStateException as {@link #key(byte[])} */
    public static StoredState state(byte[] bytes) {
        return read("state", bytes, in -> {
            short version = readVersion(in, CODED_STATE_VERSION);
            Phase phase = Phase.of(in.int8());
            int leaderEpoch = in.int32();
            int stateEpoch = in.int32();
            String text = in.string();
            short attempt = in.int16();
            byte previous = in.int8();
            long recoveryIndex = version >= RECOVERED_STATE_VERSION ? in.int64() : 0;
            Notice error = version >= CODED_STATE_VERSION ? new Notice(text, in.strings()) : uncoded(text);
            Phase before = previous == -1 ? null : Phase.of(previous);
            return new StoredState(
                    new EncodedState(phase, stateEpoch, before, attempt, error, recoveryIndex).decode(), leaderEpoch);
        });
    }

    /** @throws IllegalStateException as {@link #key(byte[])} */
    public static LastPosition position(byte[] bytes) {
        return read("last position", bytes, in -> {
            short version = readVersion(in, POSITION_START_VERSION);
            LastPosition position = new LastPosition(in.int64(), in.string(), in.int32(), in.int64(), in.int64());
            return version >= POSITION_START_VERSION ? position.withStartOffset(in.int64()) : position;
        });
    }

    /** The state as it is read back: long values are truncated, and without {@code codes} the error is only text. */
    static PartitionState fit(PartitionState state, int stateEpoch) {
        Notice error = state.error();
        return new PartitionState(
                state.phase(),
                stateEpoch,
                state.origin(),
                state.recopied(),
                state.acceptsEpochJump(),
                Math.max(-1, Math.min(state.retryAttempt(), Short.MAX_VALUE)),
                error == null ? null : error.map(text -> text.substring(0, Math.min(text.length(), ERROR_CHARS_MAX))),
                state.recoveryIndex());
    }

    private static void requireVersion(ByteReader in) {
        readVersion(in, VERSION);
    }

    private static short readVersion(ByteReader in, short latest) {
        short version = in.int16();
        if (version < 0 || version > latest) {
            throw new IllegalStateException("it has version " + version + ", this program reads " + latest
                    + ". It was written by another Kagami version; start that version.");
        }
        return version;
    }

    private static <T> T read(String what, byte[] bytes, Function<ByteReader, T> how) {
        ByteReader in = new ByteReader(ByteBuffer.wrap(bytes));
        T value;
        try {
            value = how.apply(in);
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new IllegalStateException("a mirror " + what + " cannot be read: " + e, e);
        }
        if (in.remaining() > 0) {
            throw new IllegalStateException("a mirror " + what + " has " + in.remaining() + " trailing bytes");
        }
        return value;
    }
}
