package io.kagami.broker.metadata.core;

import io.kagami.mirror.MirrorSpec;
import io.kagami.mirror.core.Forwarding;
import io.kagami.mirror.core.push.TargetMemory;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Map.Entry;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/** A whole {@link ClusterState} as bytes: {@code int16 version | fields}; sorted, so that equal states give equal bytes. */
public final class ClusterSnapshot {
    private static final short VERSION = 13;
    /** Has neither the marks of mirrors nor the former sources of topics. It is written while there are none. */
    private static final short VERSION_12 = 12;
    /** Has no {@link BucketState}. It is written while the cluster has no backup. */
    private static final short VERSION_11 = 11;
    /** Has no memory in pushes, and no retained records. */
    private static final short VERSION_10 = 10;
    /** Has no directory stamps, lost replicas, incidents, operations, pushes or forwarding. */
    private static final short VERSION_9 = 9;
    /** Has no {@link Mirroring} either. */
    private static final short VERSION_8 = 8;
    /** Has no brokers and no assignments. */
    private static final short VERSION_7 = 7;
    /** Without the security state as well. */
    private static final short VERSION_6 = 6;

    /** Without subscriptions to metrics. */
    private static final short VERSION_5 = 5;
    /** Without settings of groups as well. */
    private static final short VERSION_4 = 4;
    /** Without the producer ids that were passed as well. */
    private static final short VERSION_3 = 3;
    /** Without settings of brokers as well. */
    private static final short VERSION_2 = 2;
    /** Without deleted topics as well. */
    private static final short VERSION_1 = 1;

    private ClusterSnapshot() {}

    public static byte[] encode(ClusterState state) {
        ByteWriter out = new ByteWriter();
        short version = versionFor(state);
        out.int16(version).int64(state.index()).string(state.clusterId()).int64(state.nextProducerId());
        out.list(sorted(state.topics()), e -> write(out, e.getValue(), version));
        out.list(sorted(state.mirrors()), e -> write(out, e.getValue(), version));
        out.list(
                sorted(state.retired()),
                e -> out.uuid(e.getKey())
                        .string(e.getValue().name())
                        .int64(e.getValue().index())
                        .int32(e.getValue().leaderEpoch()));
        out.list(sorted(state.brokerConfigs()), e -> out.string(e.getKey()).strings(e.getValue()));
        out.int64(state.producerIdsPassed());
        out.list(sorted(state.groupConfigs()), e -> out.string(e.getKey()).strings(e.getValue()));
        out.list(sorted(state.subscriptions()), e -> out.string(e.getKey()).strings(e.getValue()));
        SecurityCodec.writeState(out, state.security());
        ReplicationCodec.write(out, state.brokers(), true);
        state.incidents().write(out);
        state.operations().write(out);
        if (version >= VERSION_12) {
            state.bucket().write(out);
        }
        return out.toBytes();
    }

    private static short versionFor(ClusterState state) {
        if (state.mirrors().values().stream().anyMatch(mirror -> mirror.transactional() || mirror.paired())
                || !state.topicIndex().formerSources().isEmpty()) {
            return VERSION;
        } else if (!state.bucket().equals(BucketState.NONE)) {
            return VERSION_12;
        }
        return VERSION_11;
    }

    /** @throws IllegalStateException when the bytes are no snapshot that this program knows */
    public static ClusterState decode(byte[] bytes) {
        ByteReader in = new ByteReader(ByteBuffer.wrap(bytes));
        try {
            short version = in.int16();
            if (version < VERSION_1 || version > VERSION) {
                throw new IllegalStateException("the metadata snapshot has version " + version + ", this program reads "
                        + VERSION + ". Another version of it wrote that: start that one.");
            }
            long index = in.int64();
            String clusterId = in.string();
            long nextProducerId = in.int64();
            List<TopicImage> topics = in.list(() -> readTopic(in, version));
            List<MirrorSpec> mirrors = in.list(() -> new MirrorSpec(
                    in.string(),
                    in.string(),
                    Map.copyOf(in.strings()),
                    version >= VERSION && in.int8() != 0,
                    version >= VERSION && in.int8() != 0));
            Map<Uuid, RetiredTopic> retired = new HashMap<>();
            if (version >= VERSION_2) {
                in.list(() -> retired.put(in.uuid(), new RetiredTopic(in.string(), in.int64(), in.int32())));
            }
            Map<String, Map<String, String>> brokerConfigs = new HashMap<>();
            if (version >= VERSION_3) {
                in.list(() -> brokerConfigs.put(in.string(), Map.copyOf(in.strings())));
            }
            long producerIdsPassed = version >= VERSION_4 ? in.int64() : 0;
            Map<String, Map<String, String>> groupConfigs = new HashMap<>();
            if (version >= VERSION_5) {
                in.list(() -> groupConfigs.put(in.string(), Map.copyOf(in.strings())));
            }
            Map<String, Map<String, String>> subscriptions = new HashMap<>();
            if (version >= VERSION_6) {
                in.list(() -> subscriptions.put(in.string(), Map.copyOf(in.strings())));
            }
            ClusterState state = ClusterState.of(
                    index,
                    clusterId,
                    topics,
                    mirrors,
                    brokerConfigs,
                    groupConfigs,
                    subscriptions,
                    version >= VERSION_7 ? SecurityCodec.readState(in) : SecurityState.EMPTY,
                    version >= VERSION_8 ? ReplicationCodec.readBrokers(in, version >= VERSION_10) : Brokers.NONE,
                    nextProducerId,
                    producerIdsPassed,
                    retired,
                    version >= VERSION_10 ? Incidents.read(in) : Incidents.NONE,
                    version >= VERSION_10 ? OperationTable.read(in) : OperationTable.EMPTY);
            return version >= VERSION_12 ? state.with(BucketState.read(in)) : state;
        } catch (BufferUnderflowException | IllegalArgumentException e) {
            throw new IllegalStateException("the metadata snapshot cannot be read: " + e, e);
        }
    }

    private static <K extends Comparable<K>, V> List<Entry<K, V>> sorted(Map<K, V> map) {
        return map.entrySet().stream().sorted(Entry.comparingByKey()).toList();
    }

    private static void write(ByteWriter out, MirrorSpec mirror, short version) {
        out.string(mirror.name()).string(mirror.sourceClusterId()).strings(mirror.configs());
        if (version >= VERSION) {
            out.int8(mirror.transactional() ? 1 : 0).int8(mirror.paired() ? 1 : 0);
        }
    }

    private static void write(ByteWriter out, TopicImage topic, short version) {
        out.string(topic.name()).uuid(topic.id()).int64(topic.incarnation());
        out.list(topic.leaderEpochs(), out::int32).strings(topic.configs());
        out.string(topic.mirror()).int8(ClusterRecordCodec.desiredValue(topic.desired()));
        out.uuid(topic.sourceTopicId()).int64(topic.desiredIndex());
        ClusterRecordCodec.write(out, topic.permits());
        out.list(topic.partitionImages(), partition -> {
            ReplicationCodec.write(out, partition, true);
            ReplicationCodec.write(out, partition.mirroring());
            PushCodec.write(out, partition.mirroring().copyBack());
        });
        out.list(Stream.ofNullable(topic.push()).toList(), push -> {
            PushCodec.write(out, push);
            PushCodec.write(out, push.memory());
        });
        out.string(topic.forwarding().stage().name())
                .int32(topic.forwarding().namespace())
                .int64(topic.forwarding().index());
        if (version >= VERSION) {
            out.string(topic.formerSource());
        }
    }

    private static TopicImage readTopic(ByteReader in, short version) {
        TopicImage topic = new TopicImage(
                in.string(),
                in.uuid(),
                in.int64(),
                List.copyOf(in.list(in::int32)),
                Map.copyOf(in.strings()),
                in.string(),
                ClusterRecordCodec.desired(in.int8()),
                in.uuid(),
                in.int64(),
                ClusterRecordCodec.readPermits(in));
        if (version < VERSION_8) {
            return topic;
        }
        Mirroring initial = topic.partition(0).mirroring();
        return topic.withPartitions(in.list(() -> ReplicationCodec.readPartition(in, version >= VERSION_10)
                        .with(
                                version >= VERSION_9
                                        ? ReplicationCodec.readMirroring(in)
                                                .with(version >= VERSION_11 ? PushCodec.readCopyBack(in) : null)
                                        : initial)))
                .withPush(
                        version >= VERSION_10
                                ? in
                                        .list(() -> PushCodec.readPush(in)
                                                .with(
                                                        version >= VERSION_11
                                                                ? PushCodec.readMemory(in)
                                                                : TargetMemory.NONE))
                                        .stream()
                                        .findFirst()
                                        .orElse(null)
                                : null)
                .withForwarding(
                        version >= VERSION_10
                                ? new Forwarding(Forwarding.Stage.valueOf(in.string()), in.int32(), in.int64())
                                : Forwarding.NONE)
                .withFormerSource(version >= VERSION ? in.string() : null);
    }
}
