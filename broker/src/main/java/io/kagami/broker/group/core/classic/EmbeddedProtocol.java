package io.kagami.broker.group.core.classic;

import io.kagami.broker.group.core.record.Protocol;
import io.kagami.broker.metadata.core.ClusterImage;
import io.kagami.broker.metadata.core.TopicImage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;

/** What consumers of the classic protocol say to each other in the bytes of a group, which the coordinator must understand to stand in. */
public final class EmbeddedProtocol {
    /** An assignment of version 0 with neither partitions nor user data. Java consumers fail on zero bytes. */
    static final byte[] BLANK = {0, 0, 0, 0, 0, 0, -1, -1, -1, -1};

    private final ClusterImage image;

    public EmbeddedProtocol(ClusterImage image) {
        this.image = image;
    }

    /**
     * What a member wants, and by topic id what it has; all its protocols say the same.
     *
     * @throws RuntimeException when the bytes are not what a consumer sends
     */
    public static ConsumerProtocolSubscription subscription(List<Protocol> protocols) {
        ByteBuffer bytes = ByteBuffer.wrap(protocols.get(0).metadata());
        return new ConsumerProtocolSubscription(
                new ByteBufferAccessor(bytes),
                known(bytes.getShort(), ConsumerProtocolSubscription.HIGHEST_SUPPORTED_VERSION));
    }

    /** A newer version only adds to an older one. */
    private static short known(short version, short highest) {
        if (version < 0) {
            throw new IllegalArgumentException("version " + version + " of the embedded consumer protocol");
        }
        return (short) Math.min(version, highest);
    }

    /** Partitions of topics that exist. */
    public Map<Uuid, Set<Integer>> owned(ConsumerProtocolSubscription subscription) {
        Map<Uuid, Set<Integer>> owned = new TreeMap<>();
        subscription.ownedPartitions().forEach(topic -> add(owned, topic.topic(), topic.partitions()));
        return owned;
    }

    private void add(Map<Uuid, Set<Integer>> to, String topic, List<Integer> partitions) {
        TopicImage found = image.topics().get(topic);
        if (found != null) {
            to.computeIfAbsent(found.id(), t -> new TreeSet<>()).addAll(partitions);
        }
    }

    /**
     * As {@link #owned}, of an assignment that a leader made.
     *
     * @throws IllegalArgumentException also when there is more in it than partitions: it would be lost
     */
    public Map<Uuid, Set<Integer>> assigned(byte[] assignment) {
        Map<Uuid, Set<Integer>> assigned = new TreeMap<>();
        if (assignment.length > 0) {
            ByteBuffer bytes = ByteBuffer.wrap(assignment);
            ConsumerProtocolAssignment parsed = new ConsumerProtocolAssignment(
                    new ByteBufferAccessor(bytes),
                    known(bytes.getShort(), ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION));
            if (parsed.userData() != null && parsed.userData().hasRemaining()) {
                throw new IllegalArgumentException("the assignor has data of its own in the assignment");
            }
            parsed.assignedPartitions().forEach(topic -> add(assigned, topic.topic(), topic.partitions()));
        }
        return assigned;
    }

    /** For a member with this subscription; topics that are gone are left out. */
    public byte[] assignment(Map<Uuid, Set<Integer>> partitions, byte[] subscription) {
        ConsumerProtocolAssignment assignment = new ConsumerProtocolAssignment();
        partitions.forEach((id, numbers) -> image.topic(id).ifPresent(topic -> assignment
                .assignedPartitions()
                .add(new ConsumerProtocolAssignment.TopicPartition()
                        .setTopic(topic.name())
                        .setPartitions(new ArrayList<>(numbers)))));
        short version =
                known(ByteBuffer.wrap(subscription).getShort(), ConsumerProtocolAssignment.HIGHEST_SUPPORTED_VERSION);
        ByteBuffer bytes = MessageUtil.toVersionPrefixedByteBuffer(version, assignment);
        byte[] array = new byte[bytes.remaining()];
        bytes.get(array);
        return array;
    }

    /** Whether it is {@link #BLANK} in any version. */
    static boolean isBlank(byte[] assignment) {
        return assignment.length == BLANK.length
                && Arrays.equals(assignment, Short.BYTES, BLANK.length, BLANK, Short.BYTES, BLANK.length);
    }

    /** Empty if the bytes are not a consumer's subscription. */
    static List<String> topics(List<Protocol> protocols) {
        try {
            return subscription(protocols).topics();
        } catch (RuntimeException unreadable) {
            return List.of();
        }
    }
}
