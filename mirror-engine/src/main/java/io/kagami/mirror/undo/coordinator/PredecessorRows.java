package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.sync.covered.RowCodec;
import io.kagami.mirror.undo.core.Predecessor;
import io.kagami.mirror.undo.core.Predecessor.Displaced;
import io.kagami.protocol.status.KeptId;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** The bytes of a {@link Predecessor}. */
final class PredecessorRows {
    private PredecessorRows() {}

    static ByteBuffer bytes(Predecessor row) {
        return RowCodec.encode(out -> out.text(row.name())
                .uuid(row.topicId())
                .uuid(row.sourceTopicId())
                .int64(row.index())
                .unsigned(row.leaderEpoch())
                .list(
                        new TreeMap<>(row.overrides()).entrySet(),
                        each -> out.text(each.getKey()).text(each.getValue()))
                .list(row.endOffsets(), out::varlong)
                .list(
                        row.offsets().entrySet(),
                        group -> out.text(group.getKey())
                                .list(
                                        group.getValue().entrySet(),
                                        each -> out.unsigned(each.getKey()).offset(each.getValue())))
                .text(row.stage().name())
                .list(
                        row.displaced(),
                        each -> out.uuid(each.sourceTopicId())
                                .unsigned(each.partition())
                                .text(each.range().toString())));
    }

    static Predecessor read(ByteBuffer in) {
        return new Predecessor(
                RowCodec.readText(in),
                RowCodec.readUuid(in),
                RowCodec.readUuid(in),
                in.getLong(),
                ByteUtils.readUnsignedVarint(in),
                readMap(in, RowCodec::readText, RowCodec::readText),
                RowCodec.readList(in, ByteUtils::readVarlong),
                readMap(
                        in,
                        RowCodec::readText,
                        group -> readMap(group, ByteUtils::readUnsignedVarint, RowCodec::readOffset)),
                Predecessor.Stage.valueOf(RowCodec.readText(in)),
                RowCodec.readList(
                        in,
                        each -> new Displaced(
                                RowCodec.readUuid(each),
                                ByteUtils.readUnsignedVarint(each),
                                KeptId.parse(RowCodec.readText(each)).orElseThrow())));
    }

    private static <K, V> Map<K, V> readMap(ByteBuffer in, Function<ByteBuffer, K> key, Function<ByteBuffer, V> value) {
        Map<K, V> map = new TreeMap<>();
        RowCodec.readList(in, each -> Map.entry(key.apply(each), value.apply(each)))
                .forEach(entry -> map.put(entry.getKey(), entry.getValue()));
        return map;
    }
}
