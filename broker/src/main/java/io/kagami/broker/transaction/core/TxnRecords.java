package io.kagami.broker.transaction.core;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Key and value layouts of {@code __transaction_state}, those of Apache Kafka, so that its tools read our topic.
 *
 * <pre>
 * key    int16 0, string transactional id
 * value  int16 1, int64 producer id, int16 epoch, int32 timeout in ms, int8 phase, partitions (null when empty), int64 last update,
 *        int64 start of the transaction, tags 0 int64 previous producer id, 1 int64 next producer id, 2 int16 protocol version
 * </pre>
 *
 * Written: version 1 with its flexible strings and arrays. Read: version 0 as well, which has the plain ones and no tags.
 */
public final class TxnRecords {
    private static final short KEY = 0;
    private static final short VALUE = 1;
    private static final int FIXED_BYTES = 96;
    private static final int PER_TOPIC_BYTES = 16;
    private static final int PREVIOUS_ID = 0;
    private static final int NEXT_ID = 1;
    private static final int VERSION = 2;

    private TxnRecords() {}

    public static byte[] key(TxnRecord record) {
        byte[] id = record.id().getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(4 + id.length)
                .putShort(KEY)
                .putShort((short) id.length)
                .put(id)
                .array();
    }

    /** Null for a tombstone. */
    public static byte[] value(TxnRecord record) {
        Txn txn = record.value();
        if (txn == null) {
            return null;
        }
        NavigableMap<String, NavigableSet<Integer>> topics = new TreeMap<>();
        int bytes = FIXED_BYTES;
        for (TopicPartition each : txn.partitions()) {
            topics.computeIfAbsent(each.topic(), topic -> new TreeSet<>()).add(each.partition());
            bytes += PER_TOPIC_BYTES + 4 + 3 * each.topic().length();
        }
        ByteBuffer out = ByteBuffer.allocate(bytes);
        out.putShort(VALUE).putLong(txn.producerId()).putShort(txn.epoch()).putInt(txn.timeoutMs());
        out.put((byte) txn.phase().number());
        if (txn.phase() == TxnPhase.EMPTY) {
            ByteUtils.writeUnsignedVarint(0, out);
        } else {
            ByteUtils.writeUnsignedVarint(topics.size() + 1, out);
            topics.forEach((topic, partitions) -> {
                byte[] name = topic.getBytes(StandardCharsets.UTF_8);
                ByteUtils.writeUnsignedVarint(name.length + 1, out);
                out.put(name);
                ByteUtils.writeUnsignedVarint(partitions.size() + 1, out);
                partitions.forEach(out::putInt);
                ByteUtils.writeUnsignedVarint(0, out);
            });
        }
        out.putLong(txn.updatedMs()).putLong(txn.startMs());
        tags(txn, out);
        return Arrays.copyOf(out.array(), out.position());
    }

    /** Only what is not as by default. */
    private static void tags(Txn txn, ByteBuffer out) {
        boolean previous = txn.previousProducerId() != -1;
        boolean next = txn.nextProducerId() != -1;
        boolean version = txn.version() != 0;
        ByteUtils.writeUnsignedVarint((previous ? 1 : 0) + (next ? 1 : 0) + (version ? 1 : 0), out);
        if (previous) {
            tag(PREVIOUS_ID, Long.BYTES, out).putLong(txn.previousProducerId());
        }
        if (next) {
            tag(NEXT_ID, Long.BYTES, out).putLong(txn.nextProducerId());
        }
        if (version) {
            tag(VERSION, Short.BYTES, out).putShort(txn.version());
        }
    }

    private static ByteBuffer tag(int number, int bytes, ByteBuffer out) {
        ByteUtils.writeUnsignedVarint(number, out);
        ByteUtils.writeUnsignedVarint(bytes, out);
        return out;
    }

    /**
     * Reads one record; empty when its key is of a kind unknown here.
     *
     * @param value null for a tombstone
     * @throws IllegalArgumentException when the layout is broken
     */
    public static Optional<TxnRecord> decode(ByteBuffer key, ByteBuffer value) {
        return decode(key, value, phase -> true);
    }

    /** As the other, but a transaction in another phase has no partitions. */
    public static Optional<TxnRecord> decode(ByteBuffer key, ByteBuffer value, Predicate<TxnPhase> withPartitions) {
        try {
            ByteBuffer in = key.duplicate();
            if (in.getShort() != KEY) {
                return Optional.empty();
            }
            String id = string(in, in.getShort());
            return Optional.of(new TxnRecord(id, value == null ? null : value(id, value.duplicate(), withPartitions)));
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("it ends in the middle of a field", e);
        }
    }

    private static Txn value(String id, ByteBuffer in, Predicate<TxnPhase> withPartitions) {
        short version = in.getShort();
        if (version < 0 || version > VALUE) {
            throw new IllegalArgumentException("version " + version + " of a transaction is not known, only 0 and 1");
        }
        boolean flexible = version == VALUE;
        long producerId = in.getLong();
        short epoch = in.getShort();
        int timeoutMs = in.getInt();
        byte number = in.get();
        TxnPhase phase = TxnPhase.of(number)
                .orElseThrow(() -> new IllegalArgumentException("transaction state " + number + " is not known"));
        Set<TopicPartition> partitions = partitions(in, flexible, withPartitions.test(phase));
        long updatedMs = in.getLong();
        long startMs = in.getLong();
        long previous = -1;
        long next = -1;
        short client = 0;
        for (int left = flexible ? ByteUtils.readUnsignedVarint(in) : 0; left > 0; left--) {
            int tag = ByteUtils.readUnsignedVarint(in);
            int bytes = ByteUtils.readUnsignedVarint(in);
            switch (tag) {
                case PREVIOUS_ID -> previous = in.getLong();
                case NEXT_ID -> next = in.getLong();
                case VERSION -> client = in.getShort();
                default -> skip(in, bytes);
            }
        }
        return new Txn(
                id,
                producerId,
                previous,
                next,
                epoch,
                Txn.NO_EPOCH,
                timeoutMs,
                phase,
                partitions,
                startMs,
                updatedMs,
                client);
    }

    private static void skip(ByteBuffer in, int bytes) {
        if (bytes < 0 || bytes > in.remaining()) {
            throw new IllegalArgumentException("a field of " + bytes + " bytes where " + in.remaining() + " are left");
        }
        in.position(in.position() + bytes);
    }

    private static Set<TopicPartition> partitions(ByteBuffer in, boolean flexible, boolean wanted) {
        Set<TopicPartition> partitions = new HashSet<>();
        for (int topics = count(in, flexible); topics > 0; topics--) {
            int nameBytes = flexible ? ByteUtils.readUnsignedVarint(in) - 1 : in.getShort();
            if (wanted) {
                String topic = string(in, nameBytes);
                for (int left = count(in, flexible); left > 0; left--) {
                    partitions.add(new TopicPartition(topic, in.getInt()));
                }
            } else {
                skip(in, nameBytes);
                skip(in, Math.max(0, count(in, flexible)) * Integer.BYTES);
            }
            for (int tags = flexible ? ByteUtils.readUnsignedVarint(in) : 0; tags > 0; tags--) {
                ByteUtils.readUnsignedVarint(in);
                skip(in, ByteUtils.readUnsignedVarint(in));
            }
        }
        return Set.copyOf(partitions);
    }

    /** Zero for null. */
    private static int count(ByteBuffer in, boolean flexible) {
        return flexible ? ByteUtils.readUnsignedVarint(in) - 1 : in.getInt();
    }

    private static String string(ByteBuffer in, int length) {
        if (length < 0 || length > in.remaining()) {
            throw new IllegalArgumentException(
                    "a string of " + length + " bytes where " + in.remaining() + " are left");
        }
        byte[] bytes = new byte[length];
        in.get(bytes);
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
