package io.kagami.broker.group.core.record;

import io.kagami.broker.group.core.record.GroupRecord.Commit;
import io.kagami.broker.group.core.record.GroupRecord.Generation;
import io.kagami.broker.group.core.record.GroupRecord.Metadata;
import io.kagami.broker.group.core.record.GroupRecord.Offset;
import io.kagami.broker.group.core.record.GroupRecord.StoredMember;
import io.kagami.broker.metadata.core.ByteReader;
import io.kagami.broker.metadata.core.ByteWriter;
import io.kagami.protocol.LongNames;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Key and value layouts of {@code __consumer_offsets}, those of Apache Kafka, so that its tools read our topic.
 *
 * <pre>
 * key    int16 1, string group, string topic, int32 partition         committed offset (key versions 0 and 1 are the same)
 * value  int16 3, int64 offset, int32 leader epoch, string metadata, int64 commit timestamp
 *        version 0 has no epoch, 1 no epoch but a last int64 expire timestamp, 2 as 0, 4 is 3 in flexible form with tags
 * key    int16 2, string group                                         group
 * value  int16 3, string protocol type, int32 generation, string? protocol, string? leader, int64 state timestamp,
 *        int32 count of members, each: string member id, string? instance id, string client id, string client host,
 *        int32 rebalance timeout, int32 session timeout, bytes subscription, bytes assignment
 *        version 2 has no instance id, 1 no state timestamp either, 0 no rebalance timeout either, 4 is flexible
 * </pre>
 *
 * Written: version 3, and version 1 for an offset with an explicit expiry (its epoch is lost, as in Kafka). Read: all. Those of
 * consumer groups are in {@link ConsumerGroupRecords}, those of share groups in {@link ShareGroupRecords}, those of streams groups in {@link StreamsGroupRecords};
 * other key versions belong to newer kinds of groups and are passed over.
 */
public final class GroupRecords {
    private static final short OFFSET_KEY = 1;
    private static final short GROUP_KEY = 2;
    private static final int MEMBER_BYTES_MIN = 8;

    private GroupRecords() {}

    public static byte[] key(GroupRecord record) {
        if (record instanceof Offset offset) {
            return new ByteWriter()
                    .int16(OFFSET_KEY)
                    .shortString(offset.groupId())
                    .shortString(offset.topic())
                    .int32(offset.partition())
                    .toBytes();
        }
        if (record instanceof ConsumerGroupRecord modern) {
            return ConsumerGroupRecords.key(modern);
        }
        if (record instanceof ShareGroupRecord share) {
            return ShareGroupRecords.key(share);
        }
        if (record instanceof StreamsGroupRecord streams) {
            return StreamsGroupRecords.key(streams);
        }
        return new ByteWriter().int16(GROUP_KEY).shortString(record.groupId()).toBytes();
    }

    /** Whether the key is that of a committed offset. */
    public static boolean isOffset(ByteBuffer key) {
        short version = read(() -> new ByteReader(key.duplicate()).int16());
        return version == 0 || version == OFFSET_KEY;
    }

    /** Null for a tombstone. */
    public static byte[] value(GroupRecord record) {
        if (record instanceof Offset offset) {
            return offset.value() == null ? null : commit(offset.value());
        }
        if (record instanceof Metadata metadata) {
            return metadata.value() == null ? null : generation(metadata.value());
        }
        if (record instanceof ShareGroupRecord share) {
            return ShareGroupRecords.value(share);
        }
        if (record instanceof StreamsGroupRecord streams) {
            return StreamsGroupRecords.value(streams);
        }
        return ConsumerGroupRecords.value((ConsumerGroupRecord) record);
    }

    /**
     * Reads one record; empty when its key is of a kind unknown here.
     *
     * @param value null for a tombstone
     * @throws IllegalArgumentException when the layout is broken
     */
    public static Optional<GroupRecord> decode(ByteBuffer key, ByteBuffer value) {
        return read(() ->
                decode(new ByteReader(key.duplicate()), value == null ? null : new ByteReader(value.duplicate())));
    }

    private static <T> T read(Supplier<T> reader) {
        try {
            return reader.get();
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("the record ends within a field", e);
        }
    }

    private static Optional<GroupRecord> decode(ByteReader in, ByteReader content) {
        short version = in.int16();
        if (version == 0 || version == OFFSET_KEY) {
            return Optional.of(new Offset(
                    LongNames.share(in.kafkaString(false)),
                    in.kafkaString(false),
                    in.int32(),
                    content == null ? null : commit(content)));
        }
        if (version == GROUP_KEY) {
            return Optional.of(new Metadata(in.kafkaString(false), content == null ? null : generation(content)));
        }
        return ConsumerGroupRecords.decode(version, in, content)
                .or(() -> ShareGroupRecords.decode(version, in, content))
                .or(() -> StreamsGroupRecords.decode(version, in, content));
    }

    private static byte[] commit(Commit commit) {
        ByteWriter out = new ByteWriter();
        if (commit.expireTimestampMs() >= 0) {
            return out.int16(1)
                    .int64(commit.offset())
                    .shortString(commit.metadata())
                    .int64(commit.commitTimestampMs())
                    .int64(commit.expireTimestampMs())
                    .toBytes();
        }
        return out.int16(3)
                .int64(commit.offset())
                .int32(commit.leaderEpoch())
                .shortString(commit.metadata())
                .int64(commit.commitTimestampMs())
                .toBytes();
    }

    private static Commit commit(ByteReader in) {
        short version = version(in, "committed offset");
        long offset = in.int64();
        int epoch = version >= 3 ? in.int32() : -1;
        String metadata = in.kafkaString(version >= 4);
        long committed = in.int64();
        return new Commit(offset, epoch, metadata, committed, version == 1 ? in.int64() : -1);
    }

    private static byte[] generation(Generation value) {
        ByteWriter out = new ByteWriter()
                .int16(3)
                .shortString(value.protocolType())
                .int32(value.generation())
                .nullableShortString(value.protocol())
                .nullableShortString(value.leader())
                .int64(value.stateTimestampMs())
                .int32(value.members().size());
        for (StoredMember member : value.members()) {
            out.shortString(member.memberId())
                    .nullableShortString(member.instanceId())
                    .shortString(member.clientId())
                    .shortString(member.clientHost())
                    .int32(member.rebalanceTimeoutMs())
                    .int32(member.sessionTimeoutMs())
                    .bytes(ByteBuffer.wrap(member.subscription()))
                    .bytes(ByteBuffer.wrap(member.assignment()));
        }
        return out.toBytes();
    }

    private static Generation generation(ByteReader in) {
        short version = version(in, "group");
        boolean compact = version >= 4;
        String protocolType = in.kafkaString(compact);
        int generation = in.int32();
        String protocol = in.nullableKafkaString(compact);
        String leader = in.nullableKafkaString(compact);
        long stateTimestamp = version >= 2 ? in.int64() : -1;
        int count = in.count(compact, MEMBER_BYTES_MIN);
        List<StoredMember> members = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            members.add(member(in, version, compact));
        }
        return new Generation(protocolType, generation, protocol, leader, stateTimestamp, List.copyOf(members));
    }

    private static StoredMember member(ByteReader in, short version, boolean compact) {
        String memberId = in.kafkaString(compact);
        String instanceId = version >= 3 ? in.nullableKafkaString(compact) : null;
        String clientId = in.kafkaString(compact);
        String clientHost = in.kafkaString(compact);
        int rebalanceTimeout = version >= 1 ? in.int32() : -1;
        int sessionTimeout = in.int32();
        byte[] subscription = in.kafkaBytes(compact);
        byte[] assignment = in.kafkaBytes(compact);
        if (compact) {
            in.skipTags();
        }
        return new StoredMember(
                memberId,
                instanceId,
                clientId,
                clientHost,
                rebalanceTimeout < 0 ? sessionTimeout : rebalanceTimeout,
                sessionTimeout,
                subscription,
                assignment);
    }

    private static short version(ByteReader in, String what) {
        short version = in.int16();
        if (version < 0 || version > 4) {
            throw new IllegalArgumentException("version " + version + " of a " + what + " is not known, only 0 to 4");
        }
        return version;
    }
}
