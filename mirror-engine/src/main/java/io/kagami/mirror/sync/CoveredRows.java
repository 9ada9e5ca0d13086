package io.kagami.mirror.sync;

import io.kagami.mirror.core.group.GroupRules.There;
import io.kagami.mirror.sync.core.OffsetHistory;
import io.kagami.mirror.sync.core.Shortfall;
import io.kagami.mirror.sync.core.StopChoice;
import io.kagami.mirror.sync.core.SyncRound;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** The names and bytes of the rows in a {@link CoveredStore}: one for each round, for each group and topic, and for each topic that has failed over. */
final class CoveredRows {
    static final String ROUND = "r/";
    static final String GROUP = "g/";
    static final String CHOICE = "s/";

    private interface Fields {
        void write(DataOutputStream out) throws IOException;
    }

    private interface Element<T> {
        void write(T value) throws IOException;
    }

    private CoveredRows() {}

    private static ByteBuffer encode(Fields fields) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            fields.write(new DataOutputStream(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteBuffer.wrap(bytes.toByteArray());
    }

    private static void write(DataOutputStream out, String text) throws IOException {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        ByteUtils.writeUnsignedVarint(utf8.length, out);
        out.write(utf8);
    }

    private static String text(ByteBuffer in) {
        byte[] utf8 = new byte[ByteUtils.readUnsignedVarint(in)];
        in.get(utf8);
        return utf8.length == 0 ? "" : new String(utf8, StandardCharsets.UTF_8);
    }

    private static <T> void write(DataOutputStream out, Collection<T> values, Element<T> element) throws IOException {
        ByteUtils.writeUnsignedVarint(values.size(), out);
        for (T value : values) {
            element.write(value);
        }
    }

    private static <T> List<T> list(ByteBuffer in, Function<ByteBuffer, T> element) {
        return IntStream.range(0, ByteUtils.readUnsignedVarint(in))
                .mapToObj(i -> element.apply(in))
                .toList();
    }

    static ByteBuffer bytes(SyncRound round) {
        return encode(out -> {
            out.writeLong(round.readAtMs());
            out.writeBoolean(round.covered());
            write(out, new TreeMap<>(round.ends()).entrySet(), topic -> {
                out.writeLong(topic.getKey().getMostSignificantBits());
                out.writeLong(topic.getKey().getLeastSignificantBits());
                ByteUtils.writeVarlong(round.syncedAtMs().getOrDefault(topic.getKey(), -1L), out);
                write(out, topic.getValue(), end -> {
                    ByteUtils.writeVarlong(end.offset(), out);
                    out.writeByte(end.excuse() == null ? -1 : end.excuse().code());
                });
            });
        });
    }

    static SyncRound round(long id, ByteBuffer in) {
        SyncRound round = new SyncRound(id, in.getLong(), in.get() != 0, new HashMap<>(), new HashMap<>());
        for (int left = ByteUtils.readUnsignedVarint(in); left > 0; left--) {
            Uuid topicId = new Uuid(in.getLong(), in.getLong());
            long syncedAtMs = ByteUtils.readVarlong(in);
            if (syncedAtMs >= 0) {
                round.syncedAtMs().put(topicId, syncedAtMs);
            }
            round.ends().put(topicId, list(in, CoveredRows::end));
        }
        return round;
    }

    private static SyncRound.End end(ByteBuffer in) {
        long offset = ByteUtils.readVarlong(in);
        byte excuse = in.get();
        return new SyncRound.End(offset, excuse < 0 ? null : shortfall(excuse));
    }

    private static Shortfall shortfall(int code) {
        return Stream.of(Shortfall.values())
                .filter(each -> each.code() == code)
                .findAny()
                .orElse(Shortfall.UNKNOWN);
    }

    static ByteBuffer bytes(Map<Integer, OffsetHistory> partitions) {
        return encode(out -> write(out, partitions.entrySet(), partition -> {
            ByteUtils.writeUnsignedVarint(partition.getKey(), out);
            write(out, partition.getValue().entries(), entry -> {
                ByteUtils.writeVarlong(entry.round(), out);
                ByteUtils.writeVarlong(entry.value().offset(), out);
                ByteUtils.writeVarint(entry.value().leaderEpoch(), out);
                write(out, entry.value().metadata());
            });
        }));
    }

    static Map<Integer, OffsetHistory> histories(ByteBuffer in) {
        Map<Integer, OffsetHistory> partitions = new TreeMap<>();
        for (int left = ByteUtils.readUnsignedVarint(in); left > 0; left--) {
            partitions.put(ByteUtils.readUnsignedVarint(in), new OffsetHistory(list(in, CoveredRows::entry)));
        }
        return partitions;
    }

    private static OffsetHistory.Entry entry(ByteBuffer in) {
        return new OffsetHistory.Entry(
                ByteUtils.readVarlong(in), new There(ByteUtils.readVarlong(in), ByteUtils.readVarint(in), text(in)));
    }

    static ByteBuffer bytes(StopChoice choice) {
        return encode(out -> {
            out.writeLong(choice.desiredIndex());
            out.writeLong(choice.round());
            out.writeBoolean(choice.latest());
            out.writeBoolean(choice.goesBack());
            out.writeLong(choice.offsetsAtMs());
            write(out, choice.leftOut());
            write(out, choice.stableOffsets(), offset -> ByteUtils.writeVarlong(offset, out));
        });
    }

    static StopChoice choice(ByteBuffer in) {
        return new StopChoice(
                in.getLong(),
                in.getLong(),
                in.get() != 0,
                in.get() != 0,
                in.getLong(),
                text(in),
                list(in, ByteUtils::readVarlong));
    }
}
