package io.kagami.mirror.sync.covered;

import io.kagami.mirror.core.PartitionName;
import io.kagami.mirror.sync.core.OffsetHistory;
import io.kagami.mirror.sync.core.Shortfall;
import io.kagami.mirror.sync.core.StopChoice;
import io.kagami.mirror.sync.core.SyncRound;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** The names and bytes of the rows in a {@link CoveredStore}: one for each round, for each group and topic, and for each topic that has padding or has failed over. */
final class CoveredRows {
    static final String ROUND = "r/";
    static final String GROUP = "g/";
    static final String CHOICE = "s/";
    static final String PADDING = "p/";

    private CoveredRows() {}

    static ByteBuffer bytes(SyncRound round) {
        return RowCodec.encode(out -> {
            out.int64(round.readAtMs())
                    .flag(round.covered())
                    .list(new TreeMap<>(round.ends()).entrySet(), topic -> out.uuid(topic.getKey())
                            .varlong(round.syncedAtMs().getOrDefault(topic.getKey(), -1L))
                            .list(topic.getValue(), end -> write(out, end)));
            if (!round.absent().isEmpty()) {
                out.list(
                        round.absent().entrySet(),
                        each -> write(
                                out.text(each.getKey().topic())
                                        .unsigned(each.getKey().partition()),
                                each.getValue()));
            }
        });
    }

    private static void write(RowCodec out, SyncRound.End end) {
        out.varlong(end.offset()).int8(end.excuse() == null ? -1 : end.excuse().code());
    }

    static SyncRound round(long id, ByteBuffer in) {
        SyncRound round =
                new SyncRound(id, in.getLong(), in.get() != 0, new HashMap<>(), new HashMap<>(), new HashMap<>());
        for (int left = ByteUtils.readUnsignedVarint(in); left > 0; left--) {
            Uuid topicId = RowCodec.readUuid(in);
            long syncedAtMs = ByteUtils.readVarlong(in);
            if (syncedAtMs >= 0) {
                round.syncedAtMs().put(topicId, syncedAtMs);
            }
            round.ends().put(topicId, RowCodec.readList(in, CoveredRows::end));
        }
        for (int left = in.hasRemaining() ? ByteUtils.readUnsignedVarint(in) : 0; left > 0; left--) {
            round.absent().put(new PartitionName(RowCodec.readText(in), ByteUtils.readUnsignedVarint(in)), end(in));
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
        return RowCodec.encode(out -> out.list(partitions.entrySet(), partition -> out.unsigned(partition.getKey())
                .list(partition.getValue().entries(), entry -> out.varlong(entry.round())
                        .offset(entry.value()))));
    }

    static Map<Integer, OffsetHistory> histories(ByteBuffer in) {
        Map<Integer, OffsetHistory> partitions = new TreeMap<>();
        for (int left = ByteUtils.readUnsignedVarint(in); left > 0; left--) {
            partitions.put(
                    ByteUtils.readUnsignedVarint(in), new OffsetHistory(RowCodec.readList(in, CoveredRows::entry)));
        }
        return partitions;
    }

    private static OffsetHistory.Entry entry(ByteBuffer in) {
        return new OffsetHistory.Entry(ByteUtils.readVarlong(in), RowCodec.readOffset(in));
    }

    static ByteBuffer bytes(StopChoice choice) {
        return RowCodec.encode(out -> out.int64(choice.desiredIndex())
                .int64(choice.round())
                .flag(choice.latest())
                .flag(choice.goesBack())
                .int64(choice.offsetsAtMs())
                .text(choice.leftOut())
                .list(choice.stableOffsets(), out::varlong));
    }

    static StopChoice choice(ByteBuffer in) {
        return new StopChoice(
                in.getLong(),
                in.getLong(),
                in.get() != 0,
                in.get() != 0,
                in.getLong(),
                RowCodec.readText(in),
                RowCodec.readList(in, ByteUtils::readVarlong));
    }

    static ByteBuffer paddingBytes(Map<Integer, Long> ends) {
        return RowCodec.encode(out ->
                out.list(ends.entrySet(), end -> out.unsigned(end.getKey()).varlong(end.getValue())));
    }

    static Map<Integer, Long> paddingEnds(ByteBuffer in) {
        Map<Integer, Long> ends = new TreeMap<>();
        for (int left = ByteUtils.readUnsignedVarint(in); left > 0; left--) {
            ends.put(ByteUtils.readUnsignedVarint(in), ByteUtils.readVarlong(in));
        }
        return ends;
    }
}
