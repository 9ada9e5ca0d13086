package io.kagami.broker.metadata.core;

import io.kagami.mirror.core.copy.CopyBack;
import io.kagami.mirror.core.push.Fillers;
import io.kagami.mirror.core.push.Push;
import io.kagami.mirror.core.push.PushProgress;
import io.kagami.mirror.core.push.TargetConfigs;
import io.kagami.mirror.core.push.TargetMemory;
import io.kagami.mirror.core.push.TargetMemory.GroupPartition;
import io.kagami.mirror.core.push.TargetMemory.Recreation;
import io.kagami.mirror.core.push.TargetMemory.SavedOffset;
import io.kagami.mirror.core.push.TargetMemory.SeenOffset;
import io.kagami.protocol.status.Notice;
import io.kagami.protocol.status.Traces;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The bytes of pushes, in metadata records and snapshots. */
final class PushCodec {
    private static final int PAUSED = 1;

    /** Requires format 10: the target's configs are followed by its seal size. */
    private static final int FILLS = 2;

    private static final int PENDING = 1;

    /** Requires format 11: the fillers are followed by the traces. */
    private static final int TRACED = 2;

    private static final int CONTINUED = 1;
    private static final int MARKED = 2;
    private static final int TRANSACTIONS = 4;
    private static final int APPEND_TIMES = 8;

    private PushCodec() {}

    static void write(ByteWriter out, Push push) {
        out.string(push.mirror()).int64(push.id()).int64(push.index());
        Push.Target target = push.target();
        out.string(push.stage().name()).int8((push.paused() ? PAUSED : 0) | (target.sealBytes() > 0 ? FILLS : 0));
        out.uuid(target.topicId())
                .int64(target.producerId())
                .int64(target.producerExpiryMs())
                .int32(target.batchBytes());
        out.strings(target.configs().values())
                .list(new TreeSet<>(target.configs().overridden()), out::string);
        if (target.sealBytes() > 0) {
            out.int32(target.sealBytes());
        }
        out.list(push.partitions(), each -> write(out, each));
    }

    static Push readPush(ByteReader in) {
        String mirror = in.string();
        long id = in.int64();
        long index = in.int64();
        Push.Stage stage = Push.Stage.valueOf(in.string());
        int flags = in.int8();
        Push.Target target = new Push.Target(
                in.uuid(),
                in.int64(),
                in.int64(),
                in.int32(),
                new TargetConfigs(in.strings(), Set.copyOf(in.list(in::string))),
                (flags & FILLS) == 0 ? 0 : in.int32());
        return new Push(mirror, id, index, stage, (flags & PAUSED) != 0, target, in.list(() -> readProgress(in)));
    }

    static void write(ByteWriter out, PushProgress progress) {
        PushProgress.Origin origin = progress.origin();
        out.int64(origin.commonOffset()).int64(origin.startOffset()).int64(origin.fillOffset());
        out.int64(progress.compaction().leastOffset())
                .int64(progress.compaction().mostOffset())
                .int64(progress.compaction().lastOffset());
        out.int64(progress.verifiedOffset()).int64(progress.confirmedOffset());
        // Requires format 10: the complement of the generation announces the fillers.
        boolean traced = !progress.traces().equals(Traces.NONE);
        boolean filled = traced || !progress.fillers().equals(Fillers.NONE);
        out.int32(filled ? ~progress.generation() : progress.generation()).int32(progress.owner());
        out.list(
                Stream.ofNullable(progress.failure()).toList(),
                cause -> out.string(cause.code()).strings(cause.values()));
        if (filled) {
            out.int8((progress.fillers().pending() ? PENDING : 0) | (traced ? TRACED : 0));
            write(out, progress.fillers());
        }
        if (traced) {
            write(out, progress.traces());
        }
    }

    static PushProgress readProgress(ByteReader in) {
        PushProgress read = new PushProgress(
                new PushProgress.Origin(in.int64(), in.int64(), in.int64()),
                new PushProgress.Compaction(in.int64(), in.int64(), in.int64()),
                in.int64(),
                in.int64(),
                in.int32(),
                in.int32(),
                in.list(() -> new Notice(in.string(), in.strings())).stream()
                        .findFirst()
                        .orElse(null));
        if (read.generation() >= 0) {
            return read;
        }
        int flags = in.int8();
        return read.ownedBy(~read.generation(), read.owner())
                .with(readFillers(in, (flags & PENDING) != 0))
                .with((flags & TRACED) == 0 ? Traces.NONE : readTraces(in));
    }

    private static void write(ByteWriter out, Traces traces) {
        out.int8((traces.continued() ? CONTINUED : 0)
                        | (traces.marked() ? MARKED : 0)
                        | (traces.transactions() ? TRANSACTIONS : 0)
                        | (traces.appendTimes() ? APPEND_TIMES : 0))
                .int64(traces.surplusBytes());
    }

    private static Traces readTraces(ByteReader in) {
        int flags = in.int8();
        return new Traces(
                (flags & CONTINUED) != 0,
                (flags & MARKED) != 0,
                (flags & TRANSACTIONS) != 0,
                (flags & APPEND_TIMES) != 0,
                in.int64());
    }

    private static void write(ByteWriter out, Fillers fillers) {
        out.int64(fillers.sweptOffset());
        out.list(Stream.ofNullable(fillers.proof()).toList(), proof -> {
            out.int64(proof.records().from()).int64(proof.records().to()).int64(proof.digest());
            out.int64(proof.probed().from()).int64(proof.probed().to()).int64(proof.sealedOffset());
        });
    }

    private static Fillers readFillers(ByteReader in, boolean pending) {
        return new Fillers(
                pending,
                in.int64(),
                in
                        .list(() -> new Fillers.Proof(
                                new Fillers.Range(in.int64(), in.int64()),
                                in.int64(),
                                new Fillers.Range(in.int64(), in.int64()),
                                in.int64()))
                        .stream()
                        .findFirst()
                        .orElse(null));
    }

    static void write(ByteWriter out, TargetMemory memory) {
        out.list(Stream.ofNullable(memory.recreation()).toList(), saved -> {
            out.string(saved.clusterId()).uuid(saved.topicId()).int32(saved.replicas());
            out.strings(saved.overrides()).list(saved.commonOffsets(), out::int64);
            writeOffsets(out, saved.offsets(), each -> out.int64(each.offset()).string(each.metadata()));
        });
        out.list(
                Stream.ofNullable(memory.offsets()).toList(),
                seen -> writeOffsets(out, seen, each -> out.int64(each.offset()).int64(each.replacement())));
        out.list(memory.carriedOver(), out::string);
    }

    static TargetMemory readMemory(ByteReader in) {
        List<Recreation> saved = in.list(() -> new Recreation(
                in.string(),
                in.uuid(),
                in.int32(),
                in.strings(),
                in.list(in::int64),
                readOffsets(in, () -> new SavedOffset(in.int64(), in.string()))));
        List<Map<GroupPartition, SeenOffset>> seen =
                in.list(() -> readOffsets(in, () -> new SeenOffset(in.int64(), in.int64())));
        return new TargetMemory(
                saved.isEmpty() ? null : saved.get(0), seen.isEmpty() ? null : seen.get(0), in.list(in::string));
    }

    private static <T> void writeOffsets(ByteWriter out, Map<GroupPartition, T> offsets, Consumer<T> value) {
        Map<String, Map<Integer, T>> byGroup = new TreeMap<>();
        offsets.forEach((key, offset) ->
                byGroup.computeIfAbsent(key.group(), any -> new TreeMap<>()).put(key.partition(), offset));
        out.list(
                byGroup.entrySet(),
                group -> out.string(group.getKey()).list(group.getValue().entrySet(), row -> {
                    out.int32(row.getKey());
                    value.accept(row.getValue());
                }));
    }

    private static <T> Map<GroupPartition, T> readOffsets(ByteReader in, Supplier<T> value) {
        Map<GroupPartition, T> offsets = new HashMap<>();
        in.list(() -> {
            String group = in.string();
            return in.list(() -> offsets.put(new GroupPartition(group, in.int32()), value.get()));
        });
        return Map.copyOf(offsets);
    }

    /** @param copy may be null */
    static void write(ByteWriter out, CopyBack copy) {
        out.int8(copy == null ? 0 : 1);
        if (copy != null) {
            CopyBack.Original original = copy.original();
            out.int64(copy.pushId())
                    .int64(original.startOffset())
                    .int64(original.keptOffset())
                    .int64(original.endOffset());
            out.int8(original.compacted() ? 1 : 0).int64(original.removedOffset());
            out.int64(copy.pushed().firstOffset())
                    .int64(copy.pushed().producerId())
                    .int32(copy.pushed().leaderEpoch());
            out.list(copy.holders(), out::int32).int64(copy.stopId()).int64(copy.restoredOffset());
        }
    }

    static CopyBack readCopyBack(ByteReader in) {
        return in.int8() == 0
                ? null
                : new CopyBack(
                        in.int64(),
                        new CopyBack.Original(in.int64(), in.int64(), in.int64(), in.int8() != 0, in.int64()),
                        new CopyBack.Pushed(in.int64(), in.int64(), in.int32()),
                        in.list(in::int32),
                        in.int64(),
                        in.int64());
    }
}
