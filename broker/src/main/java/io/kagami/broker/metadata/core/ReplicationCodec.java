package io.kagami.broker.metadata.core;

import io.kagami.broker.metadata.core.PartitionImage.EpochStart;
import io.kagami.broker.metadata.core.PartitionImage.LogEnd;
import io.kagami.broker.metadata.core.Registration.Endpoint;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;

/** The bytes of brokers, partitions and their parts, in metadata records and snapshots. */
final class ReplicationCodec {
    private ReplicationCodec() {}

    static void write(ByteWriter out, LogEnd end, boolean withEpochs) {
        out.int32(end.epoch()).int64(end.offset());
        if (withEpochs) {
            out.list(end.epochs(), start -> out.int32(start.epoch()).int64(start.offset()))
                    .int64(end.highWatermark())
                    .int64(end.startOffset());
        }
    }

    static LogEnd readLogEnd(ByteReader in, boolean withEpochs) {
        return withEpochs
                ? new LogEnd(
                        in.int32(),
                        in.int64(),
                        in.list(() -> new EpochStart(in.int32(), in.int64())),
                        in.int64(),
                        in.int64())
                : new LogEnd(in.int32(), in.int64());
    }

    static void writeStamps(ByteWriter out, Map<Uuid, Long> stamps) {
        writeMap(out, stamps, (directory, stamp) -> out.uuid(directory).int64(stamp));
    }

    /** @param withDamage whether the snapshot has the fields of metadata version 5 */
    static void write(ByteWriter out, Brokers brokers, boolean withDamage) {
        out.list(brokers.nodes(), node -> {
            write(out, node.registration()).int64(node.epoch()).int8(node.fenced() ? 1 : 0);
            if (withDamage) {
                writeStamps(out.int8(node.starting() ? 1 : 0), node.stamps());
                out.int32(node.heapUnits());
            }
        });
    }

    static Brokers readBrokers(ByteReader in, boolean withDamage) {
        Brokers brokers = Brokers.NONE;
        for (BrokerImage node : in.list(() -> new BrokerImage(
                readRegistration(in),
                in.int64(),
                in.int8() != 0,
                withDamage && in.int8() != 0,
                withDamage ? readMap(in, in::uuid, in::int64) : Map.of(),
                withDamage ? in.int32() : 0))) {
            brokers = brokers.with(node);
        }
        return brokers;
    }

    static void write(ByteWriter out, PartitionImage partition, boolean withDamage) {
        out.list(partition.replicas(), out::int32)
                .list(partition.adding(), out::int32)
                .list(partition.removing(), out::int32);
        out.int32(partition.leader())
                .int32(partition.leaderEpoch())
                .int32(partition.electedEpoch())
                .int32(partition.partitionEpoch());
        out.list(partition.isr(), out::int32).list(partition.elr(), out::int32);
        out.list(partition.lastKnownElr(), out::int32).list(partition.offline(), out::int32);
        if (withDamage) {
            out.list(partition.lastRemoved(), out::int32).list(partition.lost(), out::int32);
        }
        writeMap(out, partition.logEnds(), (id, end) -> write(out.int32(id), end, withDamage));
    }

    static PartitionImage readPartition(ByteReader in, boolean withDamage) {
        return new PartitionImage(
                in.list(in::int32),
                in.list(in::int32),
                in.list(in::int32),
                in.int32(),
                in.int32(),
                in.int32(),
                in.int32(),
                in.list(in::int32),
                in.list(in::int32),
                in.list(in::int32),
                in.list(in::int32),
                withDamage ? in.list(in::int32) : List.of(),
                withDamage ? in.list(in::int32) : List.of(),
                readMap(in, in::int32, () -> readLogEnd(in, withDamage)),
                Mirroring.NONE);
    }

    static void write(ByteWriter out, Mirroring mirroring) {
        out.int8(mirroring.readOnly() ? 1 : 0)
                .int8(mirroring.pointDue() ? 1 : 0)
                .int64(mirroring.releasedAtMs());
        writeMap(
                out,
                mirroring.pending(),
                (id, pending) -> write(out.int32(id), pending.truncation()).int64(pending.index()));
    }

    static Mirroring readMirroring(ByteReader in) {
        Mirroring read = new Mirroring(
                in.int8() != 0,
                in.int8() != 0,
                in.int64(),
                readMap(in, in::int32, () -> new Mirroring.Pending(readTruncation(in), in.int64())),
                null);
        return read.equals(Mirroring.NONE) ? Mirroring.NONE : read;
    }

    static ByteWriter write(ByteWriter out, Truncation truncation) {
        return out.int64(truncation.offset()).int32(truncation.lastEpoch());
    }

    static Truncation readTruncation(ByteReader in) {
        return new Truncation(in.int64(), in.int32());
    }

    static ByteWriter write(ByteWriter out, Registration node) {
        out.int32(node.id()).uuid(node.directoryId()).int8(node.broker() ? 1 : 0);
        writeMap(
                out,
                node.endpoints(),
                (name, endpoint) -> out.string(name).string(endpoint.host()).int32(endpoint.port()));
        return out.string(node.rack())
                .int32(node.minIsr())
                .int8(node.uncleanElection() ? 1 : 0)
                .int32(node.version());
    }

    static Registration readRegistration(ByteReader in) {
        return new Registration(
                in.int32(),
                in.uuid(),
                in.int8() != 0,
                readMap(in, in::string, () -> new Endpoint(in.string(), in.int32())),
                in.string(),
                in.int32(),
                in.int8() != 0,
                in.int32());
    }

    static ByteWriter write(ByteWriter out, PartitionId id) {
        return out.uuid(id.topicId()).int32(id.partition());
    }

    static PartitionId readId(ByteReader in) {
        return new PartitionId(in.uuid(), in.int32());
    }

    static <K extends Comparable<K>, V> void writeMap(ByteWriter out, Map<K, V> map, BiConsumer<K, V> writeEntry) {
        out.list(new TreeMap<>(map).entrySet(), entry -> writeEntry.accept(entry.getKey(), entry.getValue()));
    }

    static <K, V> Map<K, V> readMap(ByteReader in, Supplier<K> key, Supplier<V> value) {
        Map<K, V> map = new HashMap<>();
        in.list(() -> map.put(key.get(), value.get()));
        return map;
    }
}
