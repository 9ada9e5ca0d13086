package io.kagami.broker.group.core.record;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Current;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Epoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Profile;
import io.kagami.broker.group.core.record.StreamsGroupRecord.QueryEndpoint;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsEpoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.StreamsMember;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Target;
import io.kagami.broker.group.core.record.StreamsGroupRecord.TargetEpoch;
import io.kagami.broker.group.core.record.StreamsGroupRecord.Topology;
import io.kagami.broker.group.core.record.TaskKey.Role;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;

/**
 * The layouts of {@link StreamsGroupRecord}, which are Apache Kafka's. Keys are an int16 type, the group and for some a member. Values are an int16 0 and
 * flexible fields, where tasks are (subtopology, partitions[])[] for each of active, standby and warm-up:
 *
 * <pre>
 * 17  group           int32 epoch, int64 hash of the topics; tag 0: int32 ready topology epoch; tag 1: (key, value)[] of the assignor
 * 19  member          instance?, rack?, client ID, client host, int32 rebalance timeout, int32 topology epoch, process ID,
 *                     (host, uint16 port)?, (key, value)[] of tags
 * 20  target's epoch  int32 epoch; tag 0: int64 time
 * 21  target          tasks
 * 22  current         int32 epoch, int32 previous epoch, int8 state, assigned tasks, tasks to revoke;
 *                     tag 0 of a subtopology's active tasks: the epochs at which they were assigned
 * 23  topology        as in StreamsGroupHeartbeat version 0
 * </pre>
 */
final class StreamsGroupRecords {
    private static final short EPOCH = 17;
    private static final short MEMBER = 19;
    private static final short TARGET_EPOCH = 20;
    private static final short TARGET = 21;
    private static final short CURRENT = 22;
    private static final short TOPOLOGY = 23;
    private static final short TOPOLOGY_VERSION = 0;
    private static final int ELEMENT_BYTES_MIN = 3;
    private static final String STANDBY_REPLICAS = "num.standby.replicas";

    private StreamsGroupRecords() {}

    static byte[] key(StreamsGroupRecord record) {
        if (record instanceof Profile member) {
            return key(MEMBER, record).shortString(member.memberId()).toBytes();
        }
        if (record instanceof Target target) {
            return key(TARGET, record).shortString(target.memberId()).toBytes();
        }
        if (record instanceof Current current) {
            return key(CURRENT, record).shortString(current.memberId()).toBytes();
        }
        return key(record instanceof Epoch ? EPOCH : record instanceof TargetEpoch ? TARGET_EPOCH : TOPOLOGY, record)
                .toBytes();
    }

    private static ByteWriter key(short type, GroupRecord record) {
        return new ByteWriter().int16(type).shortString(record.groupId());
    }

    /** Null for a tombstone. */
    static byte[] value(StreamsGroupRecord record) {
        ByteWriter out = new ByteWriter().int16(0);
        if (record instanceof Epoch epoch && epoch.value() != null) {
            return epoch(out, epoch.value());
        }
        if (record instanceof Profile member && member.value() != null) {
            return member(out, member.value());
        }
        if (record instanceof TargetEpoch target && target.value() != null) {
            return ConsumerGroupRecords.tagged(
                    out.int32(target.value().epoch()), target.value().atMs());
        }
        if (record instanceof Target target && target.value() != null) {
            tasks(out, target.value(), (role, partitions) -> plain(out, partitions));
            return out.uvarint(0).toBytes();
        }
        if (record instanceof Current current && current.value() != null) {
            return holding(out, current.value());
        }
        if (record instanceof Topology topology && topology.value() != null) {
            return out.raw(MessageUtil.byteBufferToArray(
                            MessageUtil.toByteBufferAccessor(topology.value().message(), TOPOLOGY_VERSION)
                                    .buffer()))
                    .toBytes();
        }
        return null;
    }

    private static byte[] epoch(ByteWriter out, StreamsEpoch value) {
        out.int32(value.group().epoch()).int64(value.group().topicsHash());
        if (value.readyTopologyEpoch() == StreamsEpoch.NOT_READY) {
            out.uvarint(1);
        } else {
            out.uvarint(2).uvarint(0).uvarint(Integer.BYTES).int32(value.readyTopologyEpoch());
        }
        byte[] configs = pairs(new ByteWriter(), Map.of(STANDBY_REPLICAS, Integer.toString(value.standbyReplicas())))
                .toBytes();
        return out.uvarint(1).uvarint(configs.length).raw(configs).toBytes();
    }

    private static byte[] member(ByteWriter out, StreamsMember value) {
        out.compactString(value.instanceId())
                .compactString(value.rackId())
                .compactString(value.clientId())
                .compactString(value.clientHost())
                .int32(value.rebalanceTimeoutMs())
                .int32(value.topologyEpoch())
                .compactString(value.processId());
        if (value.endpoint() == null) {
            out.int8(-1);
        } else {
            out.int8(1)
                    .compactString(value.endpoint().host())
                    .int16(value.endpoint().port())
                    .uvarint(0);
        }
        return pairs(out, value.tags()).uvarint(0).toBytes();
    }

    private static ByteWriter pairs(ByteWriter out, Map<String, String> pairs) {
        out.uvarint(pairs.size() + 1);
        pairs.forEach(
                (key, value) -> out.compactString(key).compactString(value).uvarint(0));
        return out;
    }

    /** Kafka numbers the known states of these members from 1, and those of consumers from 0. */
    private static byte[] holding(ByteWriter out, Holding<TaskKey> value) {
        out.int32(value.epoch())
                .int32(value.previousEpoch())
                .int8(value.step().code() + (value.step() == Step.UNKNOWN ? 0 : 1));
        for (Map<TaskKey, Map<Integer, Integer>> held : List.of(value.assigned(), value.revoking())) {
            tasks(out, held, (role, partitions) -> {
                if (role == Role.ACTIVE) {
                    ConsumerGroupRecords.partitionsWithEpochs(out, partitions);
                } else {
                    plain(out, partitions.keySet());
                }
            });
        }
        return out.uvarint(0).toBytes();
    }

    private static void plain(ByteWriter out, Set<Integer> partitions) {
        ConsumerGroupRecords.numbers(out, partitions);
        out.uvarint(0);
    }

    private static <V> void tasks(ByteWriter out, Map<TaskKey, V> tasks, BiConsumer<Role, V> partitions) {
        for (Role role : Role.values()) {
            List<TaskKey> keys =
                    tasks.keySet().stream().filter(key -> key.role() == role).toList();
            out.uvarint(keys.size() + 1);
            for (TaskKey key : keys) {
                out.compactString(key.subtopology());
                partitions.accept(role, tasks.get(key));
            }
        }
    }

    /** Empty for another type, which leaves the readers as they are. {@code value} is null for a tombstone. */
    static Optional<GroupRecord> decode(short type, ByteReader key, ByteReader value) {
        return Optional.ofNullable(
                switch (type) {
                    case EPOCH -> new Epoch(key.kafkaString(false), read(value, StreamsGroupRecords::epoch));
                    case MEMBER ->
                        new Profile(
                                key.kafkaString(false),
                                key.kafkaString(false),
                                read(value, StreamsGroupRecords::member));
                    case TARGET_EPOCH ->
                        new TargetEpoch(
                                key.kafkaString(false), value == null ? null : ConsumerGroupRecords.stamp(value));
                    case TARGET ->
                        new Target(
                                key.kafkaString(false),
                                key.kafkaString(false),
                                read(value, StreamsGroupRecords::target));
                    case CURRENT ->
                        new Current(
                                key.kafkaString(false),
                                key.kafkaString(false),
                                read(value, StreamsGroupRecords::holding));
                    case TOPOLOGY -> new Topology(key.kafkaString(false), read(value, StreamsGroupRecords::topology));
                    default -> null;
                });
    }

    private static <T> T read(ByteReader in, Function<ByteReader, T> fields) {
        if (in == null) {
            return null;
        }
        ConsumerGroupRecords.version(in);
        return fields.apply(in);
    }

    private static StreamsEpoch epoch(ByteReader in) {
        GroupEpoch epoch = new GroupEpoch(in.int32(), in.int64());
        ByteReader ready = in.fork().tag(0);
        ByteReader configs = in.tag(1);
        Map<String, String> pairs = configs == null || configs.peek() == 0 ? Map.of() : pairs(configs);
        return new StreamsEpoch(
                epoch,
                ready == null ? StreamsEpoch.NOT_READY : ready.int32(),
                Integer.parseInt(pairs.getOrDefault(STANDBY_REPLICAS, "0")));
    }

    private static StreamsMember member(ByteReader in) {
        return new StreamsMember(
                in.nullableKafkaString(true),
                in.nullableKafkaString(true),
                in.kafkaString(true),
                in.kafkaString(true),
                in.int32(),
                in.int32(),
                in.kafkaString(true),
                in.int8() < 0 ? null : endpoint(in),
                pairs(in));
    }

    private static QueryEndpoint endpoint(ByteReader in) {
        QueryEndpoint endpoint = new QueryEndpoint(in.kafkaString(true), Short.toUnsignedInt(in.int16()));
        in.skipTags();
        return endpoint;
    }

    private static Map<String, String> pairs(ByteReader in) {
        Map<String, String> pairs = new TreeMap<>();
        for (int left = in.count(true, ELEMENT_BYTES_MIN); left > 0; left--) {
            pairs.put(in.kafkaString(true), in.kafkaString(true));
            in.skipTags();
        }
        return pairs;
    }

    private static Map<TaskKey, Set<Integer>> target(ByteReader in) {
        return tasks(in, () -> {
            Set<Integer> partitions = new TreeSet<>(ConsumerGroupRecords.numbers(in));
            in.skipTags();
            return partitions;
        });
    }

    private static Holding<TaskKey> holding(ByteReader in) {
        int epoch = in.int32();
        Supplier<Map<Integer, Integer>> partitions = () -> ConsumerGroupRecords.partitionsWithEpochs(in, epoch);
        return new Holding<>(
                epoch, in.int32(), Step.of((byte) (in.int8() - 1)), tasks(in, partitions), tasks(in, partitions));
    }

    private static <V> Map<TaskKey, V> tasks(ByteReader in, Supplier<V> partitions) {
        Map<TaskKey, V> tasks = new TreeMap<>();
        for (Role role : Role.values()) {
            for (int left = in.count(true, ELEMENT_BYTES_MIN); left > 0; left--) {
                tasks.put(new TaskKey(role, in.kafkaString(true)), partitions.get());
            }
        }
        return tasks;
    }

    private static StreamsTopology topology(ByteReader in) {
        try {
            return new StreamsTopology(
                    new StreamsGroupHeartbeatRequestData.Topology(new ByteBufferAccessor(in.rest()), TOPOLOGY_VERSION));
        } catch (RuntimeException e) {
            // Kafka's reader has no exception type of its own.
            throw new IllegalArgumentException("a topology cannot be read: " + e.getMessage(), e);
        }
    }
}
