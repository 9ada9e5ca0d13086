package io.kagami.broker.group.core.record;

import io.kagami.broker.group.core.record.ConsumerGroupRecord.GroupEpoch;
import io.kagami.broker.group.core.record.ShareGroupRecord.Subscription;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * The layouts of {@link ShareGroupRecord}, which are Apache Kafka's. Keys are an int16 type, the group and for a member its ID. Values are an int16 0 and
 * flexible fields:
 *
 * <pre>
 * 10  member  rack?, client ID, client host, topics[]
 * 11  group   int32 epoch, int64 hash of the topics; tag 10000, which is Kagami's own: topic ID and int32 first count, repeated
 * </pre>
 *
 * Assignments are not stored, because they follow from these.
 */
final class ShareGroupRecords {
    private static final short MEMBER = 10;
    private static final short EPOCH = 11;
    private static final int FIRST_COUNTS = 10_000;

    private ShareGroupRecords() {}

    static byte[] key(ShareGroupRecord record) {
        return record instanceof ShareGroupRecord.Member member
                ? new ByteWriter()
                        .int16(MEMBER)
                        .shortString(member.groupId())
                        .shortString(member.memberId())
                        .toBytes()
                : new ByteWriter().int16(EPOCH).shortString(record.groupId()).toBytes();
    }

    /** Null for a tombstone. */
    static byte[] value(ShareGroupRecord record) {
        ByteWriter out = new ByteWriter().int16(0);
        if (record instanceof ShareGroupRecord.Epoch epoch && epoch.value() != null) {
            out.int32(epoch.value().epoch()).int64(epoch.value().topicsHash());
            if (epoch.firstCounts().isEmpty()) {
                return out.uvarint(0).toBytes();
            }
            ByteWriter counts = new ByteWriter();
            new TreeMap<>(epoch.firstCounts())
                    .forEach((topicId, count) -> counts.uuid(topicId).int32(count));
            byte[] tag = counts.toBytes();
            return out.uvarint(1)
                    .uvarint(FIRST_COUNTS)
                    .uvarint(tag.length)
                    .raw(tag)
                    .toBytes();
        }
        if (record instanceof ShareGroupRecord.Member member && member.value() != null) {
            Subscription value = member.value();
            out.compactString(value.rackId()).compactString(value.clientId()).compactString(value.clientHost());
            ConsumerGroupRecords.strings(out, value.topics());
            return out.uvarint(0).toBytes();
        }
        return null;
    }

    /** Empty for another type, which leaves the readers as they are. {@code value} is null for a tombstone. */
    static Optional<GroupRecord> decode(short type, ByteReader key, ByteReader value) {
        if (type != MEMBER && type != EPOCH) {
            return Optional.empty();
        }
        if (value != null) {
            ConsumerGroupRecords.version(value);
        }
        return Optional.of(
                type == EPOCH
                        ? epoch(key.kafkaString(false), value)
                        : new ShareGroupRecord.Member(
                                key.kafkaString(false),
                                key.kafkaString(false),
                                value == null ? null : subscription(value)));
    }

    private static ShareGroupRecord.Epoch epoch(String groupId, ByteReader in) {
        if (in == null) {
            return new ShareGroupRecord.Epoch(groupId, null);
        }
        // Kafka 4.0 has no hash.
        GroupEpoch epoch = new GroupEpoch(in.int32(), in.remaining() < Long.BYTES ? 0 : in.int64());
        Map<Uuid, Integer> firstCounts = new HashMap<>();
        ByteReader counts = in.tag(FIRST_COUNTS);
        while (counts != null && counts.remaining() > 0) {
            firstCounts.put(counts.uuid(), counts.int32());
        }
        return new ShareGroupRecord.Epoch(groupId, epoch, firstCounts);
    }

    private static Subscription subscription(ByteReader in) {
        return new Subscription(
                in.nullableKafkaString(true),
                in.kafkaString(true),
                in.kafkaString(true),
                ConsumerGroupRecords.strings(in));
    }
}
