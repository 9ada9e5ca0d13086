package io.kagami.mirror.undo.coordinator;

import io.kagami.mirror.core.failover.LogRewrite;
import io.kagami.mirror.core.failover.LogRewrite.Prefix;
import io.kagami.mirror.core.failover.LogRewrite.Rewind;
import io.kagami.mirror.core.failover.LogRewrite.SavedFile;
import io.kagami.mirror.core.push.SavedTarget;
import io.kagami.mirror.sync.covered.RowCodec;
import io.kagami.mirror.undo.core.UndoPlan;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.internals.ByteUtils;

/** The bytes of an {@link UndoPlan}. */
final class UndoRows {
    private UndoRows() {}

    static ByteBuffer bytes(UndoPlan plan) {
        return RowCodec.encode(out -> out.uuid(plan.topicId())
                .int64(plan.desiredIndex())
                .text(plan.point())
                .int64(plan.toTimeMs())
                .flag(plan.transactional())
                .list(
                        new TreeMap<>(plan.rewrites()).entrySet(),
                        each -> write(out.unsigned(each.getKey()), each.getValue()))
                .list(plan.mirroredEnds(), out::varlong)
                .text(plan.stage().name())
                .uuid(plan.saved().topicId())
                .list(plan.saved().ranges(), range -> out.varlong(range.from()).varlong(range.to()))
                .flag(plan.saved().complete()));
    }

    private static void write(RowCodec out, LogRewrite rewrite) {
        Prefix prefix = rewrite.prefix();
        Rewind rewind = rewrite.rewind();
        if (prefix != null) {
            out.flag(true)
                    .list(
                            prefix.files(),
                            file -> out.varlong(file.node()).text(file.path()).varlong(file.startOffset()))
                    .varlong(prefix.logStartOffset());
        } else {
            out.flag(false)
                    .uuid(rewind.topicId())
                    .int64(rewind.pointTimeMs())
                    .int64(rewind.beganAtMs())
                    .varlong(rewind.startOffset())
                    .varlong(rewind.endOffset())
                    .varlong(rewind.compactedMax())
                    .varlong(rewind.removedOffset())
                    .varlong(rewind.expiredMs())
                    .list(rewind.committed(), out::varlong);
        }
    }

    static UndoPlan plan(ByteBuffer in) {
        Uuid topicId = RowCodec.readUuid(in);
        long desiredIndex = in.getLong();
        String point = RowCodec.readText(in);
        long toTimeMs = in.getLong();
        boolean transactional = in.get() != 0;
        Map<Integer, LogRewrite> rewrites =
                RowCodec.readList(in, each -> Map.entry(ByteUtils.readUnsignedVarint(each), rewrite(each, point)))
                        .stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
        return new UndoPlan(
                topicId,
                desiredIndex,
                point,
                toTimeMs,
                transactional,
                rewrites,
                RowCodec.readList(in, ByteUtils::readVarlong),
                UndoPlan.Stage.valueOf(RowCodec.readText(in)),
                new SavedTarget(
                        RowCodec.readUuid(in),
                        RowCodec.readList(
                                in,
                                each -> new SavedTarget.Range(
                                        ByteUtils.readVarlong(each), ByteUtils.readVarlong(each))),
                        in.get() != 0));
    }

    private static LogRewrite rewrite(ByteBuffer in, String point) {
        return in.get() != 0
                ? LogRewrite.of(new Prefix(
                        RowCodec.readList(
                                in,
                                each -> new SavedFile(
                                        ByteUtils.readVarint(each),
                                        RowCodec.readText(each),
                                        ByteUtils.readVarlong(each))),
                        ByteUtils.readVarlong(in)))
                : LogRewrite.of(new Rewind(
                        point,
                        RowCodec.readUuid(in),
                        in.getLong(),
                        in.getLong(),
                        ByteUtils.readVarlong(in),
                        ByteUtils.readVarlong(in),
                        ByteUtils.readVarlong(in),
                        ByteUtils.readVarlong(in),
                        ByteUtils.readVarlong(in),
                        RowCodec.readList(in, ByteUtils::readVarlong)));
    }
}
