package io.kagami.broker.group.core.record;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.ClassicSide;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Current;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Epoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Holding;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Matches;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Membership;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.OldTopics;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Profile;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Regex;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Step;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.Target;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetEpoch;
import io.kagami.broker.group.core.record.ConsumerGroupRecord.TargetStamp;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;

/**
 * Key and value layouts of the records of consumer groups in {@code __consumer_offsets}, those of Apache Kafka. Keys are an int16 kind, the
 * group and for some a member or a regular expression; values an int16 0 and fields in flexible form:
 *
 * <pre>
 * 3   group           int32 epoch; tag 0: int64 hash of the topics
 * 4   old topics      only removed
 * 5   member          instance?, rack?, client id, client host, topics[], regex?, int32 rebalance timeout, assignor?;
 *                     tag 0: nothing, or int32 session timeout and (name, metadata)[] of a member with the classic protocol
 * 6   target's epoch  int32 epoch; tag 0: int64 time
 * 7   target          (topic id, partitions[])[]
 * 8   current         int32 epoch, int32 previous epoch, int8 step, then assigned and to be revoked: (topic id, partitions[];
 *                     tag 0: the epochs at which they were assigned)[]
 * 16  regex           topics[], int64 version, int64 time
 * </pre>
 */
final class ConsumerGroupRecords {
    private static final short EPOCH = 3;
    private static final short OLD_TOPICS = 4;
    private static final short MEMBER = 5;
    private static final short TARGET_EPOCH = 6;
    private static final short TARGET = 7;
    private static final short CURRENT = 8;
    private static final short REGEX = 16;

    private static final int TOPIC_BYTES_MIN = 18;
    private static final int INT_BYTES = 4;

    private ConsumerGroupRecords() {}

    static byte[] key(ConsumerGroupRecord record) {
        ByteWriter out = new ByteWriter();
        if (record instanceof Profile member) {
            return out.int16(MEMBER)
                    .shortString(member.groupId())
                    .shortString(member.memberId())
                    .toBytes();
        }
        if (record instanceof Target target) {
            return out.int16(TARGET)
                    .shortString(target.groupId())
                    .shortString(target.memberId())
                    .toBytes();
        }
        if (record instanceof Current current) {
            return out.int16(CURRENT)
                    .shortString(current.groupId())
                    .shortString(current.memberId())
                    .toBytes();
        }
        if (record instanceof Regex regex) {
            return out.int16(REGEX)
                    .shortString(regex.groupId())
                    .shortString(regex.regex())
                    .toBytes();
        }
        short kind = record instanceof Epoch ? EPOCH : record instanceof TargetEpoch ? TARGET_EPOCH : OLD_TOPICS;
        return out.int16(kind).shortString(record.groupId()).toBytes();
    }

    /** Null for a tombstone. */
    static byte[] value(ConsumerGroupRecord record) {
        ByteWriter out = new ByteWriter().int16(0);
        if (record instanceof Epoch epoch && epoch.value() != null) {
            return tagged(out.int32(epoch.value().epoch()), epoch.value().topicsHash());
        }
        if (record instanceof TargetEpoch target && target.value() != null) {
            return tagged(out.int32(target.value().epoch()), target.value().atMs());
        }
        if (record instanceof Profile member && member.value() != null) {
            return membership(out, member.value());
        }
        if (record instanceof Target target && target.value() != null) {
            out.uvarint(target.value().size() + 1);
            target.value().forEach((topic, partitions) -> {
                numbers(out.uuid(topic), partitions);
                out.uvarint(0);
            });
            return out.uvarint(0).toBytes();
        }
        if (record instanceof Current current && current.value() != null) {
            Holding<Uuid> holding = current.value();
            out.int32(holding.epoch())
                    .int32(holding.previousEpoch())
                    .int8(holding.step().code());
            held(out, holding.assigned());
            held(out, holding.revoking());
            return out.uvarint(0).toBytes();
        }
        if (record instanceof Regex regex && regex.value() != null) {
            strings(out, regex.value().topics());
            return out.int64(regex.value().version())
                    .int64(regex.value().atMs())
                    .uvarint(0)
                    .toBytes();
        }
        return null;
    }

    /** A last tagged number, left out when it is 0. */
    static byte[] tagged(ByteWriter out, long number) {
        return number == 0
                ? out.uvarint(0).toBytes()
                : out.uvarint(1).uvarint(0).uvarint(Long.BYTES).int64(number).toBytes();
    }

    private static byte[] membership(ByteWriter out, Membership value) {
        out.compactString(value.instanceId())
                .compactString(value.rackId())
                .compactString(value.clientId())
                .compactString(value.clientHost());
        strings(out, value.topics());
        out.compactString(value.regex())
                .int32(value.rebalanceTimeoutMs())
                .compactString(value.assignor())
                .uvarint(1)
                .uvarint(0);
        if (value.classic() == null) {
            return out.uvarint(1).uvarint(0).toBytes();
        }
        ByteWriter classic = new ByteWriter().uvarint(1).int32(value.classic().sessionTimeoutMs());
        classic.uvarint(value.classic().protocols().size() + 1);
        for (Protocol protocol : value.classic().protocols()) {
            classic.compactString(protocol.name())
                    .compactBytes(protocol.metadata())
                    .uvarint(0);
        }
        byte[] bytes = classic.uvarint(0).toBytes();
        return out.uvarint(bytes.length).raw(bytes).toBytes();
    }

    static void strings(ByteWriter out, Collection<String> values) {
        out.uvarint(values.size() + 1);
        values.forEach(out::compactString);
    }

    static void numbers(ByteWriter out, Collection<Integer> values) {
        out.uvarint(values.size() + 1);
        values.forEach(out::int32);
    }

    private static void held(ByteWriter out, Map<Uuid, Map<Integer, Integer>> topics) {
        out.uvarint(topics.size() + 1);
        topics.forEach((topic, partitions) -> partitionsWithEpochs(out.uuid(topic), partitions));
    }

    static void partitionsWithEpochs(ByteWriter out, Map<Integer, Integer> partitions) {
        numbers(out, partitions.keySet());
        ByteWriter epochs = new ByteWriter();
        numbers(epochs, partitions.values());
        byte[] bytes = epochs.toBytes();
        out.uvarint(1).uvarint(0).uvarint(bytes.length).raw(bytes);
    }

    /** Empty when the kind is not one of these; {@code value} is null for a tombstone. */
    static Optional<GroupRecord> decode(short kind, ByteReader key, ByteReader value) {
        return Optional.ofNullable(
                switch (kind) {
                    case EPOCH -> new Epoch(key.kafkaString(false), value == null ? null : epoch(value));
                    case OLD_TOPICS -> new OldTopics(key.kafkaString(false), value != null);
                    case MEMBER ->
                        new Profile(
                                key.kafkaString(false),
                                key.kafkaString(false),
                                value == null ? null : membership(value));
                    case TARGET_EPOCH -> new TargetEpoch(key.kafkaString(false), value == null ? null : stamp(value));
                    case TARGET ->
                        new Target(
                                key.kafkaString(false), key.kafkaString(false), value == null ? null : target(value));
                    case CURRENT ->
                        new Current(
                                key.kafkaString(false), key.kafkaString(false), value == null ? null : holding(value));
                    case REGEX ->
                        new Regex(
                                key.kafkaString(false), key.kafkaString(false), value == null ? null : matches(value));
                    default -> null;
                });
    }

    static void version(ByteReader in) {
        short version = in.int16();
        if (version != 0) {
            throw new IllegalArgumentException("version " + version + " of a group's record is not known");
        }
    }

    private static GroupEpoch epoch(ByteReader in) {
        version(in);
        return new GroupEpoch(in.int32(), taggedNumber(in));
    }

    static TargetStamp stamp(ByteReader in) {
        version(in);
        return new TargetStamp(in.int32(), taggedNumber(in));
    }

    private static long taggedNumber(ByteReader in) {
        ByteReader tag = in.tag(0);
        return tag == null ? 0 : tag.int64();
    }

    private static Membership membership(ByteReader in) {
        version(in);
        String instanceId = in.nullableKafkaString(true);
        String rackId = in.nullableKafkaString(true);
        String clientId = in.kafkaString(true);
        String clientHost = in.kafkaString(true);
        NavigableSet<String> topics = strings(in);
        String regex = in.nullableKafkaString(true);
        int rebalanceTimeoutMs = in.int32();
        String assignor = in.nullableKafkaString(true);
        ByteReader classic = in.tag(0);
        return new Membership(
                instanceId,
                rackId,
                clientId,
                clientHost,
                topics,
                regex,
                rebalanceTimeoutMs,
                assignor,
                classic == null || classic.uvarint() == 0 ? null : classicSide(classic));
    }

    private static ClassicSide classicSide(ByteReader in) {
        int sessionTimeoutMs = in.int32();
        int count = in.count(true, 3);
        List<Protocol> protocols = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            protocols.add(new Protocol(in.kafkaString(true), in.kafkaBytes(true)));
            in.skipTags();
        }
        return new ClassicSide(sessionTimeoutMs, List.copyOf(protocols));
    }

    static NavigableSet<String> strings(ByteReader in) {
        int count = in.count(true, 1);
        NavigableSet<String> values = new TreeSet<>();
        for (int i = 0; i < count; i++) {
            values.add(in.kafkaString(true));
        }
        return values;
    }

    static List<Integer> numbers(ByteReader in) {
        int count = in.count(true, INT_BYTES);
        List<Integer> values = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            values.add(in.int32());
        }
        return values;
    }

    private static Map<Uuid, Set<Integer>> target(ByteReader in) {
        version(in);
        int count = in.count(true, TOPIC_BYTES_MIN);
        Map<Uuid, Set<Integer>> topics = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            topics.put(in.uuid(), new TreeSet<>(numbers(in)));
            in.skipTags();
        }
        return topics;
    }

    private static Holding<Uuid> holding(ByteReader in) {
        version(in);
        int epoch = in.int32();
        int previousEpoch = in.int32();
        Step step = Step.of(in.int8());
        return new Holding<>(epoch, previousEpoch, step, held(in, epoch), held(in, epoch));
    }

    private static Map<Uuid, Map<Integer, Integer>> held(ByteReader in, int memberEpoch) {
        int count = in.count(true, TOPIC_BYTES_MIN);
        Map<Uuid, Map<Integer, Integer>> topics = new TreeMap<>();
        for (int i = 0; i < count; i++) {
            topics.put(in.uuid(), partitionsWithEpochs(in, memberEpoch));
        }
        return topics;
    }

    /** Without epochs, as Kafka before 4.3 wrote it, the member's own is the safe answer. */
    static Map<Integer, Integer> partitionsWithEpochs(ByteReader in, int memberEpoch) {
        List<Integer> partitions = numbers(in);
        ByteReader tag = in.tag(0);
        List<Integer> epochs = tag == null || tag.peek() == 0 ? List.of() : numbers(tag);
        Map<Integer, Integer> byPartition = new TreeMap<>();
        for (int p = 0; p < partitions.size(); p++) {
            byPartition.put(partitions.get(p), p < epochs.size() ? epochs.get(p) : memberEpoch);
        }
        return byPartition;
    }

    private static Matches matches(ByteReader in) {
        version(in);
        return new Matches(strings(in), in.int64(), in.int64());
    }
}
