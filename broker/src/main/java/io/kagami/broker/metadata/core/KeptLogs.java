package io.kagami.broker.metadata.core;

import io.kagami.mirror.ports.KeptRange;
import io.kagami.mirror.ports.MirrorPartition;
import io.kagami.protocol.records.PinnedRange;
import io.kagami.protocol.status.KeptItem.Cause;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The log of a kept range is the only partition of a hidden topic, so whatever replicates, repairs, backs up and recovers topics does so for ranges.
 * That topic's overrides have the range itself.
 */
public final class KeptLogs {
    private static final String RANGE = "mirror.kept.range";
    private static final String SEED = "mirror.kept.seed";

    /** The overrides of the origin that decide how its records are stored. */
    private static final List<String> INHERITED = List.of(
            TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
            TopicConfig.SEGMENT_BYTES_CONFIG,
            OwnTopics.INTERNAL_SEGMENT_BYTES,
            TopicConfig.INDEX_INTERVAL_BYTES_CONFIG,
            TopicConfig.REMOTE_LOG_STORAGE_ENABLE_CONFIG,
            TopicConfig.LOCAL_LOG_RETENTION_MS_CONFIG,
            TopicConfig.LOCAL_LOG_RETENTION_BYTES_CONFIG);

    private static final Map<String, String> NO_CLEANING = Map.of(
            TopicConfig.CLEANUP_POLICY_CONFIG,
            TopicConfig.CLEANUP_POLICY_DELETE,
            TopicConfig.RETENTION_MS_CONFIG,
            "-1",
            TopicConfig.RETENTION_BYTES_CONFIG,
            "-1",
            TopicConfig.SEGMENT_MS_CONFIG,
            Long.toString(Long.MAX_VALUE));

    /** Lets each replica of a new range take the batches below the offset from its own replica of the origin, while that has this leader epoch. */
    public record Seed(int leaderEpoch, long toOffset) {}

    private KeptLogs() {}

    /** The {@link KeptRange#name} of the range with this topic ID. */
    public static String nameOf(Uuid topicId) {
        return "%012x".formatted(topicId.getLeastSignificantBits() & 0xffff_ffff_ffffL);
    }

    public static String topicOf(String range) {
        return OwnTopics.KEPT_PREFIX + range;
    }

    public static Optional<TopicImage> topic(ClusterImage image, String range) {
        return Optional.ofNullable(image.topics().get(topicOf(range)));
    }

    public static Optional<KeptRange> find(ClusterImage image, String range) {
        return topic(image, range).flatMap(KeptLogs::rangeOf);
    }

    /** Empty for any other topic. */
    public static Optional<KeptRange> rangeOf(TopicImage topic) {
        return stored(topic, RANGE).map(KeptLogs::read);
    }

    public static Optional<Seed> seedOf(TopicImage topic) {
        return stored(topic, SEED).map(in -> new Seed(in.int32(), in.int64()));
    }

    private static Optional<ByteReader> stored(TopicImage topic, String key) {
        return Optional.of(topic)
                .filter(each -> OwnTopics.isKept(each.name()))
                .map(each -> each.configs().get(key))
                .map(text -> new ByteReader(ByteBuffer.wrap(Base64.getDecoder().decode(text))));
    }

    /** The overrides of a new range's topic. */
    public static Map<String, String> configs(KeptRange range, Map<String, String> ofOrigin, Optional<Seed> seed) {
        Map<String, String> configs = new HashMap<>(ofOrigin);
        configs.keySet().retainAll(INHERITED);
        configs.putAll(NO_CLEANING);
        configs.putAll(change(range));
        seed.ifPresent(each -> configs.put(
                SEED, text(new ByteWriter().int32(each.leaderEpoch()).int64(each.toOffset()))));
        return configs;
    }

    static Map<String, String> change(KeptRange range) {
        return Map.of(RANGE, text(write(new ByteWriter(), range)));
    }

    private static String text(ByteWriter out) {
        return Base64.getEncoder().encodeToString(out.toBytes());
    }

    static ByteWriter write(ByteWriter out, KeptRange range) {
        MirrorPartition origin = range.origin();
        KeptRange.Purpose purpose = range.purpose();
        out.string(range.name());
        out.string(origin.mirror())
                .string(origin.topic())
                .uuid(origin.topicId())
                .int32(origin.partition());
        out.string(purpose.cause().name()).int64(purpose.owner());
        out.int64(purpose.lifetimeMs()).int64(purpose.bytesMax());
        out.int64(range.begunAtMs())
                .int64(range.fromOffset())
                .int64(range.toOffset())
                .int8(range.shortened() ? 1 : 0);
        out.list(
                range.pinned().stream().toList(),
                pinned -> out.string(pinned.pin())
                        .int64(pinned.fromOffset())
                        .int64(pinned.toOffset())
                        .int64(pinned.sizeInBytes()));
        return out.int64(range.tally().countedOffset())
                .int64(range.tally().records())
                .int64(range.tally().bytes());
    }

    static KeptRange read(ByteReader in) {
        return new KeptRange(
                in.string(),
                new MirrorPartition(in.string(), in.string(), in.uuid(), in.int32()),
                new KeptRange.Purpose(Cause.valueOf(in.string()), in.int64(), in.int64(), in.int64()),
                in.int64(),
                in.int64(),
                in.int64(),
                in.int8() != 0,
                in.list(() -> new PinnedRange(in.string(), in.int64(), in.int64(), in.int64())).stream()
                        .findFirst(),
                new KeptRange.Tally(in.int64(), in.int64(), in.int64()));
    }
}
